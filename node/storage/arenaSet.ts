/**
 * The arena files of a disk. Knows how far each file reaches (its frontier, in chunks): beyond it
 * nothing has been allocated.
 */
import { assertDefined } from '../../base/assert.ts';
import type { Disk, DiskFile } from '../../base/system/disk.ts';
import { bytesOfWrite } from '../../base/system/diskQueue.ts';
import type { OpenOperation, WriteOperation } from '../../base/system/diskQueue.ts';
import { failureOf, syncInBackground, takenBytesOf } from '../../base/system/operationRunner.ts';
import { isWalrusError, WalrusError } from '../../base/errors.ts';
import { KIB } from '../../base/units.ts';
import type { CommitTask } from './commitPlan.ts';
import type { FreeSpace } from './freeSpace.ts';
import {
  ARENA_BYTES,
  ARENA_CHUNKS,
  ARENAS_MAX,
  arenaName,
  arenaPath,
  BALLAST_BYTES,
  CHUNK_BYTES,
  STORAGE_DIRECTORY,
} from './geometry.ts';
import { HeldPages } from './heldPages.ts';
import { UnreadablePages } from './unreadablePages.ts';

interface Arena {
  readonly number: number;
  readonly path: string;
  /** Null until a group has created it. After the start, it is only read. */
  file: DiskFile | null;
  frontierChunks: number;
  /** With the writes that are planned. */
  sizeBytes: number;
}

/** Bytes that are only in memory, with their place on the disk. */
export interface StagedBytes {
  readonly buffer: Uint8Array;
  readonly length: number;
  readonly address: number;
}

/**
 * Errors that say nothing about the disk: the process may not open the file, or has too many open.
 */
const NOT_LET: readonly unknown[] = ['EACCES', 'EPERM', 'EROFS', 'EMFILE', 'ENFILE'];

/**
 * The zeros of one write. Linux keeps them in one folio of the page cache, and walks through all of
 * it for each small append and its sync.
 */
export const ZEROS = new Uint8Array(64 * KIB);

/**
 * On a disk that is shared with other programs, a block gets its space from the file system before
 * it is used, and free space at the end of a file can be returned. Both block the caller's thread,
 * so the queue must write on that thread too.
 */
export interface SharedDisk {
  /** The most that all arenas may take. */
  readonly limitBytes: number;
}

/** All arenas; the only code that opens, writes and reads their files. */
export class ArenaSet {
  /** Null while the disk is being opened. */
  addTask: ((task: CommitTask) => void) | null = null;
  /** Called before each blocking read. It throws if that might wait for the device. */
  beforeRead: (address: number, end: number) => void = () => undefined;
  /** How much has been written into the page cache. */
  cachedWriteBytes = 0;
  readonly unreadable = new UnreadablePages();
  readonly held: HeldPages = new HeldPages(this);
  readonly shared: SharedDisk | undefined;
  readonly #disk: Disk;
  readonly #space: FreeSpace;
  readonly #arenas = new Map<number, Arena>();
  /**
   * Arenas that cannot be used, and why. Their numbers are never reused, because their blocks have
   * owners.
   */
  readonly #lost = new Map<number, string>();
  /** Those that `syncTouched` syncs. */
  readonly #touched = new Set<Arena>();
  /** Those of the replica that is being read. */
  #staged: readonly StagedBytes[] = [];

  constructor(disk: Disk, space: FreeSpace, shared?: SharedDisk) {
    this.shared = shared;
    this.#space = space;
    this.#disk = disk;
    for (const name of disk.list(STORAGE_DIRECTORY)) {
      const number = Number(/^arena-(\d{5})$/.exec(name)?.[1] ?? -1);
      if (number < 0 || name !== arenaName(number)) continue;
      this.#open(number);
    }
  }

