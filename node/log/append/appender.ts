/** Serves Produce requests: validates their batches, and appends them in order. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { leavesDoubt, toldAtEnd } from '../../../base/lastingFailure.ts';
import { offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { ProduceRequest, ProduceResponse } from '../../../protocol/client/produce.ts';
import type { StoredBatch } from '../../../protocol/peer/forwarding.ts';
import type { AppendQueues } from './appendQueues.ts';
import type { AppendDone } from './queuedBatch.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { Router } from '../router.ts';
import { admitBatches } from './topicPolicy.ts';

/** Caps the timeout of a request. */
const TIMEOUT_MS_MAX = 600_000;

export interface Produced extends ProduceResponse {
  readonly batches: readonly StoredBatch[];
}

export class Appender {
  readonly #context: ServerContext;
  readonly #router: Router;
  readonly #queues: AppendQueues;

  constructor(context: ServerContext, router: Router, queues: AppendQueues) {
    this.#context = context;
    this.#router = router;
    this.#queues = queues;
    // Nodes of 0.2.0 and earlier forward their clients' requests unchanged.
    context.parts.rpc.handle(APIS.Produce, (request) => {
      if (router.knowsPartition(request)) return this.produce(request);
      const name = `${request.topic}/${request.partition}`;
      throw new WalrusError('NOT_LEADER', `This node does not know ${name} yet`);
    });
  }

  /**
   * Serves a request. Batches are stored in the order of the calls, as long as the partition is
   * known here.
   * @throws {WalrusError} through the promise.
   */
  async produce(request: ProduceRequest): Promise<Produced> {
    let { batches: bytes } = request;
    if (!this.#router.knowsPartition(request)) {
      bytes = bytes.slice(); // the request's buffer is only valid in this turn
      await this.#router.findPartition(request);
    }
    const batches = await this.#append(request, admitBatches(this.#context, request.topic, bytes));
    const record = this.#router.knownTopic(request.topic)?.partitions[request.partition];
    return { batches, logStartOffset: record?.logStartOffset ?? offset(0) };
  }

  #append(request: ProduceRequest, batches: readonly Uint8Array[]): Promise<StoredBatch[]> {
    const { acks } = request;
    const timeoutMs = Math.min(Math.max(1, request.timeoutMs), TIMEOUT_MS_MAX);
    return new Promise((resolve, reject) => {
      const results: StoredBatch[] = [];
      const errors: WalrusError[] = [];
      let pendingCount = batches.length;
      for (const [index, batch] of batches.entries()) {
        const done: AppendDone = (error, stored) => {
          if (error !== null) errors.push(error);
          if (stored !== null) results[index] = stored;
          pendingCount -= 1;
          if (pendingCount > 0) return;
          // The first failure is the cause of the later ones.
          if (errors[0] === undefined) resolve(results);
          else reject(toldAtEnd(errors[0], errors.some(leavesDoubt)));
        };
        this.#queues.append(request, { batch, acks, timeoutMs, done });
      }
    });
  }
}

/** Returns an expected failure, and rethrows a bug. */
export function asWalrusError(error: unknown): WalrusError {
  if (isWalrusError(error)) return error;
  throw error;
}
