/**
 * The pending ranges of a share partition, in pages. An update copies only the pages that it
 * changes, so waiting retries do not slow down other jobs. A range's first offset decides its page,
 * so equal ranges always have equal pages.
 */
import { firstWhere } from '../../base/firstWhere.ts';

const PAGE_OFFSET_COUNT = 2048;

/** Consecutive records that were handed out and are not settled. */
export interface PendingRange {
  readonly from: number;
  readonly count: number;
  /** InSession: locked, but only while its Kafka session lasts. Dead: owed a dead letter. */
  readonly state: 'Waiting' | 'Locked' | 'InSession' | 'Dead';
  readonly deliveryCount: number;
  /** The id of a lock, or how the last one ended. */
  readonly label: string;
  /** The end of the lock or the backoff, or the start of the delivery delay, in ms since 1970. */
  readonly retryAtMs: number;
  /** The hash of its one record's key, in an ordered or scheduled queue. From feature level 10. */
  readonly key?: number | undefined;
  /** Likewise: who has or last had the lock, since when, and why the last attempt failed. */
  readonly worker?: string | undefined;
  readonly sinceMs?: number | undefined;
  readonly error?: string | undefined;
}

/** How the ranges change. */
export interface RangeUpdate {
  readonly nextOffset: number;
  /** The first offset of each range to remove. */
  readonly removed: readonly number[];
  readonly added: readonly PendingRange[];
}

type Page = readonly PendingRange[];
/** In order, without overlaps. No page is empty. */
export type PendingPages = readonly Page[];

function pageNumberOf(offset: number): number {
  return Math.floor(offset / PAGE_OFFSET_COUNT);
}

function startOf(page: Page | undefined): number {
  return page?.[0]?.from ?? Infinity;
}

function endOf(page: Page | undefined): number {
  const last = page?.at(-1);
  return last === undefined ? 0 : last.from + last.count;
}

/** @param ranges - In order. */
export function toPages(ranges: readonly PendingRange[]): PendingPages {
  return [...Map.groupBy(ranges, ({ from }) => pageNumberOf(from)).values()];
}

export function countRanges(pages: PendingPages = []): number {
  return pages.reduce((sum, { length }) => sum + length, 0);
}

/** Whether ranges are in order, not empty, and between two offsets. */
export function fitBetween(ranges: Page, start: number, end: number): boolean {
  let next = start;
  for (const { from, count } of ranges) {
    if (from < next || count === 0) return false;
    next = from + count;
  }
  return next <= end;
}

/** @returns a copy with the changes; null if its ranges would overlap or pass `nextOffset`. */
export function withChanges(
  pages: PendingPages,
  { removed, added, nextOffset }: RangeUpdate,
): PendingPages | null {
  const gone = new Set(removed);
  const addedTo = Map.groupBy(added, ({ from }) => pageNumberOf(from));
  const numbers = new Set([...removed.map(pageNumberOf), ...addedTo.keys()]);
  const next = pages.slice();
  const changed: number[] = [];
  for (const number of [...numbers].sort((a, b) => a - b)) {
    const at = firstWhere(next, (page) => pageNumberOf(startOf(page)) >= number);
    const isThere = pageNumberOf(startOf(next[at])) === number;
    const page = (isThere ? (next[at] ?? []) : [])
      .filter(({ from }) => !gone.has(from))
      .concat(addedTo.get(number) ?? [])
      .sort((a, b) => a.from - b.from);
    next.splice(at, Number(isThere), ...(page.length === 0 ? [] : [page]));
    if (page.length > 0) changed.push(at);
  }
  const fits = (at: number): boolean =>
    fitBetween(next[at] ?? [], endOf(next[at - 1]), startOf(next[at + 1]));
  return changed.every(fits) && endOf(next.at(-1)) <= nextOffset ? next : null;
}

/** The range that has an offset. */
export function rangeWith(pages: PendingPages, offset: number): PendingRange | undefined {
  const page = pages[firstWhere(pages, (each) => endOf(each) > offset)] ?? [];
  const range = page[firstWhere(page, ({ from, count }) => from + count > offset)];
  return range !== undefined && range.from <= offset ? range : undefined;
}

/** The last range that meets a condition. */
export function findLastRange(
  pages: PendingPages,
  isMet: (range: PendingRange) => boolean,
): PendingRange | undefined {
  return pages.findLast((page) => page.some(isMet))?.findLast(isMet);
}

/** For a restored or promoted topic, whose jobs no worker holds. */
export function unlocked(range: PendingRange): PendingRange {
  const isLocked = range.state === 'Locked' || range.state === 'InSession';
  return isLocked ? { ...range, state: 'Waiting', label: '', retryAtMs: 0 } : range;
}
