/**
 * One of three brokers is killed: what clients learn about partitions with one and three replicas.
 */
import { waitFor } from '../../../scripts/tools/wait.ts';
import { batchOf } from '../batches.ts';
import type { Request, Response } from '../wire.ts';
import { errorsIn } from './normalize.ts';
import type { Scenario } from './scenario.ts';
import { Session, TIMEOUT_MS, scripted } from './session.ts';

const PARTITIONS = [0, 1, 2];
const FAILOVER_MS_MAX = 90_000;
/** A slower response has waited for the dead broker. */
const QUICK_MS_MAX = 5000;
const NO_LEADER = -1;
const LATEST = -1;
/** Versions in which topics have names. */
const VERSIONS = { Metadata: 12, Produce: 9, Fetch: 12, ListOffsets: 7 } as const;

export const BROKER_DOWN: Scenario = { ...scripted('down-one-of-three', oneDown), setup: 'three' };

async function oneDown(before: Session): Promise<void> {
  const topics = [topicOf('single', 1), topicOf('triple', 3)];
  await before.observe('CreateTopics', { topics, timeoutMs: TIMEOUT_MS }, { view: errorsIn });
  await before.settle();
  for (const { name } of topics) await observeWrites(before, name, PARTITIONS);
  await commit(before, 1);
  const victim = (await leadersOf(before, 'single'))[0];
  if (victim === undefined) throw new Error('the partition has no leader');
  await before.target.kill(victim.nodeId);
  const addresses = before.target.addresses.filter((each) => each !== victim.address);
  const session = new Session({ ...before.target, addresses }, before.prefix, 0);
  try {
    await awaitFailover(session, victim.nodeId);
    await observeOutage(session);
  } finally {
    session.wire.close();
  }
}

function topicOf(name: string, replicationFactor: number) {
  return { name, numPartitions: PARTITIONS.length, replicationFactor };
}

async function observeOutage(session: Session): Promise<void> {
  const topics = [{ name: 'single' }, { name: 'triple' }];
  await observeOnce(session, 'Metadata', { topics }, (response) => ({
    brokerCount: response.brokers.length,
    topics: response.topics.map(({ name, errorCode, partitions }) => ({
      name,
      errorCode,
      partitions: partitions.map((each) => ({
        code: each.errorCode,
        hasLeader: each.leaderId !== NO_LEADER,
      })),
    })),
  }));
  await observeOnce(session, 'Produce', produceTo('single', 0));
  await observeOnce(session, 'Fetch', fetchFrom('single', 0));
  const ends = [{ name: 'single', partitions: [{ partitionIndex: 0, timestamp: LATEST }] }];
  await observeOnce(session, 'ListOffsets', { replicaId: -1, topics: ends });
  await observeWrites(session, 'single', PARTITIONS.slice(1));
  await observeWrites(session, 'triple', PARTITIONS);
  await commit(session, 2);
  for (const replicationFactor of [1, 3]) {
    const topic = topicOf(`later-${replicationFactor}`, replicationFactor);
    const request = { topics: [topic], timeoutMs: TIMEOUT_MS };
    await session.observe('CreateTopics', request, { view: errorsIn });
  }
}

/** Sends a request without retries, and observes whether the response is quick. */
async function observeOnce<Name extends keyof typeof VERSIONS>(
  session: Session,
  name: Name,
  request: Request<Name>,
  view: (response: Response<Name>) => unknown = errorsIn,
): Promise<void> {
  const version = VERSIONS[name];
  for (const address of session.target.addresses) {
    const startMs = performance.now();
    const response = await session.wire.send(address, name, version, request);
    const isQuick = performance.now() - startMs < QUICK_MS_MAX;
    const shown = 'during the outage';
    session.record(name, request, response, {
      version,
      shown,
      view: () => ({ isQuick, result: view(response) }),
    });
  }
}

async function awaitFailover(session: Session, deadId: number): Promise<void> {
  const topics = [{ name: 'single' }, { name: 'triple' }];
  for (const address of session.target.addresses) {
    await waitFor(`${address} has failed over`, FAILOVER_MS_MAX, async () => {
      const response = await session.wire.send(address, 'Metadata', 12, { topics });
      const leaders = response.topics
        .flatMap((each) => each.partitions)
        .map((each) => each.leaderId);
      return !leaders.includes(deadId) && leaders.filter((id) => id === NO_LEADER).length === 1;
    });
  }
}

async function leadersOf({ wire, target }: Session, name: string) {
  const request = { topics: [{ name }] };
  const { brokers, topics } = await wire.send(target.addresses[0] ?? '', 'Metadata', 12, request);
  return PARTITIONS.map((index) => {
    const partition = topics[0]?.partitions.find((each) => each.partitionIndex === index);
    const broker = brokers.find(({ nodeId }) => nodeId === partition?.leaderId);
    return broker && { nodeId: broker.nodeId, address: `${broker.host}:${broker.port}` };
  });
}

/** Writes to the leaders that Metadata names, and observes the high watermarks. */
async function observeWrites(
  session: Session,
  topic: string,
  indexes: readonly number[],
): Promise<void> {
  const leaders = await leadersOf(session, topic);
  for (const index of indexes) {
    const call = { address: leaders[index]?.address ?? '', shown: { topic, index } };
    await session.observe('Produce', produceTo(topic, index), {
      ...call,
      version: VERSIONS.Produce,
      view: errorsIn,
    });
    await session.observe('Fetch', fetchFrom(topic, index), {
      ...call,
      version: VERSIONS.Fetch,
      view: ({ responses }) => responses[0]?.partitions[0]?.highWatermark,
    });
  }
}

async function commit(session: Session, committedOffset: number): Promise<void> {
  const group = session.prefix;
  const topics = [{ name: 'single', partitions: [{ partitionIndex: 0, committedOffset }] }];
  await session.observe('OffsetCommit', { groupId: group, topics }, { group });
  await session.observe('OffsetFetch', { groupId: group, topics: null }, { group, version: 7 });
}

function produceTo(name: string, index: number): Request<'Produce'> {
  const records = batchOf([{ timestampMs: 1, value: 'v' }]);
  return {
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData: [{ name, partitionData: [{ index, records }] }],
  };
}

function fetchFrom(topic: string, partition: number): Request<'Fetch'> {
  return { topics: [{ topic, partitions: [{ partition, partitionMaxBytes: 10_000 }] }] };
}
