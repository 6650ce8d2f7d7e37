/** What the leader does with a batch whose turn has come, be it forwarded or its own client's. */
import { assertDefined } from '../../../base/assert.ts';
import type { SharedBytes } from '../../../base/binary/bufferPool.ts';
import { WalrusError } from '../../../base/errors.ts';
import { isLasting, leavesDoubt, outcomeUnknown } from '../../../base/scheduling/lastingFailure.ts';
import type { SegmentId } from '../../../base/units.ts';
import { isOfTransaction } from '../../../protocol/marker.ts';
import type { BatchVerdict, OrderedAppend } from '../../../protocol/peer/forwarding.ts';
import { recordsCountOf } from '../../../protocol/recordBatch.ts';
import type { BatchAdmission } from '../../segments/transactions/markerWriter.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { PartitionName } from '../router.ts';
import { ackLevelOf, checkDuplicate, replicasBeyondQuorum } from './ackPolicy.ts';
import { stampBatch } from './topicPolicy.ts';

type Context = ServerContext<
  'background' | 'markers' | 'metadata' | 'rpc' | 'segments' | 'session'
>;

/** Called once. */
export type OnVerdict = (verdict: BatchVerdict) => void;

export interface LeaderBatch {
  /** Valid during the call only, unless it is `shared`, and changed in place. */
  readonly bytes: Uint8Array;
  readonly shared?: SharedBytes;
  readonly acks: OrderedAppend['acks'];
  /** When its turn came. */
  readonly sentMs: number;
}

/**
 * Whether the segment and the batch's transaction (T1) take it now.
 * @param isFresh - A metadata barrier has begun and ended since the batch arrived.
 */
export function admissionOf(
  { segments, markers }: Context,
  segmentId: SegmentId,
  batch: Uint8Array,
  isFresh: boolean,
): BatchAdmission | 'Opening' {
  const stage = segments.stageOf(segmentId);
  if (stage === 'Opening') return stage;
  if (stage !== 'Open') return new WalrusError('SEGMENT_SEALED', `Segment ${segmentId} is closed`);
  if (!isOfTransaction(batch)) return 'Accept';
  const leader = assertDefined(segments.leaderOf(segmentId), 'An open segment has a leader');
  return markers.admit(leader, batch, isFresh);
}

/**
 * Appends an admitted batch. The segment cuts it off at once, or at the seal with all behind it.
 */
export function appendAsLeader(
  context: Context,
  { topic, partition, segmentId }: PartitionName & { readonly segmentId: SegmentId },
  { bytes, shared, acks, sentMs }: LeaderBatch,
  done: OnVerdict,
): void {
  const { clock, metrics, segments, background } = context;
  const recordsCount = recordsCountOf(bytes);
  const sizeBytes = bytes.length;
  const isMirrored = acks === 'mirror';
  const appendTimeMs = isMirrored ? -1 : stampBatch(context, topic, bytes);
  // A commit does not check its records, so each must be safe once it is acknowledged.
  const isWeak = acks === 'leader' || acks === 'majority';
  const wanted = isMirrored || (isWeak && isOfTransaction(bytes)) ? 'quorum' : acks;
  const level = ackLevelOf(context, segmentId, wanted);
  if (level instanceof WalrusError) {
    done({ type: 'Failed', error: level });
    return;
  }
  segments.append({ topic, partition, isMirrored, shared }, bytes, level, (error, outcome) => {
    if (error !== null) done(verdictOf(error));
    if (outcome === null) return;
    const nowMs = clock.monotonicMs();
    metrics.committed(recordsCount, sizeBytes, nowMs - sentMs);
    background.noteWrite('leader', sentMs, nowMs);
    const { baseOffset, isDuplicate } = outcome;
    const stored: BatchVerdict = { type: 'Stored', baseOffset, isDuplicate, appendTimeMs };
    if (!isDuplicate || replicasBeyondQuorum(context, topic, wanted) === 0) {
      done(stored);
      return;
    }
    void checkDuplicate(context, { topic, partition }, { baseOffset, acks: wanted }).then(
      (shortage) => done(shortage === null ? stored : { type: 'Failed', error: shortage }),
    );
  });
}

/** For a batch that was appended, and not acknowledged within its timeout. */
export function timeoutError(
  { segments }: Context,
  name: PartitionName,
  timeoutMs: number,
): WalrusError {
  const message = `${name.topic}/${name.partition} took longer than ${timeoutMs} ms`;
  return outcomeUnknown(segments.obstacleOf(name) ?? new WalrusError('TIMED_OUT', message));
}

/** For batches whose transaction needed a barrier that has failed. */
export function barrierError(cause: WalrusError): WalrusError {
  return new WalrusError('NOT_LEADER', 'The leader cannot check the transaction', { cause });
}

/** Nodes retry a batch that was definitely not stored, if the error is transient. */
export function verdictOf(error: WalrusError): BatchVerdict {
  // Only the worker can send the batch that a mirrored segment expects.
  if (error.details['problem'] === 'MIRROR') return { type: 'Failed', error };
  const isTransient = error.retriable && !leavesDoubt(error) && !isLasting(error);
  return { type: isTransient ? 'CutOff' : 'Failed', error };
}
