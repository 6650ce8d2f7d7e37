/** A storage engine whose page cache takes long, so that it writes streams directly. */
import type { Clock } from '../../../base/system/clock.ts';
import type { DiskFile } from '../../../base/system/disk.ts';
import type { QueuedDisk } from '../../../base/system/diskQueue.ts';
import type { Random } from '../../../base/system/random.ts';
import { MIB } from '../../../base/units.ts';
import { openStorage } from '../engine.ts';
import type { Engine } from '../engine.ts';
import type { OpenStorageOptions } from '../engineOptions.ts';

const CACHE_MS_PER_MIB = 1000;

export class SlowCache {
  /** Of the direct writes that the disk has taken. */
  directBytes = 0;
  directCount = 0;
  /** Asked before each direct write. */
  refuses = (): boolean => false;
  readonly #options: OpenStorageOptions & { readonly disk: QueuedDisk };
  #cacheMs = 0;

  constructor(disk: QueuedDisk, clock: Clock, random: Random) {
    const open = disk.open.bind(disk);
    const create = disk.create.bind(disk);
    disk.open = (path) => this.#watched(open(path));
    disk.create = (path) => this.#watched(create(path));
    const slowed: Clock = {
      monotonicMs: () => clock.monotonicMs() + this.#cacheMs,
      wallMs: () => clock.wallMs(),
      setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
      defer: (callback) => clock.defer(callback),
    };
    this.#options = { disk, clock: slowed, random, directWrites: true };
  }

  open(options: Partial<OpenStorageOptions> = {}): Engine {
    const { disk, clock } = this.#options;
    return openStorage({ ...this.#options, queue: disk.openQueue(clock), ...options });
  }

  #watched(file: DiskFile): DiskFile {
    const write = file.write.bind(file);
    const writeDirect = file.writeDirect.bind(file);
    file.write = (bytes, position) => {
      this.#cacheMs += (CACHE_MS_PER_MIB * bytes.length) / MIB;
      write(bytes, position);
    };
    file.writeDirect = (parts, position) => {
      if (this.refuses() || !writeDirect(parts, position)) return false;
      this.directCount += 1;
      for (const part of parts) this.directBytes += part.length;
      return true;
    };
    return file;
  }
}
