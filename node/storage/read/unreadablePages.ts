/** The pages that the thread pool could not read, until they are written or read after all. */
import type { WalrusError } from '../../../base/errors.ts';
import { PAGE_BYTES } from '../../../base/system/disk.ts';

/** The oldest ones are forgotten beyond this: twice the pages of a full queue of loads. */
const PAGES_MAX = 8192;

export class UnreadablePages {
  readonly #errors = new Map<number, WalrusError>();

  add(address: number, error: WalrusError): void {
    this.#errors.set(Math.floor(address / PAGE_BYTES), error);
    const [oldest] = this.#errors.keys();
    if (oldest !== undefined && this.#errors.size > PAGES_MAX) this.#errors.delete(oldest);
  }

  forget(address: number, end: number): void {
    if (this.#errors.size === 0) return;
    for (let page = Math.floor(address / PAGE_BYTES); page * PAGE_BYTES < end; page += 1)
      this.#errors.delete(page);
  }

  /** The error of the first unreadable page in a range. */
  find(address: number, end: number): WalrusError | null {
    if (this.#errors.size === 0) return null;
    for (let page = Math.floor(address / PAGE_BYTES); page * PAGE_BYTES < end; page += 1) {
      const error = this.#errors.get(page);
      if (error !== undefined) return error;
    }
    return null;
  }
}
