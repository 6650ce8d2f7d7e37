/** A restore with `--seeds` on real nodes, guided by `walrus doctor`. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import { freePorts } from '../../base/testing/ports.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { NodeProcess } from '../launcher/nodeProcess.ts';
import { walrus } from './walrus.ts';

const WALRUS = path.resolve(__dirname, '..', '..', 'cli', 'walrus.mjs');
const WITHIN_MS = 60_000;

async function nodeIn(logDir: string, nodeId: number, failures: string[]): Promise<NodeProcess> {
  const [client = 0, peer = 0, http = 0] = await freePorts(3);
  return new NodeProcess({
    nodeId,
    command: [WALRUS, 'node'],
    ports: { client, peer, http },
    logDir,
    dataDir: path.join(logDir, `node-${nodeId}`),
    onUnexpectedEnd: (message) => failures.push(message),
  });
}

function untilSaid({ clientAddress }: NodeProcess, line: string, text: string): Promise<unknown> {
  return waitFor(`walrus ${line} says ${text}`, WITHIN_MS, async () => {
    const { out, err } = await walrus(clientAddress, line.split(' '));
    return (out + err).includes(text);
  });
}

test(
  'doctor names the old disk that blocks `cluster restore --yes --seeds`',
  async () => {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-seeds-'));
    const store = fs.mkdtempSync(path.join(directory, 'store-'));
    const failures: string[] = [];
    const empty = await nodeIn(directory, 1, failures);
    const old = await nodeIn(directory, 2, failures);
    const flags = ['--restore-from', store, '--seeds', `${empty.peerAddress},${old.peerAddress}`];
    try {
      old.start(['--object-store', store]);
      await untilSaid(old, 'cluster status', 'last backup');
      await untilSaid(old, 'topic create orders', 'created topic');
      await untilSaid(old, 'cluster backup', 'backed up cluster');
      empty.command = old.command = [WALRUS, 'cluster', 'restore', '--yes'];
      empty.start(flags);
      await untilSaid(
        old,
        `doctor --http ${empty.httpAddress}`,
        `is on node 2 (${old.peerAddress})`,
      );
      await old.kill();
      fs.renameSync(old.dataDir, `${old.dataDir}.old`);
      old.start(flags);
      await untilSaid(old, 'topic list', 'orders');
      expect(failures).toEqual([]);
    } finally {
      await Promise.all([empty.kill(), old.kill()]);
      fs.rmSync(directory, { recursive: true, force: true });
    }
  },
  3 * WITHIN_MS,
);
