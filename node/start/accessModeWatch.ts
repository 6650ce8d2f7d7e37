/**
 * Stops a node whose settings are weaker than its cluster's access mode, and declares the mode of
 * any other (state/accessMode.ts).
 *
 * A starting node has old metadata until it reaches a quorum, yet serves reads and accepts peers.
 * So empty files in the data directory repeat what the node has last known to be current:
 *
 * | name | meaning |
 * |---|---|
 * | `secured-acls`, `secured-authentication`, `secured-tls` | the cluster has this protection |
 * | `peers-upgraded` | after a rollback, release 0.10.0 must not admit peers without a proof |
 */
import { isBelowFloor, supports } from '../../base/cluster/features.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { QueuedDisk } from '../../base/system/diskQueue.ts';
import { whyTooWeak } from '../config/accessMode.ts';
import type { OwnAccess } from '../config/accessMode.ts';
import { keepDeclared } from '../metadata/declaration.ts';
import {
  ACCESS_MODE,
  PROTECTIONS,
  combineProtections,
  declaredMode,
  listProtections,
  modeAfter,
} from '../state/accessMode.ts';
import type { AccessMode } from '../state/accessMode.ts';
import { isBootRegistered } from './clusterEntry.ts';
import { MarkerSet } from './markerSet.ts';
import type { NodeParts } from './nodeParts.ts';

const PEERS_UPGRADED = 'peers-upgraded';
const EVERY_PROTECTION = listProtections(~0);

interface WatchWorld {
  readonly clock: Clock;
  readonly disk: QueuedDisk;
  onFatal(error: WalrusError): void;
}

export class AccessModeWatch {
  readonly #own: OwnAccess;
  readonly #world: WatchWorld;
  #markers: MarkerSet | null = null;
  /** What the files say; null until they have been written by this process. */
  #storedMode: AccessMode | null = null;

  constructor(own: OwnAccess, world: WatchWorld) {
    this.#own = own;
    this.#world = world;
  }

  /** Reads the files, before the node changes its disk. @throws {WalrusError} INVALID_CONFIG */
  checkDisk(): void {
    const markers = (this.#markers = new MarkerSet(this.#world, filesOf(~0)));
    const marked = EVERY_PROTECTION.filter((protection) => markers.has(`secured-${protection}`));
    const refusal = whyTooWeak(this.#own, combineProtections(marked), 'The cluster');
    if (refusal !== null) throw refusal;
  }

  /** Follows the metadata, before anything serves clients from it. */
  follow({ metadata: service, identity }: Pick<NodeParts, 'metadata' | 'identity'>): void {
    const { nodeId } = identity;
    const { mode } = this.#own;
    const isCurrent = (): boolean =>
      !isBelowFloor(service.state) && isBootRegistered(service.state, identity);
    const refusal = (): WalrusError | null =>
      whyTooWeak(this.#own, service.state.accessMode, 'The cluster');
    service.onApplied(() => {
      if (!isCurrent() || service.state.accessMode === this.#storedMode) return;
      this.#store(service.state.accessMode);
      const error = refusal();
      if (error !== null) this.#world.onFatal(error);
    });
    // The previous release does not know the protection `tls`.
    for (const isStrict of [false, true]) {
      const value = isStrict ? mode : mode & ~PROTECTIONS.tls;
      keepDeclared(service, this.#world.clock, {
        nodeId,
        name: ACCESS_MODE,
        value,
        isDue: (state) =>
          supports(state, 'strictAccessModes') === isStrict &&
          isCurrent() &&
          refusal() === null &&
          (declaredMode(state, nodeId) !== value ||
            modeAfter(state, nodeId, value) !== state.accessMode),
      });
    }
  }

  /** Resolves once the files are written. */
  async settle(): Promise<void> {
    await this.#markers?.settle();
  }

  #store(mode: AccessMode): void {
    this.#storedMode = mode;
    this.#markers?.set(filesOf(mode));
  }
}

function filesOf(mode: AccessMode): string[] {
  return [PEERS_UPGRADED, ...listProtections(mode).map((protection) => `secured-${protection}`)];
}
