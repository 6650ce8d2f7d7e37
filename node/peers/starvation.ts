/**
 * Tells a starved node from a dead one (docs/adr/0205). A node whose timers keep firing late gets
 * too little CPU, and requests a grace period from all nodes. They add it to the timeouts of
 * sessions, elections and requests, and may extend their leases by as much. Safety does not depend
 * on the measure: whatever it says, a lease is waited for as it was granted.
 */
import { LogThrottle } from '../../base/scheduling/logThrottle.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { PeerTransport } from '../../base/system/network.ts';
import { REQUEST_GRACE } from '../../protocol/peer/starvation.ts';
import { WINDOW_MS } from './health/lostTime.ts';
import type { PeerRpc } from './types.ts';

/** Out of step with the 100 ms period of Linux's CPU quotas. */
const SAMPLE_MS = 170;
/** Timers are this late on any busy node. */
const USUAL_LATE_MS = 25;
/** The most that one sample counts. It is also the allowance, so a single pause earns no grace. */
const LATE_MS_MAX = 200;
const HALF_LIFE_MS = 10_000;
/** The grace period as a multiple of the recent lateness. */
const GRACE_FACTOR = 8;
/** The most by which starvation delays a failover. */
export const GRACE_MS_MAX = 5000;
/** How long a request for grace holds. */
const REQUEST_MS_MAX = 2 * GRACE_MS_MAX;
/** How much longer it shows that its sender was starved: as long as lost time counts in all. */
const REMEMBERED_MS = WINDOW_MS - REQUEST_MS_MAX;
/** Unless it has grown, a request is repeated at most this often, to spare a starved node's CPU. */
const REPEAT_MS = 1000;
const WARNING_INTERVAL_MS = 600_000;

export type GraceScope = 'own' | 'cluster';

export interface StarvationOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly transport: Pick<PeerTransport, 'isRefusing'>;
}

export class Starvation {
  readonly #options: StarvationOptions;
  /** By node id, this node's included. */
  readonly #requests = new Map<number, { readonly graceMs: number; readonly untilMs: number }>();
  /** The sum of how late the samples were, decaying. */
  #lateMs = 0;
  /** This node's latest request. */
  #own = { graceMs: 0, sentMs: Number.NEGATIVE_INFINITY };
  readonly #logThrottle = new LogThrottle(WARNING_INTERVAL_MS);
  #timer: Timer | null = null;

  constructor(options: StarvationOptions) {
    this.#options = options;
    options.rpc.handle(REQUEST_GRACE, ({ graceMs }, { nodeId }) => {
      const untilMs = options.clock.monotonicMs() + REQUEST_MS_MAX;
      this.#requests.set(nodeId, { graceMs: Math.min(graceMs, GRACE_MS_MAX), untilMs });
      return null;
    });
  }

  /** The longest grace that any node needs: one starved voter delays the heartbeats of all. */
  get graceMs(): number {
    let mostMs = 0;
    for (const [nodeId, { graceMs, untilMs }] of this.#requests) {
      const nowMs = this.#options.clock.monotonicMs();
      if (nowMs >= untilMs + REMEMBERED_MS) this.#requests.delete(nodeId);
      else if (nowMs < untilMs) mostMs = Math.max(mostMs, graceMs);
    }
    return mostMs;
  }

  /** The grace that one node has lately requested: a measure of its shortage of CPU. */
  requestedMs(nodeId: number): number {
    const { graceMs = 0, untilMs = 0 } = this.#requests.get(nodeId) ?? {};
    return this.#options.clock.monotonicMs() < untilMs + REMEMBERED_MS ? graceMs : 0;
  }

  /**
   * How much longer to wait for one node. A port that refuses connections has no process, not even
   * a slow one.
   */
  graceMsOf(address: string | null, scope: GraceScope = 'cluster'): number {
    const graceMs = scope === 'own' ? this.ownGraceMs : this.graceMs;
    const isGone = graceMs > 0 && address !== null && this.#options.transport.isRefusing?.(address);
    return isGone === true ? 0 : graceMs;
  }

  /** The grace that this node requests: what it adds to its waits for any other node. */
  get ownGraceMs(): number {
    const { graceMs, sentMs } = this.#own;
    return graceMs > 0 && this.#options.clock.monotonicMs() - sentMs < REQUEST_MS_MAX ? graceMs : 0;
  }

  /** @param nodes - All nodes of the cluster, this one included. */
  start(nodes: () => Iterable<{ readonly peerAddress: string }>): void {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    this.#timer = clock.setTimer(SAMPLE_MS, () => {
      const nowMs = clock.monotonicMs();
      const graceMs = this.#sample(nowMs - startMs);
      const isDue = graceMs > this.#own.graceMs || nowMs - this.#own.sentMs >= REPEAT_MS;
      if (graceMs > 0 && isDue) {
        this.#own = { graceMs, sentMs: nowMs };
        for (const { peerAddress } of nodes()) this.#request(peerAddress, graceMs);
      }
      if (graceMs === GRACE_MS_MAX) this.#warn();
      this.start(nodes);
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** @returns the grace to request; 0 if this sample was on time. */
  #sample(elapsedMs: number): number {
    const lateMs = Math.min(Math.max(0, elapsedMs - SAMPLE_MS - USUAL_LATE_MS), LATE_MS_MAX);
    this.#lateMs = this.#lateMs * 0.5 ** (elapsedMs / HALF_LIFE_MS) + lateMs;
    if (lateMs === 0 || this.#lateMs <= LATE_MS_MAX) return 0;
    return Math.min(Math.round(GRACE_FACTOR * (this.#lateMs - LATE_MS_MAX)), GRACE_MS_MAX);
  }

  #request(address: string, graceMs: number): void {
    this.#options.rpc
      .call(address, REQUEST_GRACE, { graceMs }, GRACE_MS_MAX)
      .catch((error: unknown) => {
        if (!isWalrusError(error)) throw error; // otherwise, the next late sample repeats it
      });
  }

  #warn(): void {
    const { clock, logger } = this.#options;
    if (!this.#logThrottle.allows(clock.monotonicMs())) return;
    const message =
      'This node gets too little CPU, so failovers take longer: raise its CPU limit, or reduce the load';
    logger.log('warn', message, { graceMs: GRACE_MS_MAX });
  }
}
