/**
 * How long a client takes to send or to read its large messages (docs/adr/0410). Memory that a
 * transfer holds cannot be taken back, so the earlier transfers decide what the next one may take.
 *
 * Time is counted in reviews, so that a pause of this process is not held against the client.
 */

/** How often the owner reviews a transfer in progress. */
export const REVIEW_MS = 250;
/** A transfer that takes longer is slow. */
export const PROMPT_MS_MAX = 2 * REVIEW_MS;
/** Without progress for longer, it is stalled. TCP retransmits five times within this. */
export const IDLE_MS_MAX = 10_000;
/** Socket buffers hide a slow link for a while, so trust grows in steps, as in TCP's slow start. */
const TRUST_FACTOR = 2;

/** One for each connection and direction. */
export class TransferPace {
  /** The largest prompt transfer since the last slow one. */
  #provenBytes = 0;
  /** The size of the last slow transfer; 0 once a similar one was prompt. */
  #slowBytes = 0;
  #slowMs = 0;
  #elapsedMs = 0;
  #idleMs = 0;
  #progress: number | null = null;

  /** How long its last slow transfer took. */
  get slowMs(): number {
    return this.#slowMs;
  }

  /** The largest transfer that is expected to be prompt. */
  get trustedBytes(): number {
    return TRUST_FACTOR * this.#provenBytes;
  }

  /** Whether the transfer in progress is slow. */
  get isSlow(): boolean {
    return this.#elapsedMs > PROMPT_MS_MAX;
  }

  get isStalled(): boolean {
    return this.#idleMs > IDLE_MS_MAX;
  }

  /** How long the transfer in progress has moved no byte. */
  get idleMs(): number {
    return this.#idleMs;
  }

  isExpectedSlow(sizeBytes: number): boolean {
    return this.#slowBytes > 0 && sizeBytes > this.trustedBytes;
  }

  /** @param progress - Any count that changes when bytes move. */
  review(sizeBytes: number, progress: number): void {
    this.#elapsedMs += REVIEW_MS;
    this.#idleMs = progress === this.#progress ? this.#idleMs + REVIEW_MS : 0;
    this.#progress = progress;
    if (!this.isSlow) return;
    this.#provenBytes = 0;
    this.#slowBytes = sizeBytes;
    this.#slowMs = this.#elapsedMs;
  }

  /** @param wasBuffered - It had time to gather in the socket, so its speed earns no trust. */
  finish(sizeBytes: number, wasBuffered = false): void {
    const { isSlow } = this;
    this.#elapsedMs = 0;
    this.#idleMs = 0;
    this.#progress = null;
    if (isSlow) return;
    if (this.#slowBytes > 0 && TRUST_FACTOR * sizeBytes >= this.#slowBytes) this.#slowBytes = 0;
    else if (!wasBuffered) this.#provenBytes = Math.max(this.#provenBytes, sizeBytes);
  }
}
