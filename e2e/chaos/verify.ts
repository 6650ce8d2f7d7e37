/** After the faults: reads every topic through every node and judges its history. */
import type { Reader } from '../history/history.ts';
import type { Verdict } from '../history/judge.ts';
import type { Cluster } from '../launcher/cluster.ts';
import type { Load } from './load.ts';
import { RETAINED_TOPIC, TOPICS, TOPIC_NAMES } from './load.ts';
import { checkSpaceReturns } from './longFaults.ts';
import { verifyTopic } from '../load/verifyTopic.ts';
import type { TopicToVerify } from '../load/verifyTopic.ts';

export async function verify(cluster: Cluster, load: Load): Promise<Verdict> {
  const { ledgers, retained } = load;
  const nodes = cluster.nodes.map(({ nodeId, clientAddress: address }) => {
    return { name: `node ${nodeId}`, address };
  });
  const verdict: Verdict = { problems: [], notes: [] };
  const add = async (topic: string, rest: Partial<TopicToVerify> = {}): Promise<void> => {
    const { problems, notes, recordsCount } = await verifyTopic({ topic, nodes, ledgers, ...rest });
    verdict.problems.push(...problems);
    verdict.notes.push(`${topic}: ${recordsCount} records read through every node`, ...notes);
  };
  const cursor: Reader = {
    name: 'the shared cursor',
    events: load.reader.events,
    isCursor: true,
    allowed: ['redelivered'], // after a crash
  };
  for (const topic of TOPIC_NAMES)
    await add(topic, { readers: topic === TOPICS.text ? [cursor] : [] });
  if (retained === null) return verdict;
  await add(RETAINED_TOPIC, {
    readers: [{ name: 'the consumer', events: retained.events }],
    startOffset: load.retainedFrom,
    isOffsetSequence: true, // its only writer is idempotent
  });
  verdict.problems.push(...(await checkSpaceReturns(cluster, estimateRetainedBytes(load))));
  return verdict;
}

function estimateRetainedBytes({ ledgers, retainedFrom }: Load): number {
  const ledger = ledgers.find(({ topic }) => topic === RETAINED_TOPIC);
  const { acknowledgedBytes = 0, acknowledgedCount = 0 } = ledger ?? {};
  const leftPart = (acknowledgedCount - retainedFrom) / Math.max(1, acknowledgedCount);
  return Math.floor(acknowledgedBytes * leftPart);
}
