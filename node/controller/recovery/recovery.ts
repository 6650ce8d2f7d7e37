/**
 * Recovery of one segment whose leader is gone (R1-R6), run by the Raft leader.
 *
 *   BeginRecovery(e)  ->  fence the members  ->  F responses: the end is the highest tail
 *     ->  copy up to the end until W disks hold it durably  ->  SealAndOpen in one command
 *
 * The segment's leader may live, and hear of it late. Fenced, it acknowledges nothing; and nobody
 * is put in its place before it knows or has no lease, since it would tell readers that there is
 * nothing more.
 *
 * Nothing here is remembered: any step may be repeated by another Raft leader with a higher epoch,
 * which fences this one out. A response counts as evidence only from a member disk that the
 * metadata names, fenced with this epoch; everything else is UNKNOWN, and with fewer than F
 * responses the recovery waits.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import type { LogIndex, NodeId, Offset } from '../../../base/units.ts';
import { FENCE_SEGMENT } from '../../../protocol/peer/replicas.ts';
import type { FenceSegmentResponse } from '../../../protocol/peer/replicas.ts';
import { SEGMENT_ENTRIES_MAX } from '../../replication/segmentLeader.ts';
import type { OpenPlan } from '../../state/commands.ts';
import { registeredAddress } from '../../state/queries.ts';
import { nextOffsetAfter, readerOffsetsOf } from '../../state/readerOffsets.ts';
import type { LossyRange, ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import { consistent, evidenceNeeded, highest } from './evidence.ts';
import type { FenceEvidence } from './evidence.ts';
import { RecoveryCopies } from './recoveryCopies.ts';
import type { RecoveryCopiesOptions } from './recoveryCopies.ts';
import type { Propose } from '../../metadata/types.ts';
import { isUnrecoverable, remainingPlaces } from '../../state/loss.ts';
import { longestOf, remainsOf } from './remains.ts';

const FENCE_TIMEOUT_MS = 1000;
/** How often the recovery checks whether the leader has heard of it. */
const LEADER_POLL_MS = 20;
/**
 * How long a recovery waits for that. After this, the leader gets no lease until it has heard of
 * the recovery.
 */
export const LEADER_KNOWS_MS_MAX = 2000;
/** How long a recovery waits in total before it starts over, apart from a lease's extension. */
export const LEADER_GONE_MS_MAX = 5000;
/** How long an unclean seal waits for a member. What a slower one holds is given up. */
export const UNCLEAN_FENCE_TIMEOUT_MS = 3000;
/** How long to wait for the other members after F responses. Each one saves a copy. */
export const FENCE_GRACE_MS = 50;
/** A batch counts its records in 31 bits. */
const BATCH_RECORDS_MAX = 2 ** 31;
/**
 * No leader hands out an offset so far above the base of its segment: a full segment accepts no
 * more batches.
 */
const HANDED_OUT_COUNT_MAX = SEGMENT_ENTRIES_MAX + BATCH_RECORDS_MAX;

export interface RecoveryOptions extends RecoveryCopiesOptions {
  readonly clock: Clock;
  /** The time, for the metadata. */
  readonly wallMs: () => number;
  /** Places for the successor. @throws {WalrusError} NOT_ENOUGH_REPLICAS */
  planNext(segment: SegmentRecord): OpenPlan;
  /** As Sessions. */
  mayStillLead(segment: SegmentRecord, decidedIndex: LogIndex): boolean;
  isDegraded?(nodeId: NodeId): boolean;
  /** Whether a node's port refuses connections, so that a request could only time out. */
  isGone?(nodeId: NodeId): boolean;
  /** As Sessions. */
  withhold(segment: SegmentRecord, decidedIndex: LogIndex): void;
}

/** A recovery that is recorded in the metadata. */
interface Begun {
  readonly segment: SegmentRecord;
  /** A node that has applied the metadata up to this index knows of the recovery. */
  readonly decidedIndex: LogIndex;
}

interface FenceOptions {
  readonly timeoutMs: number;
  readonly takesDamaged: boolean;
  /** Called for a member that could not be asked. */
  readonly onSilent?: (nodeId: NodeId) => void;
}

