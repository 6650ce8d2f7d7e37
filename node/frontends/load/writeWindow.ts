/**
 * How many bytes of bulk writes a node has in progress (docs/adr/0410). A small write can find all
 * of them ahead of it at a disk or a peer, so the window shrinks while writes are slow.
 */

/** Shares of the limit. By default, the least is what TCP has in flight to a distant peer. */
const SHARE_MIN = 1 / 16;
const SHARE_MAX = 1 / 4;
const WRITE_MS_TARGET = 100;
/** For each byte answered: a window of slow writes halves it, and one of quick ones adds 1/8. */
const DECREASE = 1 / 2;
const INCREASE = 1 / 8;

export class WriteWindow {
  readonly #bytesMin: number;
  readonly #bytesMax: number;
  #sizeBytes: number;

  constructor(limitBytes: number) {
    this.#bytesMin = SHARE_MIN * limitBytes;
    this.#bytesMax = SHARE_MAX * limitBytes;
    this.#sizeBytes = this.#bytesMax;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** @param tookMs - From the arrival of the whole request, so a slow sender has no effect. */
  noteWrite(bytes: number, tookMs: number): void {
    this.#sizeBytes =
      tookMs > WRITE_MS_TARGET
        ? Math.max(this.#bytesMin, this.#sizeBytes - DECREASE * bytes)
        : Math.min(this.#bytesMax, this.#sizeBytes + INCREASE * bytes);
  }
}
