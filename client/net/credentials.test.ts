/** Password functions that take their time, against a real node. */
import { beforeAll, expect, test } from '@jest/globals';
import { SmallCluster } from '../testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(async () => {
  await node.start();
  await node.program(({ admin }) => admin.upsertUser({ name: 'ann', password: 'secret' }))();
});

async function listTopicsWith(password: () => Promise<string>): Promise<unknown> {
  const client = node.client({ user: 'ann', password });
  return await node.cluster
    .settled(client.admin.listTopics(), 120_000)
    .finally(() => client.abort());
}

const after = (delayMs: number) => () => node.sleep(delayMs).then(() => 'secret');

test('a password function that hangs times out', async () => {
  await expect(listTopicsWith(() => new Promise(() => undefined))).rejects.toThrow(
    'Cannot get a password: its function took over 10000 ms',
  );
});

test('a password function is called again after it has hung once', async () => {
  const delaysMs = [3_600_000];
  expect(await listTopicsWith(() => after(delaysMs.pop() ?? 0)())).toMatchObject([
    { name: 'orders' },
  ]);
});

test('a slow password function, and a person at a prompt, are awaited', async () => {
  expect(await listTopicsWith(after(8000))).toMatchObject([{ name: 'orders' }]);
  const typed = after(40_000)();
  expect(await listTopicsWith(Object.assign(() => typed, { isInteractive: true }))).toMatchObject([
    { name: 'orders' },
  ]);
});
