/**
 * Whether the data from one peer flows. A probe shows that, and so does any steady stream of bytes,
 * because probes wait behind the records on a link that is merely full.
 */
import { KIB } from '../../../base/units.ts';
import { LostTime, OUTAGE_MS_MAX, WINDOW_MS } from './lostTime.ts';
import { RoundTrips } from './roundTrips.ts';

/** So many bytes count as a probe. */
const PROGRESS_BYTES = 32 * KIB;

export class LinkWatch {
  /** The disk and boot of the peer. Another process gets another watch. */
  readonly process: string;
  readonly lost = new LostTime();
  readonly roundTrips = new RoundTrips();
  /** As of the peer's last probe. */
  hasLease = true;
  /** Counted in samples, so a pause of this node is no evidence against the peer. */
  #silentMs = 0;
  /** What has counted as lost since the peer has last shown that it runs. */
  #outageMs = 0;
  /** The peer's bytes at the last progress. */
  #receivedBytes = 0;
  #hasProbe = false;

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
