/**
 * The durable half of Raft: hard state, entries and snapshots on a disk.
 *
 * Order of durability: the driver calls `append` (one write for all entries of a batch), then
 * `sync` (one for all batches since the last one). Changes reach the disk through `OrderedWrites`,
 * so a running server must wait for that before it relies on a sync. Entries since the base are
 * also kept in memory; the snapshot threshold bounds them. A failed write or sync is final: every
 * later call fails the same way, also that of the next process: what is not proven to have been
 * synced is written again at start (docs/adr/0160).
 *
 * Files in the directory: `log-<sequence>` (format.ts), `snapshot-<index>` (snapshotFile.ts),
 * `spare-<n>`, `synced` (syncedFile.ts).
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { ByteWriter, encodeUtf8 } from '../../../base/binary/bytes.ts';
import { pagePadding, type Disk } from '../../../base/system/disk.ts';
import { writeOf } from '../../../base/system/diskQueue.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { logIndex, MIB } from '../../../base/units.ts';
import type { LogIndex, Term } from '../../../base/units.ts';
import { ENTRY_OVERHEAD_BYTES, ENTRY_TYPE_NUMBERS } from '../entry.ts';
import type { Entry } from '../entry.ts';
import type { SnapshotInfo } from '../snapshotInfo.ts';
import type { PersistedState } from '../raft.ts';
import type { Configuration, HardState } from '../types.ts';
import {
  encodeHeader,
  HEADER_BYTES,
  RECORD_TYPES,
  recordBytes,
  seedOf,
  writeRecord,
} from './format.ts';
import type { LogRecord } from './format.ts';
import { OrderedWrites, type WriteCallback } from './orderedWrites.ts';
import { replay, segmentPath } from './recovery.ts';
import type { Replayed, SegmentFile } from './recovery.ts';
import { SnapshotFiles } from './snapshotFile.ts';
import type { SnapshotWriter } from './snapshotWriter.ts';
import { SpareFiles } from './spareFiles.ts';
import { ensureSynced, recordSynced, syncedPath } from './syncedFile.ts';

export const DEFAULT_SEGMENT_BYTES = 4 * MIB;
const NO_PAYLOAD = new Uint8Array(0);

export interface RaftLogOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes?: number;
  /** Default: blocking ones of its own. */
  readonly writes?: OrderedWrites;
}

/** The segment that is written to. */
interface Current {
  readonly segment: SegmentFile;
  readonly seed: number;
  /** Where the next record goes. */
  end: number;
  /** Everything below is durable before the next record is written. */
  syncedTo: number;
  /** The durable position that the newest record states. */
  markedTo: number;
}

export class RaftLog {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #snapshots: SnapshotFiles;
  readonly #spares: SpareFiles;
  /** Those before the current one, oldest first. */
  #retired: SegmentFile[];
  #current: Current;
  #hardState: HardState;
  #baseIndex: LogIndex;
  #baseTerm: Term;
  #entries: Entry[];
  readonly #writes: OrderedWrites;
  /** Of the file that says how far the log is synced; null if a full disk had no space for it. */
  readonly syncedPath: string | null;
  /** The content of the disk, for `newRaft` and the state machine. */
  readonly recovered: {
    readonly persisted: PersistedState;
    /** Whoever has restored the state sets it to null, so that its memory is freed. */
    snapshotData: Uint8Array | null;
  };

  /**
   * Opens the log in a directory, or creates an empty one. Torn writes are cut off, and the rest is
   * made durable.
   * @throws {WalrusError} CORRUPT_SEGMENT, UNSUPPORTED_VERSION, DISK_FULL, DISK_FAILED.
   */
  constructor({
    disk,
    directory,
    writes = new OrderedWrites(disk),
    segmentBytes = DEFAULT_SEGMENT_BYTES,
  }: RaftLogOptions) {
    assert(segmentBytes >= 2 * HEADER_BYTES, 'A segment has room for more than its header');
    this.#disk = disk;
    this.#writes = writes;
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
    disk.makeDirectory(directory);
    this.#snapshots = new SnapshotFiles(disk, writes, directory);
    this.#spares = new SpareFiles(disk, writes, directory, segmentBytes);
    const newest = this.#snapshots.loadNewest();
    const found = replay(disk, directory, newest?.info ?? null);
    this.syncedPath = ensureSynced(disk, directory) ? syncedPath(directory) : null;
    this.#hardState = found.hardState;
    this.#baseIndex = found.baseIndex;
    this.#baseTerm = found.baseTerm;
    this.#entries = found.entries;
    this.#retired = found.segments.slice(0, -1);
    this.#current = this.#reopen(found);
    if (found.needsRestart) this.#writeRestart();
    this.recovered = {
      persisted: {
        hardState: found.hardState,
        snapshot: newest?.info ?? null,
        baseIndex: found.baseIndex,
        baseTerm: found.baseTerm,
        entries: found.entries.map(({ term, payload, configuration }) => ({
          term,
          sizeBytes: payload.length + ENTRY_OVERHEAD_BYTES,
          configuration,
        })),
      },
      snapshotData: newest?.data ?? null,
    };
  }

