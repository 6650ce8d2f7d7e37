/** A PostgreSQL server with logical replication, from Debian's package. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { freePorts } from '../../../base/testing/ports.ts';
import { ClientProcess, outputOf } from '../clientProcess.ts';
import { eventually } from './site.ts';
import type { Site } from './site.ts';

const SERVERS = '/usr/lib/postgresql/*/bin/initdb';
const NOBODY = 65_534;

export interface Postgres {
  readonly port: number;
  /** Runs statements, each in its own transaction. @returns the rows, with tabs between columns. */
  sql(statements: string): Promise<string[]>;
}

function installPostgres(isRoot: boolean): string {
  if (fs.globSync(SERVERS).length === 0) {
    const script = 'apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y postgresql';
    execFileSync(isRoot ? 'env' : 'sudo', ['sh', '-c', script]);
  }
  return path.dirname(fs.globSync(SERVERS)[0] ?? '');
}

export async function startPostgres(site: Site): Promise<Postgres> {
  const isRoot = process.getuid?.() === 0;
  const bin = installPostgres(isRoot);
  const data = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-postgres-'));
  site.run.onEnd(() => fs.promises.rm(data, { recursive: true, maxRetries: 5 }));
  // PostgreSQL does not run as root.
  if (isRoot) fs.chownSync(data, NOBODY, NOBODY);
  const asUser = isRoot
    ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
    : [];
  const log = site.file('postgres.log');
  await outputOf([...asUser, `${bin}/initdb`, '-D', data, '-U', 'postgres', '--no-sync'], log);
  const [port = 0] = await freePorts(1);
  const place = ['-h', '127.0.0.1', '-p', String(port)];
  const settings = ['-D', data, '-k', data, '-F', '-c', 'wal_level=logical'];
  new ClientProcess([...asUser, `${bin}/postgres`, ...place, ...settings], log, () => undefined);
  const psql = [`${bin}/psql`, ...place, '-U', 'postgres', '-qAtF', '\t', '-v', 'ON_ERROR_STOP=1'];
  const sql = (statements: string): Promise<string[]> => outputOf(psql, log, statements);
  await eventually('PostgreSQL starts', () => sql('SELECT 1'), ['1']);
  return { port, sql };
}
