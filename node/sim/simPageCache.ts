/** Which pages a process has written or loaded. It cannot count on any others being cached. */
import type { Clock } from '../../base/system/clock.ts';
import { PAGE_BYTES } from '../../base/system/disk.ts';
import type { SimFile } from './simFile.ts';

/** The kernel admits to a page only for this long, so that readers often need a load. */
const ADMITTED_MS = 3000;

export class SimPageCache {
  readonly #clock: Clock;
  /** When each page was added. */
  #pages = new WeakMap<SimFile, Map<number, number>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(file: SimFile, position: number, length: number): void {
    const pages = this.#pages.getOrInsertComputed(file, () => new Map());
    for (const page of pagesOf(position, length)) pages.set(page, this.#clock.monotonicMs());
  }

  has(file: SimFile, position: number, length: number): boolean {
    const pages = this.#pages.get(file);
    return pagesOf(position, length).every((page) => pages?.has(page) === true);
  }

  /** Whether a read that may not wait gets these bytes. */
  admits(file: SimFile, position: number, length: number): boolean {
    const pages = this.#pages.get(file);
    const sinceMs = this.#clock.monotonicMs() - ADMITTED_MS;
    return pagesOf(position, length).every((page) => (pages?.get(page) ?? -Infinity) > sinceMs);
  }

  clear(): void {
    this.#pages = new WeakMap();
  }
}

function pagesOf(position: number, length: number): number[] {
  const pages: number[] = [];
  const end = length > 0 ? position + length : 0;
  for (let page = Math.floor(position / PAGE_BYTES); page * PAGE_BYTES < end; page += 1)
    pages.push(page);
  return pages;
}