/** Where an unclean seal ends, and what it gives up. */
export interface UncleanEnd {
  readonly endOffset: Offset;
  readonly lossy: LossyRange | null;
}

export class Recovery {
  readonly #options: RecoveryOptions;
  readonly #copies: RecoveryCopies;

  constructor(options: RecoveryOptions) {
    this.#options = options;
    this.#copies = new RecoveryCopies(options);
  }

  /**
   * Recovers a segment and seals it.
   * @throws {WalrusError} those of MetadataService.asLeader; CONFLICT when another recovery or the
   *   leader's close came first; REPLICA_UNKNOWN while fewer than F members respond;
   *   NOT_ENOUGH_REPLICAS while fewer than W disks can take the copy.
   */
  async run(found: SegmentRecord): Promise<void> {
    const propose = this.#options.metadata.asLeader();
    const begun = await this.#begin(found, propose);
    const evidence = await this.#fence(begun.segment);
    await this.#seal(begun, { evidence, lossy: null }, propose);
  }

  /**
   * S4, on an operator's request: seals a segment with the members that respond. Of a
   * damaged member it uses the intact part. It marks what may be missing as lost, and the successor
   * begins above every offset that may have been handed out.
   * @param confirmedEnd - The end that the operator was shown; null: only reports what would be
   *   lost.
   * @param isAlive - As Sessions.
   * @param offsetGap - How many offsets to skip instead, at the operator's risk.
   * @throws {WalrusError} CONFLICT unless the recovery waits and would end there, or if a live
   *   member is silent; REPLICA_UNKNOWN when no member responds.
   */
  async runUnclean(
    found: SegmentRecord,
    confirmedEnd: Offset | null,
    isAlive: (nodeId: NodeId) => boolean,
    offsetGap?: number,
  ): Promise<UncleanEnd> {
    if (found.state !== 'RECOVERING') {
      const why = `it is ${found.state}, not waiting for recovery`;
      throw new WalrusError('CONFLICT', `Cannot seal segment ${found.segmentId} unclean: ${why}`);
    }
    const propose = this.#options.metadata.asLeader();
    const begun = confirmedEnd === null ? null : await this.#begin(found, propose);
    const { segment } = begun ?? { segment: found };
    const answers = await this.#fenceAll(segment, isAlive);
    const believed = consistent(answers.filter(({ isDamaged = false }) => !isDamaged));
    const isWhole = believed.length >= evidenceNeeded(segment);
    const evidence = isWhole ? believed : await this.#withRemains(segment, answers);
    const { tail } = highest(evidence);
    const lossy = isWhole ? null : { from: tail, to: this.#holeEnd(segment, tail, offsetGap) };
    if (begun !== null && confirmedEnd !== null) {
      if (tail !== confirmedEnd) throw endsElsewhere(segment, tail, confirmedEnd);
      await this.#seal(begun, { evidence, lossy }, propose);
    }
    return { endOffset: tail, lossy };
  }

  #holeEnd(segment: SegmentRecord, tail: Offset, offsetGap: number | undefined): Offset {
    const unused = segment.baseOffset + HANDED_OUT_COUNT_MAX;
    if (offsetGap === undefined) return offset(unused);
    const metadata = this.#options.metadata.state;
    const read = readerOffsetsOf(metadata).get(`${segment.topic}/${segment.partition}`) ?? [];
    return offset(
      nextOffsetAfter(
        tail,
        read.filter((each) => each <= unused),
        offsetGap,
      ),
    );
  }

