/** What the restore commands say about a damaged backup, and how they exit. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { createNode } from '../launcher/nodeProcess.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { runChecked, walrus } from './walrus.ts';

const WITHIN_MS = 60_000;

async function produceTwo({ clientAddress }: NodeProcess): Promise<void> {
  await using client = await connect({ addresses: [clientAddress] });
  const producer = await client.producer({ topic: 'orders' });
  for (const value of ['a', 'b']) await producer.send({ value });
  await producer.flush();
}

test(
  'no report calls a damaged backup intact, and the advice repairs it',
  async () => {
    using logDir = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-reports-'));
    const store = fs.mkdtempSync(path.join(logDir.path, 'store-'));
    const failures: string[] = [];
    const node = await createNode(logDir.path, 1, {
      onUnexpectedEnd: (message) => failures.push(message),
    });
    const run = async (line: string, exitCode = 0): Promise<string> => {
      const { out, err } = await runChecked(node.clientAddress, line, exitCode);
      return out + err;
    };
    const report = `cluster restore --restore-from ${store}`;
    try {
      node.start(['--object-store', store]);
      await waitFor('the first backup', WITHIN_MS, async () =>
        (await walrus(node.clientAddress, ['cluster', 'status'])).err.includes('last backup'),
      );
      await run('topic create orders');
      await produceTwo(node);
      const [, name = ''] = /--restore-backup: (\S+)/.exec(await run('cluster backup')) ?? [];
      for (const file of fs.globSync(`${store}/*/topics/*/*/*`)) fs.rmSync(file);

      expect(await run(report, 1)).toMatch(/is damaged.*verify --only store.*cluster backup/s);
      await run('verify --only store', 1);
      await run('cluster backup');
      expect(await run(report)).toContain('The records were not read');

      const whole = `topic restore orders --as copy --backup ${name}`;
      expect(await run(whole, 1)).toContain('--allow-partial');
      const partial = `${whole} --allow-partial`;
      expect(await run(partial)).toMatch(
        /partially restored copy .* 1 partition, without 2 offsets/,
      );
      expect(await run(partial, 1)).toMatch(/its partial restore .* has already finished/);
      expect(failures).toEqual([]);
    } finally {
      await node.kill();
    }
  },
  3 * WITHIN_MS,
);

test(
  '`cluster restore` suggests its own flag for one of `topic restore`',
  async () => {
    const { code, err } = await walrus('', ['cluster', 'restore', '--backup=1-2']);
    expect(code).toBe(2);
    expect(err).toContain('use --restore-backup');
  },
  WITHIN_MS,
);
