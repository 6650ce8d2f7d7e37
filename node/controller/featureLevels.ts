/**
 * When the metadata leader raises the feature level (base/cluster/features.ts): once every
 * registered node, also one that is down, runs a version that knows a higher one, and has done so
 * for a while, in which an upgrade can be taken back. A cluster that is new, or has no topics, has
 * nothing to take back.
 */
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { UpgradeStatus } from '../../protocol/admin/types.ts';
import type { NodeFacts } from '../../protocol/peer/nodeFacts.ts';
import type { NodeId } from '../../base/units.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { CommandOf } from '../state/commands.ts';
import { registeredDisk } from '../state/queries.ts';
import type { Metadata } from '../state/types.ts';

type FactsOf = (id: NodeId) => NodeFacts | undefined;

/**
 * The raise to the floor. It takes the boots from the metadata, so that a dead node cannot hold it
 * up: a node that does not know that level is refused as a peer.
 */
export function raiseToFloor({ disks }: Metadata): CommandOf<'RaiseFeatureLevel'> {
  const registered = [...disks.values()].filter(({ state }) => state === 'REGISTERED');
  const boots = registered.map(({ diskId, bootEpoch }) => ({ diskId, bootEpoch }));
  return { type: 'RaiseFeatureLevel', level: FEATURE_LEVEL_MIN, boots };
}

/** The raise that every node is ready for, or null. */
export function possibleRaise(
  metadata: Metadata,
  factsOf: FactsOf,
): CommandOf<'RaiseFeatureLevel'> | null {
  const boots = [];
  let level = Number.POSITIVE_INFINITY;
  for (const node of metadata.nodes.values()) {
    const disk = registeredDisk(metadata, node);
    if (disk === undefined) continue;
    const facts = factsOf(node.nodeId);
    if (facts?.diskId !== disk.diskId || facts.bootEpoch !== disk.bootEpoch) return null;
    boots.push({ diskId: disk.diskId, bootEpoch: disk.bootEpoch });
    level = Math.min(level, facts.featureLevelMax);
  }
  if (boots.length === 0 || level <= metadata.featureLevel) return null;
  return { type: 'RaiseFeatureLevel', level, boots };
}

/** Nodes that keep the level where it is: an earlier version runs there, or nobody knows. */
export function nodesBehind(metadata: Metadata, factsOf: FactsOf, level: number): NodeId[] {
  const isBehind = (id: NodeId): boolean => (factsOf(id)?.featureLevelMax ?? 0) < level;
  return [...metadata.nodes.keys()].filter(isBehind).sort((a, b) => a - b);
}

/** No node has been restarted or replaced, so none can have run an earlier version. */
function isNew({ disks }: Metadata): boolean {
  return [...disks.values()].every(({ bootEpoch, state }) => bootEpoch === 1 && state !== 'LOST');
}

/** How long a node of a new cluster waits for the raise, which an earlier version may prevent. */
export const FIRST_RAISE_MS_MAX = 3000;

/**
 * Whether the level is about to rise in a new cluster. Until then, it would reject what is new in
 * this release, so its nodes do not report that they are ready.
 * @param servingMs - The time since this node was registered.
 */
export function awaitsFirstRaise(metadata: Metadata, servingMs: number): boolean {
  const isLow = metadata.featureLevel < FEATURE_LEVEL_MAX;
  return isLow && servingMs < FIRST_RAISE_MS_MAX && isNew(metadata);
}

export interface FeatureLevelsOptions {
  readonly clock: Clock;
  readonly metadata: MetadataService;
  readonly factsOf: FactsOf;
  /** How long an upgrade can be taken back after its last node. */
  readonly holdMs: number;
}

export class FeatureLevels {
  readonly #options: FeatureLevelsOptions;
  #readySinceMs: number | null = null;

  constructor(options: FeatureLevelsOptions) {
    this.#options = options;
  }

  /** This node begins to lead the metadata: the time counts again. */
  begin(): void {
    this.#readySinceMs = null;
  }

  /** The command to propose now, or null. Called with every pass of the controller. */
  next(): CommandOf<'RaiseFeatureLevel'> | null {
    const metadata = this.#options.metadata.state;
    const raise = possibleRaise(metadata, this.#options.factsOf);
    if (raise === null) this.#readySinceMs = null;
    else this.#readySinceMs ??= this.#options.clock.monotonicMs();
    const hasNothingToTakeBack = metadata.topics.size === 0 || isNew(metadata);
    return this.#remainingMs() === 0 || hasNothingToTakeBack ? raise : null;
  }

  /** null while a node is not ready, and when there is nothing to raise. */
  #remainingMs(): number | null {
    if (this.#readySinceMs === null) return null;
    const { clock, holdMs } = this.#options;
    return Math.max(0, this.#readySinceMs + holdMs - clock.monotonicMs());
  }

  status(): UpgradeStatus {
    const metadata = this.#options.metadata.state;
    return {
      featureLevel: metadata.featureLevel,
      featureLevelMax: FEATURE_LEVEL_MAX,
      nodesBehind: nodesBehind(metadata, this.#options.factsOf, FEATURE_LEVEL_MAX),
      finalInMs: this.#remainingMs(),
    };
  }

  /** Raises the level now if every node is ready. @throws {WalrusError} As a proposal. */
  async finish(): Promise<UpgradeStatus> {
    const propose = this.#options.metadata.asLeader();
    const raise = possibleRaise(this.#options.metadata.state, this.#options.factsOf);
    if (raise !== null) await propose(raise);
    return this.status();
  }
}
