/**
 * How long the sources of topics have had no writes. A producer that pauses looks like one that has
 * stopped, so a promotion waits for longer than such a pause.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { SourceTopic } from '../source.ts';
import type { Ends } from '../worker/sides.ts';

/** Kafka's producers retry a batch for this long, by default. */
const SILENCE_MS_DEFAULT = 120_000;

export interface SilenceOptions {
  readonly silenceMs?: number | undefined;
  /**
   * Reads the wall time of a topic's last record; null if it is unknown. Without it, a silence
   * begins when the topic is first observed.
   */
  readonly lastRecordMs?: (topic: SourceTopic, ends: Ends) => Promise<number | null>;
}

interface Seen {
  readonly ends: Ends;
  /** On the monotonic clock. */
  sinceMs: number;
  /** False once that was tried, or a write was observed: a producer can choose its timestamps. */
  mayBeBackdated: boolean;
}

export class SourceSilence {
  readonly silenceMs: number;
  readonly #clock: Clock;
  readonly #lastRecordMs: SilenceOptions['lastRecordMs'];
  /** By topic. */
  readonly #seen = new Map<string, Seen>();

  constructor(clock: Clock, { silenceMs = SILENCE_MS_DEFAULT, lastRecordMs }: SilenceOptions) {
    this.#clock = clock;
    this.silenceMs = silenceMs;
    this.#lastRecordMs = lastRecordMs;
  }

  /** Notes where a topic ended at a monotonic time. */
  observe(topic: string, ends: Ends, atMs: number): void {
    const before = this.#seen.get(topic);
    if (JSON.stringify(before?.ends) === JSON.stringify(ends)) return;
    this.#seen.set(topic, { ends, sinceMs: atMs, mayBeBackdated: before === undefined });
  }

  /** Returns how much longer the ends that were last observed must stay the same. */
  async remainingMs(topic: SourceTopic): Promise<number> {
    const seen = this.#seen.get(topic.name);
    if (seen === undefined) return this.silenceMs;
    if (seen.mayBeBackdated) await this.#backdate(topic, seen);
    return Math.max(0, seen.sinceMs + this.silenceMs - this.#clock.monotonicMs());
  }

  async #backdate(topic: SourceTopic, seen: Seen): Promise<void> {
    const writtenMs = (await this.#lastRecordMs?.(topic, seen.ends)) ?? null;
    seen.mayBeBackdated = false;
    if (writtenMs === null) return;
    const ageMs = this.#clock.wallMs() - writtenMs;
    // A timestamp in the future delays nothing.
    seen.sinceMs = Math.min(seen.sinceMs, this.#clock.monotonicMs() - ageMs);
  }

  keepOnly(topics: readonly string[]): void {
    const kept = new Set(topics);
    for (const topic of this.#seen.keys()) if (!kept.has(topic)) this.#seen.delete(topic);
  }
}
