/** Which pages a process has written or loaded. It cannot count on any others being cached. */
import { PAGE_BYTES } from '../../base/system/disk.ts';
import type { SimFile } from './simFile.ts';

export class SimPageCache {
  #pages = new WeakMap<SimFile, Set<number>>();

  add(file: SimFile, position: number, length: number): void {
    const pages = this.#pages.get(file) ?? new Set();
    this.#pages.set(file, pages);
    for (const page of pagesOf(position, length)) pages.add(page);
  }

  has(file: SimFile, position: number, length: number): boolean {
    const pages = this.#pages.get(file);
    return pagesOf(position, length).every((page) => pages?.has(page) === true);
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
