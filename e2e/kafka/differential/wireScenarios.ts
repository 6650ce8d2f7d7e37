/** Scenarios of raw requests: large populations, and the limits of Walrus. */
import { batchOf } from '../batches.ts';
import type { Request } from '../wire.ts';
import { fetchSessions } from './fetchSessions.ts';
import { errorsIn } from './normalize.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, TOPIC_RESOURCE, scripted } from './session.ts';
import type { Session } from './session.ts';

const CONCURRENT_REQUESTS = 20;

export function wireScenarios(counts: { producers: number; groups: number }): Scenario[] {
  return [
    scripted('wire-many-producers', (session) => manyProducers(session, counts.producers)),
    scripted('wire-many-groups', (session) => manyGroups(session, counts.groups)),
    scripted('wire-vacant-groups', vacantGroups),
    scripted('wire-default-configs', defaultConfigs),
    scripted('wire-fetch-sessions', fetchSessions),
    scripted('wire-limits', limits),
  ];
}

/** Sends many requests, and observes the error codes that they got. */
async function observeMany(
  { target }: Session,
  length: number,
  send: (index: number) => Promise<unknown>,
): Promise<void> {
  const indexes = Array.from({ length }).keys();
  const errors = new Set<number>();
  const work = async (): Promise<void> => {
    for (const index of indexes) for (const code of errorsIn(await send(index))) errors.add(code);
  };
  await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, work));
  target.observe({ action: `errors of ${length} clients`, result: [...errors] });
}

async function manyProducers(session: Session, count: number): Promise<void> {
  const newProducer = async (): Promise<(sequence: number) => Request<'Produce'>> => {
    const producer = await session.send('InitProducerId', { transactionalId: null });
    return (baseSequence) => {
      const records = batchOf([{ timestampMs: 1, value: 'v' }], { ...producer, baseSequence });
      const topicData = [{ name: session.prefix, partitionData: [{ index: 0, records }] }];
      return { acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    };
  };
  const producers = { idle: await newProducer(), late: await newProducer() };
  const produce = (who: keyof typeof producers, sequence: number): Promise<unknown> =>
    session.observe('Produce', producers[who](sequence), { shown: { who, sequence } });
  await produce('idle', 0);
  await observeMany(session, count, async () => session.send('Produce', (await newProducer())(0)));
  await produce('idle', 0);
  await produce('idle', 1);
  await produce('late', 0);
}

async function manyGroups(session: Session, count: number): Promise<void> {
  const { prefix } = session;
  await observeMany(session, count, (index) => {
    const group = `${prefix}-${index}`;
    const topics = [{ name: prefix, partitions: [{ partitionIndex: 0, committedOffset: index }] }];
    return session.send('OffsetCommit', { groupId: group, topics }, { group });
  });
  for (const group of [`${prefix}-0`, `${prefix}-${count - 1}`]) {
    await session.observe('OffsetFetch', { groupId: group, topics: null }, { group, version: 7 });
  }
}

/** Tools copy a topic by creating another one with all its configs spelled out. */
async function defaultConfigs(session: Session): Promise<void> {
  const { prefix, target } = session;
  const resources = [
    { resourceType: TOPIC_RESOURCE, resourceName: prefix, configurationKeys: null },
  ];
  const configs = (await session.send('DescribeConfigs', { resources })).results[0]?.configs ?? [];
  const topics = [{ name: `${prefix}-copy`, numPartitions: 1, replicationFactor: -1, configs }];
  await session.observe('CreateTopics', { topics }, { shown: 'all configs', view: errorsIn });
  for (const name of [
    'cleanup.policy',
    'compression.type',
    'message.timestamp.type',
    'retention.bytes',
    'retention.ms',
  ]) {
    const result = configs.find((each) => each.name === name)?.value ?? null;
    target.observe({ action: `default of ${name}`, result });
  }
}

/** Shows the entries of deliberate.ts that the random sequences avoid. */
async function limits(session: Session): Promise<void> {
  const name = session.prefix;
  const commits = [
    ['$text', 0],
    ['x'.repeat(1025), 0],
    [name, 2 ** 60],
  ] as const;
  for (const [group, committedOffset] of commits) {
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset }] }];
    await session.observe('OffsetCommit', { groupId: group, topics }, { group });
  }
  const partitions = [{ partition: 0, currentLeaderEpoch: -2 }];
  await session.observe('Fetch', { topics: [{ topic: name, partitions }] }, { version: 11 });
}

/** Groups with neither members nor committed offsets. */
async function vacantGroups(session: Session): Promise<void> {
  const group = session.prefix;
  const call = { group, version: 0 };
  const member = { sessionTimeoutMs: TIMEOUT_MS, protocolType: 'any', protocols: [{ name: 'p' }] };
  const { memberId } = await session.observe('JoinGroup', { groupId: group, ...member }, call);
  await session.observe('LeaveGroup', { groupId: group, memberId }, call);
  await session.observe('DescribeGroups', { groups: [group] }, call);
  await session.observe('DeleteGroups', { groupsNames: [group] }, call);
  const topics = [{ name: session.prefix, partitions: [{ partitionIndex: 0 }] }];
  await session.observe('OffsetCommit', { groupId: group, topics }, { group });
  await session.send('DeleteTopics', { topics, timeoutMs: TIMEOUT_MS });
  await session.settle();
  await session.observe(
    'DescribeGroups',
    { groups: [group] },
    { group, shown: 'without its topic' },
  );
}
