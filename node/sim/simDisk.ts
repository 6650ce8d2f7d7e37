/**
 * A disk in memory with faults, for the simulator and for tests: the loss of unsynced writes and
 * names in a crash, damage, a full disk, failing and slow syncs, short writes, a lock, an emptied
 * directory, a restored image. It is deterministic: every fault is drawn from the injected Random,
 * in the order of the calls.
 *
 * Simplification: directories themselves are durable at once.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Disk, DiskFile, DiskLock } from '../../base/system/disk.ts';
import type { DiskQueue } from '../../base/system/diskQueue.ts';
import { WalrusError } from '../../base/errors.ts';
import { between, chance, pick, type Random } from '../../base/system/random.ts';
import { GIB } from '../../base/units.ts';
import { failed, SimDiskFile } from './simDiskFile.ts';
import { SimDiskQueue } from './simDiskQueue.ts';
import { SimFile, type CrashFaults } from './simFile.ts';
import { SimPageCache } from './simPageCache.ts';

/** The possible faults. Probabilities are 0..1, times in virtual milliseconds. */
export interface SimDiskFaults extends CrashFaults {
  /** At a crash, a creation, rename or removal whose directory was not synced is undone. */
  readonly lostNameProbability: number;
  /** A sync fails, and every later one too, until `healSyncs`. */
  readonly syncFailureProbability: number;
  /** A write stores only a prefix and throws DISK_FAILED. */
  readonly shortWriteProbability: number;
  /** How long an asynchronous sync takes. */
  readonly syncMs: { readonly min: number; readonly max: number };
  /** How long a read in the thread pool takes, unless the disk has everything cached. */
  readonly readMs: { readonly min: number; readonly max: number };
  /** A sync also waits until the device has taken all that was written before, at this speed. */
  readonly bytesPerMs: number;
  /** A sync takes `slowSyncMs` instead. */
  readonly slowSyncProbability: number;
  readonly slowSyncMs: { readonly min: number; readonly max: number };
  /** The sum of all file sizes that fits. */
  readonly capacityBytes: number;
}

/** Crashes lose and tear writes. There are no other faults. */
export const CRASH_ONLY: SimDiskFaults = {
  lostWriteProbability: 0.4,
  tornWriteProbability: 0.5,
  tornSectorProbability: 0.3,
  lostNameProbability: 0.5,
  syncFailureProbability: 0,
  shortWriteProbability: 0,
  syncMs: { min: 0.1, max: 1 },
  readMs: { min: 0.1, max: 5 },
  bytesPerMs: Infinity,
  slowSyncProbability: 0,
  slowSyncMs: { min: 100, max: 2000 },
  capacityBytes: 64 * GIB,
};

/** A disk without faults: a crash keeps what was written. */
export const NO_FAULTS: SimDiskFaults = {
  ...CRASH_ONLY,
  lostWriteProbability: 0,
  tornWriteProbability: 0,
  lostNameProbability: 0,
};

export interface SimDiskOptions {
  readonly random: Random;
  readonly clock: Clock;
  readonly faults?: Partial<SimDiskFaults>;
  /** Called with the bytes of every write. They are only valid during the call. */
  readonly observe?: (bytes: Uint8Array) => void;
  /** Only what a process has written or loaded is cached; otherwise, everything is. */
  readonly isCold?: boolean | undefined;
}

/** An image of what is durable, from `snapshotState`. */
export interface SimDiskState {
  readonly files: ReadonlyMap<string, SimFile>;
  readonly directories: ReadonlySet<string>;
}

/** A change of a name that is not durable yet. `file` is null for a removal. */
interface NameChange {
  readonly directory: string;
  readonly from: string | null;
  readonly to: string;
  readonly file: SimFile | null;
}

