/** A process and its superblocks: checks whose disk it is, and records the boot and the format. */
import { assert } from '../../base/assert.ts';
import type { Disk } from '../../base/system/disk.ts';
import { WalrusError } from '../../base/errors.ts';
import { SILENT, type Logger } from '../../base/system/log.ts';
import { randomHex, type Random } from '../../base/system/random.ts';
import type { NodeId } from '../../base/units.ts';
import type { CommitTask } from './commitPlan.ts';
import { JOURNAL_FORMAT_VERSION, SPARSE_FORMAT_VERSION } from './geometry.ts';
import {
  readSuperblocks,
  superblockWrites,
  writeSuperblocks,
  type Superblock,
} from './superblock.ts';

/** The bytes of a boot's nonce. */
const NONCE_BYTES = 16;

export interface BootOptions {
  readonly disk: Disk;
  /** For the nonce of the boot. Two processes must not draw the same one. */
  readonly random: Random;
  readonly logger?: Logger;
  /** The expected owner of this disk. Missing parts are not checked. */
  readonly expected?: { readonly clusterId?: string; readonly nodeId?: NodeId };
}

/** @throws {WalrusError} WRONG_DATA_DIR, UNSUPPORTED_VERSION, DISK_FAILED */
export function beginBoot(options: BootOptions): Superblock {
  const { disk, random, expected, logger = SILENT } = options;
  const found = readSuperblocks(disk);
  if (!found) {
    const message =
      'Cannot open the data directory: it has not been formatted; ' +
      'format it for a new disk, or check that the right volume is mounted';
    throw new WalrusError('WRONG_DATA_DIR', message);
  }
  if (found.isDamaged) logger.log('warn', 'One of the two superblocks is damaged');
  checkOwner('node', found.newest.nodeId, expected?.nodeId);
  checkOwner('cluster', found.newest.clusterId, expected?.clusterId);
  const { newest } = found;
  const boot = newest.isRegistered
    ? { bootEpoch: newest.bootEpoch + 1, bootNonce: randomHex(random, NONCE_BYTES) }
    : {};
  const superblock = { ...newest, ...boot, writes: newest.writes + 1, isRegistered: false };
  assert(superblock.writes < 2 ** 32, 'The number of writes of a superblock fits into 32 bits');
  writeSuperblocks(disk, superblock, found.nextSlot);
  return superblock;
}

/**
 * The superblocks after `beginBoot`. Until the boot is registered, a change is durable on return,
 * or throws DISK_FAILED. From then on, it comes before the writes of the next group.
 */
export class BootedDisk {
  superblock: Superblock;
  /** Null while there are no groups: at the start and at the end. */
  addTask: ((task: CommitTask) => void) | null = null;
  readonly #disk: Disk;
  readonly #onFailure: (error: unknown) => void;

  constructor(disk: Disk, superblock: Superblock, onFailure: (error: unknown) => void) {
    this.#disk = disk;
    this.superblock = superblock;
    this.#onFailure = onFailure;
  }

  get hasJournal(): boolean {
    return this.superblock.formatVersion === JOURNAL_FORMAT_VERSION;
  }

  setHasJournal(hasJournal: boolean): void {
    if (hasJournal === this.hasJournal) return;
    this.#change({ formatVersion: hasJournal ? JOURNAL_FORMAT_VERSION : SPARSE_FORMAT_VERSION });
  }

  raiseFormat(formatVersion: number): void {
    if (this.superblock.formatVersion < formatVersion) this.#change({ formatVersion });
  }

  noteRegistered(): void {
    if (!this.superblock.isRegistered) this.#change({ isRegistered: true });
  }

  #change(fields: Partial<Superblock>): void {
    const superblock = { ...this.superblock, ...fields, writes: this.superblock.writes + 1 };
    try {
      if (this.addTask && this.superblock.isRegistered)
        this.addTask({ operations: superblockWrites(superblock, 0) });
      else writeSuperblocks(this.#disk, superblock, 0);
    } catch (error) {
      this.#onFailure(error);
      throw error;
    }
    this.superblock = superblock;
  }
}

function checkOwner<T>(what: string, found: T, expected: T | undefined): void {
  if (expected === undefined || found === expected) return;
  const message =
    `Cannot open the data directory: it belongs to ${what} ${String(found)}, ` +
    `not to ${what} ${String(expected)}; give the directory of this ${what}`;
  throw new WalrusError('WRONG_DATA_DIR', message);
}
