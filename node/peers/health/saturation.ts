/** Which nodes have a saturated event loop, and so cannot take more work. */
import { isWalrusError } from '../../../base/errors.ts';
import { EVENT_LOOP } from '../../../protocol/peer/eventLoop.ts';
import { SAMPLE_MS } from '../../metrics/eventLoopLoad.ts';
import type { NodeRecord } from '../../state/types.ts';
import type { PeerRpc } from '../types.ts';

export class Saturation {
  readonly #rpc: PeerRpc;
  readonly #saturated = new Set<number>();
  #polledMs = -Infinity;

  constructor(rpc: PeerRpc) {
    this.#rpc = rpc;
  }

  /** As of the node's last response. */
  has(nodeId: number): boolean {
    return this.#saturated.has(nodeId);
  }

  /** Asks all nodes, at most as often as they measure. */
  poll(nodes: Iterable<NodeRecord>, nowMs: number): void {
    if (this.#rpc.serves?.(EVENT_LOOP) !== true) return; // this node serves no clients yet
    if (nowMs - this.#polledMs < SAMPLE_MS) return;
    this.#polledMs = nowMs;
    for (const node of nodes) void this.#ask(node);
  }

  async #ask({ nodeId, peerAddress }: NodeRecord): Promise<void> {
    try {
      const status = await this.#rpc.call(peerAddress, EVENT_LOOP, null, SAMPLE_MS);
      if (status === null || status.saturation === null) this.#saturated.delete(nodeId);
      else this.#saturated.add(nodeId);
    } catch (error) {
      if (!isWalrusError(error)) throw error; // otherwise, the next poll repeats it
    }
  }
}
