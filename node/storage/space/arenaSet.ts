/**
 * The arena files of a disk. Knows how far each file reaches (its frontier, in chunks): beyond it
 * nothing has been allocated.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import type { Disk } from '../../../base/system/disk.ts';
import { bytesOfWrite } from '../../../base/system/diskQueue.ts';
import type { DiskQueue, OpenOperation, WriteOperation } from '../../../base/system/diskQueue.ts';
import { failureOf, syncInBackground, takenBytesOf } from '../../../base/system/operationRunner.ts';
import { isWalrusError, WalrusError } from '../../../base/errors.ts';
import { KIB } from '../../../base/units.ts';
import { ArenaFiles, isFileLost, OPEN_ARENAS_MAX } from './arenaFiles.ts';
import type { CommitTask } from '../write/commitPlan.ts';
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
  type ByteRange,
} from '../geometry.ts';
import { HeldPages } from './heldPages.ts';
import { UnreadablePages } from '../read/unreadablePages.ts';

interface Arena {
  readonly number: number;
  readonly path: string;
  /** False until a group has created its file. */
  exists: boolean;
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
 * The zeros of one write. Linux keeps them in one folio of the page cache, and walks through all of
 * it for each small append and its sync.
 */
export const ZEROS = new Uint8Array(64 * KIB);
const ONE_BYTE = new Uint8Array(1);

/**
 * On a disk that is shared with other programs, a block gets its space from the file system before
 * it is used, and free space at the end of a file can be returned. Both block the caller's thread,
 * so the queue must write on that thread too.
 */
export interface SharedDisk {
  /** The most that all arenas may take. */
  readonly limitBytes: number;
}

/** Keeps reads from waiting for the device (deviceReads.ts). */
export interface ReadGuard {
  /** If not, the present read may wait. */
  readonly canInterrupt: boolean;
  hasJustLoaded(range: ByteRange): boolean;
  /** Interrupts the present read, which starts over once the thread pool has loaded this. */
  load(range: ByteRange): never;
}

export interface ArenaSetOptions {
  readonly disk: Disk;
  readonly queue: DiskQueue;
  readonly space: FreeSpace;
  readonly shared?: SharedDisk | undefined;
}

/** All arenas; the only code that opens, writes and reads their files. */
export class ArenaSet {
  /** Null while the disk is being opened. */
  addTask: ((task: CommitTask) => void) | null = null;
  /** Null while the disk is being opened. */
  guard: ReadGuard | null = null;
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
  readonly #files: ArenaFiles;
  /** The paths of those that `syncTouched` syncs. */
  readonly #touched = new Set<string>();
  /** Those with chunks beyond their frontiers. */
  readonly #growing = new Set<Arena>();
  #nextNumber = 0;
  /** The sums of the frontiers, and of the files' sizes. */
  #chunkCount = 0;
  #allocatedBytes = 0;
  /** Those of the replica that is being read. */
  #staged: readonly StagedBytes[] = [];

