/** Planned changes of a leader repeat no job of a Kafka worker (Q5). */
import { expect, jest, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { MovePolicy } from '../../controller/balance/movePolicy.ts';
import { QueueCluster } from '../../testing/queueCluster.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { getAdvertisedEpoch } from '../../log/advertisedLeader.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { RUNNING_JOBS_MS_MAX } from '../../state/lockHosts.ts';
import { PAUSE_MS } from './handoverPause.ts';

const LOCK_MS = 30_000;
const RENEWAL_MS = 10_000;
const REDELIVERED = { firstOffset: 0, lastOffset: 0, deliveryCount: 2 };

async function renewFor(world: QueueCluster, job: { renew(): Promise<unknown> }, forMs: number) {
  for (let leftMs = forMs; leftMs > 0; leftMs -= RENEWAL_MS) {
    await job.renew();
    await world.pass(Math.min(leftMs, RENEWAL_MS));
  }
}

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
    let shareSessionEpoch = 0;
    const acknowledge = async (type: number) => {
      shareSessionEpoch += 1;
      const acknowledgementBatches = jobs.map((job) => ({ ...job, acknowledgeTypes: [type] }));
      const request = {
        ...claim({ acknowledgementBatches }),
        shareSessionEpoch,
        isRenewAck: type === 4,
      };
      const { responses } = await world.wait(client.call(KAFKA_APIS.ShareAcknowledge, 2, request));
      return responses[0]?.partitions[0]?.errorCode;
    };
    return { leader, jobs, accept: () => acknowledge(1), renew: () => acknowledge(4) };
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
  return { world, name, take, running, first };
}

test.each(['drain', 'return', 'rebalance'])('a %s waits for running jobs', async (cause) => {
  const { world, name, take, running } = await moveUnderJob(cause);
  await world.pass(3000);
  expect(await take('second')).toMatchObject({ leader: running.leader, jobs: [] });
  const epoch = getAdvertisedEpoch(
    world.metadata,
    unsealedSegment(world.metadata, name, 0)!.segmentId,
  );
  expect(await running.accept()).toBe(0);
  await world.pass(1000);
  expect(world.metadata.leadersChangedId).toBeGreaterThan(epoch);
  const { leader, jobs } = await take('third');
  expect(leader).not.toBe(running.leader);
  expect(jobs).toMatchObject([{ firstOffset: 1, deliveryCount: 1 }]);
});

test.each(['drain', 'return'])('a %s waits for a job while its lock is valid', async (cause) => {
  const { world, take, running } = await moveUnderJob(cause);
  await world.pass(LOCK_MS - 3000);
  expect(await take('second')).toMatchObject({ leader: running.leader, jobs: [] });
  expect(await running.accept()).toBe(0);
});

test.each(['drain', 'return'])(
  'a stuck job blocks a %s only until its lock ends',
  async (cause) => {
    const { world, take, running } = await moveUnderJob(cause);
    await world.pass(LOCK_MS + 2500);
    const { leader, jobs } = await take('second');
    expect(leader).not.toBe(running.leader);
    expect([...jobs, ...(await take('third')).jobs]).toContainEqual(REDELIVERED);
  },
);

test('a long job keeps its leader, but does not stop the other jobs for long', async () => {
  const { world, take, running } = await moveUnderJob('return');
  await renewFor(world, running, PAUSE_MS + 2000);
  expect(await take('second')).toMatchObject({
    leader: running.leader,
    jobs: [{ firstOffset: 1 }],
  });
  expect(await running.accept()).toBe(0);
});

test('a job that is renewed forever blocks no drain', async () => {
  const { world, running, first } = await moveUnderJob('drain');
  await renewFor(world, running, RUNNING_JOBS_MS_MAX + 1000);
  expect([first.drain.isDraining, first.bounds.recent]).toEqual([true, ['RunningJobs']]);
});

test('after a stop, no other worker gets a job until its lock has ended', async () => {
  const { world, take, running, first } = await moveUnderJob('drain');
  first.drain.beginStop();
  await world.pass(2000);
  const second = await take('second');
  expect(second.leader).not.toBe(running.leader);
  expect(second.jobs).toMatchObject([{ firstOffset: 1, lastOffset: 1 }]);
  await second.accept();
  first.drain.end(); // yet another leader reads what the second has stored
  await world.pass(LOCK_MS - 6000);
  expect(await take('third')).toMatchObject({ leader: running.leader, jobs: [] });
  await world.pass(LOCK_MS / 2);
  expect((await take('fourth')).jobs).toEqual([REDELIVERED]);
});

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
