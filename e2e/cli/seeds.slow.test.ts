/** A restore with `--seeds` on real nodes, guided by `walrus doctor`. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import { waitFor } from '../../scripts/tools/wait.ts';
import { WALRUS, createNode } from '../launcher/nodeProcess.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { walrus } from './walrus.ts';

const WITHIN_MS = 60_000;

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
    const options = { onUnexpectedEnd: (message: string) => failures.push(message) };
    const empty = await createNode(directory, 1, options);
    const old = await createNode(directory, 2, options);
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
