/** Completes a topic's history after the load has ended, by reading it through every node. */
import { messageOf } from '../../base/errors.ts';
import { listRecords } from '../history/history.ts';
import type { History, ReadEvent, Reader } from '../history/history.ts';
import { judge } from '../history/judge.ts';
import type { Verdict } from '../history/judge.ts';
import type { Ledger } from './ledger.ts';
import { endOffsetThrough, readBack } from './readBack.ts';
import { identifyRecord } from './record.ts';

export interface TopicToVerify extends Pick<History, 'topic' | 'prefixes' | 'isOffsetSequence'> {
  readonly nodes: readonly { readonly name: string; readonly address: string }[];
  /** Those of other topics are ignored. */
  readonly ledgers: readonly Ledger[];
  /** Those that ran during the load. */
  readonly readers?: readonly Reader[];
  /** Earlier records were deleted. */
  readonly startOffset?: number;
}

export async function verifyTopic(
  wanted: TopicToVerify,
): Promise<Verdict & { readonly recordsCount: number }> {
  const { topic, nodes, ledgers, readers = [], startOffset = 0, ...rest } = wanted;
  const ends = await Promise.all(nodes.map(({ address }) => endOffsetThrough(address, topic)));
  const endOffset = Math.max(...ends);
  const logs: Reader[] = [];
  const failures: string[] = [];
  for (const { name, address } of nodes) {
    const events: ReadEvent[] = [];
    if (startOffset > 0) events.push({ type: 'deleted', from: 0, to: startOffset });
    const onRecord = (offset: number, value: Uint8Array | null): void =>
      void events.push(identifyRecord(value, offset));
    try {
      const { sha256 } = await readBack({ address, topic, startOffset, endOffset, onRecord });
      // Equal logs share their events, which saves memory in long runs.
      const equal = logs.find(({ batchesHash }) => batchesHash === sha256);
      logs.push({ name, events: equal?.events ?? events, batchesHash: sha256 });
    } catch (error) {
      failures.push(`${topic} cannot be read through ${name}: ${messageOf(error)}`);
      logs.push({ name, events });
    }
  }
  const writers = ledgers.filter((each) => each.topic === topic).map(({ history }) => history);
  const { problems, notes } = judge({ ...rest, topic, writers, readers: [...logs, ...readers] });
  const recordsCount = listRecords(logs[0]?.events ?? []).length;
  return { problems: [...failures, ...problems], notes, recordsCount };
}
