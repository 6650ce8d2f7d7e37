/** Random requests that write, read, look up and delete records. */
import { between } from '../../../base/system/random.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { BATCH_FORMS, batchOf, recordsIn } from '../batches.ts';
import type { FetchedRecord, TextRecord } from '../batches.ts';
import type { Request } from '../wire.ts';
import { TIMEOUT_MS } from './session.ts';
import type { Actions, Place, World } from './world.ts';

const BASE_TIME_MS = 1_700_000_000_000;
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
/** Both systems recognize a retry of this many of a producer's latest batches. */
const RETRY_WINDOW = 5;
const EMPTY_FETCHES_MAX = 100;

interface Batch {
  readonly records: readonly TextRecord[];
  readonly form?: keyof typeof BATCH_FORMS;
  readonly acks?: number;
  readonly sequence?: { readonly producerEpoch: number; readonly baseSequence: number };
}

/** An idempotent producer on one partition. */
interface Producer {
  readonly id: number;
  epoch: number;
  nextSequence: number;
  stored: Batch[];
}

export function recordActions(world: World): Actions {
  const producers = new Map<string, Producer>();
  return [
    [12, () => producePlain(world)],
    [10, () => produceIdempotent(world, producers)],
    [10, () => fetch(world)],
    [8, () => listOffsets(world)],
    [2, () => deleteRecords(world)],
  ];
}

function timestamp(world: World): number {
  return world.mostly(BASE_TIME_MS + between(world.random, 0, 50), [0, 1]);
}

function records(world: World): TextRecord[] {
  return Array.from({ length: world.pick([1, 1, 2, 5]) }, () => ({
    timestampMs: timestamp(world),
    key: world.pick([null, '', 'k']),
    value: world.mostly(`v${between(world.random, 0, 999)}`, [null, '', 'é\0', 'x'.repeat(1100)]),
    ...world.mostly<Partial<TextRecord>>({}, [
      { headers: [['', null]] },
      { headers: ['2', ''].map((value) => ['h', value]) },
    ]),
  }));
}

/** @returns whether the batch was appended. */
async function produce(world: World, place: Place, batch: Batch, id = -1): Promise<boolean> {
  const { name, topicId, partition } = place;
  const { form = 'plain', acks = -1, sequence } = batch;
  const bytes = batchOf(batch.records, sequence && { producerId: id, ...sequence });
  const partitionData = [{ index: partition, records: BATCH_FORMS[form](bytes) }];
  const request = { acks, timeoutMs: TIMEOUT_MS, topicData: [{ name, topicId, partitionData }] };
  const shown = { name, partition, ...batch };
  const { responses } = await world.observe('Produce', request, { shown, writes: true });
  const result = responses[0]?.partitionResponses[0];
  const topic = world.topics.get(name);
  if (topic === undefined || result?.errorCode !== 0 || result.baseOffset < place.end) return false;
  const end = result.baseOffset + batch.records.length;
  topic.ends[partition] = end;
  if (acks === -1) return true;
  await waitFor('the batch is replicated', TIMEOUT_MS, async () => {
    const { topics } = await world.send('ListOffsets', offsetsRequest(place, LATEST));
    return topics[0]?.partitions[0]?.offset === end;
  });
  return true;
}

async function producePlain(world: World): Promise<void> {
  const place = world.place();
  const usual = { records: records(world), form: world.pick(['plain', 'gzip']) };
  const small = [{ timestampMs: BASE_TIME_MS, value: 'v' }];
  const forms = Object.keys(BATCH_FORMS) as (keyof typeof BATCH_FORMS)[];
  const edges = [
    ...forms.map((form) => ({ records: small, form })),
    ...[2, -2].map((acks) => ({ records: small, acks })),
    { records: [{ timestampMs: BASE_TIME_MS, value: 'x'.repeat(1_100_000) }] },
  ];
  const exists = world.topics.get(place.name)?.ends[place.partition] !== undefined;
  const batch = world.mostly<Batch>({ ...usual, acks: world.pick([-1, -1, 1]) }, edges);
  await produce(world, place, exists ? batch : usual);
}

