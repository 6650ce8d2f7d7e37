/**
 * The storage engine of one disk, as the replication layer sees it. One process owns a data
 * directory. Calls are synchronous and single-threaded; durability is reported by callback, once
 * for each group commit.
 *
 * Errors (WalrusError): DISK_FULL, DISK_FAILED (the disk is read-only from then on, permanently),
 * FENCED, WRONG_TOKEN, OUT_OF_ORDER_APPEND, CORRUPT_BATCH, CORRUPT_SEGMENT, OFFSET_OUT_OF_RANGE,
 * OVERLOADED, TOO_LARGE.
 */
import type { BufferSource } from '../../base/binary/bufferPool.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { NodeId, Offset, SegmentId } from '../../base/units.ts';
import type { DeviceReads } from './read/deviceReads.ts';
import type { Sliced } from '../../base/scheduling/sliced.ts';

/** The identity of this disk. Two superblocks store it (I1, I2). */
export interface DiskIdentity {
  readonly formatVersion: number;
  /** 32 hex digits. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** 32 hex digits, random, made when the disk was formatted. */
  readonly diskId: string;
  /**
   * Incremented, durably, by every start whose predecessor is known to be registered (ADR 0101).
   */
  readonly bootEpoch: number;
  /**
   * 32 hex digits, random, drawn with the epoch: tells a repeat of this boot from a clone's boot.
   */
  readonly bootNonce: string;
}

export type DiskHealth =
  | { readonly state: 'HEALTHY' }
  | { readonly state: 'READ_ONLY'; readonly error: WalrusError };

/**
 * The identity of a writer: the segment's leader (epoch 0), or a recovery that has fenced with this
 * epoch.
 */
export interface AppendCredentials {
  /** The segment's session token, 32 hex digits (I4). */
  readonly token: string;
  /** 0 for the leader; the recovery's epoch for a copy made by recovery or repair. */
  readonly epoch: number;
  /**
   * The batch has passed `validateBatch` in this process and has not left it, so it is not checked
   * again.
   */
  readonly isChecked?: boolean;
}

/** The end of a replica, and the digest of its content up to there. */
export interface ReplicaTail {
  readonly tail: Offset;
  /**
   * Chained over (baseOffset, span, crc) of every batch from the segment's base; 16 hex
   * digits. Equal digests at equal offsets mean equal bytes.
   */
  readonly digest: string;
}

/** The producers' state within a replica, from which the later records can be replayed. */
export interface ReplayPoint {
  readonly offset: Offset;
  /** Of the replica at that offset. The point is valid only while it matches. */
  readonly digest: string;
  /** The replica's size then. */
  readonly sizeBytes: number;
  readonly snapshot: Uint8Array;
}

export interface CreateReplicaOptions {
  readonly segmentId: SegmentId;
  readonly token: string;
  readonly baseOffset: Offset;
  /** Opaque bytes kept durably with the replica: the producers' state at its base offset. */
  readonly producerSnapshot: Uint8Array;
  /** More than 0: created fenced (R2), before any data. */
  readonly fenceEpoch?: number;
}

/** The result of a read: whole batches as they were written. */
export interface ReadResult {
  /** Consecutive batches, in memory of their own: the caller may keep it. */
  readonly bytes: Uint8Array;
  /** The offset after the last batch of `bytes`. */
  readonly nextOffset: Offset;
}

/** A new copy of a damaged replica, made beside it (D1, S2). */
export interface Rebuild {
  /** The offset after the last batch. */
  readonly tail: Offset;
  /**
   * Adds the next batch, whose checksum is verified.
   * @returns the offset after it.
   * @throws {WalrusError} CORRUPT_BATCH, OUT_OF_ORDER_APPEND, DISK_FULL, DISK_FAILED, OVERLOADED;
   *   SEGMENT_NOT_FOUND when the replica was deleted meanwhile
   */
  append(batch: Uint8Array): Offset;
  /**
   * Replaces the damaged copy with this one. It is final when `done` is called, and the damaged
   * copy is kept until then.
   * @throws {WalrusError} CORRUPT_SEGMENT unless its tail and digest are the sealed ones;
   *   SEGMENT_NOT_FOUND
   */
  finish(sealed: ReplicaTail, done: (error: WalrusError | null) => void): void;
  /** Abandons the copy. */
  abandon(): void;
}

