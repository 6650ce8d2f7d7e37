/**
 * How many bytes of bulk writes a node has in progress (docs/adr/0410). A small write can find all
 * of them ahead of it at a disk or a peer, so the window shrinks while they form a queue.
 *
 * A slow disk or a distant peer delays writes too, but needs a large window. As in TCP Vegas, the
 * lowest recent latency is the baseline, and only a delay beyond it counts as a queue. While no
 * client of the cluster makes small writes, a longer queue hurts nobody, and keeps the disks busy.
 *
 * A queue that never empties would become part of the baseline. So, as in BBR, a short probe nearly
 * closes the window, and measures again. Nodes fill each other's queues, so they all probe at the
 * same wall time. If their clocks differ, the windows are larger than they need to be.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { MIB } from '../../../base/units.ts';

/** The delay that the window may add to a small write. */
const QUEUE_MS_MAX = 60;
/** The same if there are only bulk writes. It leaves them far from any timeout. */
const BULK_QUEUE_MS_MAX = 1000;
/** A window of very late writes halves it, and one of very early writes adds half. */
const CHANGE_MAX = 1 / 2;
/** Latency is averaged over a typical bulk request, so that a small rejected one is no baseline. */
const SAMPLE_BYTES_MAX = MIB;
/** The smallest window has a request at each stage: arriving, replicating, waiting and syncing. */
const STAGE_COUNT = 4;
const PROBE_INTERVAL_MS = 10_000;
/** A process is slow at first, so its first probes come sooner. Each doubles the interval. */
const FIRST_INTERVAL_MS = PROBE_INTERVAL_MS / 4;
/** The queue empties within one latency. Writes that begin in the remaining time meet none. */
const LATENCIES_PER_PROBE = 1.5;
const PROBE_MS_MAX = PROBE_INTERVAL_MS / 4;

type Time = Pick<Clock, 'monotonicMs' | 'wallMs'>;

export class WriteWindow {
  readonly #clock: Time;
  readonly #hasSmallWriters: () => boolean;
  readonly #sampleBytes: number;
  readonly #bytesMin: number;
  readonly #bytesMax: number;
  #sizeBytes: number;
  /** The sample in progress: its bytes, and the sum of their latencies. */
  #sample = { bytes: 0, totalMs: 0 };
  /** The lowest sample since the last probe began. */
  #baselineMs = Infinity;
  #probeEndMs = -Infinity;
  #intervalMs = FIRST_INTERVAL_MS;
  #lastSampleWallMs: number | null = null;

  /** @param limitBytes - The node's memory for requests. Half is left to other requests. */
  constructor(limitBytes: number, clock: Time, hasSmallWriters: () => boolean) {
    assert(limitBytes > 0, 'A node has memory for requests');
    this.#clock = clock;
    this.#hasSmallWriters = hasSmallWriters;
    this.#bytesMax = limitBytes / 2;
    this.#bytesMin = Math.min(STAGE_COUNT * SAMPLE_BYTES_MAX, this.#bytesMax / 8);
    this.#sampleBytes = this.#bytesMin / STAGE_COUNT;
    this.#sizeBytes = this.#bytesMin; // so that the first baseline includes little of a queue
  }

  get sizeBytes(): number {
    return this.#isProbing ? this.#sampleBytes : this.#sizeBytes;
  }

  get #isProbing(): boolean {
    return this.#clock.monotonicMs() < this.#probeEndMs;
  }

  get #queueMsMax(): number {
    return this.#hasSmallWriters() ? QUEUE_MS_MAX : BULK_QUEUE_MS_MAX;
  }

  /**
   * @param tookMs - From the arrival of the whole request, so a slow sender has no effect.
   * @param usedBytes - What is in progress. A window that is mostly unused has proved nothing, so
   *   it does not grow (RFC 7661).
   */
  noteWrite(bytes: number, tookMs: number, usedBytes = Infinity): void {
    const sample = this.#sample;
    sample.bytes += bytes;
    sample.totalMs += bytes * tookMs;
    if (sample.bytes < this.#sampleBytes) return;
    this.#sample = { bytes: 0, totalMs: 0 };
    const latencyMs = sample.totalMs / sample.bytes;
    this.#probeIfDue(latencyMs);
    this.#baselineMs = Math.min(this.#baselineMs, latencyMs);
    if (this.#isProbing) return;
    const growthMax = usedBytes < this.#sizeBytes / 2 ? 0 : CHANGE_MAX;
    const targetMs = this.#baselineMs + this.#queueMsMax;
    const change = clamp(1 - latencyMs / targetMs, -CHANGE_MAX, growthMax);
    this.#sizeBytes = clamp(
      this.#sizeBytes + change * sample.bytes,
      this.#bytesMin,
      this.#bytesMax,
    );
  }

  #probeIfDue(latencyMs: number): void {
    const wallMs = this.#clock.wallMs();
    const isDue = (this.#lastSampleWallMs ?? wallMs) < wallMs - (wallMs % this.#intervalMs);
    this.#lastSampleWallMs = wallMs;
    // Such quick writes are timely with any baseline.
    if (!isDue || latencyMs <= this.#queueMsMax) return;
    this.#intervalMs = Math.min(2 * this.#intervalMs, PROBE_INTERVAL_MS);
    this.#baselineMs = Infinity;
    this.#probeEndMs =
      this.#clock.monotonicMs() + Math.min(LATENCIES_PER_PROBE * latencyMs, PROBE_MS_MAX);
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}
