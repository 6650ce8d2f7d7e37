/** Keeps a node in the generation of its disk, and stops it when there is a later one (F4, F5). */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/log.ts';
import type { PeerTransport } from '../../base/network.ts';
import { generationNumber } from '../peers/generation.ts';
import { enterGeneration, mark, markerAhead, ownGeneration } from '../rescue/markers.ts';
import { OverlayDisk } from '../rescue/overlayDisk.ts';
import { nextGeneration, recoverCluster, survivorIn } from '../rescue/recover.ts';
import type { RescueWorld } from '../rescue/recover.ts';
import { readMetadata } from '../rescue/storedMetadata.ts';
import { LOCK_PATH } from '../storage/geometry.ts';
import type { DiskIdentity } from '../storage/types.ts';

interface GenerationWorld extends RescueWorld {
  readonly logger: Logger;
  readonly transport: Pick<PeerTransport, 'dropStrangers'>;
  onFatal(error: WalrusError): void;
}

/** The generation of one process. */
export class DiskGeneration {
  readonly #world: GenerationWorld;
  #name = '';
  #isEnding = false;

  constructor(world: GenerationWorld) {
    this.#world = world;
  }

  /** What peers append to the cluster id. */
  get name(): string {
    return this.#name;
  }

  /** How many forced recoveries the cluster has had. */
  get number(): number {
    return generationNumber(this.#name);
  }

  /** Sets the generation of a disk that has no metadata yet. */
  enter(generation: string): void {
    enterGeneration(this.#world.disk, generation);
    this.#name = generation;
  }

  /**
   * Reads the generation of a formatted disk.
   * @returns whether a recovery must be finished first.
   * @throws {WalrusError} DISK_REFUSED when the cluster was recovered without this disk.
   */
  load(identity: DiskIdentity): boolean {
    const { disk } = this.#world;
    const begun = markerAhead(disk, 'recovering');
    this.#name = begun ?? ownGeneration(disk);
    const later = markerAhead(disk, 'superseded') ?? '';
    if (generationNumber(later) <= this.number) return begun !== null;
    const lock = disk.lock(LOCK_PATH);
    try {
      if (identity.bootEpoch > 1 || readMetadata(disk).lastIndex > 0) throw fenced(later);
      this.enter(later);
    } finally {
      lock.release();
    }
    return false;
  }

  /** Finishes a recovery that was requested or interrupted. */
  async finishRecovery(): Promise<void> {
    const { logger } = this.#world;
    logger.log('warn', 'recovering the cluster from this disk, as requested');
    await recoverCluster(this.#world, ({ partitions, salvaged }) => {
      for (const { lost, ...partition } of partitions) {
        const ranges = lost.map(({ from, to }) => `${from}..${to}`).join(' ');
        logger.log('warn', 'recovering a partition', { ...partition, lost: ranges });
      }
      for (const each of salvaged) logger.log('warn', 'salvaging records', { ...each });
      return true;
    });
  }

  /**
   * Ends the node, so that its next start recovers the cluster from this disk.
   * @throws {WalrusError} WRONG_DATA_DIR, DISK_FAILED, DISK_FULL
   */
  requestRecovery(identity: DiskIdentity): void {
    const { disk, clock } = this.#world;
    const view = new OverlayDisk(disk);
    try {
      survivorIn(readMetadata(view).state, identity);
    } finally {
      view.close();
    }
    mark(disk, 'recovering', nextGeneration(disk, identity));
    const message = 'A forced recovery was requested: start this node again to carry it out';
    clock.defer(() => this.#world.onFatal(new WalrusError('SHUTTING_DOWN', message)));
  }

  /**
   * Handles a peer of a later generation.
   * @param role - `Waiting`: the node has not found its cluster. `Joining`: its log is empty.
   */
  supersede(later: string, role: 'Waiting' | 'Joining' | 'Member'): void {
    if (this.#isEnding) return;
    const rejoin = 'The cluster was recovered while this node was joining: start the node again';
    let reason = role === 'Member' ? fenced(later) : new WalrusError('SHUTTING_DOWN', rejoin);
    try {
      if (role === 'Waiting') {
        this.enter(later);
        this.#world.transport.dropStrangers?.();
        return;
      }
      mark(this.#world.disk, 'superseded', later);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      reason = error;
    }
    this.#isEnding = true;
    this.#world.onFatal(reason);
  }
}

function fenced(generation: string): WalrusError {
  return new WalrusError(
    'DISK_REFUSED',
    `This disk is fenced: its cluster was recovered without it (recovery ${generationNumber(generation)}). ` +
      'It may hold records that the cluster has lost: export them with `walrus dump --data-dir DIR`. ' +
      'Then start the node with an empty data directory and --join',
  );
}