  /** R1 */
  async #begin(found: SegmentRecord, propose: Propose): Promise<Begun> {
    const epoch = found.epoch + 1;
    const { segmentId } = found;
    const { metadata } = this.#options;
    const foundIndex = metadata.state.lastApplied;
    await propose({ type: 'BeginRecovery', segmentId, epoch });
    const { segments, lastApplied } = metadata.state;
    const segment = segments.get(segmentId);
    if (segment?.state !== 'RECOVERING' || segment.epoch !== epoch) {
      throw new WalrusError('CONFLICT', `Another recovery of segment ${segmentId} has begun`);
    }
    const isFirst = found.state === 'OPEN';
    return { segment, decidedIndex: isFirst ? lastApplied : foundIndex };
  }

  /** R4-R6 */
  async #seal(
    begun: Begun,
    { evidence, lossy }: { evidence: readonly FenceEvidence[]; lossy: LossyRange | null },
    propose: Propose,
  ): Promise<void> {
    const { segment } = begun;
    const { segmentId, epoch } = segment;
    const source = highest(evidence);
    const replicas = await this.#copies.make(segment, { evidence, end: source }, propose);
    await this.#untilLeaderKnows(begun);
    await propose({
      type: 'SealAndOpen',
      segmentId,
      expected: { state: 'RECOVERING', epoch },
      endOffset: source.tail,
      digest: source.digest,
      replicas,
      lossy,
      next: this.#options.planNext(segment),
      nowMs: this.#options.wallMs(),
    });
    const level = lossy === null ? 'info' : 'error';
    this.#options.logger.log(level, 'recovered a segment', {
      segmentId,
      epoch,
      endOffset: source.tail,
      lostFrom: lossy?.from,
      lostTo: lossy?.to,
    });
  }

  /** Waits until no node acts as the segment's leader any more. @throws {WalrusError} CONFLICT */
  async #untilLeaderKnows({ segment, decidedIndex }: Begun): Promise<void> {
    const { clock, metadata } = this.#options;
    const beganMs = clock.monotonicMs();
    while (this.#options.mayStillLead(segment, decidedIndex)) {
      const waitedMs = clock.monotonicMs() - beganMs;
      if (waitedMs >= LEADER_KNOWS_MS_MAX) this.#options.withhold(segment, decidedIndex);
      if (waitedMs >= LEADER_GONE_MS_MAX + metadata.state.leaseExtensionMs) {
        const why = `its former leader, node ${segment.leader.nodeId}, is up and has not heard of the recovery yet`;
        throw new WalrusError('CONFLICT', `Cannot recover segment ${segment.segmentId}: ${why}`);
      }
      await new Promise<void>((resolve) => clock.setTimer(LEADER_POLL_MS, resolve));
    }
  }

  /**
   * R2, R3: fences the members. Resolves with F or more responses that do not contradict each
   * other.
   */
  #fence(segment: SegmentRecord): Promise<readonly FenceEvidence[]> {
    const needed = evidenceNeeded(segment);
    const running = segment.ensemble.filter(
      ({ nodeId }) => this.#options.isGone?.(nodeId) !== true,
    );
    const asked = running.length >= needed ? running : segment.ensemble;
    return new Promise((resolve, reject) => {
      const answers: FenceEvidence[] = [];
      let settled = 0;
      let isLate = false;
      const finish = (): void => {
        const evidence = consistent(answers);
        // Any F responses will do, and a copy from a degraded node might never end.
        const well = evidence.filter(
          ({ place }) => this.#options.isDegraded?.(place.nodeId) !== true,
        );
        if (evidence.length >= needed) resolve(well.length >= needed ? well : evidence);
        else if (settled === asked.length) reject(tooFew(segment, answers, evidence));
      };
      const took = (): void => {
        settled += 1;
        if (isLate || settled === asked.length) finish();
        else if (answers.length === needed) {
          this.#options.clock.setTimer(FENCE_GRACE_MS, () => {
            isLate = true;
            finish();
          });
        }
      };
      for (const place of asked) {
        const how = { timeoutMs: FENCE_TIMEOUT_MS, takesDamaged: false };
        void this.#fenceOne(segment, place, how).then((answer) => {
          if (answer !== null) answers.push(answer);
          took();
        });
      }
    });
  }

  /**
   * The responses of all members that respond in time, intact replicas first, because they are
   * preferred for reading.
   */
  async #fenceAll(
    segment: SegmentRecord,
    isAlive: (nodeId: NodeId) => boolean,
  ): Promise<readonly FenceEvidence[]> {
    const onSilent = (nodeId: NodeId): void => {
      if (isAlive(nodeId)) throw isUp(segment, nodeId);
    };
    const how = { timeoutMs: UNCLEAN_FENCE_TIMEOUT_MS, takesDamaged: true, onSilent };
    const answers = await Promise.all(
      segment.ensemble.map((place) => this.#fenceOne(segment, place, how)),
    );
    return answers
      .filter((answer) => answer !== null)
      .toSorted((a, b) => Number(a.isDamaged ?? false) - Number(b.isDamaged ?? false));
  }

  /**
   * S8: adds the copies on disks outside the ensemble, if too many members are lost. If no disk is
   * left at all, a fresh one stands for the empty segment.
   */
  async #withRemains(
    segment: SegmentRecord,
    answers: readonly FenceEvidence[],
  ): Promise<readonly FenceEvidence[]> {
    const metadata = this.#options.metadata.state;
    const found = [...answers];
    if (isUnrecoverable(metadata, segment)) {
      found.push(...(await remainsOf(this.#options, { ...segment, ensemble: [] })));
      if (remainingPlaces(metadata, segment).length === 0) return this.#standIn(segment);
    }
    if (found.length > 0) return found;
    throw new WalrusError(
      'REPLICA_UNKNOWN',
      `Cannot seal segment ${segment.segmentId} unclean: none of its replicas responds`,
    );
  }

  #standIn(segment: SegmentRecord): readonly FenceEvidence[] {
    const [place] = this.#options.freshPlaces(segment, []);
    if (place !== undefined) return [{ place, ...longestOf(segment, []) }];
    const message = `Cannot seal segment ${segment.segmentId} unclean: no disk has free space`;
    throw new WalrusError('NOT_ENOUGH_REPLICAS', message);
  }

  /** null: UNKNOWN. */
  async #fenceOne(
    segment: SegmentRecord,
    place: ReplicaPlace,
    { timeoutMs, takesDamaged, onSilent }: FenceOptions,
  ): Promise<FenceEvidence | null> {
    const { segmentId, token, epoch } = segment;
    const address = registeredAddress(this.#options.metadata.state, place);
    if (address === null) return null;
    try {
      const request = { segmentId, token, epoch, diskId: place.diskId, takesDamaged };
      const answer: FenceSegmentResponse = await this.#options.rpc.call(
        address,
        FENCE_SEGMENT,
        request,
        timeoutMs,
      );
      if (answer.diskId !== place.diskId) return null;
      if (answer.isDamaged) return takesDamaged ? { place, ...answer } : null;
      return { place, tail: answer.tail, digest: answer.digest };
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const { nodeId } = place;
      if (isWalrusError(error, 'TIMED_OUT', 'OVERLOADED')) onSilent?.(nodeId);
      this.#options.logger.log('warn', 'a replica cannot take part in a recovery', {
        segmentId,
        peerNodeId: nodeId,
        code: error.code,
      });
      return null;
    }
  }
}