/** One segment's copy on this disk. */
export interface Replica {
  /** Those of its disk. */
  readonly deviceReads: StorageEngine['deviceReads'];
  readonly segmentId: SegmentId;
  readonly token: string;
  readonly baseOffset: Offset;
  /** Empty if unknown or dropped. A node reads it through `deviceReads`, like records. */
  readonly producerSnapshot: Uint8Array;
  /** Whether it is there, and was intact when it was last read. */
  readonly hasProducerSnapshot: boolean;
  /** Whether the producer snapshot is large, and has to be read from disk. */
  readonly hasSnapshotFile: boolean;
  /** The offset after the last accepted batch, durable or not. */
  readonly tail: Offset;
  /** The offset below which everything is durable here. */
  readonly durableTail: Offset;
  /** The highest fence, 0 for none; durable once the `fence` that set it has called back. */
  readonly fenceEpoch: number;
  /** Stored bytes, headers included. */
  readonly sizeBytes: number;
  /** What its blocks take of the disk, which large batches may leave partly empty. */
  readonly blockBytes: number;
  /** Set when a part of this copy is damaged or unreadable: it answers UNKNOWN as evidence (D1). */
  readonly damage: WalrusError | null;
  /**
   * Accepts a batch (RecordBatch v2 with its base offset set) at the tail. Checks token, fence,
   * contiguity and CRC. The bytes are copied; the caller may reuse them. A repeat of a stored batch
   * (same base offset, span and crc) is accepted without being stored again.
   * @returns the offset after the batch: the caller acknowledges when `durableTail` has reached it.
   * @throws {WalrusError} FENCED, WRONG_TOKEN, OUT_OF_ORDER_APPEND, CORRUPT_BATCH, DISK_FULL,
   *   DISK_FAILED, OVERLOADED
   */
  append(batch: Uint8Array, credentials: AppendCredentials): Offset;
  /**
   * Stores a fence durably, then reports the tail: everything accepted before is durable by then,
   * too. `epoch` must be higher than, or equal to (a repeat), the present one.
   */
  fence(epoch: number, done: (error: WalrusError | null, tail: ReplicaTail | null) => void): void;
  /**
   * The end of the intact part: before the damage, or the tail. It is no evidence, and record data
   * may still be damaged: `readSound` checks it.
   * @throws {WalrusError} CORRUPT_SEGMENT if the data before it is damaged, too
   */
  soundTail(): ReplicaTail;
  /**
   * Sets the producer snapshot of a replica that a fence has created without one. Durable with the
   * next group commit.
   * @throws {WalrusError} DISK_FULL, DISK_FAILED
   */
  learnProducers(producerSnapshot: Uint8Array): void;
  /**
   * Frees the producer snapshot and the replay point. They may be back after a restart.
   */
  dropProducers(): void;
  /** The one that was saved last. A crash may bring back an earlier one, or none. */
  readonly replayPoint: ReplayPoint | null;
  saveReplayPoint(point: ReplayPoint): void;
  /**
   * The digest up to an offset at a batch boundary; null when the replica has no such boundary.
   * @throws {WalrusError} SEGMENT_NOT_FOUND once it is deleted, like every read; CORRUPT_SEGMENT
   */
  digestAt(end: Offset): string | null;
  /**
   * The bytes of all batches up to an offset at a batch boundary, with their frames: the same for
   * every copy. null when the replica has no such boundary.
   * @throws {WalrusError} As `digestAt`
   */
  sizeAt(end: Offset): number | null;
  /**
   * Reads whole batches from the one that contains `from`, below `limit`, up to about `maxBytes`
   * but at least one batch. Every batch's CRC has been checked since it was last written or
   * recovered, or is checked now. Empty when `from` = min(limit, tail).
   * @param buffers - Where the bytes are read to. A new buffer when absent.
   * @throws {WalrusError} CORRUPT_SEGMENT, OFFSET_OUT_OF_RANGE, DISK_FAILED
   */
  read(from: Offset, limit: Offset, maxBytes: number, buffers?: BufferSource): ReadResult;
  /**
   * Verifies the batches that `read` would give, and the headers of their blocks.
   * @throws {WalrusError} CORRUPT_SEGMENT, OFFSET_OUT_OF_RANGE, DISK_FAILED
   */
  scrub(from: Offset, maxBytes: number): ReadResult;
  /**
   * Records that this copy has the wrong content, although its own checksums are right.
   * @returns the damage.
   */
  condemn(problem: string): WalrusError;
  /**
   * The offset of the first batch that has a record at or after this time (ms since 1970); null if
   * there is none.
   */
  findByTime(timestampMs: number): Offset | null;
  /** Sets the one listener for the progress of `durableTail`, called once for a group commit. */
  onDurable(listener: ((durableTail: Offset) => void) | null): void;
}

