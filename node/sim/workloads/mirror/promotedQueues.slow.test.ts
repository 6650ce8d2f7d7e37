/** Queues of every mode move from one simulated Walrus cluster to another. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { SeededRandom } from '../../../../base/system/random.ts';
import type { ProducerRecord } from '../../../../client/producer/producerRecord.ts';
import type { QueueOptions } from '../../../../client/queue/queueOptions.ts';
import { promoteTopics } from '../../../../mirror/promote.ts';
import type { Sides } from '../../../../mirror/worker/sides.ts';
import { MirrorWorker } from '../../../../mirror/worker/worker.ts';
import { APIS } from '../../../../protocol/client/apis.ts';
import { ConfiguredCluster } from '../../../testing/configuredCluster.ts';
import { walrusSides } from './simSides.ts';

/** The two clusters have their own clocks, and take turns. */
const TURN_MS = 20;
const LIMIT = 'share.delivery.count.limit';

const [east, west] = [1, 2].map(
  (seed) => new ConfiguredCluster(1, { seed, config: { metadataVoters: 1 } }),
) as [ConfiguredCluster, ConfiguredCluster];

async function pass(durationMs: number): Promise<void> {
  for (let ms = 0; ms < durationMs; ms += TURN_MS)
    for (const { cluster } of [east, west]) await cluster.run(TURN_MS);
}

async function settled<T>(work: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  const marked = work.finally(() => (state.isSettled = true));
  marked.catch(() => undefined);
  while (!state.isSettled) await pass(TURN_MS);
  return marked;
}

/** Runs a worker for a while. In the east, it rejects the bad jobs. @returns those that it ran. */
async function work(world: ConfiguredCluster, topic: string, options: Partial<QueueOptions> = {}) {
  const client = world.library({});
  const ran: string[] = [];
  const queue = await settled(client.queue({ topic, group: topic, concurrency: 64, ...options }));
  void queue.run(({ value, reject }) =>
    world === east && String(value).startsWith('bad') ? reject('Down.') : ran.push(String(value)),
  );
  await pass(2000);
  await settled(client.close());
  return ran;
}

async function prepare(topic: string, records: ProducerRecord[], options?: Partial<QueueOptions>) {
  const client = east.library({});
  await settled(client.admin.createTopic({ name: topic }));
  const producer = await settled(client.producer({ topic }));
  await settled(Promise.all(records.map((record) => producer.deliver(record))));
  await settled(client.close());
  await work(east, topic, options);
}

let sides: ReturnType<typeof walrusSides>;
let worker: MirrorWorker;

async function promote(topics: string[], own: Sides = sides, acceptsLosses = false) {
  const rules = { acceptsLosses: () => acceptsLosses, allowsActiveGroups: false, waitMs: 0 };
  return await settled(promoteTopics(own, { topics, ...rules }));
}

const many = (count: number, recordAt: (at: number) => ProducerRecord) =>
  Array.from({ length: count }, (_, at) => recordAt(at));
const timed = [
  { key: 'renewal', value: 'in a day', delayMs: 86_400_000 },
  ...many(20, (at) => ({ key: `mail-${at}`, value: 'mail', delayMs: 100 })),
  { key: 'broken', value: 'bad', delayMs: 100 },
];

beforeAll(async () => {
  for (const world of [east, west]) {
    await world.start();
    world.clientWall.offsetMs = world.cluster.machines[0]!.wall.offsetMs;
  }
  const plain = many(500, (at) => ({ value: at % 2 === 0 ? 'bad' : 'good' }));
  await prepare('plain', plain, { configs: { [LIMIT]: 3 } });
  const client = east.library({});
  await settled(client.admin.alterQueue('plain', { configs: { [LIMIT]: 9 } }));
  client.abort();
  const keyed = ['ann bad', 'ann ship', 'bob ship'].map((each) => each.split(' '));
  const ordered = keyed.map(([key, value]) => ({ key: key!, value: value! }));
  await prepare('ordered', ordered, { mode: 'ordered' });
  for (const topic of ['scheduled', 'unsupplied', 'interrupted'])
    await prepare(topic, timed, { mode: 'scheduled' });

  sides = walrusSides(east, {
    cluster: west.cluster,
    clients: west.clients,
    random: new SeededRandom(1),
  });
  const logger = { log: () => undefined };
  worker = new MirrorWorker(sides, { name: 'standby', workerCount: 1, workerIndex: 0, logger });
  void worker.run();
  await pass(3000);
});

afterAll(() => worker.stop());

