/**
 * Keeps an emptied node in the cluster while Kafka producers write through it, or the members of
 * its former groups may not know their new coordinator (ADR 0450).
 */
import { orNull } from '../../../base/orNull.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { NodeId } from '../../../base/units.ts';
import { COUNT_CLIENT_USES } from '../../../protocol/peer/nodeFacts.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';
import type { LeavingNode } from '../../state/types.ts';
import type { Sessions } from '../liveness/sessions.ts';

/** By default, Kafka clients refresh their metadata every five minutes. */
export const PRODUCER_WAIT_MS_MAX = 360_000;
const REQUEST_TIMEOUT_MS = 2000;

export interface ProducerWaitsOptions {
  readonly clock: Clock;
  readonly rpc: PeerRpc;
  readonly metadata: MetadataService;
  readonly sessions: Pick<Sessions, 'isAlive'>;
  readonly bounds: { note(name: 'FragileProducers'): void };
}

interface Wait {
  readonly sinceMs: number;
  isUnused: boolean;
}

export class ProducerWaits {
  readonly #options: ProducerWaitsOptions;
  readonly #waitMsMax: number;
  /** Each decommission has its own record, so a wait ends with a cancellation. */
  readonly #waits = new WeakMap<LeavingNode, Wait>();

  constructor(options: ProducerWaitsOptions, waitMsMax = PRODUCER_WAIT_MS_MAX) {
    this.#options = options;
    this.#waitMsMax = waitMsMax;
  }

  /** Returns whether an emptied node may be removed. If not, asks it again for the next call. */
  poll(id: NodeId): boolean {
    const { clock, metadata, sessions, bounds } = this.#options;
    const leaving = metadata.state.leavingNodes.get(id);
    const node = metadata.state.nodes.get(id);
    if (leaving === undefined || node === undefined) return false;
    if (!sessions.isAlive(id)) return true;
    const nowMs = clock.monotonicMs();
    const wait = this.#waits.getOrInsertComputed(leaving, () => ({
      sinceMs: nowMs,
      isUnused: false,
    }));
    if (wait.isUnused) return true;
    if (nowMs >= wait.sinceMs + this.#waitMsMax) {
      bounds.note('FragileProducers');
      return true;
    }
    void this.#ask(node.peerAddress, wait);
    return false;
  }

  async #ask(address: string, wait: Wait): Promise<void> {
    const { rpc } = this.#options;
    const uses = await orNull(rpc.call(address, COUNT_CLIENT_USES, null, REQUEST_TIMEOUT_MS));
    if (uses !== null) wait.isUnused = uses.count === 0;
  }
}