async function produceIdempotent(world: World, producers: Map<string, Producer>): Promise<void> {
  const place = world.place();
  const key = `${place.topicId}/${place.partition}`;
  const producer = producers.get(key) ?? (await newProducer(world));
  producers.set(key, producer);
  const { epoch, nextSequence, stored } = producer;
  const at = (producerEpoch: number, baseSequence: number): Batch => ({
    sequence: { producerEpoch, baseSequence },
    records: records(world),
  });
  const next = at(epoch, nextSequence);
  const retry = world.pick([next, ...stored.slice(-RETRY_WINDOW)]);
  const edges = [at(epoch, nextSequence + 1), at(epoch + 1, 0), at(epoch + 1, 1)];
  if (epoch > 0) edges.push(at(epoch - 1, nextSequence));
  const batch = world.pick([next, next, retry, stored.length > 0 ? world.pick(edges) : next]);
  if (!(await produce(world, place, batch, producer.id)) || batch.sequence === undefined) return;
  producer.epoch = batch.sequence.producerEpoch;
  producer.nextSequence = batch.sequence.baseSequence + batch.records.length;
  producer.stored = producer.epoch === epoch ? [...stored, batch] : [batch];
}

async function newProducer(world: World): Promise<Producer> {
  const request = { transactionalId: null };
  const { producerId } = await world.observe('InitProducerId', request, {
    view: ({ errorCode, producerEpoch }) => ({ errorCode, producerEpoch }),
  });
  return { id: producerId, epoch: 0, nextSequence: 0, stored: [] };
}

/** How much one response holds is up to the server, so this reads on to the high watermark. */
async function fetch(world: World): Promise<void> {
  const place = world.place();
  const { name: topic, topicId, partition } = place;
  const partitionMaxBytes = world.mostly(2 ** 20, [0, 1, 100, 2 ** 31 - 1]);
  const limits = {
    maxWaitMs: world.pick([0, 10]),
    minBytes: world.mostly(1, [0, -1, 2 ** 31 - 1]),
    maxBytes: world.mostly(2 ** 24, [0, 1, 2 ** 31 - 1]),
    isolationLevel: world.pick([0, 1]),
  };
  const from = (fetchOffset: number): Request<'Fetch'> => ({
    ...limits,
    topics: [{ topic, topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes }] }],
  });
  const start = world.offset(place);
  const version = world.version('Fetch');
  const first = await world.send('Fetch', from(start), { version });
  const head = first.responses[0]?.partitions[0];
  const read: FetchedRecord[] = [];
  const next = (): number => (read.at(-1)?.offset ?? start - 1) + 1;
  let part = head;
  for (let left = place.end + EMPTY_FETCHES_MAX; left > 0 && part?.errorCode === 0; left -= 1) {
    const fetched = recordsIn(part.records ?? new Uint8Array(0));
    read.push(...fetched.filter(({ offset }) => offset >= next()));
    if (next() >= part.highWatermark) break;
    part = (await world.send('Fetch', from(next()), { version })).responses[0]?.partitions[0];
  }
  world.record('Fetch', from(start), first, {
    version,
    view: ({ errorCode }) => ({
      errorCode,
      partition: {
        ...head,
        abortedTransactions: head?.abortedTransactions ?? [],
        // As one text, so that the order is compared.
        records: read.map((record) => JSON.stringify(Object.values(record))).join(' '),
      },
    }),
  });
}

function offsetsRequest({ name, partition }: Place, time: number): Request<'ListOffsets'> {
  const partitions = [{ partitionIndex: partition, timestamp: time }];
  return { replicaId: -1, topics: [{ name, partitions }] };
}

async function listOffsets(world: World): Promise<void> {
  const usual = world.pick([LATEST, EARLIEST, MAX_TIMESTAMP, timestamp(world), timestamp(world)]);
  const time = world.mostly(usual, [Number.MAX_SAFE_INTEGER, -100]);
  const version = world.version('ListOffsets', time === MAX_TIMESTAMP ? 7 : 0);
  const place = world.place();
  const start = world.topics.get(place.name)?.starts[place.partition] ?? 0;
  const request = { ...offsetsRequest(place, time), isolationLevel: world.pick([0, 1]) };
  await world.observe('ListOffsets', request, {
    version,
    view: (response) => {
      const offset = response.topics[0]?.partitions[0]?.offset ?? -1;
      if (offset >= 0 && offset < start) return 'a deleted record';
      return time === MAX_TIMESTAMP && offset >= place.end ? 'beyond the last record' : response;
    },
  });
}

async function deleteRecords(world: World): Promise<void> {
  const place = world.place();
  const partitions = [{ partitionIndex: place.partition, offset: world.offset(place) }];
  const request = { topics: [{ name: place.name, partitions }], timeoutMs: TIMEOUT_MS };
  const { topics } = await world.observe('DeleteRecords', request, { writes: true });
  const topic = world.topics.get(place.name);
  const result = topics[0]?.partitions[0];
  if (topic === undefined || result?.errorCode !== 0) return;
  topic.starts[place.partition] = result.lowWatermark;
  await world.settle();
}
