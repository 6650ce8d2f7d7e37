/**
 * The batches that this node has received for one partition, in all protocols. They go to whichever
 * node leads, and wait here while none does, so a producer sees a handover as a pause.
 *
 * Invariant (O4): a run begins only when the previous one is decided, and with the batches that it
 * cut off. So batches are stored in the order of their arrival.
 *
 * Connections stop reading while their batches wait, which bounds the queue. That also delays
 * their other partitions, so nothing waits for a partition that lacks replicas (O8).
 */
import { WalrusError } from '../../../base/errors.ts';
import { isLasting, lastingFailure } from '../../../base/scheduling/lastingFailure.ts';
import type { BatchVerdict } from '../../../protocol/peer/forwarding.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { isAwaited, whyNoQuorum, whyOffline } from '../outage.ts';
import type { Leadership, PartitionName, Router } from '../router.ts';
import { RemoteLink } from './leaderLink.ts';
import { LocalLink } from './localLink.ts';
import type { QueuedBatch } from './queuedBatch.ts';
import { RunSender } from './runSender.ts';
import { STALL_MS_MAX, isOffline, notServed, offlineError, releasedError } from './stall.ts';

type Context = ServerContext<
  | 'background'
  | 'health'
  | 'identity'
  | 'markers'
  | 'metadata'
  | 'rpc'
  | 'segments'
  | 'session'
  | 'starvation'
  | 'storage'
>;

/** How long the verdicts of a replaced leader are awaited if it is probably dead... */
const LATE_VERDICT_MS = 100;
/** ...and if it has closed its segment itself, but is gone or the batches can safely be retried. */
const HANDED_OVER_VERDICT_MS = 1500;

/** A batch that was sent so recently needs neither a probe nor a timeout. */
const FLOWING_MS = 100;

export interface QueueServices {
  readonly context: Context;
  readonly router: Router;
  readonly nextRun: () => number;
}

function needsQuorum({ acks }: QueuedBatch): boolean {
  return acks !== 'leader';
}

export class PartitionQueue {
  readonly topicId: number;
  readonly #services: QueueServices;
  readonly #name: PartitionName;
  #waiting: QueuedBatch[] = [];
  #run: RunSender | null = null;
  /**
   * Whether a tick has passed since the run was cut off, so that its segment may be tried again.
   */
  #hasBackedOff = false;
  /** When the run's segment was first seen to have a successor. */
  #replacedMs: number | null = null;
  /** When a batch was last stored, and why batches have been cut off since. */
  #progressMs = 0;
  #failure: WalrusError | null = null;
  /** Since when the open segment has been seen without a quorum. */
  #noQuorumMs: number | null = null;
  /** Whether batches have found no leader, or were cut off, since one was last stored. */
  #isLeaderless = false;
  #isAdvancing = false;
  /** Kafka's batches that had arrived by then are not sent any more. */
  #releasedMs = -Infinity;

  constructor(services: QueueServices, { topic, partition }: PartitionName, topicId: number) {
    this.#services = services;
    this.#name = { topic, partition };
    this.topicId = topicId;
  }

  /** The batches that no leader has. */
  get waiting(): readonly QueuedBatch[] {
    return this.#waiting;
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0 && this.#run?.isUndecided !== true;
  }

