/**
 * Keeps an emptied node in the cluster while fragile producers write through it or ask it for their
 * coordinator, or the members of its former groups may not know their new one (ADR 0450).
 */
import { orNull } from '../../../base/orNull.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { NodeId } from '../../../base/units.ts';
import {
  COUNT_COORDINATOR_SEEKERS,
  COUNT_FRAGILE_PRODUCERS,
} from '../../../protocol/peer/nodeFacts.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';
import type { LeavingNode } from '../../state/types.ts';
import type { Sessions } from '../liveness/sessions.ts';

/** By default, Kafka clients refresh their metadata every five minutes. */
export const PRODUCER_WAIT_MS_MAX = 360_000;
/** A producer moves its writes at one refresh, and forgets the node at the next. */
export const SEEKER_REFRESHES = 2;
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
  awaited: 'writers' | 'seekers' | 'nobody';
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
    const wait = this.#waits.get(leaving) ?? { sinceMs: nowMs, awaited: 'writers' };
    this.#waits.set(leaving, wait);
    if (wait.awaited === 'nobody') return true;
    const refreshes = wait.awaited === 'seekers' ? SEEKER_REFRESHES : 1;
    if (nowMs >= wait.sinceMs + refreshes * this.#waitMsMax) {
      if (wait.awaited === 'writers') bounds.note('FragileProducers');
      return true;
    }
    void this.#ask(node.peerAddress, wait);
    return false;
  }

  async #ask(address: string, wait: Wait): Promise<void> {
    const { rpc } = this.#options;
    const [writers, seekers] = await Promise.all([
      orNull(rpc.call(address, COUNT_FRAGILE_PRODUCERS, null, REQUEST_TIMEOUT_MS)),
      orNull(rpc.call(address, COUNT_COORDINATOR_SEEKERS, null, REQUEST_TIMEOUT_MS)),
    ]);
    if (writers === null || seekers === null) return;
    if (writers.count > 0) wait.awaited = 'writers';
    else wait.awaited = seekers.count > 0 ? 'seekers' : 'nobody';
  }
}
