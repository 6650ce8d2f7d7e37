/** Follows `doctor` and docs/tiered-storage.md after an object is lost permanently. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { createNode } from '../launcher/nodeProcess.ts';
import { runChecked, waitForOutput } from './walrus.ts';

const TEST_MS_MAX = 180_000;

async function produce(address: string, values: readonly string[]): Promise<void> {
  await using client = await connect({ addresses: [address] });
  const producer = await client.producer({ topic: 'orders' });
  for (const value of values) await producer.send({ value });
  await producer.flush();
}

/** Stores a to f in three objects, and deletes that of c and d once it has left the disk. */
async function loseMiddleObject(address: string, store: string): Promise<void> {
  await waitForOutput(address, 'cluster status', 'last backup');
  await runChecked(address, 'topic create orders --config local.retention.ms=1');
  for (const values of ['a b', 'c d', 'e f']) {
    await produce(address, values.split(' '));
    await runChecked(address, 'cluster backup');
  }
  await waitForOutput(address, 'topic describe orders', '4.. on the disks');
  for (const file of fs.globSync(`${store}/*/topics/*/0/0000000000000002-*`)) fs.rmSync(file);
  await runChecked(address, 'verify --only store', 1);
  await waitForOutput(address, 'doctor', 'missing or corrupt');
}

test(
  'the advice for a lost object keeps all other records, and so does the next backup',
  async () => {
    using logDir = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-lost-object-'));
    const store = fs.mkdtempSync(path.join(logDir.path, 'store-'));
    const failures: string[] = [];
    const options = { onUnexpectedEnd: (message: string) => failures.push(message) };
    const node = await createNode(logDir.path, 1, options);
    const restored = await createNode(
      fs.mkdtempSync(path.join(logDir.path, 'restored-')),
      1,
      options,
    );
    const run = async (line: string, exitCode = 0): Promise<string> => {
      const { out, err } = await runChecked(node.clientAddress, line, exitCode);
      return out + err;
    };
    const read = async (line: string, { clientAddress } = node): Promise<string> =>
      (await runChecked(clientAddress, `consume ${line}`)).out.replaceAll('\n', '');
    try {
      node.start(['--object-store', store]);
      await loseMiddleObject(node.clientAddress, store);

      const advice = await run('doctor', 4);
      expect(advice).toMatch(/reset-offsets.*delete-records.*also deletes all earlier records/);
      const [, skip = ''] = /`walrus (group reset-offsets [^`]+)`/.exec(advice) ?? [];
      await run(skip.replace('GROUP', 'stuck'));
      expect([
        await read('orders --max-messages 2'),
        await read('orders --group stuck --max-messages 2'),
      ]).toEqual(['ab', 'ef']);

      await produce(node.clientAddress, ['g']);
      const [, name = ''] = /--restore-backup: (\S+)/.exec(await run('cluster backup', 1)) ?? [];
      restored.start(['--restore-from', store]);
      await waitFor('the restore', TEST_MS_MAX, () => restored.isReady());
      expect(await read('orders --max-messages 2', restored)).toBe('ab');
      expect(await read('orders --from 4 --max-messages 3', restored)).toBe('efg');

      await run(`topic restore orders --as copy --backup ${name} --allow-partial --with-groups`);
      await run('topic delete orders');
      expect(await read('copy')).toBe('abefg');
      await run('cluster backup');
      await run(`cluster restore --restore-from ${store} --verify --deep`);
      expect(failures).toEqual([]);
    } finally {
      await Promise.all([node.kill(), restored.kill()]);
    }
  },
  TEST_MS_MAX,
);