  constructor({ disk, queue, space, shared }: ArenaSetOptions) {
    this.#files = new ArenaFiles({
      disk,
      queue,
      // The rest of an embedding program may use up the descriptors at any time.
      countMax: shared ? Infinity : OPEN_ARENAS_MAX,
      beforeClose: (path, file) => {
        if (!this.#touched.delete(path)) return;
        file.sync(); // a later descriptor might not learn that writeback has failed
        space.noteFile(path, { takenBytes: takenBytesOf(file) });
      },
    });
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
    const path = arenaPath(number);
    try {
      const file = this.#files.add(path, this.#disk.open(path));
      this.#space.noteFile(path, { takenBytes: takenBytesOf(file) });
      this.#add(number, true, file.sizeBytes());
    } catch (error) {
      // An embedded store has no other copy, and the next attempt may work.
      if (this.shared || !isFileLost(error)) throw error;
      this.#lose(number, `the arena file cannot be opened (${error.message})`);
    }
  }

  #add(number: number, exists: boolean, sizeBytes: number): Arena {
    const arena = { number, path: arenaPath(number), exists, frontierChunks: 0, sizeBytes: 0 };
    this.#arenas.set(number, arena);
    this.#nextNumber = Math.max(this.#nextNumber, number + 1);
    this.#setSize(arena, sizeBytes);
    this.#setFrontier(arena, Math.min(ARENA_CHUNKS, Math.ceil(sizeBytes / CHUNK_BYTES)));
    return arena;
  }

  #lose(number: number, why: string): void {
    this.#lost.getOrInsert(number, why);
    this.#nextNumber = Math.max(this.#nextNumber, number + 1);
  }

  #setFrontier(arena: Arena, frontierChunks: number): void {
    this.#chunkCount += frontierChunks - arena.frontierChunks;
    arena.frontierChunks = frontierChunks;
    this.#space.noteFile(arena.path, { fullBytes: frontierChunks * CHUNK_BYTES });
    if (frontierChunks < ARENA_CHUNKS) this.#growing.add(arena);
    else this.#growing.delete(arena);
  }

  #setSize(arena: Arena, sizeBytes: number): void {
    this.#allocatedBytes += sizeBytes - arena.sizeBytes;
    arena.sizeBytes = sizeBytes;
  }

  /** The arena of an address is written up to so many bytes after it. */
  #extend(address: number, length: number): Arena {
    const arena = this.#arenaOf(address);
    this.#setSize(arena, Math.max(arena.sizeBytes, (address % ARENA_BYTES) + length));
    return arena;
  }

  /** Bytes of all arena files. */
  get allocatedBytes(): number {
    return this.#allocatedBytes;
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
      this.#lose(number, 'the arena file is missing');
      return;
    }
    const end = Math.ceil(((address % ARENA_BYTES) + sizeBytes) / CHUNK_BYTES);
    if (end > arena.frontierChunks) this.#setFrontier(arena, end);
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
    let lowest: Arena | undefined;
    for (const arena of this.#growing) {
      const isLower = arena.number < (lowest?.number ?? Infinity);
      if (isLower && arena.frontierChunks + count <= ARENA_CHUNKS) lowest = arena;
    }
    if (lowest) return lowest.number * ARENA_BYTES + lowest.frontierChunks * CHUNK_BYTES;
    const number = this.#nextNumber;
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
    if (!this.addTask) this.#files.add(path, this.#disk.create(path)); // the start syncs the names
    const arena = this.#add(number, !this.addTask, 0);
    const open: OpenOperation = { kind: 'open', path };
    this.addTask?.({
      operations: [
        { kind: 'create', path },
        { kind: 'syncDirectory', path: STORAGE_DIRECTORY },
        open,
      ],
      onDone: () => {
        this.#files.add(path, assertDefined(open.file, 'An opened arena has a file'));
        arena.exists = true;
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
    const file = this.#files.get(arena.path);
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

  /** Cuts up to `countMax` of these chunks off the ends of their files, and returns those. */
  cutOff(freeChunks: readonly number[], countMax: number): number[] {
    const free = new Set(freeChunks);
    const cut: number[] = [];
    for (const arena of this.#arenas.values()) {
      const lastChunk = (): number =>
        arena.number * ARENA_BYTES + (arena.frontierChunks - 1) * CHUNK_BYTES;
      while (arena.frontierChunks > 0 && cut.length < countMax && free.has(lastChunk())) {
        cut.push(lastChunk());
        this.#setFrontier(arena, arena.frontierChunks - 1);
      }
      const sizeBytes = arena.frontierChunks * CHUNK_BYTES;
      const truncate = (): void => this.#files.get(arena.path).truncate(sizeBytes);
      // A file that stays too long does no harm, and is cut the next time.
      if (sizeBytes >= arena.sizeBytes || failureOf(truncate)) continue;
      this.#setSize(arena, sizeBytes);
      this.#space.noteWritten(arena.path);
    }
    return cut;
  }

  /** Whether a chunk is still beyond its arena's frontier. */
  isFresh(address: number): boolean {
    const chunk = (address % ARENA_BYTES) / CHUNK_BYTES;
    return chunk >= this.#arenaOf(address).frontierChunks;
  }

  /** Moves the frontier over the chunks that `nextFreshChunk` gave. */
  takeFreshChunk(address: number, count = 1): void {
    const arena = this.#arenaOf(address);
    this.#setFrontier(arena, arena.frontierChunks + count);
  }

  /** What further chunks can have, however large the volume is. */
  get addressableBytes(): number {
    return (ARENAS_MAX - this.#lost.size) * ARENA_BYTES - this.#chunkCount * CHUNK_BYTES;
  }

  /** As `FreeSpace.promisedBytes`. */
  get promisedBytes(): number {
    return this.#space.promisedBytes;
  }

  /** Free space that is neither ballast nor promised. May be negative. */
  spareBytes(): number {
    return this.#space.freeBytes - BALLAST_BYTES - this.promisedBytes;
  }

  #requireSpace(bytes: number): void {
    if (this.shared && this.#chunkCount * CHUNK_BYTES + bytes > this.shared.limitBytes) {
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
    this.#files.get(this.#arenaOf(address).path).write(bytes, address % ARENA_BYTES);
    this.#touched.add(this.#extend(address, bytes.length).path);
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
    this.#extend(address, bytes.length);
  }

  /** The arena may have writes of an earlier process that are not synced. */
  touch(address: number): void {
    this.#touched.add(this.#arenaOf(address).path);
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
    this.#extend(address, sizeBytes);
    this.unreadable.forget(address, address + sizeBytes);
    if (arena.exists) this.#space.noteWritten(path);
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
    if (!this.tryRead(into, address)) this.guard?.load({ address, end: address + into.length });
  }

  /** As `read`, but returns false in place of an interruption. */
  tryRead(into: Uint8Array, address: number): boolean {
    const end = address + into.length;
    // Staged bytes are the end of their block. The pages below them may not be cached.
    let storedEnd = end;
    for (const staged of this.#staged.toReversed()) {
      if (staged.address + staged.length >= storedEnd)
        storedEnd = Math.min(storedEnd, staged.address);
    }
    if (storedEnd > address) {
      const stored = into.subarray(0, storedEnd - address);
      if (!this.#readGuarded(stored, address)) return false;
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
    return true;
  }

  #readGuarded(into: Uint8Array, address: number): boolean {
    const end = address + into.length;
    if (this.guard?.canInterrupt === true) {
      if (this.#readCached(into, address)) return true;
      if (!this.guard.hasJustLoaded({ address, end })) return false;
    }
    const error = this.unreadable.find(address, end);
    if (error) throw error;
    this.readStored(into, address);
    return true;
  }

  #readCached(into: Uint8Array, address: number): boolean {
    const arena = this.#arenas.get(arenaOf(address));
    const file = arena && this.#files.ifOpen(arena.path);
    return file?.readCached?.(into, address % ARENA_BYTES) === true;
  }

  /** Whether the kernel says that the byte at an address is in the page cache. */
  isCached(address: number): boolean {
    return this.#readCached(ONE_BYTE, address);
  }

  /** The same without the bytes that are only in memory. */
  readStored(into: Uint8Array, address: number): void {
    const { exists, path } = this.#arenaOf(address);
    into.fill(0, exists ? this.#files.get(path).read(into, address % ARENA_BYTES) : 0);
  }

  /** As `readStored`, in the thread pool. A lost arena reads as zeros. */
  async readAside(into: Uint8Array, address: number): Promise<WalrusError | null> {
    try {
      const arena = this.#arenas.get(arenaOf(address));
      const position = address % ARENA_BYTES;
      into.fill(0, arena?.exists ? await this.#files.readAside(arena.path, into, position) : 0);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return error;
    }
    this.unreadable.forget(address, address + into.length);
    return null;
  }

  /** Measures the free space and the open arenas, blocking. The others have not changed. */
  measureAll(): void {
    const files = [...this.#files.entries()];
    this.#space.adopt({
      paths: files.map(([path]) => path),
      takenBytes: files.map(([, file]) => takenBytesOf(file)),
      freeBytes: this.#disk.freeBytes(),
    });
  }

  /** Makes durable what a start has written or touched, blocking. */
  syncTouched(): void {
    for (const path of this.#touched) this.#files.get(path).sync();
    this.#touched.clear();
  }

  /** Makes everything on a shared disk durable, without blocking. */
  syncAllAsync(done: (error: WalrusError | null) => void): void {
    assert(this.shared !== undefined, 'Only a shared disk has all its arenas open');
    const files = Array.from(this.#files.entries(), ([, file]) => file);
    if (files.length === 0) done(null);
    else syncInBackground(files, done);
  }

  close(): void {
    this.#files.close();
  }

  #arenaOf(address: number): Arena {
    const arena = this.#arenas.get(arenaOf(address));
    return assertDefined(arena, 'An address that is used lies in an arena');
  }
}

function arenaOf(address: number): number {
  return Math.floor(address / ARENA_BYTES);
}
