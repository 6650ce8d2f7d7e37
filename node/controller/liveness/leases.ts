/** Responds to heartbeats with leases, once a quorum has confirmed that this node leads. */
import type { Clock } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { HeartbeatRequest, HeartbeatResponse } from '../../../protocol/peer/requests.ts';
import type { RaftNode } from '../../raft/types.ts';
import { PacedBarrier } from '../../metadata/pacedBarrier.ts';
import { LeaseExtensions } from './leaseExtensions.ts';
import { type Sessions, extensionOf } from './sessions.ts';
import type { MetadataService } from '../../metadata/types.ts';
import { checkLeads } from '../checkLeads.ts';

/**
 * Heartbeats that arrive closer together than this share one round of messages to the voters. Those
 * that arrive this shortly before Raft's own heartbeat share that.
 */
export const HEARTBEAT_ROUND_MS = 20;

interface LeasesOptions {
  readonly clock: Clock;
  readonly metadata: MetadataService;
  readonly raft: RaftNode;
  readonly sessions: Sessions;
}

export class Leases {
  readonly #options: LeasesOptions;
  readonly #barrier: PacedBarrier;
  #extensions: LeaseExtensions;

  constructor(options: LeasesOptions) {
    this.#options = options;
    const { clock, metadata } = options;
    this.#extensions = new LeaseExtensions(clock, metadata);
    this.#barrier = new PacedBarrier({
      clock,
      intervalMs: HEARTBEAT_ROUND_MS,
      barrier: () => metadata.barrier(),
    });
  }

  /** This node has become the metadata leader. */
  begin(): void {
    this.#extensions = new LeaseExtensions(this.#options.clock, this.#options.metadata);
  }

  pass(): void {
    void this.#extensions.pass();
  }

  /**
   * The response is a lease. Until it ends, counted from when the heartbeat was sent, nobody treats
   * the node as dead (config/timing.ts) or takes its place in a segment before it knows
   * (recovery.ts).
   * @throws {WalrusError} NOT_LEADER, METADATA_UNAVAILABLE: no lease this time.
   */
  async renew(beat: HeartbeatRequest): Promise<HeartbeatResponse> {
    const { metadata, raft, sessions } = this.#options;
    checkLeads(metadata);
    const { currentTerm } = raft.standing;
    const isRegistered = sessions.heard(beat, metadata.state);
    if (sessions.isWithheld(beat)) {
      throw new WalrusError(
        'METADATA_UNAVAILABLE',
        'This node has been replaced in a segment and has not applied that change yet: it gets no lease until then',
      );
    }
    const sharesHeartbeat = raft.untilHeartbeatMs <= HEARTBEAT_ROUND_MS;
    await (sharesHeartbeat ? metadata.barrier(HEARTBEAT_ROUND_MS) : this.#barrier.wait());
    // If this server has been deposed in the meantime, the next leader has served the barrier.
    checkLeads(metadata);
    if (raft.standing.currentTerm !== currentTerm) {
      throw new WalrusError(
        'NOT_LEADER',
        'This node lost and regained the metadata leadership during the request: retry it',
      );
    }
    return {
      isRegistered,
      aliveNodeIds: sessions.aliveNodeIds(),
      drainingNodeIds: sessions.drainingNodeIds(),
      damagedCopies: sessions.damagedCopiesTold(),
      appliedIndex: raft.standing.lastApplied,
      extensionMs: isRegistered ? this.#extensions.grant(extensionOf(beat)) : 0,
    };
  }
}