  get baseIndex(): LogIndex {
    return this.#baseIndex;
  }

  get lastIndex(): LogIndex {
    return logIndex(this.#baseIndex + this.#entries.length);
  }

  /** The entries `from..to`, both included. */
  entries(from: LogIndex, to: LogIndex): readonly Entry[] {
    assert(from > this.#baseIndex && to <= this.lastIndex, 'Entries are read where there are some');
    return this.#entries.slice(from - this.#baseIndex - 1, to - this.#baseIndex);
  }

  /** Opens the last segment for writing, or creates the first one. */
  #reopen({ segments, last }: Replayed): Current {
    const segment = segments.at(-1);
    if (segment === undefined || last === null) return this.#newSegment(1, 0);
    const file = this.#disk.open(segment.path);
    const { end, provenEnd } = last;
    // An earlier sync of it may have failed, and another one alone would succeed without writing
    // anything. Behind the end go zeros: pieces of torn writes must not be taken for records once
    // new ones lead up to them.
    const unproven = new Uint8Array(file.sizeBytes() - provenEnd);
    file.read(unproven.subarray(0, end - provenEnd), provenEnd);
    file.write(unproven, provenEnd);
    file.sync();
    file.close();
    this.#disk.syncDirectory(this.#directory);
    return this.#begin(segment, end);
  }

  #begin(segment: SegmentFile, end: number): Current {
    return { segment, seed: seedOf(segment.sequence), end, syncedTo: end, markedTo: 0 };
  }

  #newSegment(sequence: number, previousEnd: number): Current {
    const spare = this.#spares.take();
    const header = {
      sequence,
      previousEnd,
      ...this.#hardState,
      lastIndex: this.lastIndex,
      lastTerm: this.#entries.at(-1)?.term ?? this.#baseTerm,
    };
    const path = segmentPath(this.#directory, sequence);
    this.#writes.add(
      writeOf(spare, encodeHeader(header), 0),
      { kind: 'sync', path: spare },
      { kind: 'rename', path: spare, to: path },
      { kind: 'syncDirectory', path: this.#directory },
    );
    return this.#begin({ path, sequence, maxIndex: 0 }, HEADER_BYTES);
  }

  /**
   * Begins the next segment when the present one is full. By then, the present one is completely
   * durable.
   */
  #ensureCapacity(sizeBytes: number): void {
    const current = this.#current;
    if (current.end + sizeBytes <= this.#segmentBytes || current.end === HEADER_BYTES) return;
    this.sync();
    this.#retired.push(current.segment);
    this.#current = this.#newSegment(current.segment.sequence + 1, current.end);
  }