export interface StorageUsage {
  /** Bytes of blocks that belong to replicas. */
  readonly usedBytes: number;
  /** Bytes of all arena files. */
  readonly allocatedBytes: number;
  /** Free space of the file system without the ballast; 0 if it cannot tell. */
  readonly freeBytes: number;
  /**
   * What records can still take: free parts of the arena files, and what these can grow by. 0 where
   * others have used up half of the ballast.
   */
  readonly roomBytes: number;
  /** What the file system must gain before any record is stored, however many blocks are free. */
  readonly lackingBytes?: number;
  /** The free space that a `SpaceReserve` holds back, in addition. */
  readonly reservedBytes?: number;
}

/** Free space that only markers and some replicas may take. */
export interface SpaceReserve {
  readonly sizeBytes: number;
  isOpenTo(segmentId: SegmentId): boolean;
}

export interface StorageEngine {
  readonly identity: DiskIdentity;
  /** Whether the metadata is known to have this boot. */
  readonly isRegistered: boolean;
  readonly health: DiskHealth;
  /** DISK_FAILED or DISK_FULL while accepted data cannot be written; else null. */
  readonly problem: WalrusError | null;
  /** See scrubFile.ts. */
  readonly scrubFile: {
    readonly found: Uint8Array;
    suspects(): SegmentId[];
    noteIntact(id: SegmentId): void;
    save(bytes: Uint8Array): void;
  };
  /** See erasure/eraser.ts. */
  readonly eraser: { readonly pendingBytes: number };
  /** Lets a reader of old data wait for the disk without blocking the node. */
  readonly deviceReads: Pick<DeviceReads, 'attempt' | 'run'>;
  /**
   * Records durably, before it returns, that the metadata has this boot, so that the next start
   * counts up. Called before anything is served. A repeat does nothing.
   * @throws {WalrusError} DISK_FAILED
   */
  noteRegistered(): void;
  /** Every replica found or created, in segment order. Damaged ones are among them. */
  replicas(): readonly Replica[];
  /** The same in any order, without building a list. */
  eachReplica(): Iterable<Replica>;
  /** Moves replicas off the heap that have no listener, and were not used since the last call. */
  coolUnused(): Sliced;
  /**
   * Records which replicas have all of a sealed segment, so that no start reads them. It asks only
   * about those that were not so far.
   */
  noteSealed(isComplete: (replica: Replica) => boolean): Sliced;
  replica(segmentId: SegmentId): Replica | undefined;
  /**
   * Creates a replica; durable with the first group commit after it (so before any of its data is).
   */
  createReplica(options: CreateReplicaOptions): Replica;
  /** Frees the blocks of a replica. Only for a tombstone in the metadata (S3). */
  deleteReplica(segmentId: SegmentId): void;
  /**
   * Called just before `deleteReplica` if a user has deleted the records. They then leave the files
   * within minutes, instead of a day.
   */
  eraseSoon(segmentId: SegmentId): void;
  /** Segments whose copy here is damaged, as far as it is known; by id. */
  damaged(): readonly SegmentId[];
  /**
   * Sets the listener for replicas that are found damaged after the start. It is called while they
   * are read.
   */
  onDamage(listener: (segmentId: SegmentId) => void): void;
  /**
   * Begins a new copy of a damaged replica. An unfinished earlier one is abandoned.
   * @throws {WalrusError} SEGMENT_NOT_FOUND, DISK_FULL, DISK_FAILED
   */
  beginRebuild(segmentId: SegmentId): Rebuild;
  /** Calls back once everything accepted so far is durable. */
  flush(done: (error: WalrusError | null) => void): void;
  /**
   * The same for creations, fences and deletions only. Appends that wait for space do not delay it.
   */
  flushCatalog(done: (error: WalrusError | null) => void): void;
  /** All bytes that this process has accepted. */
  readonly acceptedBytes: number;
  /** Bytes accepted but not yet durable: the caller's measure for back-pressure. */
  readonly pendingBytes: number;
  usage(): StorageUsage;
  /** From now on, other appends fail with DISK_FULL before they would take of the reserve. */
  holdBack(reserve: SpaceReserve): void;
  /** How long a sync takes now, in milliseconds; null when there was none lately. */
  readonly syncMs: number | null;
  /** The age of the sync in progress; 0 without one. */
  readonly syncAgeMs: number;
  /** How long ago the last sync ended; 0 during one, and infinite before the first. */
  readonly idleMs: number;
  onHealthChange(listener: (health: DiskHealth) => void): void;
  /** Flushes what is pending, closes the files and releases the lock once `otherWrites` end. */
  close(otherWrites?: Promise<void>): Promise<void>;
}
