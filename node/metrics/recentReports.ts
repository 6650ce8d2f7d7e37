/**
 * What clients have lately done wrong, for `walrus doctor` and the log. Clients choose the keys, so
 * both are bounded.
 */
import type { Clock } from '../../base/system/clock.ts';

/** Beyond this, the key whose last report is the oldest is forgotten. */
export const REPORTS_MAX = 20;
/** In each interval, a key is logged once, and at most `REPORTS_MAX` keys are. */
export const LOG_INTERVAL_MS = 60_000;

export class RecentReports<Report> {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #keptMs: number;
  /** The last report of each key, the oldest first. */
  readonly #reports = new Map<string, { report: Report; atMs: number }>();
  readonly #loggedKeys = new Set<string>();
  #intervalEndMs = -Infinity;

  constructor(clock: Pick<Clock, 'monotonicMs'>, keptMs: number) {
    this.#clock = clock;
    this.#keptMs = keptMs;
  }

  /** The oldest is first. */
  list(): Report[] {
    return [...this.#reports.keys()].flatMap((key) => this.get(key) ?? []);
  }

  /** @returns undefined if there is none, or it has expired. */
  get(key: string): Report | undefined {
    const found = this.#reports.get(key);
    const sinceMs = this.#clock.monotonicMs() - this.#keptMs;
    return found !== undefined && found.atMs > sinceMs ? found.report : undefined;
  }

  set(key: string, report: Report): void {
    this.#reports.delete(key);
    this.#reports.set(key, { report, atMs: this.#clock.monotonicMs() });
    const [oldest = ''] = this.#reports.keys();
    if (this.#reports.size > REPORTS_MAX) this.#reports.delete(oldest);
  }

  delete(key: string): void {
    this.#reports.delete(key);
  }

  /** Whether to log a key now. If so, it is not logged again in this interval. */
  allowsLog(key: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    const logged = this.#loggedKeys;
    if (nowMs >= this.#intervalEndMs) {
      this.#intervalEndMs = nowMs + LOG_INTERVAL_MS;
      logged.clear();
    }
    if (logged.has(key) || logged.size >= REPORTS_MAX) return false;
    logged.add(key);
    return true;
  }
}
