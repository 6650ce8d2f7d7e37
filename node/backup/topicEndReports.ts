/**
 * Reports where the partitions of a deleted topic ended (C12). A cut cannot tell, because writes
 * continue until the deletion. But only one process ever assigns the offsets of a segment (W1), and
 * it stops in the turn that applies the deletion, so its tail is final, however late that is.
 * A node that has restarted, or that gets the deletion in a snapshot, reports nothing.
 */
import { sleep } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { CommandOf } from '../state/commands.ts';
import type { MetadataStateMachine } from '../state/metadataStateMachine.ts';
import type { SegmentManager } from '../segments/lead/segmentManager.ts';
import type { TieringContext } from '../tiering/settings.ts';

/** A report that gets lost only costs a gap. */
const ATTEMPT_COUNT_MAX = 10;
const RETRY_MS = 500;

type Report = CommandOf<'NoteTopicEnds'>;

export interface EndReportOptions extends TieringContext {
  readonly stateMachine: Pick<MetadataStateMachine, 'onCommand'>;
  readonly segments: Pick<SegmentManager, 'leaders' | 'openingSegmentIds'>;
}

/** Reports from now on. Command listeners run before the leaders are ended. */
export function reportTopicEnds(options: EndReportOptions): void {
  options.stateMachine.onCommand((index) => {
    const deleted = options.metadata.state.tiering.deletedTopics.at(-1);
    if (deleted?.deletedAt !== index || deleted.ends === undefined) return;
    const { topicId } = deleted;
    const ends = endsOf(options, topicId);
    if (ends.length > 0)
      options.clock.defer(() => void send(options, { type: 'NoteTopicEnds', topicId, ends }));
  });
}

function endsOf({ segments, metadata }: EndReportOptions, topicId: number): Report['ends'] {
  const empty = segments.openingSegmentIds
    .flatMap((id) => metadata.state.segments.get(id) ?? [])
    .filter(({ endOffset }) => endOffset === null)
    .map((segment) => ({ segment, tail: segment.baseOffset }));
  return [...empty, ...segments.leaders()]
    .filter(({ segment }) => segment.topicId === topicId)
    .map(({ segment, tail }) => ({ partition: segment.partition, end: tail }));
}

async function send({ metadata, clock, logger }: EndReportOptions, report: Report): Promise<void> {
  for (let count = 0; count < ATTEMPT_COUNT_MAX; count += 1) {
    try {
      await metadata.propose(report);
      return;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (error.code === 'SHUTTING_DOWN') return;
    }
    await sleep(clock, RETRY_MS);
  }
  logger.log('warn', 'cannot record where a deleted topic ended', { topicId: report.topicId });
}
