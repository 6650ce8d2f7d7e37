/**
 * Whether the link to one peer works. Probes test the connection for records, and responses to
 * reports test the one for heartbeats. A node needs both, and TCP backs off for each separately.
 * A steady stream of bytes excuses late probes and responses, because the link may merely be full.
 */
import { KIB } from '../../../base/units.ts';
import { LostTime, OUTAGE_MS_MAX, WINDOW_MS } from './lostTime.ts';
import { RoundTrips } from './roundTrips.ts';

/** So many bytes count as a probe. */
const PROGRESS_BYTES = 32 * KIB;

interface Period {
  /** The interval between samples. */
  readonly sampleMs: number;
  /** The silence or the wait that is a stall. */
  readonly stallMs: number;
}

export class LinkWatch {
  /** The disk and boot of the peer. Another process gets another watch. */
  readonly process: string;
  readonly lost = new LostTime();
  readonly roundTrips = new RoundTrips();
  /** As of the peer's last probe. */
  hasLease = true;
  /** Counted in samples, so a pause of this node is no evidence against the peer. */
  #silentMs = 0;
  /** How long a response has been awaited, also in samples; null if none is. */
  #unansweredMs: number | null = null;
  /** The time since a stall was last counted. It keeps overlapping stalls from counting twice. */
  #uncountedMs = 0;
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

  get awaitsResponse(): boolean {
    return this.#unansweredMs !== null;
  }

  noteReportSent(): void {
    this.#unansweredMs ??= 0;
  }

  /** Call it for any outcome of a report except a timeout. */
  noteResponse(): void {
    this.#unansweredMs = null;
  }

  noteProbe(hasLease: boolean): void {
    this.hasLease = hasLease;
    this.#hasProbe = true;
  }

  /** The peer is heard over another connection, so a stall is not its death. */
  noteRunning(): void {
    this.#outageMs = 0;
  }

  sample(receivedBytes: number, nowMs: number, period: Period): void {
    const isStreaming = receivedBytes - this.#receivedBytes >= PROGRESS_BYTES;
    if (this.#unansweredMs !== null)
      this.#unansweredMs = isStreaming ? 0 : this.#unansweredMs + period.sampleMs;
    if (this.#hasProbe || isStreaming) {
      this.#silentMs = 0;
      this.#outageMs = 0;
      this.#hasProbe = false;
      this.#receivedBytes = receivedBytes;
    } else {
      this.#silentMs = Math.min(this.#silentMs + period.sampleMs, WINDOW_MS);
    }
    this.#countStall(nowMs, period);
  }

  /** The whole wait for a late response counts. Silence counts only once a probe is overdue. */
  #countStall(nowMs: number, { sampleMs, stallMs }: Period): void {
    const unansweredMs = this.#unansweredMs ?? 0;
    this.#uncountedMs += sampleMs;
    if (Math.max(this.#silentMs, unansweredMs) < stallMs) return;
    const stalledMs = unansweredMs < stallMs ? sampleMs : Math.min(unansweredMs, this.#uncountedMs);
    const lostMs = Math.min(stalledMs, OUTAGE_MS_MAX - this.#outageMs);
    this.#uncountedMs = 0;
    this.#outageMs += lostMs;
    this.lost.add(lostMs, nowMs);
  }
}