/** A simulated disk: the file system of one node's data directory. */
export class SimDisk implements Disk {
  /** May be replaced at any time, to switch faults on and off. */
  faults: SimDiskFaults;
  /** For handles only. */
  readonly observe: (bytes: Uint8Array) => void;
  /** Counts since the start, for tests and statistics. */
  readonly counts = { operations: 0, writes: 0, writtenBytes: 0, reads: 0, syncs: 0, crashes: 0 };
  /** For handles only; null if everything is cached. */
  readonly pageCache: SimPageCache | null;
  readonly isCached: boolean;
  readonly #random: Random;
  readonly #clock: Clock;
  #names = new Map<string, SimFile>();
  #durableNames = new Map<string, SimFile>();
  #nameChanges: NameChange[] = [];
  #directories = new Set<string>();
  readonly #locks = new Set<string>();
  /** Incremented by a crash. Handles of an earlier generation no longer work. */
  #generation = 0;
  #device = { takenBytes: 0, freeMs: 0 };
  #syncsFail = false;
  #writesFail = false;
  /** The last write, sync or change of names that succeeds, by its number. */
  #lastOperation = Infinity;
  /** Where syncs hang, and what to call after each; null while none does. */
  #hanging: { readonly directory: string; callbacks: (() => void)[] } | null = null;
  /** Commits that wait to begin; null unless writes hang. */
  #hangingWrites: (() => void)[] | null = null;
  #isInBackground = false;
  /** Called for each write, sync, change of a name or uncached read on the event loop. */
  onBlocking: () => void = () => undefined;

  constructor(options: SimDiskOptions) {
    this.#random = options.random;
    this.#clock = options.clock;
    this.isCached = options.isCold !== true;
    this.pageCache = this.isCached ? null : new SimPageCache(options.clock);
    this.observe = options.observe ?? ((): void => undefined);
    this.faults = { ...CRASH_ONLY, ...options.faults };
  }

