/**
 * Q10: a queue is ahead of the committed log only in the segment in which it has locked early.
 * Anything else that it has there would pass to the records that take those offsets.
 */
import type { NodeParts } from '../../start/nodeParts.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { Violation } from '../history.ts';
import { QUEUE } from '../workloads/jobQueue.ts';

/** Watches one process. Only a segment's leader knows what is committed. */
export function watchEarlyLocks(
  { metadata, segments }: NodeParts,
  report: (violation: Violation) => void,
): void {
  const check = (): void => {
    for (const share of metadata.state.shares.ofGroup(QUEUE.group)) {
      const segment = unsealedSegment(metadata.state, share.topic, share.partition);
      const leader = segment && segments.leaderOf(segment.segmentId);
      if (leader === undefined || share.earlyIn === leader.segment.segmentId) continue;
      if (share.nextOffset <= leader.highWatermark) continue;
      const what = `${share.topic}/${share.partition} ends at ${leader.highWatermark}`;
      report(new Violation('JobsExist', `${what}, and its queue at ${share.nextOffset}`));
    }
  };
  metadata.onApplied(check);
  segments.onLeading(check);
}
