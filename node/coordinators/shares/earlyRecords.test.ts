/** Q10: a waiting worker's lock is stored beside its record. */
import { afterEach, expect, test } from '@jest/globals';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';
import { RUN_AT_HEADER } from '../../../protocol/jobTime.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { JobCluster } from '../../testing/jobCluster.ts';
import { COMMIT_WAIT_MS } from './earlyRecords.ts';

const ALL_BUT_RECORDS = Object.values(MESSAGE_KIND).filter(
  (kind) => kind !== MESSAGE_KIND.REPLICATION,
);

let world: JobCluster;
afterEach(() => world.abortClients());

/** A queue with default settings, whose worker waits. */
async function setUp(options: Parameters<JobCluster['jobs']>[0] = {}) {
  world = new JobCluster(1);
  await world.start();
  await world.pass(2000);
  const jobs = await world.jobs(options);
  const runs: string[] = [];
  await jobs.work(({ offset, value, deliveryCount }) => {
    runs.push(`${value} at ${offset}, attempt ${deliveryCount}`);
  });
  await world.pass(1500);
  const producer = await world.wait(world.newClient().producer({ topic: jobs.group }));
  const segment = () => unsealedSegment(world.metadata, jobs.group, 0)!;
  const leader = (): Machine => world.cluster.machines[segment().leader.nodeId - 1]!;
  await world.wait(producer.deliver({ value: 'first' }));
  await world.pass(100);
  runs.length = 0;
  return { ...jobs, runs, producer, segment, leader };
}

/** The metadata still reaches all nodes. */
function withholdRecords(leader: Machine): void {
  for (const { address } of world.cluster.machines)
    if (address !== leader.address)
      world.cluster.network.cut(leader.address, address, ALL_BUT_RECORDS);
}

test('a job is locked before its record is committed, and runs only afterwards', async () => {
  const { runs, producer, leader, share } = await setUp();
  withholdRecords(leader());
  const sent = producer.deliver({ value: 'job' });
  await world.pass(100);
  expect(share().pending.flat()).toMatchObject([{ from: 1, state: 'Locked' }]);
  expect(runs).toEqual([]);
  world.cluster.network.heal();
  await world.wait(sent);
  await world.pass(200);
  expect(runs).toEqual(['job at 1, attempt 1']);
});

test('a queue whose leader only follows the segment locks early too', async () => {
  const { group, runs, send, segment, share } = await setUp();
  const advertised = (await world.placeOf(group)).leader + 1;
  while (segment().leader.nodeId === advertised) await send({ value: 'job' });
  await world.pass(1500);
  runs.length = 0;
  await send({ value: 'job' });
  await world.pass(100);
  expect(runs).toHaveLength(1);
  expect(share().earlyIn).toBe(segment().segmentId);
});

test('a slow commit costs its job no attempt', async () => {
  const { runs, producer, leader, share } = await setUp();
  withholdRecords(leader());
  const sent = producer.deliver({ value: 'job' });
  await world.pass(COMMIT_WAIT_MS + 100);
  expect(share().pending.flat()).toMatchObject([{ state: 'Waiting', deliveryCount: 0 }]);
  world.cluster.network.heal();
  await world.wait(sent);
  await world.pass(1500);
  expect(runs).toEqual(['job at 1, attempt 1']);
});

test('the record that takes the offset of a locked one inherits nothing', async () => {
  const { runs, producer, leader, share, send } = await setUp();
  const machine = leader();
  withholdRecords(machine);
  producer.deliver({ value: 'cut off' }).catch(() => undefined);
  await world.pass(100);
  expect(share().nextOffset).toBe(2);
  producer.abort();
  world.cluster.crash(machine);
  await world.pass(5000);
  expect(share()).toMatchObject({ nextOffset: 1, pending: [] });
  await send({ value: 'successor' });
  await world.pass(1500);
  expect(runs).toEqual(['successor at 1, attempt 1']);
});

test.each([
  ['an ordered queue', { mode: 'ordered' }, {}],
  ['a scheduled queue', { mode: 'scheduled' }, {}],
  ['a record with a time', {}, { headers: { [RUN_AT_HEADER]: 'soon' } }],
] as const)('%s waits for the commit', async (_, options, record) => {
  const { producer, leader, share } = await setUp(options);
  withholdRecords(leader());
  producer.deliver({ value: 'job', ...record }).catch(() => undefined);
  await world.pass(100);
  expect(share()).toMatchObject({ nextOffset: 1, pending: [] });
});

test('a job behind an open transaction waits for its end', async () => {
  const { group, runs, send } = await setUp();
  const end = Promise.withResolvers<null>();
  const committed = world.newClient().transaction(async (tx) => {
    await tx.send(group, { value: 'in a transaction' });
    await end.promise;
  });
  await world.pass(200);
  await send({ value: 'behind' });
  await world.pass(200);
  expect(runs).toEqual([]);
  end.resolve(null);
  await world.wait(committed);
  await world.pass(200);
  expect(runs).toEqual(['in a transaction at 1, attempt 1', 'behind at 2, attempt 1']);
});
