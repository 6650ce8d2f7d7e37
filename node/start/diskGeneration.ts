/** Keeps a node in the generation of its disk, or moves it to another one (F4-F6). */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { PeerTransport } from '../../base/system/network.ts';
import { generationNumber } from '../peers/generation.ts';
import { formerMetadata, retireIdentity } from '../rescue/formerDisk.ts';
import {
  enterGeneration,
  isRejected,
  mark,
  markOffsetGap,
  markerAhead,
  ownGeneration,
} from '../rescue/markers.ts';
import { OverlayDisk } from '../rescue/overlayDisk.ts';
import { nextGeneration, recoverCluster, survivorIn } from '../rescue/recover.ts';
import type { RescueWorld } from '../rescue/recover.ts';
import { readMetadata } from '../rescue/storedMetadata.ts';
import { LOCK_PATH } from '../storage/geometry.ts';
import type { DiskIdentity } from '../storage/types.ts';
import { restartError } from './restart.ts';

interface GenerationWorld extends RescueWorld {
  readonly logger: Logger;
  readonly transport: Pick<PeerTransport, 'dropForeignPeers'>;
  onFatal(error: WalrusError): void;
}

/** The generation of one process. */
export class DiskGeneration {
  readonly #world: GenerationWorld;
  readonly #onPeer: (address: string) => void;
  #name = '';
  #isEnding = false;

  /** @param onPeer - Called with further addresses at which the cluster may be found. */
  constructor(world: GenerationWorld, onPeer: (address: string) => void) {
    this.#onPeer = onPeer;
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
   * Reads the generation of a formatted disk, and says what must be done before it is opened.
   * @param replaceDisk - A rejected disk may join the cluster that has rejected it.
   * @throws {WalrusError} DISK_REFUSED for any other rejected disk.
   */
  load(replaceDisk: boolean): 'Recover' | 'Leave' | null {
    const { disk } = this.#world;
    const begun = markerAhead(disk, 'recovering');
    this.#name = begun ?? ownGeneration(disk);
    if (generationNumber(markerAhead(disk, 'superseded') ?? '') > this.number) return 'Leave';
    if (begun !== null) return 'Recover';
    if (!isRejected(disk)) return null;
    if (replaceDisk) return 'Leave';
    throw rejected('');
  }

  /** Makes this a new disk of the generation that has won, which keeps its replicas (F6). */
  leave(identity: DiskIdentity): void {
    const { disk, logger } = this.#world;
    const lock = disk.lock(LOCK_PATH);
    try {
      logger.log('warn', 'joining the cluster as a new disk, with the replicas of this one');
      retireIdentity(this.#world, identity);
      // A rejected disk learns the winner's generation like an empty one.
      this.enter(markerAhead(disk, 'superseded') ?? '');
    } finally {
      lock.release();
    }
  }

  /** Reports the nodes that a returning disk knew, because its settings may name none. */
  recallPeers(): void {
    for (const { nodes } of formerMetadata(this.#world.disk)) {
      for (const { peerAddress } of nodes.values()) this.#onPeer(peerAddress);
    }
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
  requestRecovery(identity: DiskIdentity, offsetGap?: number): void {
    const { disk, clock } = this.#world;
    const view = new OverlayDisk(disk);
    try {
      survivorIn(readMetadata(view).state, identity);
    } finally {
      view.close();
    }
    markOffsetGap(disk, offsetGap);
    mark(disk, 'recovering', nextGeneration(disk, identity));
    const message = 'A forced recovery was requested: start this node again to carry it out';
    clock.defer(() => this.#world.onFatal(new WalrusError('SHUTTING_DOWN', message)));
  }

  /**
   * Moves to a later generation: at once if the disk is not open yet, otherwise by a restart.
   * @param address - Of a node of that generation.
   */
  supersede(later: string, { address, isOpen }: { address: string; isOpen: boolean }): void {
    this.#change(() => {
      if (isOpen) {
        mark(this.#world.disk, 'superseded', later);
        return restartError('The cluster was recovered from another disk');
      }
      this.enter(later);
      this.#onPeer(address);
      this.#world.transport.dropForeignPeers?.();
      return null;
    });
  }

  /** Ends a recovered node that has met a working quorum, also for its next starts. */
  reject(address: string): void {
    this.#change(() => {
      mark(this.#world.disk, 'rejected', this.#name);
      return rejected(` (node at ${address})`);
    });
  }

  /** @param change - Returns why the node must end, if it must. */
  #change(change: () => WalrusError | null): void {
    if (this.#isEnding) return;
    let reason: WalrusError | null;
    try {
      reason = change();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      reason = error;
    }
    if (reason === null) return;
    this.#isEnding = true;
    this.#world.onFatal(reason);
  }
}

function rejected(where: string): WalrusError {
  return new WalrusError(
    'DISK_REFUSED',
    `This disk's forced recovery is rejected: the cluster works without it${where}. ` +
      'To return to that cluster, start the node with --replace-disk; it brings its records along. ' +
      'To use this disk instead, stop the other nodes and run `walrus cluster recover` again',
  );
}
