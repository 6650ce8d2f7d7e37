/** A topic's owner decides what its queues hold, and the upgrade keeps what they held. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { FEATURES } from '../../../base/cluster/features.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { raiseToFloor } from '../../controller/featureLevels.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import { firstHeldOffset } from '../../state/queueHolds.ts';
import { JobCluster } from '../../testing/jobCluster.ts';
import { SecuredNode } from '../../testing/securedNode.ts';
import { blockedQueuesOf } from './blockedQueues.ts';

const world = new JobCluster(7);
beforeAll(() => world.start());
afterEach(() => world.abortClients());

const holdsOf = ({ metadata }: SecuredNode, topic: string) =>
  topicConfigsOf(metadata, topic)['queue.holds'];
const heldFrom = ({ metadata }: SecuredNode, topic: string) =>
  firstHeldOffset(metadata, { topic, partition: 0 });

test.each([
  ['plain', undefined],
  ['ordered', 'partitions'],
  ['scheduled', 'all'],
] as const)('a worker of a %s queue sets queue.holds to %s', async (mode, expected) => {
  const { group } = await world.jobs({ mode });
  await world.pass(100);
  expect(holdsOf(world, group)).toBe(expected);
});

test('a plain queue holds retention once its topic allows that, and only for unfinished jobs', async () => {
  const { send, work, admin, group } = await world.jobs();
  await send({ value: 'done' }, { value: 'waits' });
  await work(({ value, retryAfter }) => value === 'waits' && retryAfter(60_000));
  await world.pass(300);
  expect(heldFrom(world, group)).toBe(Infinity);
  await world.wait(admin.alterTopic(group, { configs: { 'queue.holds': 'all' } }));
  await world.pass(100);
  expect(heldFrom(world, group)).toBe(1);
});

test("a worker leaves the owner's none, and doctor hears of it", async () => {
  const { work, admin, group } = await world.jobs({ mode: 'scheduled' });
  await world.wait(admin.alterTopic(group, { configs: { 'queue.holds': 'none' } }));
  await world.pass(100);
  await work(() => undefined);
  await world.wait(admin.alterTopic(group, { partitions: 2 }));
  expect([holdsOf(world, group), heldFrom(world, group)]).toEqual(['none', Infinity]);
  expect(blockedQueuesOf(world.metadata)).toContainEqual(
    expect.objectContaining({ group, cause: 'Unprotected' }),
  );
});

test('a user who may only read a topic holds nothing of it', async () => {
  const node = await new SecuredNode('on').start();
  const allow = { principal: 'ann', pattern: 'literal', effect: 'allow' } as const;
  const add = [
    { ...allow, resource: 'topic', name: 'orders', operation: 'Read' },
    { ...allow, resource: 'group', name: 'own', operation: 'All' },
  ] as const;
  await node.wait(node.admin.alterAcls({ add, remove: [] }));
  const queue = { group: 'own', topic: 'orders' };
  const start = async (user: string): Promise<void> => {
    const client = node.binary(user);
    const changes = [{ name: 'share.delivery.mode', value: 'scheduled' }];
    await node.wait(client.call(APIS.AlterGroupConfigs, { ...queue, changes }));
    await node.wait(
      client.call(APIS.Receive, { ...queue, maxRecords: 0, maxWaitMs: 0, mayCreate: true }),
    );
  };
  await start('ann');
  expect([holdsOf(node, 'orders'), heldFrom(node, 'orders')]).toEqual([undefined, Infinity]);
  await start('root');
  expect([holdsOf(node, 'orders'), heldFrom(node, 'orders')]).toEqual(['all', 0]);
});

test('the upgrade keeps what queues held, and what was replaced before it stays replaced', async () => {
  const old = new JobCluster(8);
  const { cluster } = old;
  const last = cluster.machines[2]!;
  last.isEarlier = true;
  await cluster.startAll();
  await cluster.runUntil(() => old.metadata.featureLevel === FEATURES.queueHolds - 1, 60_000);
  const ordered = await old.jobs({ mode: 'ordered' });
  const { send, work, group, moveLeader } = await old.jobs({ mode: 'scheduled' });
  const done: string[] = [];
  await work(({ key, value }) => done.push(`${key} ${value}`));
  const runAtMs = old.wallMs + 15_000;
  await send(...['after', 'before'].map((key) => ({ key, value: 'reminder', runAtMs })));
  await send({ key: 'before', value: 'welcome' });
  await old.pass(300);
  expect([holdsOf(old, group), heldFrom(old, group)]).toEqual([undefined, 0]);

  cluster.kill(last);
  last.isEarlier = false;
  cluster.start(last);
  await old.pass(3000);
  const raise = { ...raiseToFloor(old.metadata), level: FEATURES.queueHolds };
  await old.wait(cluster.machines[0]!.parts!.metadata.propose(raise));
  expect([holdsOf(old, ordered.group), holdsOf(old, group)]).toEqual(['partitions', 'all']);
  await send({ key: 'after', value: 'welcome' });
  await old.pass(300);
  await moveLeader();
  await old.pass(runAtMs - old.wallMs + 1000);
  expect(done).toEqual(['before welcome', 'after welcome', 'after reminder']);
  old.abortClients();
});
