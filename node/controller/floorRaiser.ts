/**
 * What a metadata leader does below `FEATURE_LEVEL_MIN` (ADR 0690). Raising the level would
 * finalize an upgrade to the previous release, which may still be rolled back, or have older nodes.
 * So the leader raises it only if a majority of the voters runs this release. Otherwise, it hands
 * over to a voter of the previous one.
 */
import { FEATURE_LEVEL_MIN, isBelowFloor } from '../../base/cluster/features.ts';
import { isWalrusError } from '../../base/errors.ts';
import { orNull } from '../../base/orNull.ts';
import type { Logger } from '../../base/system/log.ts';
import { NODE_FACTS } from '../../protocol/peer/nodeFacts.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';
import type { RaftNode, ServerId } from '../raft/types.ts';
import { raiseToFloor } from './featureLevels.ts';
import { chooseSuccessor } from './membership.ts';

/** How long a silent voter delays the decision. */
const POLL_TIMEOUT_MS = 1000;

export interface FloorRaiserOptions {
  readonly metadata: MetadataService;
  readonly raft: RaftNode;
  readonly rpc: PeerRpc;
  readonly logger: Logger;
}

interface Releases {
  readonly hasMajority: boolean;
  /** The voters that run the previous release. */
  readonly previous: ReadonlySet<ServerId>;
}

export class FloorRaiser {
  readonly #options: FloorRaiserOptions;
  #isBusy = false;

  constructor(options: FloorRaiserOptions) {
    this.#options = options;
  }

  /** Raises the level, hands over, or leaves both to the next pass. */
  async pass(): Promise<void> {
    // Without an id, the cluster has not begun, or this node has yet to replay its log.
    if (this.#isBusy || this.#options.metadata.state.clusterId === '') return;
    this.#isBusy = true;
    try {
      await this.#raiseOrHandOver();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#options.logger.log('info', 'cannot raise the feature level yet', { code: error.code });
    } finally {
      this.#isBusy = false;
    }
  }

  async #raiseOrHandOver(): Promise<void> {
    const { metadata, raft, logger } = this.#options;
    const propose = metadata.asLeader();
    const { hasMajority, previous } = await this.#pollVoters();
    // Every log begins below the floor, so a replay passes through here too.
    await metadata.barrier();
    if (!isBelowFloor(metadata.state)) return;
    if (hasMajority) {
      await propose(raiseToFloor(metadata.state));
      return;
    }
    const successor = chooseSuccessor(raft.status(), (id) => previous.has(id));
    if (successor === null) return;
    logger.log('info', 'handing the metadata leadership to the previous release', { successor });
    await raft.transferLeadership(successor);
  }

  async #pollVoters(): Promise<Releases> {
    const { raft, rpc } = this.#options;
    const { id: self, configuration } = raft.status();
    const previous = new Set<ServerId>();
    let currentCount = 1;
    const others = configuration.voters.filter(({ id }) => id !== self);
    await Promise.all(
      others.map(async ({ id, address }) => {
        // The configuration learns of new addresses only above the floor.
        const current = raft.heardAddressOf(id) ?? address;
        const facts = await orNull(rpc.call(current, NODE_FACTS, null, POLL_TIMEOUT_MS));
        if (facts === null) return;
        if (facts.featureLevelMax > FEATURE_LEVEL_MIN) currentCount += 1;
        else previous.add(id);
      }),
    );
    return { hasMajority: 2 * currentCount > configuration.voters.length, previous };
  }
}
