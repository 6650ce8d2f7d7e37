/** Bounds how long a recovered cluster waits for the other disks (F7). */
import type { Clock } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { NodeId } from '../../../base/units.ts';
import type { MetadataService } from '../../metadata/types.ts';
import { registeredDisk } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';

/** For a node to meet the recovered one, give up on its own quorum, restart and register. */
export const ARRIVAL_MS_MAX = 20_000;
/** For a node that has registered to verify and offer its replicas. */
const RESTORE_MS_MAX = 1_800_000;

interface AwaitedNodesOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: MetadataService;
}

export class AwaitedNodes {
  readonly #options: AwaitedNodesOptions;
  #sinceMs = 0;
  #isProposing = false;

  constructor(options: AwaitedNodesOptions) {
    this.#options = options;
  }

  /** This node has become the metadata leader. */
  begin(): void {
    this.#sinceMs = this.#options.clock.monotonicMs();
  }

  /**
   * Whether a partition must stay closed: its next leader would not know the producers of records
   * that are still to come. Only the last segment that a forced recovery leaves has no boot.
   */
  holdsBack({ leaderBootEpoch }: SegmentRecord): boolean {
    return leaderBootEpoch === 0 && this.#options.metadata.state.awaitedNodes.size > 0;
  }

  /** Gives up on the nodes whose time is over. They can still bring their records later. */
  pass(): void {
    const metadata = this.#options.metadata.state;
    if (metadata.awaitedNodes.size === 0 || this.#isProposing) return;
    const waitedMs = this.#options.clock.monotonicMs() - this.#sinceMs;
    const late = [...metadata.awaitedNodes].filter((id) => {
      const node = metadata.nodes.get(id);
      const hasArrived = node !== undefined && registeredDisk(metadata, node) !== undefined;
      return waitedMs >= (hasArrived ? RESTORE_MS_MAX : ARRIVAL_MS_MAX);
    });
    if (late.length > 0) void this.#giveUp(late);
  }

  async #giveUp(nodeIds: readonly NodeId[]): Promise<void> {
    const { metadata, logger } = this.#options;
    this.#isProposing = true;
    try {
      await metadata.asLeader()({ type: 'StopAwaiting', nodeIds });
      logger.log('warn', 'continuing without the records of some nodes', { nodes: nodeIds.join() });
    } catch (error) {
      if (!isWalrusError(error)) throw error; // the next pass tries again
    } finally {
      this.#isProposing = false;
    }
  }
}
