/** Serves Produce requests: validates their batches, and appends them in order. */
import { copyOf } from '../../../base/binary/copy.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { leavesDoubt, toldAtEnd } from '../../../base/scheduling/lastingFailure.ts';
import { offset } from '../../../base/units.ts';
import type { ProduceRequest, ProduceResponse } from '../../../protocol/client/produce.ts';
import type { StoredBatch } from '../../../protocol/peer/forwarding.ts';
import { withoutInvalid } from '../../../protocol/invalidRecords.ts';
import type { Demands } from '../../../protocol/producedBatch.ts';
import { BATCH_HEADER_BYTES, producerIdOf, splitBatches } from '../../../protocol/recordBatch.ts';
import type { RequestedAcks } from './ackPolicy.ts';
import type { AppendQueues } from './appendQueues.ts';
import { releasedError } from './stall.ts';
import type { Append, AppendDone } from './queuedBatch.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { Router } from '../router.ts';
import { type Destination, admitBatches, admitMirrored, isQueueRejection } from './topicPolicy.ts';
import type { AppendMirroredRequest } from '../../../protocol/client/mirrors.ts';
import { topicNotFound } from '../router.ts';

type Context = ServerContext<'metadata'>;

/** Caps the timeout of a request. */
const TIMEOUT_MS_MAX = 600_000;
/** The pause between lookups of a partition while the metadata is unavailable. */
const LOOKUP_RETRY_MS = 50;

export interface ProduceCall
  extends Omit<ProduceRequest, 'acks'>, Pick<Append, 'isKafka' | 'leaderWaitMs'>, Destination {
  readonly acks: RequestedAcks;
  /**
   * For a producer that gets no response, and so cannot repeat a batch. The records that a queue
   * rejects are then reported here, and the others are stored.
   */
  readonly onLeftOut?: ((error: WalrusError) => void) | undefined;
}

export interface Produced extends ProduceResponse {
  readonly batches: readonly StoredBatch[];
}

/** Called once, perhaps before the call that takes it returns. */
export type OnProduced = (result: Produced | WalrusError) => void;

export class Appender {
  readonly #context: Context;
  readonly #router: Router;
  readonly #queues: AppendQueues;

  constructor(context: Context, router: Router, queues: AppendQueues) {
    this.#context = context;
    this.#router = router;
    this.#queues = queues;
  }

  /**
   * Serves a request. Batches are stored in the order of the calls, as long as the partition is
   * known here.
   * @param transactionalProducerId - The producer whose transactional batches the client may send.
   * @throws {WalrusError} through the promise.
   */
  produce(request: ProduceCall, transactionalProducerId?: number): Promise<Produced> {
    return promiseOf((done) => this.submit(request, transactionalProducerId, done));
  }

