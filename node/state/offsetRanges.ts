/** Sets of offsets, as ranges that are in order and neither overlap nor touch. Pure. */

export interface OffsetRange {
  readonly from: number;
  readonly count: number;
}

/** Returns the set of some offsets. */
export function rangesOf(offsets: readonly number[]): OffsetRange[] {
  return unite(offsets.map((from) => ({ from, count: 1 })));
}

/** Returns the set that any ranges cover. */
export function unite(ranges: readonly OffsetRange[]): OffsetRange[] {
  const united: OffsetRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.from - b.from)) {
    const last = united.at(-1);
    if (range.count === 0) continue;
    if (last === undefined || endOf(last) < range.from) united.push(range);
    else if (endOf(last) < endOf(range))
      united[united.length - 1] = { from: last.from, count: endOf(range) - last.from };
  }
  return united;
}

/** Returns a set without the offsets of another. */
export function subtract(
  set: readonly OffsetRange[],
  removed: readonly OffsetRange[],
): OffsetRange[] {
  const rest: OffsetRange[] = [];
  let at = 0;
  for (const range of set) {
    const end = endOf(range);
    let { from } = range;
    for (let cut = removed[at]; cut !== undefined && cut.from < end; cut = removed[at]) {
      if (cut.from > from) rest.push({ from, count: cut.from - from });
      from = Math.max(from, endOf(cut));
      if (from > end) break; // the cut reaches into the next range
      at += 1;
    }
    if (from < end) rest.push(from === range.from ? range : { from, count: end - from });
  }
  return rest;
}

/** Returns the offsets of a set that are lower than `end`. */
export function below(set: readonly OffsetRange[], end: number): OffsetRange[] {
  return subtract(set, [{ from: end, count: Infinity }]);
}

/** Returns how many offsets a set has. */
export function sizeOf(set: readonly OffsetRange[]): number {
  return set.reduce((sum, { count }) => sum + count, 0);
}

function endOf({ from, count }: OffsetRange): number {
  return from + count;
}
