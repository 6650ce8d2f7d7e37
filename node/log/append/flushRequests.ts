/** Has another node flush a partition, however long that takes while the node is alive (O7). */
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import { FLUSH_PARTITION } from '../../../protocol/peer/forwarding.ts';
import type { FlushRequest } from '../../../protocol/peer/forwarding.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { isAwaited } from '../outage.ts';

type Context = ServerContext<'bounds' | 'health' | 'metadata' | 'rpc' | 'session'>;

/** After this, the batches that wait are rejected. It is Java's `delivery.timeout.ms`. */
export const FLUSH_WAIT_MS_MAX = 120_000;
/** A request may be lost, so it is repeated. The earlier ones still count: they are further on. */
const REPEAT_MS = 5000;

export class FlushRequests {
  readonly #context: Context;
  /** Ends each pending request, if its node dies or is bypassed. */
  readonly #awaited = new Map<(failure: null) => void, NodeId>();

  constructor(context: Context) {
    this.#context = context;
    const check = (): void => {
      for (const [end, nodeId] of this.#awaited) if (!isAwaited(nodeId, context)) end(null);
    };
    context.session.onLiveness(check);
    context.health.onSample(check);
  }

  /** @returns why the node may still have earlier batches; null if it has none. */
  send(nodeId: NodeId, request: FlushRequest): Promise<WalrusError | null> {
    const { clock, metadata, rpc } = this.#context;
    const untilMs = clock.monotonicMs() + FLUSH_WAIT_MS_MAX;
    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const end = (failure: WalrusError | null): void => {
        timer?.cancel();
        this.#awaited.delete(end);
        resolve(failure);
      };
      const onError = (error: unknown): void => {
        if (!isWalrusError(error)) throw error;
        // Otherwise it has restarted.
        if (!['TIMED_OUT', 'OVERLOADED'].includes(error.code)) end(null);
      };
      const ask = (): void => {
        const address = metadata.state.nodes.get(nodeId)?.peerAddress;
        const leftMs = untilMs - clock.monotonicMs();
        if (address === undefined) end(null);
        else if (leftMs <= 0) end(this.#giveUp(nodeId, request));
        else {
          timer = clock.setTimer(REPEAT_MS, ask);
          rpc.call(address, FLUSH_PARTITION, request, leftMs).then(() => end(null), onError);
        }
      };
      this.#awaited.set(end, nodeId);
      ask();
    });
  }

  #giveUp(nodeId: NodeId, { topic, partition }: FlushRequest): WalrusError {
    const why = `node ${nodeId} has not flushed earlier batches within ${FLUSH_WAIT_MS_MAX} ms`;
    this.#context.bounds.note('HandoverFlush');
    this.#context.logger.log('warn', 'a handover rejects batches to keep their order', {
      topic,
      partition,
      why,
    });
    return new WalrusError('OVERLOADED', `Cannot append to ${topic}/${partition}: ${why}`);
  }
}
