/** The progress line on a terminal. Nothing elsewhere. */
import process from 'node:process';

const INTERVAL_MS = 500;

export class ProgressLine {
  readonly #timer: NodeJS.Timeout | null;
  readonly #startMs = performance.now();
  readonly #textAt: (seconds: number) => string;

  /** @param textAt - Says how far it is after that time. */
  constructor(isQuiet: boolean, textAt: (seconds: number) => string) {
    this.#textAt = textAt;
    const isShown = !isQuiet && process.stderr.isTTY;
    this.#timer = isShown ? setInterval(() => this.#show('\r'), INTERVAL_MS) : null;
  }

  /** Shows the final state. */
  end(): void {
    if (this.#timer === null) return;
    clearInterval(this.#timer);
    this.#show('\n');
  }

  #show(end: string): void {
    const seconds = Math.max((performance.now() - this.#startMs) / 1000, 0.001);
    process.stderr.write(`\r${this.#textAt(seconds).padEnd(60)}${end}`);
  }
}
