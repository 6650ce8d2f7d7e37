/** Planned changes of a leader repeat no job of a Kafka worker (Q5). */
import { expect, jest, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { MovePolicy } from '../../controller/balance/movePolicy.ts';
import { QueueCluster } from '../../testing/queueCluster.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { RUNNING_JOBS_MS_MAX } from '../../state/lockHosts.ts';

/** Begins to move a leader while a worker runs the first of two jobs. */
async function moveUnderJob(cause: string) {
  const world = new QueueCluster(1);
  await world.start();
  const { name } = await world.create({}, { replicationFactor: cause === 'rebalance' ? 1 : 3 });
  await world.configure(name, { 'share.auto.offset.reset': 'earliest' });
  await world.produce(name, keyedBatch(['a', 'b'].map((value) => ({ key: 'k', value }))));
  const take = async (memberId: string, node?: number) => {
    const { topicId, leader } = await world.placeOf(name);
    const client = world.connect(node ?? leader);
    const claim = (fields: object) => ({
      groupId: name,
      memberId,
      topics: [{ topicId, partitions: [{ partitionIndex: 0, ...fields }] }],
    });
    const fetched = await world.wait(
      client.call(KAFKA_APIS.ShareFetch, 2, { ...claim({}), maxRecords: 1 }),
    );
    const jobs = fetched.responses[0]!.partitions[0]!.acquiredRecords;
    const accept = async () => {
      const acknowledgementBatches = jobs.map((job) => ({ ...job, acknowledgeTypes: [1] }));
      const request = { ...claim({ acknowledgementBatches }), shareSessionEpoch: 1 };
      const { responses } = await world.wait(client.call(KAFKA_APIS.ShareAcknowledge, 2, request));
      return responses[0]?.partitions[0]?.errorCode;
    };
    return { leader, jobs, accept };
  };
  const { machines } = world.cluster;
  const first = machines[(await world.placeOf(name)).leader]!.parts!;
  const { drain } = first;
  if (cause === 'return') drain.begin();
  await world.pass(1000);
  const running = await take('first');
  if (cause === 'return') drain.end();
  else if (cause === 'drain') drain.begin();
  else {
    const leader = machines.at(running.leader - 1)!.nodeId;
    const layout = { leader, members: [leader] };
    jest
      .spyOn(MovePolicy.prototype, 'next')
      .mockReturnValueOnce([{ key: `${name}/0`, layout, reason: 'Load', detail: '' }]);
  }
  return { world, take, running, first };
}

test.each(['drain', 'return', 'rebalance'])('a %s waits for running jobs', async (cause) => {
  const { world, take, running } = await moveUnderJob(cause);
  await world.pass(3000);
  expect(await take('second')).toMatchObject({ leader: running.leader, jobs: [] });
  expect(await running.accept()).toBe(0);
  await world.pass(1000);
  const { leader, jobs } = await take('third');
  expect(leader).not.toBe(running.leader);
  expect(jobs).toMatchObject([{ firstOffset: 1, deliveryCount: 1 }]);
});

test.each(['drain', 'return'])(
  'a stuck job blocks no %s, and its delivery counts',
  async (cause) => {
    const { world, take, running } = await moveUnderJob(cause);
    await world.pass(RUNNING_JOBS_MS_MAX + 2500);
    expect(world.cluster.machines[running.leader]!.parts!.bounds.recent).toEqual(['RunningJobs']);
    const { leader, jobs } = await take('second');
    expect(leader).not.toBe(running.leader);
    expect([...jobs, ...(await take('third')).jobs]).toContainEqual({
      firstOffset: 0,
      lastOffset: 0,
      deliveryCount: 2,
    });
  },
);

test('a node that returns hands out no job before the others can know', async () => {
  const { world, take, running, first } = await moveUnderJob('drain');
  const { nodeId } = first.self;
  await running.accept();
  await world.pass(1000);
  first.drain.end();
  await world.cluster.runUntil(() => first.session.stayingNodeIds.has(nodeId), 1000);
  expect((await take('early', running.leader)).jobs).toEqual([]);
  await world.pass(1000);
  expect((await take('later', running.leader)).jobs).toHaveLength(1);
});
