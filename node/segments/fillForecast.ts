/**
 * When a disk is full if it continues filling as in the last hours. Bursts, deletions and segments
 * that come and go are smoothed over the whole window.
 */
import { MIB } from '../../base/units.ts';

export const SAMPLE_MS = 5 * 60_000;
/** Six hours. */
export const SAMPLE_COUNT_MAX = 72;
/** Less growth than this within the window is noise. */
const GROWTH_BYTES_MIN = 16 * MIB;

interface Sample {
  readonly atMs: number;
  readonly roomBytes: number;
}

export class FillForecast {
  readonly #samples: Sample[] = [];

  /** Takes what the disk has room for now; may be called at any rate. */
  note(atMs: number, roomBytes: number): void {
    const last = this.#samples.at(-1);
    if (last !== undefined && atMs - last.atMs < SAMPLE_MS) return;
    this.#samples.push({ atMs, roomBytes });
    if (this.#samples.length > SAMPLE_COUNT_MAX) this.#samples.shift();
  }

  /** null: it does not fill, or has not been watched for long enough. */
  secondsUntilFull(): number | null {
    const first = this.#samples[0];
    const last = this.#samples.at(-1);
    if (first === undefined || last === undefined || first === last) return null;
    const filledBytes = first.roomBytes - last.roomBytes;
    if (filledBytes < GROWTH_BYTES_MIN) return null;
    const filledSeconds = (last.atMs - first.atMs) / 1000;
    return Math.round((last.roomBytes / filledBytes) * filledSeconds);
  }
}
