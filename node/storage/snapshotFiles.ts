/**
 * Producer snapshots that are too large for the catalog, which is held in memory and rewritten as a
 * whole. Each is a file, `producers-` and the segment id, that is read on demand:
 *
 * | at | bytes | field                 |
 * |---:|------:|-----------------------|
 * |  0 |     4 | CRC-32C of the rest   |
 * |  4 |    16 | the segment's token   |
 * | 20 |       | the producer snapshot |
 *
 * A file is durable before any batch of its replica. A replica whose file is missing or damaged
 * does not know its producers, like one that a fence has created.
 */
import { ByteReader, ByteWriter, fromHex } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import type { Disk } from '../../base/system/disk.ts';
import { replacementOf } from '../../base/system/diskQueue.ts';
import { isWalrusError, WalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { KIB } from '../../base/units.ts';
import { NO_SNAPSHOT } from './catalogRecord.ts';
import type { FreeSpace } from './freeSpace.ts';
import { STORAGE_DIRECTORY } from './geometry.ts';
import type { GroupCommit } from './groupCommit.ts';
import type { ReplicaRecord } from './replicaRecord.ts';

/** Every snapshot below feature level 3 fits, so a node that can roll back has no such file. */
export const CATALOG_SNAPSHOT_BYTES_MAX = 96 * KIB;
const NAME = /^producers-(\d+)$/;
/** A file gets its name only once it is synced, so whatever a start finds is durable. */
const NEW_PATH = `${STORAGE_DIRECTORY}/producers.new`;
const CHECKSUM_BYTES = 4;
const TOKEN_BYTES = 16;

type Owner = Pick<ReplicaRecord, 'segmentId' | 'token'>;

function pathOf(segmentId: number): string {
  return `${STORAGE_DIRECTORY}/producers-${segmentId}`;
}

export class SnapshotFiles {
  readonly #disk: Disk;
  readonly #commit: GroupCommit;
  readonly #space: FreeSpace;
  readonly #logger: Logger;
  readonly #segmentIds = new Set<number>();
  /** Those whose files are not written yet. */
  readonly #unwritten = new Map<number, Uint8Array>();
  /** The one that was used last: a leader sends its new snapshot to each member. */
  #cached: { readonly segmentId: number; readonly snapshot: Uint8Array } | null = null;

  constructor(disk: Disk, commit: GroupCommit, space: FreeSpace, logger: Logger) {
    this.#space = space;
    this.#disk = disk;
    this.#commit = commit;
    this.#logger = logger;
  }

  /** Finds the files at a start, and removes those that a crash has left without a replica. */
  recover(replicas: ReadonlyMap<number, unknown>): void {
    for (const name of this.#disk.list(STORAGE_DIRECTORY)) {
      const segmentId = Number(NAME.exec(name)?.[1]);
      if (Number.isNaN(segmentId)) continue;
      if (replicas.has(segmentId)) this.#segmentIds.add(segmentId);
      else this.#disk.remove(pathOf(segmentId));
    }
  }

  has(segmentId: number): boolean {
    return this.#segmentIds.has(segmentId);
  }

  /**
   * Makes a large snapshot durable in a file, with the next group.
   * @returns what the catalog is to hold: a copy of a small snapshot, and nothing of a large one.
   * @throws {WalrusError} DISK_FULL
   */
  store({ segmentId, token }: Owner, snapshot: Uint8Array): Uint8Array {
    this.remove(segmentId);
    if (snapshot.length === 0) return NO_SNAPSHOT;
    if (snapshot.length <= CATALOG_SNAPSHOT_BYTES_MAX) return snapshot.slice();
    if (this.#space.freeBytes < snapshot.length) {
      const message = `Cannot store the producers of segment ${segmentId}: the disk is full`;
      throw new WalrusError('DISK_FULL', message);
    }
    const writer = new ByteWriter(CHECKSUM_BYTES + TOKEN_BYTES + snapshot.length);
    const bytes = writer.u32(0).raw(fromHex(token)).raw(snapshot).view();
    writer.patchU32(0, crc32c(bytes.subarray(CHECKSUM_BYTES)));
    const copy = bytes.subarray(CHECKSUM_BYTES + TOKEN_BYTES);
    this.#segmentIds.add(segmentId);
    this.#unwritten.set(segmentId, copy);
    this.#cached = { segmentId, snapshot: copy };
    this.#commit.addTask({
      operations: replacementOf(pathOf(segmentId), NEW_PATH, bytes),
      onDone: () => {
        if (this.#unwritten.get(segmentId) === copy) this.#unwritten.delete(segmentId);
      },
    });
    return NO_SNAPSHOT;
  }

  /** Returns the snapshot in a replica's file; empty if there is none, or it cannot be read. */
  load(owner: Owner): Uint8Array {
    const { segmentId } = owner;
    if (!this.has(segmentId)) return NO_SNAPSHOT;
    try {
      if (this.#cached?.segmentId !== segmentId)
        this.#cached = { segmentId, snapshot: this.#unwritten.get(segmentId) ?? this.#read(owner) };
      return this.#cached.snapshot;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#logger.log('error', 'A producer snapshot is damaged', {
        segmentId,
        problem: error.message,
      });
      return NO_SNAPSHOT;
    }
  }

  #read({ segmentId, token }: Owner): Uint8Array {
    const file = this.#disk.open(pathOf(segmentId));
    try {
      const bytes = new Uint8Array(file.sizeBytes());
      file.read(bytes, 0);
      const reader = new ByteReader(bytes, `file ${pathOf(segmentId)}`);
      if (reader.u32() !== crc32c(bytes.subarray(CHECKSUM_BYTES)))
        reader.fail('its checksum is wrong');
      if (reader.hex(TOKEN_BYTES) !== token) reader.fail('it belongs to another segment');
      return reader.raw(reader.remaining);
    } finally {
      file.close();
    }
  }

  /** Removes a replica's file, if any. One that survives is found again at the next start. */
  remove(segmentId: number): void {
    if (!this.#segmentIds.delete(segmentId)) return;
    if (this.#cached?.segmentId === segmentId) this.#cached = null;
    this.#commit.addTask({ operations: [{ kind: 'remove', path: pathOf(segmentId) }] });
  }
}
