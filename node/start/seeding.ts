/**
 * Decides which of several nodes with the same `seeds` creates their cluster: the seed with the
 * lowest node id, once every seed has said that its own disk is empty too, and that it wants the
 * same cluster. So while any seed has data, or does not respond, no second cluster begins. A node
 * writes nothing to its disk while it waits.
 */
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { SEED_STATE } from '../../protocol/peer/nodeFacts.ts';
import type { SeedState } from '../../protocol/peer/nodeFacts.ts';
import { splitPeerId } from '../peers/generation.ts';
import type { PeerRpc } from '../peers/types.ts';
import type { ClusterEntry } from './clusterEntry.ts';
import type { FoundingCheck } from './foundingCheck.ts';
import type { WalrusNodeOptions } from './nodeOptions.ts';
import type { NodeParts } from './nodeParts.ts';
import { foundingFlagsOf, isRestoreOf, whyNotFounded, whyNotJoined } from './seedVerdict.ts';

const ASK_TIMEOUT_MS = 1000;
const RETRY_MS = 500;

interface SeedingOptions extends WalrusNodeOptions {
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly entry: ClusterEntry;
  readonly founding: FoundingCheck;
  /** null until the disk is open. */
  readonly parts: () => NodeParts | null;
}

export class Seeding {
  readonly #options: SeedingOptions;
  readonly #seeds: readonly string[];
  #isUndecided = false;
  /** A seed has this node's `clusterId`, but rejects it until it has entered the generation. */
  #hasMetRecovered = false;
  #waitReason: string | undefined;

  constructor(options: SeedingOptions) {
    this.#options = options;
    this.#seeds = options.seeds ?? [];
    options.rpc.handle(SEED_STATE, () => this.#state);
  }

  get hasSeeds(): boolean {
    return this.#seeds.length > 0;
  }

  /** Why this node can neither join nor create a cluster, and the remedy. */
  get waitReason(): string | undefined {
    return this.#waitReason ?? this.#options.founding.waitReason;
  }

  get #state(): SeedState {
    const { nodeId, addresses, replaceDisk, parts } = this.#options;
    const { identity, metadata } = parts() ?? {};
    return {
      nodeId,
      address: addresses.peer,
      replaceDisk,
      isEmpty: this.#isUndecided,
      flags: foundingFlagsOf(this.#options),
      clusterId: identity?.clusterId ?? '',
      originId: metadata?.state.tiering.ancestors.at(-1)?.clusterId ?? '',
      hasLeader: typeof metadata?.leaderAddress === 'string',
    };
  }

  /**
   * For a node with an empty disk: waits until it may join the cluster, or create it.
   * @throws {WalrusError} SHUTTING_DOWN
   */
  async isFounder(): Promise<boolean> {
    const { entry, logger } = this.#options;
    this.#isUndecided = true;
    for (;;) {
      const isThere = await entry.isClusterThere();
      const why = isThere ? await this.#whyNotJoined() : await this.#whyNotFounded();
      if (why === null || this.#hasMetRecovered) {
        this.#isUndecided = false;
        this.#waitReason = undefined;
        return why === null && !isThere;
      }
      if (why !== this.#waitReason)
        logger.log('warn', 'waiting to join or create the cluster', { why });
      this.#waitReason = why;
      await entry.pause(RETRY_MS);
    }
  }

  /** Called for a peer whose handshake has another cluster id or generation. */
  meet(peerId: string): void {
    if (splitPeerId(peerId).clusterId === this.#options.clusterId) this.#hasMetRecovered = true;
  }

  /** For a registered node: if all disks have data, nobody waits, and nothing is restored. */
  warnIfNotRestored(): void {
    const { restore, logger } = this.#options;
    const { clusterId, originId } = this.#state;
    if (restore === undefined || isRestoreOf(restore, originId)) return;
    const advice =
      'a restore needs empty data directories on all nodes: move these aside and keep them, because they may be newer than the backup (docs/backup.md)';
    logger.log('warn', 'an existing cluster ignores restoreFrom', { clusterId, advice });
  }

  async #whyNotFounded(): Promise<string | null> {
    const bySeeds = async (): Promise<string | null> =>
      whyNotFounded(this.#state, await this.#askAll(this.#seeds));
    // The store may take a while, and a seed may have got its disk back meanwhile.
    return (await bySeeds()) ?? (await this.#options.founding.obstacle()) ?? (await bySeeds());
  }

  async #whyNotJoined(): Promise<string | null> {
    const { restore, join } = this.#options;
    if (restore === undefined) return null;
    const states = (await this.#askAll(join)).filter((each) => typeof each !== 'string');
    return whyNotJoined(restore, states);
  }

  #askAll(addresses: readonly string[]): Promise<(SeedState | string)[]> {
    return Promise.all([...new Set(addresses)].sort().map((each) => this.#ask(each)));
  }

  /** @returns why there is no response, if there is none. */
  async #ask(address: string): Promise<SeedState | string> {
    try {
      return await this.#options.rpc.call(address, SEED_STATE, null, ASK_TIMEOUT_MS);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (!isWalrusError(error.cause, 'WRONG_CLUSTER'))
        return `Seed ${address} does not respond, and a new cluster needs all seeds: start it, or check its peer port`;
      return `Seed ${address} has another cluster id: correct --cluster-id, or stop that node and move its data directory aside`;
    }
  }
}