/** Why a recovery has to wait. */
function tooFew(
  segment: SegmentRecord,
  answers: readonly FenceEvidence[],
  evidence: readonly FenceEvidence[],
): WalrusError {
  const { segmentId } = segment;
  const needed = evidenceNeeded(segment);
  const apart = answers.length - evidence.length;
  const what =
    apart === 0
      ? `only ${answers.length} of the ${needed} required replicas respond`
      : `${apart} of the ${answers.length} replicas that respond hold different bytes up to the same offset`;
  return new WalrusError('REPLICA_UNKNOWN', `Cannot recover segment ${segmentId}: ${what}`);
}

function endsElsewhere({ segmentId }: SegmentRecord, tail: Offset, end: Offset): WalrusError {
  const why = `with the replicas that respond now, it would end at ${tail}, not at ${end}; review the new plan`;
  return new WalrusError('CONFLICT', `Cannot seal segment ${segmentId} unclean: ${why}`);
}

/** An unclean seal gives up what is gone, not what is slow. */
function isUp({ segmentId }: SegmentRecord, nodeId: NodeId): WalrusError {
  const why = `node ${nodeId} is up, but its replica does not respond; try again, or stop that node`;
  return new WalrusError('CONFLICT', `Cannot seal segment ${segmentId} unclean: ${why}`);
}