  /**
   * An arena that the disk cannot open is lost with its content (R3: unknown), but nothing else is.
   * If only this process may not open it (permissions, descriptors), it still exists, and the start
   * fails with that reason.
   */
  #open(number: number): void {
    try {
      const file = this.#disk.open(arenaPath(number));
      const sizeBytes = file.sizeBytes();
      const frontierChunks = Math.min(ARENA_CHUNKS, Math.ceil(sizeBytes / CHUNK_BYTES));
      this.#arenas.set(number, {
        number,
        path: arenaPath(number),
        file,
        frontierChunks,
        sizeBytes,
      });
    } catch (error) {
      if (this.shared) throw error; // there is no other copy, and the next attempt may work
      if (!isWalrusError(error, 'DISK_FAILED') || NOT_LET.includes(error.details['errno']))
        throw error;
      this.#lost.set(number, `the arena file cannot be opened (${error.message})`);
    }
  }

  /** Bytes of all arena files. */
  get allocatedBytes(): number {
    let sum = 0;
    for (const arena of this.#arenas.values()) sum += arena.sizeBytes;
    return sum;
  }

  /** The addresses of all chunks within the frontiers, in order. */
  chunkAddresses(): number[] {
    const addresses: number[] = [];
    for (const arena of this.#arenas.values()) {
      for (let chunk = 0; chunk < arena.frontierChunks; chunk += 1) {
        addresses.push(arena.number * ARENA_BYTES + chunk * CHUNK_BYTES);
      }
    }
    return addresses;
  }

  /** Moves the frontier of a block's arena over it. An arena that is not there is lost. */
  claim(address: number, sizeBytes: number): void {
    const number = arenaOf(address);
    const arena = this.#arenas.get(number);
    if (!arena) {
      this.#lost.set(number, this.#lost.get(number) ?? 'the arena file is missing');
      return;
    }
    const end = Math.ceil(((address % ARENA_BYTES) + sizeBytes) / CHUNK_BYTES);
    arena.frontierChunks = Math.max(arena.frontierChunks, end);
  }

  /** Why the arena of a claimed block cannot be used. */
  whyLost(address: number): string {
    return this.#lost.get(arenaOf(address)) ?? 'the arena file has been cut short';
  }

  /** Whether an arena can be used, and its file has the byte at this address. */
  reaches(address: number): boolean {
    return address % ARENA_BYTES < (this.#arenas.get(arenaOf(address))?.sizeBytes ?? 0);
  }

  /** Whether a block's arena can be used. */
  holds(address: number): boolean {
    return this.#arenas.has(arenaOf(address));
  }

  /**
   * The address of the first chunk beyond the frontiers that has `count - 1` others behind it;
   * creates an arena when there is none.
   * @throws {WalrusError} DISK_FULL when the chunks would use up the ballast
   */
  nextFreshChunk(count = 1): number {
    this.#requireSpace(count * CHUNK_BYTES);
    for (const arena of this.#arenas.values()) {
      if (arena.frontierChunks + count <= ARENA_CHUNKS) {
        return arena.number * ARENA_BYTES + arena.frontierChunks * CHUNK_BYTES;
      }
    }
    const number = Math.max(-1, ...this.#arenas.keys(), ...this.#lost.keys()) + 1;
    if (number >= ARENAS_MAX) {
      throw new WalrusError('DISK_FULL', `Cannot make another arena: there are ${ARENAS_MAX}`);
    }
    if (this.shared) this.#createNow(number);
    else this.#create(number);
    return number * ARENA_BYTES;
  }

  /** Its name is durable before the catalog mentions a block in it. */
  #create(number: number): void {
    const path = arenaPath(number);
    const file = this.addTask ? null : this.#disk.create(path); // the start ends with a sync of names
    const arena: Arena = { number, path, file, frontierChunks: 0, sizeBytes: 0 };
    this.#arenas.set(number, arena);
    const open: OpenOperation = { kind: 'open', path };
    this.addTask?.({
      operations: [
        { kind: 'create', path },
        { kind: 'syncDirectory', path: STORAGE_DIRECTORY },
        open,
      ],
      onDone: () => {
        arena.file = assertDefined(open.file, 'An opened arena has a file');
        this.#space.noteWritten(path);
      },
    });
  }

  #createNow(number: number): void {
    const path = arenaPath(number);
    if (!this.#disk.exists(path)) this.#disk.create(path).close();
    this.#disk.syncDirectory(STORAGE_DIRECTORY);
    this.#open(number);
  }

  /**
   * Takes the space of an unwritten part of a block from the file system, by writing zeros. A file
   * grows by whole chunks, so only those of earlier releases and of copies have holes.
   * @throws {WalrusError} DISK_FULL, DISK_FAILED
   */
  preallocate(address: number, sizeBytes: number): void {
    const arena = this.#arenaOf(address);
    const file = assertDefined(arena.file, 'An arena of a shared disk has its file');
    const start = address % ARENA_BYTES;
    const end = start + sizeBytes;
    const fileBytes = file.sizeBytes();
    const fill = (from: number, to: number): void => {
      this.#space.noteWritten(arena.path);
      for (let at = from; at < to; at += ZEROS.length)
        this.write(ZEROS.subarray(0, to - at), address - start + at);
    };
    if ((file.holeBytes?.() ?? 0) > 0) fill(start, Math.min(end, fileBytes));
    if (end > fileBytes) fill(fileBytes, Math.ceil(end / CHUNK_BYTES) * CHUNK_BYTES);
  }

  /** Cuts up to `countMax` of these chunks off the ends of their files, and returns the rest. */
  cutOff(freeChunks: readonly number[], countMax: number): number[] {
    const left = new Set(freeChunks);
    for (const arena of this.#arenas.values()) {
      const first = arena.number * ARENA_BYTES;
      while (
        arena.frontierChunks > 0 &&
        freeChunks.length - left.size < countMax &&
        left.delete(first + (arena.frontierChunks - 1) * CHUNK_BYTES)
      )
        arena.frontierChunks -= 1;
      const sizeBytes = arena.frontierChunks * CHUNK_BYTES;
      // A file that stays too long does no harm, and is cut the next time.
      if (sizeBytes >= arena.sizeBytes || failureOf(() => arena.file?.truncate(sizeBytes)))
        continue;
      arena.sizeBytes = sizeBytes;
      this.#space.noteWritten(arena.path);
    }
    return [...left];
  }

  /** Whether a chunk is still beyond its arena's frontier. */
  isFresh(address: number): boolean {
    const chunk = (address % ARENA_BYTES) / CHUNK_BYTES;
    return chunk >= this.#arenaOf(address).frontierChunks;
  }

  /** Moves the frontier over the chunks that `nextFreshChunk` gave. */
  takeFreshChunk(address: number, count = 1): void {
    this.#arenaOf(address).frontierChunks += count;
  }

  /**
   * What the files still grow by when all their blocks are filled. That includes the unwritten ends
   * of blocks, or their next owners would use up the ballast.
   */
  get promisedBytes(): number {
    let promised = 0;
    for (const { path, frontierChunks } of this.#arenas.values())
      promised += Math.max(0, frontierChunks * CHUNK_BYTES - this.#space.takenBytesOf(path));
    return promised;
  }

  /** Free space that is neither ballast nor promised. May be negative. */
  spareBytes(): number {
    return this.#space.freeBytes - BALLAST_BYTES - this.promisedBytes;
  }

  #requireSpace(bytes: number): void {
    let chunkCount = 0;
    for (const { frontierChunks } of this.#arenas.values()) chunkCount += frontierChunks;
    if (this.shared && chunkCount * CHUNK_BYTES + bytes > this.shared.limitBytes) {
      const message =
        'Cannot store more: the store has reached its maxSizeBytes; delete records, or raise it';
      throw new WalrusError('DISK_FULL', message);
    }
    const free = this.spareBytes();
    if (free >= bytes) return;
    const message =
      `Cannot store more: the disk is full (needs ${bytes} bytes, ` +
      `${Math.max(0, free)} free besides the reserve of ${BALLAST_BYTES})`;
    throw new WalrusError('DISK_FULL', message);
  }

  /** Writes outside a group, blocking. While the disk is being opened, `syncTouched` follows. */
  write(bytes: Uint8Array, address: number): void {
    const arena = this.#arenaOf(address);
    const position = address % ARENA_BYTES;
    assertDefined(arena.file, 'An arena has its file at the start').write(bytes, position);
    arena.sizeBytes = Math.max(arena.sizeBytes, position + bytes.length);
    this.#touched.add(arena);
  }

  /** The same for what a start restores. On a node's full disk, the bytes are held in memory. */
  restore(bytes: Uint8Array, address: number): void {
    const { held } = this;
    // After the first failure, a write that succeeds might be hidden by a held page.
    const error = held.problem ?? failureOf(() => this.write(bytes, address));
    if (error === null) return;
    if (error.code !== 'DISK_FULL' || this.shared) throw error;
    held.problem = error;
    held.hold(bytes, address);
    const arena = this.#arenaOf(address);
    arena.sizeBytes = Math.max(arena.sizeBytes, (address % ARENA_BYTES) + bytes.length);
  }

  /** The arena may have writes of an earlier process that are not synced. */
  touch(address: number): void {
    this.#touched.add(this.#arenaOf(address));
  }

  /**
   * Returns a write for a group. One that finds no space does not keep the others from the disk.
   */
  writeOf(parts: readonly Uint8Array[], address: number, isDirect = false): WriteOperation {
    const arena = this.#arenaOf(address);
    const { path } = arena;
    const position = address % ARENA_BYTES;
    const write: WriteOperation = {
      kind: 'write',
      path,
      position,
      parts,
      isDirect,
      mayLackSpace: true,
      elapsedMs: 0,
    };
    const sizeBytes = bytesOfWrite(write);
    arena.sizeBytes = Math.max(arena.sizeBytes, position + sizeBytes);
    if (!isDirect) this.cachedWriteBytes += sizeBytes;
    this.unreadable.forget(address, address + sizeBytes);
    if (arena.file) this.#space.noteWritten(path);
    return write;
  }

  /** Makes the next reads see the staged bytes of their replica. */
  overlay(staged: readonly StagedBytes[]): void {
    this.#staged = staged;
  }

  /** How many bytes from an address on can be read from memory. */
  stagedFrom(address: number): number {
    let end = address;
    for (const staged of this.#staged) {
      if (staged.address <= end) end = Math.max(end, staged.address + staged.length);
    }
    return end - address;
  }

  /** Fills `into`; what is beyond the end of the file is zeros. */
  read(into: Uint8Array, address: number): void {
    const end = address + into.length;
    // Staged bytes are the end of their block. The pages below them may not be cached.
    let storedEnd = end;
    for (const staged of this.#staged.toReversed()) {
      if (staged.address + staged.length >= storedEnd)
        storedEnd = Math.min(storedEnd, staged.address);
    }
    if (storedEnd > address) {
      this.beforeRead(address, storedEnd);
      this.unreadable.check(address, storedEnd);
      const stored = into.subarray(0, storedEnd - address);
      this.readStored(stored, address);
      this.held.patch(stored, address);
    }
    for (const staged of this.#staged) {
      const from = Math.max(address, staged.address);
      const to = Math.min(end, staged.address + staged.length);
      if (from < to)
        into.set(
          staged.buffer.subarray(from - staged.address, to - staged.address),
          from - address,
        );
    }
  }

  /** The same without the bytes that are only in memory. */
  readStored(into: Uint8Array, address: number): void {
    into.fill(0, this.#arenaOf(address).file?.read(into, address % ARENA_BYTES) ?? 0);
  }

  /** Reads in the thread pool, to fill the page cache. Does nothing if the arena is lost. */
  async readAside(into: Uint8Array, address: number): Promise<WalrusError | null> {
    try {
      await this.#arenas.get(arenaOf(address))?.file?.readAsync(into, address % ARENA_BYTES);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return error;
    }
    this.unreadable.forget(address, address + into.length);
    return null;
  }

  /** Measures the free space and all arenas, blocking. */
  measureAll(): void {
    const arenas = [...this.#arenas.values()];
    this.#space.adopt({
      paths: arenas.map(({ path }) => path),
      takenBytes: arenas.map(({ file }) => (file ? takenBytesOf(file) : 0)),
      freeBytes: this.#disk.freeBytes(),
    });
  }

  /** Makes durable what a start has written or touched, blocking. */
  syncTouched(): void {
    for (const arena of this.#touched) arena.file?.sync();
    this.#touched.clear();
  }

  /** Makes everything durable, without blocking. */
  syncAllAsync(done: (error: WalrusError | null) => void): void {
    const files = [...this.#arenas.values()].flatMap(({ file }) => file ?? []);
    if (files.length === 0) done(null);
    else syncInBackground(files, done);
  }

  close(): void {
    for (const arena of this.#arenas.values()) arena.file?.close();
  }

  #arenaOf(address: number): Arena {
    const arena = this.#arenas.get(arenaOf(address));
    return assertDefined(arena, 'An address that is used lies in an arena');
  }
}

function arenaOf(address: number): number {
  return Math.floor(address / ARENA_BYTES);
}
