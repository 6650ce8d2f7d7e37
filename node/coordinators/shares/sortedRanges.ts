/** Ranges in order of their offsets. A change moves only one page of them. Pure. */
import { assert } from '../../../base/assert.ts';
import { firstWhere } from '../../../base/firstWhere.ts';
import type { OffsetRange } from '../../state/offsetRanges.ts';

const PAGE_LENGTH_MAX = 256;

export class SortedRanges<Range extends OffsetRange> {
  /** None is empty. */
  readonly #pages: Range[][] = [];

  get isEmpty(): boolean {
    return this.#pages.length === 0;
  }

  /** The first range that ends after an offset. */
  firstAfter(offset: number): Range | undefined {
    const page = this.#pages[this.#pageAfter(offset)];
    return page?.[positionAfter(page, offset)];
  }

  /** The ranges that overlap `from` to `to`, which is exclusive. */
  overlapping(from: number, to: number): Range[] {
    const found: Range[] = [];
    for (let pageAt = this.#pageAfter(from); pageAt < this.#pages.length; pageAt += 1) {
      const page = this.#pages[pageAt] as Range[];
      for (let at = positionAfter(page, from); at < page.length; at += 1) {
        const range = page[at] as Range;
        if (range.from >= to) return found;
        found.push(range);
      }
    }
    return found;
  }

  add(range: Range): void {
    assert(range.count > 0, 'A range has records');
    const pageAt = Math.min(this.#pageAfter(range.from), this.#pages.length - 1);
    const page = this.#pages[pageAt];
    if (page === undefined) {
      this.#pages.push([range]);
      return;
    }
    const at = positionAfter(page, range.from);
    assert((page[at]?.from ?? Infinity) >= range.from + range.count, 'Ranges do not overlap');
    page.splice(at, 0, range);
    if (page.length > PAGE_LENGTH_MAX)
      this.#pages.splice(pageAt + 1, 0, page.splice(PAGE_LENGTH_MAX / 2));
  }

  /** @returns whether this very range was here. */
  delete(range: Range): boolean {
    const pageAt = this.#pageAfter(range.from);
    const page = this.#pages[pageAt] ?? [];
    const at = positionAfter(page, range.from);
    if (page[at] !== range) return false;
    page.splice(at, 1);
    if (page.length === 0) this.#pages.splice(pageAt, 1);
    return true;
  }

  #pageAfter(offset: number): number {
    return firstWhere(this.#pages, (page) => endOf(page[page.length - 1] as Range) > offset);
  }
}

function positionAfter(page: readonly OffsetRange[], offset: number): number {
  return firstWhere(page, (range) => endOf(range) > offset);
}

function endOf({ from, count }: OffsetRange): number {
  return from + count;
}
