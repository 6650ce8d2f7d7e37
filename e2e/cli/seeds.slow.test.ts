/** A restore with `--seeds` on real nodes, guided by `walrus doctor`. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import { WALRUS, createNode } from '../launcher/nodeProcess.ts';
import { waitForOutput } from './walrus.ts';

const WITHIN_MS = 60_000;

test(
  'doctor names the old disk that blocks `cluster restore --yes --seeds`',
  async () => {
    using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-seeds-'));
    const store = fs.mkdtempSync(path.join(directory.path, 'store-'));
    const failures: string[] = [];
    const options = { onUnexpectedEnd: (message: string) => failures.push(message) };
    const empty = await createNode(directory.path, 1, options);
    const old = await createNode(directory.path, 2, options);
    const flags = ['--restore-from', store, '--seeds', `${empty.peerAddress},${old.peerAddress}`];
    try {
      old.start(['--object-store', store]);
      await waitForOutput(old.clientAddress, 'cluster status', 'last backup');
      await waitForOutput(old.clientAddress, 'topic create orders', 'created topic');
      await waitForOutput(old.clientAddress, 'cluster backup', 'backed up cluster');
      empty.command = old.command = [WALRUS, 'cluster', 'restore', '--yes'];
      empty.start(flags);
      await waitForOutput(
        old.clientAddress,
        `doctor --http ${empty.httpAddress}`,
        `is on node 2 (${old.peerAddress})`,
      );
      await old.kill();
      fs.renameSync(old.dataDir, `${old.dataDir}.old`);
      old.start(flags);
      await waitForOutput(old.clientAddress, 'topic list', 'orders');
      expect(failures).toEqual([]);
    } finally {
      await Promise.all([empty.kill(), old.kill()]);
    }
  },
  3 * WITHIN_MS,
);