  /** Whether `tick` would find nothing to do. With many partitions, finding that out adds up. */
  isFlowing(nowMs: number): boolean {
    const run = this.#run;
    if (run === null || run.isCutOff || this.#waiting.length > 0) return false;
    return nowMs - run.oldestSentMs < FLOWING_MS && this.#noQuorumMs === null;
  }

  add(batch: QueuedBatch): void {
    if (this.isIdle) this.#isLeaderless = false;
    this.#waiting.push(batch);
    this.#reject(this.#outage(batch.arrivedMs));
    this.advance();
  }

  /** Why no batch can be stored until replicas return; null if batches should wait. */
  #outage(nowMs: number): WalrusError | null {
    const { router, context } = this.#services;
    const segment = unsealedSegment(router.metadata, this.#name.topic, this.#name.partition);
    if (segment === undefined) return null;
    const offline = whyOffline(segment, context);
    const noQuorum = whyNoQuorum(segment, context);
    this.#noQuorumMs = noQuorum === null ? null : (this.#noQuorumMs ?? nowMs);
    if (offline !== null) return offlineError(this.#name, offline);
    // A rollover to other nodes may be on its way.
    return nowMs - (this.#noQuorumMs ?? nowMs) >= STALL_MS_MAX ? noQuorum : null;
  }

  #reject(error: WalrusError | null): void {
    if (error === null) return;
    const isRejected = (batch: QueuedBatch): boolean => isOffline(error) || needsQuorum(batch);
    const rejected = this.#waiting.filter(isRejected);
    this.#waiting = this.#waiting.filter((batch) => !isRejected(batch));
    for (const batch of rejected) batch.fail(error);
  }

  /** Sends what may be sent now. Verdicts that arrive within the call do not nest. */
  advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    while (this.#sendNext());
    this.#isAdvancing = false;
  }

  #sendNext(): boolean {
    this.#takeBackCutOff();
    this.#expireIfOverdue();
    const next = this.#waiting[0];
    if (next === undefined) return false;
    if (next.isKafka && next.arrivedMs <= this.#releasedMs) {
      this.#waiting.shift();
      next.fail(releasedError(this.#name));
      return true;
    }
    // Once sent, it could not be rejected any more.
    const run = this.#noQuorumMs !== null && needsQuorum(next) ? null : this.#currentRun();
    if (run?.accepts(next) !== true) {
      this.#isLeaderless ||= run?.isUndecided !== true;
      return false;
    }
    this.#waiting.shift();
    next.noteProgress(this.#progressMs);
    run.send(next);
    return true;
  }

  get #nowMs(): number {
    return this.#services.context.clock.monotonicMs();
  }

  #takeBackCutOff(): void {
    if (this.#run?.isCutOff !== true || this.#run.isUndecided) return;
    const cutOff = this.#run.end();
    if (cutOff.length === 0) return;
    this.#waiting = cutOff.concat(this.#waiting);
    this.#isLeaderless = true;
  }

  /** O10. A leader may appear before the next tick, above all on a starved node. */
  #expireIfOverdue(): void {
    const next = this.#isLeaderless ? this.#waiting[0] : undefined;
    if (next !== undefined && this.#nowMs >= next.leaderDeadlineMs) this.#expire(this.#nowMs);
  }

  /** The run to the open segment; null while there can be none. */
  #currentRun(): RunSender | null {
    // O1: until then, the next process would have the same boot epoch, and get this one's verdicts.
    if (!this.#services.context.storage.isRegistered) return null;
    const leadership = this.#services.router.leadership(this.#name);
    if (leadership?.segment.topicId !== this.topicId || leadership.type === 'Nobody') return null;
    return this.#runTo(leadership);
  }

  #runTo(leadership: Leadership): RunSender | null {
    const run = this.#run;
    if (run === null) return this.#begin(leadership, null);
    const isSame = run.segment.segmentId === leadership.segment.segmentId;
    if (isSame && !run.isCutOff) return run;
    if (run.isUndecided) return null;
    if (!isSame) return this.#begin(leadership, null);
    return this.#hasBackedOff ? this.#begin(leadership, run) : null;
  }

  /** @param failed - The previous run, if the same segment has cut it off. */
  #begin(leadership: Leadership, failed: RunSender | null): RunSender {
    const { context, nextRun } = this.#services;
    const { identity, starvation } = context;
    this.#hasBackedOff = false;
    this.#replacedMs = null;
    this.#run = new RunSender({
      clock: context.clock,
      starvation,
      link:
        failed?.link ??
        (leadership.type === 'There'
          ? new RemoteLink(context, leadership.address)
          : new LocalLink(context, leadership.segment, this)),
      segment: leadership.segment,
      sender: identity,
      run: nextRun(),
      failedCount: failed === null ? 0 : failed.failedCount + 1,
      onVerdict: (verdict) => this.#onVerdict(verdict),
    });
    return this.#run;
  }

  #onVerdict(verdict: BatchVerdict): void {
    if (verdict.type === 'CutOff') this.#failure = lastingFailure(this.#failure, verdict.error);
    if (verdict.type === 'Stored') {
      this.#failure = null;
      this.#isLeaderless = false;
      this.#progressMs = this.#nowMs;
    }
    this.advance();
  }

  /** Handles timeouts and retries. Called regularly until the queue is idle. */
  tick(nowMs: number): void {
    const { context } = this.#services;
    this.#run?.tick(nowMs, context.session.aliveNodeIds);
    if (this.#run?.isUndecided === true) this.#watchSeal(this.#run, nowMs);
    const outage = this.#outage(nowMs);
    // The old leader's verdicts would come too late: responses behind them are waiting.
    if (outage !== null && isOffline(outage) && this.#run?.isUndecided === true)
      this.#run.abandon();
    this.#reject(outage);
    this.#expire(nowMs);
    // Without its lease, this node would only reject them again.
    this.#hasBackedOff =
      this.#run?.isCutOff === true &&
      (this.#run.link instanceof RemoteLink || context.session.isFresh);
    this.advance();
  }

  #watchSeal(run: RunSender, nowMs: number): void {
    const { router } = this.#services;
    const { segmentId } = run.segment;
    if (router.leadership(this.#name)?.segment.segmentId === segmentId) return;
    const sealed = router.metadata.segments.get(segmentId);
    run.sealedAt(sealed?.endOffset ?? Infinity);
    this.#replacedMs ??= nowMs;
    // Only the old leader can say whether a batch without a producer id may be sent again.
    if (!run.isAllIdempotent && this.#canRespond(run)) return;
    const graceMs = sealed?.epoch === 0 ? HANDED_OVER_VERDICT_MS : LATE_VERDICT_MS;
    if (nowMs - this.#replacedMs >= graceMs) run.abandon();
  }

  /** Whether the process that led the run's segment is alive and responds to probes. */
  #canRespond({ segment: { leader, leaderBootEpoch } }: RunSender): boolean {
    const { router, context } = this.#services;
    const isSameBoot = router.metadata.disks.get(leader.diskId)?.bootEpoch === leaderBootEpoch;
    return isSameBoot && isAwaited(leader.nodeId, context);
  }

  /** An idempotent producer's later batches expire with its first: they would leave a gap. */
  #expire(nowMs: number): void {
    if (this.#waiting.length === 0) return;
    const isStalled = this.#isStalled(nowMs);
    const needsOperator = isStalled && isLasting(this.#whyWaiting());
    const producerIds = new Set<number>();
    const expired: QueuedBatch[] = [];
    this.#waiting = this.#waiting.filter((batch) => {
      batch.noteProgress(this.#progressMs);
      const { isIdempotent, producerId, arrivedMs } = batch;
      const deadlineMs = this.#isLeaderless ? batch.leaderDeadlineMs : batch.deadlineMs;
      const mayRetry =
        (isIdempotent ? isStalled : needsOperator) && nowMs - arrivedMs >= STALL_MS_MAX;
      if (nowMs < deadlineMs && !mayRetry && !producerIds.has(producerId)) return true;
      if (isIdempotent) producerIds.add(producerId);
      expired.push(batch);
      return false;
    });
    if (expired.length === 0) return;
    const error = this.#whyWaiting();
    for (const batch of expired) batch.fail(error);
  }

  /** A slow handover is not a stall. Only an isolated node or a persistent error is reported. */
  #isStalled(nowMs: number): boolean {
    if (this.#run?.isUndecided === true || nowMs - this.#progressMs < STALL_MS_MAX) return false;
    return !this.#services.context.session.isFresh || isLasting(this.#whyWaiting());
  }

  #whyWaiting(): WalrusError {
    const obstacle = this.#services.context.segments.obstacleOf(this.#name);
    if (obstacle !== null) return lastingFailure(this.#failure, notServed(this.#name, obstacle));
    if (this.#run?.isUndecided !== true) return this.#failure ?? notServed(this.#name, null);
    const { topic, partition } = this.#name;
    const why = 'earlier batches are still waiting for their acknowledgement';
    return new WalrusError('OVERLOADED', `Cannot append to ${topic}/${partition}: ${why}`);
  }

  /** U4: fails the batches of Kafka clients, also those that the present run will cut off. */
  release(nowMs: number): void {
    this.#releasedMs = nowMs;
    this.advance();
  }

  /** Fails all batches: the node stops, or the topic is deleted. */
  stop(error: WalrusError): void {
    const batches = (this.#run?.end() ?? []).concat(this.#waiting);
    this.#waiting = [];
    for (const batch of batches) {
      if (error.code === 'TOPIC_NOT_FOUND') batch.isInDoubt = false;
      batch.fail(error);
    }
  }
}
