/** A scratch file in memory. Each call takes effect when it completes. */
import { concatBytes } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { ScratchFile } from '../../base/system/scratchFile.ts';

export class SimScratchFile implements ScratchFile {
  content = new Uint8Array(0);
  latencyMs = 1;
  isFull = false;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async write(parts: readonly Uint8Array[], position: number): Promise<void> {
    await this.#delay();
    if (this.isFull) throw new WalrusError('DISK_FULL', 'The simulated disk is full');
    const bytes = concatBytes(parts);
    const end = position + bytes.length;
    if (end > this.content.length) this.content = concatBytes([this.content, new Uint8Array(end)]);
    this.content.set(bytes, position);
  }

  async read(into: Uint8Array, position: number): Promise<void> {
    await this.#delay();
    into.set(this.content.subarray(position, position + into.length));
  }

  async clear(): Promise<void> {
    await this.#delay();
    this.content = new Uint8Array(0);
  }

  #delay(): Promise<void> {
    return new Promise((resolve) => this.#clock.setTimer(this.latencyMs, resolve));
  }
}