  /** The same without a promise, for requests with many partitions. */
  submit(
    request: ProduceCall,
    transactionalProducerId: number | undefined,
    done: OnProduced,
  ): void {
    const { clock, traffic } = this.#context;
    const startMs = clock.monotonicMs();
    const finish: OnProduced = (result) => {
      if (result instanceof WalrusError) traffic.failed('produce', request.topic);
      else traffic.completed('produce', startMs);
      done(result);
    };
    if (this.#router.knowsPartition(request)) {
      this.#inspect(request, transactionalProducerId, finish);
      return;
    }
    // The request's buffer is only valid in this turn.
    const held = { ...request, batches: copyOf(request.batches) };
    this.#findPartition(held)
      .then(
        () => {
          if (held.isKafka === true && startMs <= this.#queues.releasedMs)
            finish(releasedError(held));
          else this.#inspect(held, transactionalProducerId, finish);
        },
        (error: unknown) => finish(asWalrusError(error)),
      )
      .catch((bug: unknown) => this.#context.onBug(bug));
  }

  #inspect(
    request: ProduceCall,
    transactionalProducerId: number | undefined,
    done: OnProduced,
  ): void {
    this.#queues.inspection.inspect(request, (inspected) => {
      if (inspected instanceof WalrusError) done(inspected);
      else {
        const { batches, facts } = inspected;
        const held = batches === request.batches ? request : { ...request, batches };
        this.#admit(held, { transactionalProducerId, facts }, done);
      }
    });
  }

  #admit(request: ProduceCall, demands: Omit<Demands, 'maxBytes'>, done: OnProduced): void {
    let admitted: Uint8Array[];
    try {
      admitted = admitBatches(this.#context, request, request.batches, demands);
    } catch (error) {
      const failure = asWalrusError(error);
      const batches = remainderOf(request, failure);
      if (batches === undefined) done(failure);
      else {
        request.onLeftOut?.(failure);
        this.#admit({ ...request, batches }, { ...demands, facts: null }, done);
      }
      return;
    }
    this.#queues.recompression.conform(request, admitted, (batches) => {
      if (batches instanceof WalrusError) done(batches);
      else this.#append(request, batches, done);
    });
  }

  /** Appends a mirror's batches at their own offsets. Calls keep their order, as in `produce`. */
  async mirror(request: AppendMirroredRequest): Promise<void> {
    const isKnown = (): boolean =>
      this.#router.knownTopic(request.topic)?.topicId === request.topicId &&
      this.#router.knowsPartition(request);
    let { batches } = request;
    if (!isKnown()) {
      batches = copyOf(batches);
      await this.#router.barrier();
      await this.#router.findPartition(request);
      if (!isKnown()) throw topicNotFound(request.topic);
    }
    if (this.#router.knownTopic(request.topic)?.mirror === undefined) {
      throw new WalrusError('CONFLICT', `Topic ${request.topic} is not a mirror`);
    }
    const admitted = admitMirrored(this.#context, batches);
    await promiseOf((done) => this.#append({ ...request, acks: 'mirror' }, admitted, done));
  }

  /**
   * Waits until the partition is known here. A batch without a producer id waits as long as it
   * may, as in the queue: after an early rejection, later batches would overtake its retry.
   */
  async #findPartition(request: ProduceCall): Promise<void> {
    const { batches: bytes } = request;
    const { clock } = this.#context;
    const mayRetry = bytes.length < BATCH_HEADER_BYTES || producerIdOf(bytes, 0) >= 0;
    const waitMs = Math.min(request.leaderWaitMs ?? Infinity, timeoutOf(request));
    const deadlineMs = clock.monotonicMs() + (mayRetry ? 0 : waitMs);
    for (;;) {
      const error = await this.#router.findPartition(request).then(() => null, asWalrusError);
      if (error === null) return;
      const isWaiting = error.code === 'METADATA_UNAVAILABLE' && !this.#queues.isStopped;
      if (!isWaiting || clock.monotonicMs() >= deadlineMs) throw error;
      await sleep(clock, LOOKUP_RETRY_MS);
    }
  }

  #append(
    request: Omit<ProduceCall, 'acks'> & Pick<Append, 'acks'>,
    admitted: readonly Uint8Array[],
    onProduced: OnProduced,
  ): void {
    const { topic, partition, acks, leaderWaitMs, isKafka = false } = request;
    const timeoutMs = timeoutOf(request);
    const batches = new Array<StoredBatch>(admitted.length);
    // The first failure is the cause of the later ones.
    let failure: WalrusError | null = null;
    let isInDoubt = false;
    let pendingCount = admitted.length;
    admitted.forEach((batch, index) => {
      const done: AppendDone = (error, stored) => {
        if (stored !== null) batches[index] = stored;
        failure ??= error;
        isInDoubt ||= error !== null && leavesDoubt(error);
        pendingCount -= 1;
        if (pendingCount > 0) return;
        const logStartOffset =
          this.#router.knownTopic(topic)?.partitions[partition]?.logStartOffset ?? offset(0);
        onProduced(failure === null ? { batches, logStartOffset } : toldAtEnd(failure, isInDoubt));
      };
      this.#queues.append(request, { batch, acks, timeoutMs, leaderWaitMs, isKafka, done });
    });
  }
}

/** Returns a batch without the records that a queue rejects, if its producer is to get that. */
function remainderOf(
  { batches, onLeftOut }: ProduceCall,
  error: WalrusError,
): Uint8Array | undefined {
  if (onLeftOut === undefined || !isQueueRejection(error)) return undefined;
  // Sequence numbers must have no gaps.
  if (producerIdOf(batches, 0) >= 0 || splitBatches(batches).length > 1) return undefined;
  return withoutInvalid(batches, error)?.bytes;
}

function promiseOf(submit: (done: OnProduced) => void): Promise<Produced> {
  return new Promise((resolve, reject) => {
    submit((result) => (result instanceof WalrusError ? reject(result) : resolve(result)));
  });
}

function timeoutOf({ timeoutMs }: Pick<ProduceRequest, 'timeoutMs'>): number {
  return Math.min(Math.max(1, timeoutMs), TIMEOUT_MS_MAX);
}

/** Returns an expected failure, and rethrows a bug. */
export function asWalrusError(error: unknown): WalrusError {
  if (isWalrusError(error)) return error;
  throw error;
}
