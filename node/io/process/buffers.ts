/** The large buffers of a node's process, within the memory limit of its container. */
import process from 'node:process';
import v8 from 'node:v8';
import vm from 'node:vm';
import { BufferPool } from '../../../base/binary/bufferPool.ts';
import { SharedRegion } from '../../../base/binary/sharedRegion.ts';
import { MIB } from '../../../base/units.ts';
import type { NodeSettings } from '../../config/config.ts';
import { lastingHeapBytes, memoryShares, sharedRegionBytes } from '../../config/memoryLimit.ts';
import { memoryLimitBytes } from './containerMemory.ts';

/** The most free buffers that are kept for later batches and frames. */
const FREE_BYTES_MAX = 32 * MIB;
const CHECK_INTERVAL_MS = 2;
/**
 * Above this share of the limit, garbage is collected whenever buffers have grown by the second.
 */
const TIGHT_SHARE = 0.7;
const GARBAGE_SHARE = 1 / 32;

/** The heap that the limits of the metadata follow. */
export function heapBytes(): number {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  return lastingHeapBytes(v8.getHeapStatistics().heap_size_limit, memoryLimitBytes(), options);
}

/** One pool for all connections and segments of a node. */
export function nodeBuffers(settings: NodeSettings): BufferPool {
  const limitBytes = memoryLimitBytes();
  const region = settings.ioThreads === 0 ? null : new SharedRegion(sharedRegionBytes(settings));
  if (limitBytes === Infinity) return new BufferPool({ maxFreeBytes: FREE_BYTES_MAX, region });
  return new LimitedPool(limitBytes, region);
}

/** V8 lets dead buffers pile up beyond a small limit. All traffic passes here, so this checks. */
class LimitedPool extends BufferPool {
  readonly #limitBytes: number;
  readonly #collect: () => void;
  #checkedMs = 0;
  /** The least that buffers have taken since the last forced collection. */
  #leastBytes = 0;

  constructor(limitBytes: number, region: SharedRegion | null) {
    super({ maxFreeBytes: Math.min(FREE_BYTES_MAX, memoryShares(limitBytes).queueBytes), region });
    this.#limitBytes = limitBytes;
    v8.setFlagsFromString('--expose-gc');
    this.#collect = vm.runInNewContext('gc') as () => void;
  }

  override take(sizeBytes: number, isShared?: boolean): Uint8Array {
    this.#check();
    return super.take(sizeBytes, isShared);
  }

  override takeBriefly(sizeBytes: number): Uint8Array {
    this.#check();
    return super.takeBriefly(sizeBytes);
  }

  #check(): void {
    if (performance.now() - this.#checkedMs >= CHECK_INTERVAL_MS) {
      if (process.memoryUsage.rss() > TIGHT_SHARE * this.#limitBytes) this.#collectIfGrown();
      this.#checkedMs = performance.now();
    }
  }

  #collectIfGrown(): void {
    const { arrayBuffers } = process.memoryUsage();
    this.#leastBytes = Math.min(this.#leastBytes, arrayBuffers);
    if (arrayBuffers - this.#leastBytes < GARBAGE_SHARE * this.#limitBytes) return;
    this.#collect();
    this.#leastBytes = arrayBuffers; // they are freed in the background
  }
}
