/** After the faults: reads every topic through every node and compares it with the ledgers. */
import type { Cluster } from '../launcher/cluster.ts';
import { checkCursor } from './cursorCheck.ts';
import type { CursorFindings } from './cursorCheck.ts';
import { keyOf } from './cursorReader.ts';
import type { Load } from './load.ts';
import { TOPICS, TOPIC_NAMES } from './load.ts';
import { checkSpaceReturns } from './longFaults.ts';
import { RETAINED_TOPIC } from './retained.ts';
import type { RetainedReader } from './retained.ts';
import { TROUBLES } from '../load/logCheck.ts';
import type { Trouble } from '../load/logCheck.ts';
import { verifyTopic } from '../load/verifyTopic.ts';

export interface Verification {
  /** Over all topics and nodes. */
  readonly troubles: Record<Trouble, number>;
  readonly cursor: CursorFindings;
  /** Records read, by topic. */
  readonly recordsCounts: Record<string, number>;
  /** Everything that is wrong, in words. */
  readonly problems: string[];
}

export async function verify(cluster: Cluster, load: Load): Promise<Verification> {
  const troubles = Object.fromEntries(TROUBLES.map((name) => [name, 0])) as Record<Trouble, number>;
  const recordsCounts: Record<string, number> = {};
  const problems: string[] = [];
  const offsets = new Map<number, number>();
  const nodes = cluster.nodes.map(({ nodeId, clientAddress: address }) => {
    return { name: `node ${nodeId}`, address };
  });
  const { retained } = load;
  for (const topic of retained === null ? TOPIC_NAMES : [...TOPIC_NAMES, RETAINED_TOPIC]) {
    const found = await verifyTopic({
      topic,
      nodes,
      ledgers: load.ledgers.filter((ledger) => ledger.topic === topic),
      startOffset: topic === RETAINED_TOPIC ? (retained?.keptFrom ?? 0) : 0,
      onRecord: ({ offset, name }) => {
        if (topic === TOPICS.text && name !== null) offsets.set(keyOf(name), offset);
      },
    });
    for (const name of TROUBLES) troubles[name] += found.troubles[name];
    problems.push(...found.problems);
    recordsCounts[topic] = found.recordsCount;
  }
  const cursor = checkCursor(load.reader.events, offsets, (key) => load.isAcknowledged(key));
  if (cursor.skippedCount + cursor.missingAtEndCount + cursor.foreignCount > 0) {
    problems.push(...cursor.examples);
  }
  if (retained !== null) problems.push(...(await retentionProblems(cluster, load, retained)));
  return { troubles, cursor, recordsCounts, problems };
}

/** What its reader saw, and whether the topic's space returns. */
async function retentionProblems(
  cluster: Cluster,
  load: Load,
  { problems, keptFrom }: RetainedReader,
): Promise<string[]> {
  const ledger = load.ledgers.find(({ topic }) => topic === RETAINED_TOPIC);
  const { acknowledgedBytes = 0, acknowledgedCount = 0 } = ledger ?? {};
  const leftPart = (acknowledgedCount - keptFrom) / Math.max(1, acknowledgedCount);
  const logBytes = Math.floor(acknowledgedBytes * leftPart);
  return [...problems, ...(await checkSpaceReturns(cluster, logBytes))];
}
