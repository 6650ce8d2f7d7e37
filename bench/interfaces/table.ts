/** The results as a Markdown table. */
import { table } from '../report.ts';
import { shortNumber } from '../stats.ts';

/** How many times larger the large input is. */
export const GROWTH = 10;

export interface Result {
  readonly feature: string;
  readonly unit: string;
  readonly way: string;
  /** Of the small input. */
  readonly count: number;
  readonly smallMs: number;
  readonly largeMs: number;
}

/** The embedded engine is never the best, because it has neither a network nor replicas. */
export function showTable(results: readonly Result[]): string {
  const rows = [...Map.groupBy(results, ({ feature }) => feature).values()].flatMap((some) => {
    const rivals = some.filter(({ way }) => way !== 'embedded');
    const bestMs = Math.min(...rivals.map(({ largeMs }) => largeMs));
    return some.map(({ feature, unit, way, count, smallMs, largeMs }, at) => [
      at === 0 ? `\`${feature}\`: ${count.toLocaleString('en')} × ${unit}` : '',
      way,
      shortNumber((1000 * smallMs) / count),
      shortNumber((1000 * largeMs) / (GROWTH * count)),
      rivals.length === 0 ? '' : (largeMs / bestMs).toFixed(largeMs < bestMs ? 2 : 1),
    ]);
  });
  return table(
    [
      'feature: small input',
      'interface',
      'µs each',
      `µs each, ${GROWTH} × the input`,
      'ratio to the best',
    ],
    rows,
  );
}