test('a promotion keeps failed jobs, blocked keys and configs, and repeats no job', async () => {
  const topics = ['plain', 'ordered', 'scheduled'];
  expect((await promote(topics)).flatMap(({ obstacles }) => obstacles)).toEqual([]);
  const { admin } = west.library({});
  // These workers name no mode, and repeat a value that an operator has changed since.
  const options = { configs: { [LIMIT]: 3 } };
  for (const topic of topics) expect(await work(west, topic, options)).toEqual([]);
  const { configs } = await settled(admin.describeQueue('plain'));
  expect(configs.find(({ name }) => name === LIMIT)?.value).toBe('9');
  const failed = await settled(admin.listFailed('plain'));
  expect([failed.total, failed.records[0]?.reason]).toEqual([250, 'Down.']);
  expect((await settled(admin.listJobs('scheduled', 'scheduled'))).jobs).toMatchObject([
    { key: 'renewal' },
  ]);
  for (const topic of topics) await settled(admin.redriveFailed(topic));
  expect(await work(west, 'plain')).toEqual(Array(250).fill('bad'));
  expect(await work(west, 'ordered')).toEqual(['bad', 'ship']);
  expect(await work(west, 'scheduled')).toEqual(['bad']);
});

test('a source that supplies only start offsets needs the losses to be accepted', async () => {
  const { walrusSource: _, ...bare } = sides;
  const loss = expect.stringContaining('would run up to 22 finished jobs again');
  expect(await promote(['unsupplied'], bare)).toMatchObject([
    { obstacles: [loss, expect.stringContaining('--accept-losses')], queueLosses: [loss] },
  ]);
  expect(await promote(['unsupplied'], bare, true)).toMatchObject([
    { obstacles: [], queueLosses: [loss] },
  ]);
});

test("a mirror worker's repeated offsets and a repeated part leave an import as it is", async () => {
  const name = { group: 'interrupted', topic: 'interrupted' };
  const { topicId } = west.metadata.topics.get(name.topic)!;
  const { requests } = sides.destination;
  const { parts } = await settled(sides.walrusSource.call(APIS.ExportQueue, { ...name, skip: 0 }));
  const send = (group = name.group) =>
    settled(requests.call(APIS.ImportQueue, { ...name, group, topicId, part: parts[0]! }));
  await expect(send('other')).rejects.toMatchObject({ code: 'MALFORMED' });
  await expect(send()).rejects.toThrow('it is scheduled at the source, and plain here');
  const changes = [{ name: 'share.delivery.mode', value: 'scheduled' }];
  await settled(requests.call(APIS.AlterGroupConfigs, { group: name.group, changes }));
  await send();
  await send();
  const readAt = await settled(sides.destination.nextIndex());
  const offsets = [{ partition: 0, offset: 0, metadata: '' }];
  const change = { type: 'Offsets', ...name, topicId, isQueue: true, readAt, offsets } as const;
  await settled(sides.destination.alter(change));
  expect(west.metadata.shares.get({ ...name, partition: 0 })).toMatchObject({
    nextOffset: 22,
    failures: { count: 1 },
  });
  expect(await promote([name.topic])).toMatchObject([{ obstacles: [] }]);
  await expect(send()).rejects.toThrow('the topic is not being mirrored');
});

test('a job that awaits its dead letter does not keep an interrupted promotion from being repeated', async () => {
  const name = { group: 'stuck', topic: 'stuck' };
  const client = east.library({});
  await prepare(name.topic, [], { deadLetterTopic: 'letters' });
  await settled(client.admin.deleteTopic('letters'));
  await settled((await settled(client.producer({ topic: name.topic }))).deliver({ value: 'bad' }));
  await work(east, name.topic);
  await pass(6000);
  const { parts } = await settled(sides.walrusSource.call(APIS.ExportQueue, { ...name, skip: 0 }));
  const { topicId } = west.metadata.topics.get(name.topic)!;
  await settled(
    sides.destination.requests.call(APIS.ImportQueue, { ...name, topicId, part: parts[0]! }),
  );
  const share = () => west.metadata.shares.get({ ...name, partition: 0 });
  await pass(16_000); // the node looks at queues without workers
  expect(share()).toMatchObject({ pending: [[{ state: 'Dead' }]] });

  const standby = west.library({});
  await settled(standby.admin.deleteTopic('letters')); // its stopped mirror
  await settled(standby.admin.createTopic({ name: 'letters' }));
  expect(await promote([name.topic])).toMatchObject([{ obstacles: [] }]);
  await work(west, name.topic);
  expect(await settled(standby.listDeadLetters(name.group))).toMatchObject([{ offset: 0 }]);
});
