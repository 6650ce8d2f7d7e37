/**
 * A queue's progress in one partition, on its way to another cluster at a promotion (ADR 0741).
 * Each part is safe to repeat, and the state after any of them loses no job: the failed records
 * come first, and only the last part moves the queue beyond its start offset.
 */
import { ByteReader, ByteWriter } from '../../../base/binary/bytes.ts';
import { type ValueOf, bool, list, struct, u64 } from '../../../base/binary/fields.ts';
import { SCHEDULE_SLICE } from '../codec/shareFields.ts';
import { type PendingRange, unlocked } from '../pendingRanges.ts';
import { type ShareProgress, failedRangesIn, keptIn, startOffsetOf } from '../shares.ts';

/** Of failed records, and of their ranges. */
const FAILED_COUNT_MAX = 200;
/** All pending ranges must fit into one command, so only so many keep their worker and error. */
const NOTED_COUNT_MAX = 200;

export const QUEUE_PART = struct({
  /** It replaces whatever the destination has. */
  isFirst: bool,
  startOffset: u64,
  /** Its `failedCount` is that of the whole partition. */
  slice: SCHEDULE_SLICE,
  failedRanges: list(struct({ from: u64, count: u64 })),
});
export type QueuePart = ValueOf<typeof QUEUE_PART>;

/** Whether there is more to it than a start offset. */
export function hasHistory({ pending, waiting, failures, failedRanges }: ShareProgress): boolean {
  return pending.length > 0 || (waiting ?? failures ?? failedRanges) !== undefined;
}

export function partsOf(share: ShareProgress): QueuePart[] {
  const { group, partition, nextOffset, waiting, failures, untimedReplaceTo } = share;
  const startOffset = startOffsetOf(share);
  const failedCount = failures?.count ?? 0;
  const empty = {
    group,
    partition,
    nextOffset: startOffset,
    configs: [],
    pending: [],
    failedCount,
  };
  const pending = share.pending
    .flat()
    .map((range, at) => unlocked(at < NOTED_COUNT_MAX ? range : withoutNotes(range)));
  const last = { nextOffset, pending, waiting, untimedReplaceTo };
  const longest = Math.max(1, keptIn(share).length, failedRangesIn(share).length);
  const length = Math.ceil(longest / FAILED_COUNT_MAX);
  return Array.from({ length }, (_, at) => {
    const page = [at * FAILED_COUNT_MAX, (at + 1) * FAILED_COUNT_MAX] as const;
    return {
      isFirst: at === 0,
      startOffset,
      slice: { ...empty, kept: keptIn(share).slice(...page), ...(at === length - 1 && last) },
      failedRanges: failedRangesIn(share).slice(...page),
    };
  });
}

function withoutNotes(range: PendingRange): PendingRange {
  return { ...range, worker: undefined, sinceMs: undefined, error: undefined };
}

export function encodePart(part: QueuePart): Uint8Array {
  const writer = new ByteWriter();
  QUEUE_PART.write(writer, part);
  return writer.finish();
}

/** @throws {WalrusError} MALFORMED */
export function decodePart(bytes: Uint8Array): QueuePart {
  const reader = new ByteReader(bytes, 'part of a queue');
  const part = QUEUE_PART.read(reader);
  reader.end();
  return part;
}