  list(directory: string): string[] {
    const names = new Set<string>();
    const prefix = directory === '' || directory === '.' ? '' : `${directory}/`;
    for (const path of [...this.#names.keys(), ...this.#directories]) {
      if (!path.startsWith(prefix) || path === prefix) continue;
      const name = path.slice(prefix.length).split('/')[0];
      if (name !== undefined && name !== '') names.add(name);
    }
    return [...names].sort();
  }

  exists(path: string): boolean {
    return this.#names.has(path) || this.#directories.has(path);
  }

  makeDirectory(path: string): void {
    const parts = path.split('/');
    for (let count = 1; count <= parts.length; count += 1) {
      this.#directories.add(parts.slice(0, count).join('/'));
    }
  }

  create(path: string): DiskFile {
    if (this.#names.has(path)) throw failed(`Cannot create ${path}: it exists`);
    const file = new SimFile();
    this.#change({ directory: directoryOf(path), from: null, to: path, file });
    return this.#handle(path, file);
  }

  open(path: string): DiskFile {
    const file = this.#names.get(path);
    if (!file) throw failed(`Cannot open ${path}: it does not exist`);
    return this.#handle(path, file);
  }

  rename(from: string, to: string): void {
    const file = this.#names.get(from);
    if (!file) throw failed(`Cannot rename ${from}: it does not exist`);
    this.#change({ directory: directoryOf(to), from, to, file });
  }

  remove(path: string): void {
    if (!this.#names.has(path)) throw failed(`Cannot remove ${path}: it does not exist`);
    this.#change({ directory: directoryOf(path), from: null, to: path, file: null });
  }

  syncDirectory(path: string): void {
    const directory = path === '.' ? '' : path;
    this.beginSync(`directory ${path}`);
    for (const change of this.#nameChanges) {
      if (change.directory === directory) applyName(this.#durableNames, change);
    }
    this.#nameChanges = this.#nameChanges.filter((change) => change.directory !== directory);
  }

  lock(path: string): DiskLock {
    if (this.#locks.has(path)) {
      const message = `Cannot lock ${path}: another process of this simulation holds it`;
      throw new WalrusError('DATA_DIR_LOCKED', message);
    }
    this.#locks.add(path);
    const generation = this.#generation;
    return {
      release: () => {
        if (generation === this.#generation) this.#locks.delete(path);
      },
    };
  }

  freeBytes(): number {
    return Math.max(0, this.faults.capacityBytes - this.usedBytes());
  }

  openQueue(clock: Clock): DiskQueue {
    const generation = this.#generation;
    return new SimDiskQueue(this, clock, () => generation === this.#generation);
  }

  /** The sum of all file sizes. */
  usedBytes(): number {
    let used = 0;
    for (const file of this.#names.values()) used += file.sizeBytes;
    return used;
  }

  /** The paths of all files, sorted. */
  paths(): string[] {
    return [...this.#names.keys()].sort();
  }

  /**
   * Ends the process that uses the disk because of a power failure. Unsynced writes and names may
   * be lost, handles no longer work (calls throw, callbacks are never called), and locks are
   * released.
   */
  crash(): void {
    this.kill();
    this.counts.crashes += 1;
    const files = new Set([...this.#durableNames.values(), ...this.#names.values()]);
    for (const file of files) file.crash(this.#random, this.faults);
    for (const change of this.#nameChanges) {
      if (chance(this.#random, this.faults.lostNameProbability)) continue;
      applyName(this.#durableNames, change);
    }
    this.#nameChanges = [];
    this.#names = new Map(this.#durableNames);
  }

  /**
   * Ends the process (`kill -9`) while the machine keeps running. Nothing that was written is lost.
   */
  kill(): void {
    this.#generation += 1;
    this.#locks.clear();
    this.pageCache?.clear();
    if (this.#hanging !== null) this.#hanging.callbacks = [];
    this.#hangingWrites &&= [];
  }

  /** Flips one random bit of the byte at `position`, also in the page cache. */
  rot(path: string, position: number): void {
    const file = this.#names.get(path);
    if (!file || position >= file.sizeBytes) {
      throw failed(`Cannot rot ${path}: it has no byte ${position}`);
    }
    file.rot(position, 1 << between(this.#random, 0, 7));
  }

  /** Flips one bit of a random byte among the pages that hold data; null when there are none. */
  rotRandom(): { readonly path: string; readonly position: number } | null {
    const pages: { path: string; position: number }[] = [];
    for (const path of this.paths()) {
      for (const position of this.#names.get(path)?.usedPages() ?? []) {
        pages.push({ path, position });
      }
    }
    if (pages.length === 0) return null;
    const page = pick(this.#random, pages);
    const size = this.#names.get(page.path)?.sizeBytes ?? 0;
    const position = between(this.#random, page.position, Math.min(page.position + 4096, size) - 1);
    this.rot(page.path, position);
    return { path: page.path, position };
  }

  /** From now on every sync fails. */
  failSyncs(): void {
    this.#syncsFail = true;
  }

  /** From now on every write stores only a prefix and fails. */
  failWrites(): void {
    this.#writesFail = true;
  }

  /** Lets so many more writes, syncs and changes of names succeed, and none after them. */
  failAfter(count: number): void {
    this.#lastOperation = this.counts.operations + count;
  }

  /**
   * From now on, syncs below a directory never return. Blocking ones are an exception, because they
   * would stop the whole process, as if it were paused.
   */
  hangSyncs(directory = ''): void {
    this.#hanging = { directory, callbacks: this.#hanging?.callbacks ?? [] };
  }

  /** From now on, no commit of a queue begins. */
  hangWrites(): void {
    this.#hangingWrites ??= [];
  }

  /**
   * Ends `failSyncs`, `failWrites`, `failAfter`, both hangs and a failure that was drawn: a
   * repaired disk.
   */
  heal(): void {
    this.#syncsFail = false;
    this.#writesFail = false;
    this.#lastOperation = Infinity;
    const callbacks = [...(this.#hanging?.callbacks ?? []), ...(this.#hangingWrites ?? [])];
    this.#hanging = null;
    this.#hangingWrites = null;
    for (const callback of callbacks) callback();
  }

  /**
   * Removes every file, as if somebody had emptied the data directory. Open handles keep files
   * without a name.
   */
  wipe(): void {
    this.#names.clear();
    this.#durableNames.clear();
    this.#nameChanges = [];
    this.#directories.clear();
  }

  /** Removes the files of one directory, as if somebody had emptied it. */
  empty(directory: string): void {
    for (const names of [this.#names, this.#durableNames])
      for (const path of [...names.keys()]) if (directoryOf(path) === directory) names.delete(path);
    this.#nameChanges = this.#nameChanges.filter((change) => change.directory !== directory);
  }

  /** A copy of everything that is durable now. */
  snapshotState(): SimDiskState {
    const files = new Map<string, SimFile>();
    for (const [path, file] of this.#durableNames) files.set(path, file.copyDurable());
    return { files, directories: new Set(this.#directories) };
  }

  /** Restores an earlier copy, like a backup or a cloned disk. Open handles no longer work. */
  restoreState(state: SimDiskState): void {
    this.kill();
    this.#durableNames = new Map();
    for (const [path, file] of state.files) this.#durableNames.set(path, file.copyDurable());
    this.#names = new Map(this.#durableNames);
    this.#nameChanges = [];
    this.#directories = new Set(state.directories);
  }

  /** Draws the fate of a sync; throws when it fails. For handles only. */
  beginSync(what: string): void {
    this.#operate();
    this.counts.syncs += 1;
    if (chance(this.#random, this.faults.syncFailureProbability)) this.#syncsFail = true;
    if (this.#syncsFail) throw failed(`Cannot sync ${what}: input/output error (simulated)`);
  }

  /** Draws how many bytes of a write are stored. For handles only. */
  drawWrite(growth: number, length: number): number {
    this.#operate();
    this.counts.writes += 1;
    this.counts.writtenBytes += length;
    if (growth > 0 && growth > this.freeBytes()) {
      const message = `Cannot write: the disk is full (needs ${growth} bytes, ${this.freeBytes()} free)`;
      throw new WalrusError('DISK_FULL', message);
    }
    if (this.#writesFail || chance(this.#random, this.faults.shortWriteProbability)) {
      return between(this.#random, 0, Math.max(0, length - 1));
    }
    return length;
  }

  /**
   * Draws how long a sync of a file takes, and calls back then unless the disk crashes before. For
   * handles only.
   */
  afterSync(path: string, callback: () => void): void {
    const slow = chance(this.#random, this.faults.slowSyncProbability);
    const syncMs = this.#drawMs(slow ? this.faults.slowSyncMs : this.faults.syncMs);
    const delayMs = syncMs + this.#backlogMs();
    if (this.#hanging !== null && path.startsWith(this.#hanging.directory))
      this.#hanging.callbacks.push(() => this.later(delayMs, callback));
    else this.later(delayMs, callback);
  }

  /** Hands the new writes to the device. @returns how long it will be busy. */
  #backlogMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const newMs = (this.counts.writtenBytes - this.#device.takenBytes) / this.faults.bytesPerMs;
    const freeMs = newMs + Math.max(nowMs, this.#device.freeMs);
    this.#device = { takenBytes: this.counts.writtenBytes, freeMs: freeMs > nowMs ? freeMs : 0 };
    return freeMs - nowMs;
  }

  /** Calls back when a commit begins. For queues only. */
  beforeWrites(callback: () => void): void {
    const begin = (): void =>
      this.later((between(this.#random, 0, 2) / 4) * Math.min(1, this.faults.syncMs.min), callback);
    if (this.#hangingWrites) this.#hangingWrites.push(begin);
    else begin();
  }

  /** Runs work that is not the event loop's: that of another thread, or of a checker. */
  inBackground<Result>(work: () => Result): Result {
    this.#isInBackground = true;
    try {
      return work();
    } finally {
      this.#isInBackground = false;
    }
  }

  /** Calls back after `delayMs` unless the disk crashes before. For handles only. */
  later(delayMs: number, callback: () => void): void {
    const generation = this.#generation;
    this.#clock.setTimer(delayMs, () => {
      if (generation === this.#generation) callback();
    });
  }

  /** How long the next read in the thread pool takes. For handles only. */
  drawReadMs(): number {
    return this.isCached ? 0 : this.#drawMs(this.faults.readMs);
  }

  #drawMs({ min, max }: SimDiskFaults['syncMs']): number {
    return min + (between(this.#random, 0, 1000) / 1000) * (max - min);
  }

  /** Notes that the caller waits for the device. For handles only. */
  waitForDevice(): void {
    if (!this.#isInBackground) this.onBlocking();
  }

  #handle(path: string, file: SimFile): DiskFile {
    const generation = this.#generation;
    return new SimDiskFile(this, path, file, () => generation === this.#generation);
  }

  #operate(): void {
    this.waitForDevice();
    if (this.counts.operations >= this.#lastOperation)
      throw failed('The disk has failed (simulated)');
    this.counts.operations += 1;
  }

  #change(change: NameChange): void {
    this.#operate();
    this.#nameChanges.push(change);
    applyName(this.#names, change);
  }
}

function directoryOf(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash < 0 ? '' : path.slice(0, slash);
}

function applyName(names: Map<string, SimFile>, change: NameChange): void {
  if (change.from !== null && names.get(change.from) === change.file) names.delete(change.from);
  if (change.file) names.set(change.to, change.file);
  else names.delete(change.to);
}
