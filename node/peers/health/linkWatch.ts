/**
 * Whether the data from one peer flows. A probe shows that, and so does any steady stream of bytes,
 * because probes wait behind the records on a link that is merely full.
 */
import { KIB } from '../../../base/units.ts';
import { LostTime, OUTAGE_MS_MAX, WINDOW_MS } from './lostTime.ts';

/** So many bytes count as a probe. */
const PROGRESS_BYTES = 32 * KIB;
/** A round trip that is longer than between any two regions. */
export const FAR_MS = 450;
/** A busy node answers some reports in time, so only this many late ones in a row count. */
const FAR_COUNT_MIN = 8;
/** Distance delays every report alike. The delay of an overloaded node varies by more. */
const JITTER_MS_MAX = 60;

export class LinkWatch {
  /** The disk and boot of the peer. Another process gets another watch. */
  readonly process: string;
  readonly lost = new LostTime();
  /** As of the peer's last probe. */
  hasLease = true;
  /** Counted in samples, so a pause of this node is no evidence against the peer. */
  #silentMs = 0;
  /** What has counted as lost since the peer has last shown that it runs. */
  #outageMs = 0;
  /** The peer's bytes at the last progress. */
  #receivedBytes = 0;
  #hasProbe = false;
  /** The round trips since the last one that was not late, or not steady. */
  #farCount = 0;
  #roundTripMs = 0;

  constructor(process: string) {
    this.process = process;
  }

  get silentMs(): number {
    return this.#silentMs;
  }

  noteProbe(hasLease: boolean): void {
    this.hasLease = hasLease;
    this.#hasProbe = true;
  }

  /** The peer is heard over another connection, so a stall is not its death. */
  noteRunning(): void {
    this.#outageMs = 0;
  }

  /**
   * A report was answered. It waits behind no records, so a full link does not make it late.
   * @param intervalMs - The time between two reports.
   */
  noteRoundTrip(tookMs: number, nowMs: number, intervalMs: number): void {
    this.noteRunning();
    const isSteady = Math.abs(tookMs - this.#roundTripMs) <= JITTER_MS_MAX;
    this.#roundTripMs = tookMs;
    this.#farCount = tookMs >= FAR_MS && isSteady ? this.#farCount + 1 : 0;
    if (this.#farCount >= FAR_COUNT_MIN) this.lost.add(intervalMs, nowMs);
  }

  /** @param period - The interval between samples, and the silence that is a stall. */
  sample(
    receivedBytes: number,
    nowMs: number,
    period: { readonly sampleMs: number; readonly stallMs: number },
  ): void {
    if (this.#hasProbe || receivedBytes - this.#receivedBytes >= PROGRESS_BYTES) {
      this.#silentMs = 0;
      this.#outageMs = 0;
      this.#hasProbe = false;
      this.#receivedBytes = receivedBytes;
      return;
    }
    this.#silentMs = Math.min(this.#silentMs + period.sampleMs, WINDOW_MS);
    if (this.#silentMs < period.stallMs) return;
    const lostMs = Math.min(period.sampleMs, OUTAGE_MS_MAX - this.#outageMs);
    this.#outageMs += lostMs;
    this.lost.add(lostMs, nowMs);
  }
}
