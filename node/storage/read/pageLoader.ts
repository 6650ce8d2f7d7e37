/** Reads parts of the arenas in the thread pool: into the page cache, or for a seek. */
import type { Clock } from '../../../base/system/clock.ts';
import { PAGE_BYTES } from '../../../base/system/disk.ts';
import { KIB, MIB } from '../../../base/units.ts';
import type { ArenaSet } from '../space/arenaSet.ts';
import { ARENA_BYTES, type ByteRange } from '../geometry.ts';
import type { Seek, SoughtLog } from './seek.ts';

/** Loads are rounded to this. */
const UNIT_BYTES = 64 * KIB;
/** A thread gets one load per turn of the event loop, so one should cover a usual read of 1 MiB. */
const UNITS_PER_LOAD = 32;
/** The other two threads of the pool stay free for syncs. */
const THREAD_COUNT = 2;
/** Beyond this, only one read of each request is queued. */
export const QUEUED_BYTES_MAX = 16 * MIB;
const SEEKS_MAX = 64;
/**
 * For this long after its load, a unit is read whatever the kernel says, so that every load lets
 * its reader advance: also behind the end of a file, or with very little memory. A fetch waits
 * 1.5 s for the last of its loads.
 */
const JUST_LOADED_MS = 2000;
/** The same where the kernel denies a page that was just loaded, as on tmpfs or macOS. */
export const UNCONFIRMED_MS = 10_000;
/** A reader at the tail needs only the way from the last index entry. Larger loads wait in line. */
const URGENT_UNITS_MAX = 4;
/** While clients keep the threads busy, background work still gets one load after this many. */
const LOADS_PER_BACKGROUND_LOAD = 7;

/** The queue that a load waits in. */
export type Line = 'urgent' | 'usual' | 'background';

interface Load extends PromiseWithResolvers<undefined> {
  readonly firstUnit: number;
  endUnit: number;
  isBackground: boolean;
}

/** Null if they cannot be read, and undefined if that says nothing about the disk. */
type SeekBytes = Uint8Array | null | undefined;

interface SeekRead {
  readonly range: ByteRange;
  readonly resolve: (bytes: SeekBytes) => void;
}

export class PageLoader {
  readonly #arenas: ArenaSet;
  readonly #clock: Clock;
  readonly #queue: Load[] = [];
  /** These alternate with the others, so that neither kind starves. */
  readonly #urgentQueue: Load[] = [];
  #isUrgentNext = true;
  readonly #backgroundQueue: Load[] = [];
  /** Of the pending units. They do not fill the queue for clients. */
  #backgroundUnitCount = 0;
  #overtakenCount = 0;
  /** Every second read is one of these. */
  readonly #seekReads: SeekRead[] = [];
  #isSeekNext = false;
  #seekCount = 0;
  /** The units that are queued or being read. */
  readonly #pending = new Map<number, Load>();
  /** Pending units that may have left the page cache again. */
  readonly #dropped = new Set<number>();
  /** When the latest units were loaded, in that order, and for how long that counts. */
  readonly #loadedMs = new Map<number, number>();
  #lifetimeMs = JUST_LOADED_MS;
  #runningCount = 0;
  /** Shared by the threads: nobody looks at it. */
  #scratch: Uint8Array | null = null;
  #isStopped = false;

  constructor(arenas: ArenaSet, clock: Clock) {
    this.#arenas = arenas;
    this.#clock = clock;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  mayReadAhead(line: Line): boolean {
    const bytes = line === 'background' ? this.#backgroundUnitCount * UNIT_BYTES : 0;
    return bytes + this.#clientBytes < QUEUED_BYTES_MAX / 2;
  }

  get #clientBytes(): number {
    return (this.#pending.size - this.#backgroundUnitCount) * UNIT_BYTES;
  }

  get isFull(): boolean {
    return this.#clientBytes >= QUEUED_BYTES_MAX || this.#seekCount >= SEEKS_MAX;
  }

