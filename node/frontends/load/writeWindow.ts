/**
 * How many bytes of bulk writes a node has in progress (docs/adr/0410). A small write can find all
 * of them ahead of it at a disk or a peer, so the window shrinks while they form a queue.
 *
 * A slow disk or a distant peer delays writes too, but needs a large window. As in TCP Vegas, the
 * lowest recent latency is the baseline, and only a delay beyond it counts as a queue.
 *
 * A queue that never empties would become part of the baseline. So, as in BBR, a short probe nearly
 * closes the window, and measures again. Nodes fill each other's queues, so they all probe at the
 * same wall time. If their clocks differ, the windows are larger than they need to be.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { MIB } from '../../../base/units.ts';

/** The delay that the window may add to a write. */
const QUEUE_MS_MAX = 60;
/** Even without a queue, a write waits for the sync in progress, and then for its own. */
const BASELINES_PER_WRITE = 2;
/** For each byte answered: a window of late writes halves it, and one of timely ones adds 1/8. */
const DECREASE = 1 / 2;
const INCREASE = 1 / 8;
/** Latency is averaged over a typical bulk request, so that a small rejected one is no baseline. */
const SAMPLE_BYTES_MAX = MIB;
/** The smallest window has a request at each stage: arriving, replicating, waiting and syncing. */
const STAGE_COUNT = 4;
const PROBE_INTERVAL_MS = 10_000;
/** The queue empties within one latency. Writes that begin in the remaining time meet none. */
const LATENCIES_PER_PROBE = 1.5;
const PROBE_MS_MAX = PROBE_INTERVAL_MS / 4;

type Time = Pick<Clock, 'monotonicMs' | 'wallMs'>;

export class WriteWindow {
  readonly #clock: Time;
  readonly #sampleBytes: number;
  readonly #bytesMin: number;
  readonly #bytesMax: number;
  #sizeBytes: number;
  /** The sample in progress: its bytes, and the sum of their latencies. */
  #sample = { bytes: 0, totalMs: 0 };
  /** The lowest sample since the last probe began. */
  #baselineMs = Infinity;
  #probeEndMs = -Infinity;
  /** The number of the probe interval that had the last sample. */
  #interval: number | null = null;

  /** @param limitBytes - The node's memory for requests. Half is left to other requests. */
  constructor(limitBytes: number, clock: Time) {
    assert(limitBytes > 0, 'A node has memory for requests');
    this.#clock = clock;
    this.#bytesMax = limitBytes / 2;
    this.#bytesMin = Math.min(STAGE_COUNT * SAMPLE_BYTES_MAX, this.#bytesMax / 8);
    this.#sampleBytes = this.#bytesMin / STAGE_COUNT;
    this.#sizeBytes = this.#bytesMax / 2;
  }

  get sizeBytes(): number {
    return this.#isProbing ? this.#sampleBytes : this.#sizeBytes;
  }

  get #isProbing(): boolean {
    return this.#clock.monotonicMs() < this.#probeEndMs;
  }

  /** @param tookMs - From the arrival of the whole request, so a slow sender has no effect. */
  noteWrite(bytes: number, tookMs: number): void {
    const sample = this.#sample;
    sample.bytes += bytes;
    sample.totalMs += bytes * tookMs;
    if (sample.bytes < this.#sampleBytes) return;
    this.#sample = { bytes: 0, totalMs: 0 };
    const latencyMs = sample.totalMs / sample.bytes;
    this.#probeIfDue(latencyMs);
    this.#baselineMs = Math.min(this.#baselineMs, latencyMs);
    if (this.#isProbing) return;
    this.#sizeBytes =
      latencyMs > BASELINES_PER_WRITE * this.#baselineMs + QUEUE_MS_MAX
        ? Math.max(this.#bytesMin, this.#sizeBytes - DECREASE * sample.bytes)
        : Math.min(this.#bytesMax, this.#sizeBytes + INCREASE * sample.bytes);
  }

  #probeIfDue(latencyMs: number): void {
    const interval = Math.floor(this.#clock.wallMs() / PROBE_INTERVAL_MS);
    const isDue = interval !== (this.#interval ?? interval);
    this.#interval = interval;
    // Such quick writes are timely with any baseline.
    if (!isDue || latencyMs <= QUEUE_MS_MAX) return;
    this.#baselineMs = Infinity;
    this.#probeEndMs =
      this.#clock.monotonicMs() + Math.min(LATENCIES_PER_PROBE * latencyMs, PROBE_MS_MAX);
  }
}
