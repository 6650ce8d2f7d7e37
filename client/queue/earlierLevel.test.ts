/** While an upgrade is not final, nodes talk to each other as the previous release does. */
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { FEATURES } from '../../base/cluster/features.ts';
import { JobCluster } from '../../node/testing/jobCluster.ts';
import { APIS } from '../../protocol/client/apis.ts';

const world = new JobCluster(6);
beforeAll(async () => {
  await world.start();
  jest.replaceProperty(FEATURES, 'jobQueues', Infinity as never);
});
afterAll(() => {
  world.abortClients();
  jest.restoreAllMocks();
});

test('every node hands out jobs and takes their outcomes', async () => {
  const { send, group, status } = await world.jobs();
  const name = { group, topic: group };
  for (const node of [0, 1, 2]) {
    await send({ value: 'job' });
    const request = { ...name, maxRecords: 1, maxWaitMs: 500, mayCreate: false, freeSlots: 1 };
    const { lockId, deliveries } = await world.wait(world.ask(APIS.Receive, request, node));
    expect(deliveries).toMatchObject([{ ranges: [{ from: node, deliveryCount: 1 }] }]);
    const acks = [{ lockId, from: node, count: 1, outcome: 'accept', reason: '' } as const];
    await world.wait(world.ask(APIS.Acknowledge, { ...name, partition: 0, acks }, node));
  }
  expect((await status()).backlog).toBe(0);
});

test('what that release cannot do is rejected', async () => {
  const { send, work, admin, group } = await world.jobs();
  for (const call of [
    () => admin.alterQueue(group, { mode: 'ordered' }),
    () => admin.pauseQueue(group),
    () => admin.failJob(group, { topic: group, partition: 0, offset: 0 }),
  ])
    await expect(world.wait<unknown>(call())).rejects.toMatchObject({
      code: 'FEATURE_UNAVAILABLE',
    });
  const onError = jest.fn();
  await work((job) => job.retryAfter(1), { onError });
  await send({ value: 'job' });
  await world.pass(500);
  expect(onError.mock.calls).toMatchObject([[{ code: 'FEATURE_UNAVAILABLE' }, { offset: 0 }]]);
});
