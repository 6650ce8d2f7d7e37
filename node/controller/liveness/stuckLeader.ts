/**
 * When the metadata leader gives its place to another node. If its own log stands still,
 * for example because a sync hangs, it decides nothing and gives no leases, but no
 * other node is elected either: another node has to lead by the time that all leases have ended. If
 * its disk has turned slow, or it is degraded, every decision would wait for it.
 */
import { isWalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { NodeTiming } from '../../config/timing.ts';
import { nodeId } from '../../../base/units.ts';
import type { Health } from '../../peers/health/health.ts';
import { nodeOfServer } from '../../raft/types.ts';
import type { RaftNode, RaftStatus, ServerId } from '../../raft/types.ts';
import type { DiskRanks } from './diskRanks.ts';
import { chooseSuccessor } from '../membership.ts';

export interface StuckLeaderOptions {
  readonly raft: RaftNode;
  readonly logger: Logger;
  readonly timing: Pick<NodeTiming, 'sessionTimeoutMs'>;
  readonly disks: Pick<DiskRanks, 'isSlow'>;
  readonly health: Pick<Health, 'isDegraded'>;
}

export class StuckLeader {
  readonly #options: StuckLeaderOptions;
  readonly #intervalMs: number;
  /** What this node had applied at the last pass. */
  #appliedIndex = 0;
  /** For how many passes it has applied nothing although more was committed. */
  #stuckPasses = 0;

  /** @param intervalMs - Between two passes. */
  constructor(options: StuckLeaderOptions, intervalMs: number) {
    this.#options = options;
    this.#intervalMs = intervalMs;
  }

  /** Checks once; hands the leadership over if need be. */
  async pass(status: RaftStatus): Promise<void> {
    const { raft, logger } = this.#options;
    const { lastApplied, commitIndex } = status;
    const isMoving = lastApplied === commitIndex || lastApplied > this.#appliedIndex;
    this.#appliedIndex = lastApplied;
    this.#stuckPasses = isMoving ? 0 : this.#stuckPasses + 1;
    const successor = this.#successor(status);
    if (successor === null) return;
    try {
      await raft.transferLeadership(successor);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      logger.log('info', 'cannot hand over the metadata leadership yet', {
        heir: successor,
        code: error.code,
      });
    }
  }

  /** null while this node continues. */
  #successor(status: RaftStatus): ServerId | null {
    const { timing, disks, health } = this.#options;
    const isSlow = (id: ServerId): boolean =>
      disks.isSlow(nodeId(nodeOfServer(id))) || health.isDegraded(nodeOfServer(id));
    if (this.#stuckPasses * this.#intervalMs >= timing.sessionTimeoutMs)
      return chooseSuccessor(status);
    return isSlow(status.id) ? chooseSuccessor(status, (id) => !isSlow(id)) : null;
  }
}