  #write(records: readonly Omit<LogRecord, 'syncedTo'>[]): void {
    let sizeBytes = 0;
    for (const { payload } of records) sizeBytes += recordBytes(payload.length);
    this.#ensureCapacity(sizeBytes);
    const current = this.#current;
    const { syncedTo, seed, segment } = current;
    const writer = new ByteWriter(sizeBytes);
    for (const record of records) {
      writeRecord(writer, { ...record, syncedTo }, seed);
      segment.maxIndex = Math.max(segment.maxIndex, record.index);
    }
    const position = current.end;
    const padding = pagePadding(position, writer.length); // the file may be an old one
    const isPadded =
      padding.length > 0 && position + writer.length + padding.length <= this.#segmentBytes;
    const parts = isPadded ? [writer.view(), padding] : [writer.view()];
    this.#writes.add({ kind: 'write', path: segment.path, position, parts });
    current.end += writer.length;
    current.markedTo = syncedTo;
  }

  /** Writes and syncs term and vote. */
  saveHardState(hardState: HardState): void {
    const payload = encodeUtf8(hardState.votedFor ?? '');
    const { hardState: type } = RECORD_TYPES;
    this.#write([{ type, entryType: 0, term: hardState.currentTerm, index: 0, payload }]);
    this.#hardState = hardState;
    this.sync();
  }

  /** Writes entries after `prevIndex`, in place of what is there. Durable after the next sync. */
  append(prevIndex: LogIndex, entries: readonly Entry[]): void {
    assert(prevIndex >= this.#baseIndex && prevIndex <= this.lastIndex, 'A log has no gaps');
    this.#write(
      entries.map((entry, position) => ({
        type: RECORD_TYPES.entry,
        entryType: ENTRY_TYPE_NUMBERS[entry.type],
        term: entry.term,
        index: prevIndex + 1 + position,
        payload: entry.payload,
      })),
    );
    this.#entries.length = prevIndex - this.#baseIndex;
    // The payloads may be views of a buffer that will be reused.
    for (const entry of entries) this.#entries.push({ ...entry, payload: entry.payload.slice() });
  }

  /** Syncs everything written so far. */
  sync(): void {
    const { segment, end } = this.#current;
    this.#writes.add({ kind: 'sync', path: segment.path });
    this.#current.syncedTo = end;
    if (this.syncedPath !== null)
      this.#writes.add(recordSynced(this.#directory, { sequence: segment.sequence, end }));
  }

  /**
   * Records in the log what is durable, so that damage there is never taken for a torn write. The
   * record itself is not synced: the next sync includes it.
   */
  mark(): void {
    const current = this.#current;
    if (current.syncedTo !== current.end || current.markedTo >= current.syncedTo) return;
    if (current.end + recordBytes(0) > this.#segmentBytes) return;
    const { mark: type } = RECORD_TYPES;
    const { syncedTo } = current;
    this.#write([{ type, entryType: 0, term: 0, index: 0, payload: NO_PAYLOAD }]);
    // Its own bytes hold nothing that would need a mark.
    current.markedTo = syncedTo + recordBytes(0);
  }

  /** Makes a snapshot durable. DISK_FULL is not final, because nothing has changed then. */
  saveSnapshot(info: SnapshotInfo, data: Uint8Array): void {
    if (this.#writes.failure) throw this.#writes.failure;
    this.#snapshots.save(info, data);
  }

  /**
   * Begins a snapshot of this server's own state, which is written slice by slice. DISK_FULL is not
   * final.
   */
  beginSnapshot(configuration: Configuration): SnapshotWriter {
    return this.#snapshots.begin(configuration);
  }

  /** Makes the snapshot durable. DISK_FULL is not final. */
  finishSnapshot(writer: SnapshotWriter, info: SnapshotInfo, done: WriteCallback): void {
    this.#snapshots.finish(writer, info, done);
  }

  /** Gives a durable snapshot its name. */
  keepSnapshot(writer: SnapshotWriter, info: SnapshotInfo): void {
    this.#snapshots.keepFinished(writer, info);
  }

  /** Begins a new log after the end of a durable snapshot, and syncs it. */
  restartAfter(info: SnapshotInfo): void {
    this.#baseIndex = info.index;
    this.#baseTerm = info.term;
    this.#entries = [];
    this.#writeRestart();
  }

  #writeRestart(): void {
    const { restart: type } = RECORD_TYPES;
    const index = this.#baseIndex;
    const term = this.#baseTerm;
    this.#write([{ type, entryType: 0, term, index, payload: NO_PAYLOAD }]);
    this.sync();
  }

  /** Reads a part of a snapshot. */
  readSnapshot(
    info: SnapshotInfo,
    offset: number,
    lengthBytes: number,
    done: (part: Uint8Array | WalrusError) => void,
  ): void {
    this.#snapshots.read(info, offset, lengthBytes, done);
  }

  /**
   * Removes entries up to `index`, which a durable snapshot contains, and snapshots that are no
   * longer needed.
   */
  compactTo(index: LogIndex, snapshotsInUse: ReadonlySet<LogIndex>): void {
    this.#snapshots.removeExcept(snapshotsInUse);
    if (index <= this.#baseIndex) return;
    const last = assertDefined(this.#entries[index - this.#baseIndex - 1], 'An entry to keep');
    this.#entries = this.#entries.slice(index - this.#baseIndex);
    this.#baseIndex = index;
    this.#baseTerm = last.term;
    const needed = this.#retired.findIndex((segment) => segment.maxIndex > index);
    const gone = this.#retired.splice(0, needed === -1 ? this.#retired.length : needed);
    this.#spares.retire(gone.map(({ path }) => path));
  }

  /**
   * Does a slice of the background work: prepares the file for the next segment before it is
   * needed. A full disk is not final: the next call tries again.
   */
  prepareSpare(): void {
    if (this.#current.end > this.#segmentBytes / 4) this.#spares.prepare();
  }

  /**
   * Whether nothing may be written for now: the present file is nearly full, and the disk has no
   * space for the next one.
   */
  get isOutOfSpace(): boolean {
    return this.#spares.lacksSpace && this.#current.end > this.#segmentBytes / 2;
  }

  /** Closes the files of a log whose writes block. */
  close(): void {
    void this.#writes.close();
  }
}
