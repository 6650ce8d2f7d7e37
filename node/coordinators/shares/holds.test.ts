/** A topic's owner decides what its queues hold, and the upgrade keeps what they held. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { FEATURES } from '../../../base/cluster/features.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { raiseToFloor } from '../../controller/featureLevels.ts';
import type { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import { firstHeldOffset } from '../../state/queueHolds.ts';
import { MODE_CONFIG } from '../../state/queueModes.ts';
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

/** A node on which `ann` may only read the topic `orders`, and owns the queue `own`. */
async function withReader() {
  const node = await new SecuredNode('on').start();
  const allow = { principal: 'ann', pattern: 'literal', effect: 'allow' } as const;
  const add = [
    { ...allow, resource: 'topic', name: 'orders', operation: 'Read' },
    { ...allow, resource: 'group', name: 'own', operation: 'All' },
  ] as const;
  await node.wait(node.admin.alterAcls({ add, remove: [] }));
  const queue = { group: 'own', topic: 'orders' };
  const call: SimBinaryClient['call'] = (api, request) =>
    node.wait(node.binary('ann').call(api, request));
  const receive = { ...queue, maxRecords: 0, maxWaitMs: 0, mayCreate: true };
  return {
    node,
    setMode: (value: string) =>
      call(APIS.AlterGroupConfigs, { ...queue, changes: [{ name: MODE_CONFIG, value }] }),
    start: (user = 'ann') => node.wait(node.binary(user).call(APIS.Receive, receive)),
    reset: () => call(APIS.ResetQueue, { ...queue, starts: [] }),
    setHolds: (value: string | null) =>
      node.wait(
        node.kafka('root').call(KAFKA_APIS.IncrementalAlterConfigs, 1, {
          resources: [
            {
              resourceType: 2,
              resourceName: 'orders',
              configs: [{ name: 'queue.holds', configOperation: value === null ? 1 : 0, value }],
            },
          ],
        }),
      ),
  };
}

const OWNERS_COMMAND = '`walrus topic alter orders --config queue.holds=all`';

test('a user who may only read a topic holds nothing of it, and cannot schedule jobs there', async () => {
  const { node, setMode, start, reset } = await withReader();
  await setMode('scheduled');
  await expect(start()).rejects.toThrow(OWNERS_COMMAND);
  await expect(reset()).rejects.toThrow(OWNERS_COMMAND);
  expect([holdsOf(node, 'orders'), node.metadata.shares.has('own')]).toEqual([undefined, false]);
  await start('root');
  expect([holdsOf(node, 'orders'), heldFrom(node, 'orders')]).toEqual(['all', 0]);
});

test.each([
  ['all', 0],
  ['none', Infinity],
])("a reader's queue becomes scheduled once the owner has set %s", async (holds, held) => {
  const { node, setMode, start, setHolds } = await withReader();
  await setMode('ordered');
  await start();
  await expect(setMode('scheduled')).rejects.toThrow(OWNERS_COMMAND);
  await setHolds('partitions');
  await expect(setMode('scheduled')).rejects.toThrow(OWNERS_COMMAND);
  await setHolds(holds);
  await setMode('scheduled');
  expect(heldFrom(node, 'orders')).toBe(held);
  // Its workers must still restart.
  await setHolds(null);
  await setMode('scheduled');
  await start();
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