  /** Whether all of this has just been loaded. */
  has(range: ByteRange): boolean {
    return unitsOf([range]).every((unit) => this.#ageMs(unit) < this.#lifetimeMs);
  }

  /** The load for clients that is bringing this address in, if there is one. */
  loadOf(address: number): Promise<unknown> | undefined {
    const load = this.#pending.get(Math.floor(address / UNIT_BYTES));
    return load?.isBackground === false ? load.promise : undefined;
  }

  /** Resolves once these have been read, or have failed. After `stop`, it never does. */
  load(ranges: readonly ByteRange[], line: Line = 'usual'): Promise<unknown> {
    const missing = unitsOf(ranges).filter((unit) => this.#ageMs(unit) >= JUST_LOADED_MS);
    const isUrgent = line === 'urgent' && missing.length <= URGENT_UNITS_MAX;
    const clientQueue = isUrgent ? this.#urgentQueue : this.#queue;
    const queue = line === 'background' ? this.#backgroundQueue : clientQueue;
    const loads = new Set(
      missing.map((unit) => this.#pending.get(unit) ?? this.#enqueue(queue, unit)),
    );
    if (line !== 'background') for (const load of loads) this.#promote(load);
    this.#startLoads();
    return Promise.all([...loads].map(({ promise }) => promise));
  }

  /** A client needs what background work has asked for. */
  #promote(load: Load): void {
    const at = load.isBackground ? this.#backgroundQueue.indexOf(load) : -1;
    if (at === -1) return;
    this.#queue.push(...this.#backgroundQueue.splice(at, 1));
    load.isBackground = false;
    this.#backgroundUnitCount -= load.endUnit - load.firstUnit;
  }

  /**
   * Finishes a seek that needs this range next. Each of its reads waits for a thread, so a long
   * seek delays no load. After `stop`, it never resolves.
   */
  async seek(log: SoughtLog, first: ByteRange, seek: Seek<unknown>): Promise<void> {
    this.#seekCount += 1;
    for (let range = first; ;) {
      const bytes = await this.#read(range);
      if (bytes === undefined || log.isDiscarded) break; // the reader starts over
      const step = seek.next(bytes);
      if (step.done === true) break;
      range = step.value;
    }
    this.#seekCount -= 1;
  }

  #read(range: ByteRange): Promise<SeekBytes> {
    return new Promise((resolve) => {
      this.#seekReads.push({ range, resolve });
      this.#startLoads();
    });
  }

  async #runSeekRead({ range: { address, end }, resolve }: SeekRead): Promise<void> {
    const bytes = new Uint8Array(end - address);
    this.#runningCount += 1;
    const error = await this.#arenas.readAside(bytes, address);
    if (this.#isStopped) return;
    this.#runningCount -= 1;
    this.#arenas.held.patch(bytes, address);
    if (error === null) resolve(bytes);
    else resolve(error.code === 'DISK_FAILED' ? null : undefined);
    this.#startLoads();
  }

  forget(range: ByteRange): void {
    for (const unit of unitsOf([range])) {
      this.#loadedMs.delete(unit);
      if (this.#pending.has(unit)) this.#dropped.add(unit);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  #ageMs(unit: number): number {
    return this.#clock.monotonicMs() - (this.#loadedMs.get(unit) ?? -Infinity);
  }

  #noteLoaded(firstUnit: number, endUnit: number): void {
    const isConfirmed = this.#arenas.isCached(firstUnit * UNIT_BYTES);
    this.#lifetimeMs = isConfirmed ? JUST_LOADED_MS : UNCONFIRMED_MS;
    for (const unit of this.#loadedMs.keys()) {
      if (this.#ageMs(unit) < this.#lifetimeMs) break;
      this.#loadedMs.delete(unit);
    }
    const nowMs = this.#clock.monotonicMs();
    for (let unit = firstUnit; unit < endUnit; unit += 1) {
      this.#pending.delete(unit);
      this.#loadedMs.delete(unit);
      if (!this.#dropped.delete(unit)) this.#loadedMs.set(unit, nowMs);
    }
  }

  #enqueue(queue: Load[], unit: number): Load {
    let load = queue.at(-1);
    const isArenaStart = (unit * UNIT_BYTES) % ARENA_BYTES === 0;
    if (load?.endUnit !== unit || unit - load.firstUnit >= UNITS_PER_LOAD || isArenaStart) {
      const isBackground = queue === this.#backgroundQueue;
      load = {
        ...Promise.withResolvers<undefined>(),
        firstUnit: unit,
        endUnit: unit,
        isBackground,
      };
      queue.push(load);
    }
    load.endUnit += 1;
    if (load.isBackground) this.#backgroundUnitCount += 1;
    this.#pending.set(unit, load);
    return load;
  }

  #startLoads(): void {
    while (!this.#isStopped && this.#runningCount < THREAD_COUNT) {
      this.#isSeekNext = !this.#isSeekNext;
      const isSeekTurn = this.#isSeekNext || this.#queue.length + this.#urgentQueue.length === 0;
      const read = isSeekTurn ? this.#seekReads.shift() : undefined;
      if (read) {
        void this.#runSeekRead(read);
        continue;
      }
      const load = this.#nextLoad();
      if (load === undefined) return;
      void this.#run(load);
    }
  }

  #nextLoad(): Load | undefined {
    const isIdle = this.#queue.length + this.#urgentQueue.length === 0;
    if (this.#backgroundQueue.length > 0) {
      this.#overtakenCount += 1;
      if (isIdle || this.#overtakenCount > LOADS_PER_BACKGROUND_LOAD) {
        this.#overtakenCount = 0;
        return this.#backgroundQueue.shift();
      }
    }
    if (isIdle) return undefined;
    const preferred = this.#isUrgentNext ? this.#urgentQueue : this.#queue;
    this.#isUrgentNext = !this.#isUrgentNext;
    return preferred.shift() ?? this.#urgentQueue.shift() ?? this.#queue.shift();
  }

  async #run({ firstUnit, endUnit, resolve, isBackground }: Load): Promise<void> {
    const sizeBytes = (endUnit - firstUnit) * UNIT_BYTES;
    this.#scratch ??= new Uint8Array(UNITS_PER_LOAD * UNIT_BYTES);
    this.#runningCount += 1;
    const bytes = this.#scratch.subarray(0, sizeBytes);
    const address = firstUnit * UNIT_BYTES;
    const error = await this.#arenas.readAside(bytes, address);
    if (error?.code === 'DISK_FAILED') await this.#findUnreadable(bytes, address);
    if (this.#isStopped) return; // a reader must not continue on closed files
    this.#runningCount -= 1;
    if (isBackground) this.#backgroundUnitCount -= endUnit - firstUnit;
    this.#noteLoaded(firstUnit, endUnit);
    resolve(undefined);
    this.#startLoads();
  }

  /** A device can take many seconds to give up on a sector, so the event loop must not try it. */
  async #findUnreadable(bytes: Uint8Array, address: number): Promise<void> {
    for (let at = 0; at < bytes.length && !this.#isStopped; at += PAGE_BYTES) {
      const error = await this.#arenas.readAside(bytes.subarray(0, PAGE_BYTES), address + at);
      if (error?.code === 'DISK_FAILED') this.#arenas.unreadable.add(address + at, error);
    }
  }
}

/** Each unit once, in order of its first range. */
function unitsOf(ranges: readonly ByteRange[]): number[] {
  const units = new Set<number>();
  for (const { address, end } of ranges) {
    for (let unit = Math.floor(address / UNIT_BYTES); unit * UNIT_BYTES < end; unit += 1)
      units.add(unit);
  }
  return [...units];
}
