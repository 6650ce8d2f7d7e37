/**
 * Whether a segment's appends stream in and are committed without delay. While they do, a member
 * whose copy nobody reads needs few messages (docs/adr/0113).
 */

/** Appends that follow each other within this time are a stream. */
export const STREAM_GAP_MS_MAX = 10;
/** If records wait this long and no commit is made, the leader needs the spare members. */
export const COMMIT_WAIT_MS_MAX = 5;

export class AppendFlow {
  #appendedMs = -Infinity;
  #isStream = false;
  /** Since when records have been waiting for the next commit; null if none are. */
  #waitingSinceMs: number | null = null;

  /** @param mayHold - Whether these batches may be held back at all. */
  appended(nowMs: number, mayHold: boolean): void {
    this.#isStream = mayHold && nowMs - this.#appendedMs < STREAM_GAP_MS_MAX;
    this.#appendedMs = nowMs;
    if (mayHold) this.#waitingSinceMs ??= nowMs;
  }

  committed(nowMs: number, isEverything: boolean): void {
    this.#waitingSinceMs = isEverything ? null : nowMs;
  }

  /** When the flow ends unless more is appended and committed; in the past if there is none. */
  endMs(nowMs: number): number {
    if (!this.#isStream) return -Infinity;
    const overdueMs = (this.#waitingSinceMs ?? nowMs) + COMMIT_WAIT_MS_MAX;
    return Math.min(this.#appendedMs + STREAM_GAP_MS_MAX, overdueMs);
  }
}
