/**
 * The longer leases of a starved cluster, during one term of the metadata leader (tla/Lease.tla).
 *
 * The next leader does not know which leases this one has granted. It waits for a lease plus the
 * metadata's `leaseExtensionMs`. Invariant: that wait outlasts every lease, whichever of this
 * leader's proposals are committed. So the value is raised before a longer extension is granted,
 * and lowered only after such extensions have run out.
 */
import { isWalrusError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { leaseMsOf } from '../../config/timing.ts';
import type { MetadataService } from '../../metadata/types.ts';
import { GRACE_MS_MAX } from '../../peers/starvation.ts';
import { MAX_SESSION_TIMEOUT_MS } from '../../state/limits.ts';

/** The metadata's value is a multiple of this, so that it changes rarely. */
const STEP_MS = 500;
/** The value falls to the longest request of such a window. Any extension is shorter. */
export const WINDOW_MS = 2 * GRACE_MS_MAX;
/** Until the former leader's leases have ended, this leader needs the value too (sessions.ts). */
export const FIRST_WINDOW_MS = leaseMsOf(MAX_SESSION_TIMEOUT_MS) + GRACE_MS_MAX;

export class LeaseExtensions {
  readonly #clock: Clock;
  readonly #metadata: Pick<MetadataService, 'state' | 'asLeader'>;
  /** The longest extension that has been requested in the present window. */
  #requestedMs = 0;
  #windowEndMs: number;
  /** The lowest value that a proposal with an unknown outcome may still set. */
  #proposedMs = Number.POSITIVE_INFINITY;
  #isProposing = false;

  constructor(clock: Clock, metadata: Pick<MetadataService, 'state' | 'asLeader'>) {
    this.#clock = clock;
    this.#metadata = metadata;
    this.#windowEndMs = clock.monotonicMs() + FIRST_WINDOW_MS;
  }

  /** Returns how much of a request is granted. Call it after the heartbeat's barrier. */
  grant(requestedMs: number): number {
    this.#requestedMs = Math.max(this.#requestedMs, requestedMs);
    return Math.min(requestedMs, this.#grantableMs);
  }

  get #grantableMs(): number {
    return Math.min(this.#metadata.state.leaseExtensionMs, this.#proposedMs);
  }

  /** Makes the metadata follow the requests, one command at a time. */
  async pass(): Promise<void> {
    if (this.#isProposing) return;
    const wantedMs = Math.ceil(this.#requestedMs / STEP_MS) * STEP_MS;
    if (wantedMs <= this.#grantableMs) {
      const nowMs = this.#clock.monotonicMs();
      if (nowMs < this.#windowEndMs) return;
      this.#requestedMs = 0;
      this.#windowEndMs = nowMs + WINDOW_MS;
      if (wantedMs === this.#metadata.state.leaseExtensionMs) return;
    }
    await this.#propose(wantedMs);
  }

  async #propose(extensionMs: number): Promise<void> {
    this.#isProposing = true;
    this.#proposedMs = Math.min(this.#proposedMs, extensionMs);
    try {
      await this.#metadata.asLeader()({ type: 'SetLeaseExtension', extensionMs });
      // This command follows all earlier ones in the log.
      this.#proposedMs = Number.POSITIVE_INFINITY;
    } catch (error) {
      if (!isWalrusError(error)) throw error; // a later pass, or the next leader, tries again
    } finally {
      this.#isProposing = false;
    }
  }
}
