/**
 * Scenarios about time: whether a response comes at once or after its wait, and idle connections.
 */
import { pause } from '../../../scripts/tools/wait.ts';
import { batchOf } from '../batches.ts';
import { Wire } from '../wire.ts';
import type { Observation } from './compare.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, scripted } from './session.ts';
import type { Session } from './session.ts';

/** Long enough to tell a wait from a slow response. */
const MAX_WAIT_MS = 6000;
/** Longer than any timeout for a handshake. The simulator covers the full ten minutes. */
const IDLE_MS = 15_000;
/** Until every replica knows that the last batch is committed. */
const REPLICATION_MS = 1000;
const ATTEMPTS_MAX = 10;
const VALUE_BYTES = 1000;
/** The batches in each partition. Only the last partition has more than one segment. */
const BATCH_COUNTS = [0, 3, 3, 12];

export const TIMING_SCENARIOS: readonly Scenario[] = [
  scripted('timing-fetch-waits', fetchWaits),
  scripted('timing-idle-connections', idleConnections),
];

interface Wanted {
  readonly partitions: readonly number[];
  readonly minBytes?: number;
  readonly maxBytes?: number;
  readonly partitionMaxBytes?: number;
  readonly fetchOffset?: number;
}

const FETCHES: Readonly<Record<string, Wanted>> = {
  'an empty partition': { partitions: [0] },
  'an empty partition, without a minimum': { partitions: [0], minBytes: 0 },
  'no partition': { partitions: [] },
  'an unknown partition': { partitions: [9] },
  'an unknown and an empty partition': { partitions: [0, 9] },
  'an offset out of range': { partitions: [0, 1], fetchOffset: 3 },
  'the end': { partitions: [1], fetchOffset: 3 },
  enough: { partitions: [1], minBytes: 3000 },
  'too little': { partitions: [1], minBytes: 4000 },
  'enough in two partitions': { partitions: [0, 1, 2], minBytes: 6000 },
  'too little in two partitions': { partitions: [0, 1, 2], minBytes: 8000 },
  "a backlog above the partition's limit": {
    partitions: [3],
    minBytes: 2500,
    partitionMaxBytes: 2500,
  },
  "a backlog above the response's limit": { partitions: [1, 2], minBytes: 2500, maxBytes: 2500 },
  'a backlog in several segments': { partitions: [3], minBytes: 7000, fetchOffset: 4 },
  'a minimum above the limit': { partitions: [1], minBytes: 2900, partitionMaxBytes: 2500 },
};

/**
 * A rollover ends a wait on both systems, and Walrus rolls segments over to balance the leaders of
 * other scenarios' topics. So an attempt counts, whatever its results, if no leader epoch changed.
 */
async function fetchWaits(session: Session): Promise<void> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt += 1) {
    const topic = `${session.prefix}-records-${attempt}`;
    await session.createTopic(topic, BATCH_COUNTS.length);
    const epochs = await leaderEpochs(session, topic);
    const seen = await timeFetches(session, topic);
    await session.settle();
    if ((await leaderEpochs(session, topic)) !== epochs) continue;
    for (const each of seen) session.target.observe(each);
    return;
  }
  throw new Error(`a leader changed in each of ${ATTEMPTS_MAX} attempts`);
}

/** Of the partitions that should have one segment. */
async function leaderEpochs(session: Session, name: string): Promise<string> {
  const { topics } = await session.send('Metadata', { topics: [{ name }] }, { version: 9 });
  return topics
    .flatMap(({ partitions }) => partitions)
    .filter(({ partitionIndex }) => partitionIndex < BATCH_COUNTS.length - 1)
    .map(({ partitionIndex, leaderEpoch }) => `${partitionIndex}: ${leaderEpoch}`)
    .sort()
    .join();
}

async function timeFetches(session: Session, topic: string): Promise<Observation[]> {
  const seen: Observation[] = [];
  const produce = (index: number): Promise<unknown> => {
    const records = batchOf([{ timestampMs: 1, value: 'v'.repeat(VALUE_BYTES) }]);
    const topicData = [{ name: topic, partitionData: [{ index, records }] }];
    return session.send('Produce', { acks: -1, timeoutMs: TIMEOUT_MS, topicData });
  };
  for (const [index, count] of BATCH_COUNTS.entries()) {
    for (let i = 0; i < count; i += 1) await produce(index);
  }
  const observe = async (fetches: typeof FETCHES): Promise<void> => {
    const all = Object.entries(fetches).map(async ([what, wanted]) => ({
      action: `Fetch of ${what}`,
      result: await timingOf(session, topic, wanted),
    }));
    seen.push(...(await Promise.all(all)));
  };
  await pause(REPLICATION_MS);
  await observe(FETCHES);
  await Promise.all([
    observe({
      'a record that arrives': { partitions: [0] },
      'a record that completes the minimum': { partitions: [1, 2], minBytes: 7000 },
      'a record that is too little': { partitions: [0], minBytes: 2000 },
    }),
    pause(MAX_WAIT_MS / 10).then(() => Promise.all([produce(0), produce(1)])),
  ]);
  return seen;
}

/** Fetches from every node, since only some have a replica. */
async function timingOf(session: Session, topic: string, wanted: Wanted): Promise<string> {
  const { minBytes = 1, maxBytes = 1e6, partitionMaxBytes = 1e6, fetchOffset = 0 } = wanted;
  const partitions = wanted.partitions.map((each) => ({
    partition: each,
    fetchOffset,
    partitionMaxBytes,
  }));
  const request = { maxWaitMs: MAX_WAIT_MS, minBytes, maxBytes, topics: [{ topic, partitions }] };
  const timings = session.target.addresses.map(async (address) => {
    const startMs = performance.now();
    await session.wire.send(address, 'Fetch', 12, request);
    return performance.now() - startMs < MAX_WAIT_MS * 0.75 ? 'at once' : 'after its wait';
  });
  return [...new Set(await Promise.all(timings))].sort().join(' or ');
}

async function idleConnections({ target }: Session): Promise<void> {
  const [address = ''] = target.addresses;
  const all = ['silent', 'idle'].map(async (kind) => {
    using wire = new Wire();
    const socket = wire.open(address);
    if (kind === 'idle') await wire.send(address, 'ApiVersions', 0, {});
    await pause(IDLE_MS);
    const isOpen = !socket.destroyed;
    const { errorCode } = await wire.send(address, 'ApiVersions', 0, {});
    return {
      action: `a connection that is ${kind} for ${IDLE_MS} ms`,
      result: { isOpen, errorCode },
    };
  });
  for (const each of await Promise.all(all)) target.observe(each);
}
