/** A sortable table. It renders one page at a time, so long lists stay fast. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import { whole } from '../lib/format.ts';
import type { Format } from '../lib/format.ts';
import { recall, remember, setQuery, usePlace } from '../lib/location.ts';

const PAGE_ROWS = 50;
const COLLATOR = new Intl.Collator('en', { numeric: true });

export interface Column<Row> {
  readonly title: string;
  /** Makes the column sortable, and is shown unless there is a `cell`. */
  readonly value?: (row: Row) => string | number;
  readonly cell?: (row: Row) => ReactNode;
  readonly className?: string;
  /** In place of the three above: a right-aligned number, by default a whole one. */
  readonly number?: (row: Row) => number | null | undefined;
  readonly format?: Format;
  /** Hidden on a phone. */
  readonly isMinor?: boolean;
}

/** The index of the sorted column, or -1, and its direction. */
export interface Order {
  readonly at: number;
  readonly sign: number;
}

export const UNSORTED: Order = { at: -1, sign: 1 };

/** A table's order. It is kept with the entry in the browser's history, so Back restores it. */
export function useOrder(
  columns: readonly { readonly title: string }[],
): [Order, (order: Order) => void] {
  const name = `order of ${columns.map(({ title }) => title).join()}`;
  const [order, setOrder] = useState(() => (recall(name) as Order | undefined) ?? UNSORTED);
  const change = (next: Order): void => {
    remember(name, next);
    setOrder(next);
  };
  return [order, change];
}

function expanded<Row>(column: Column<Row>): Column<Row> {
  const { title, number, format = whole, isMinor = false } = column;
  const plain =
    number === undefined
      ? column
      : {
          title,
          value: (row: Row) => number(row) ?? -1,
          cell: (row: Row) => format(number(row)),
          className: 'number',
        };
  return isMinor ? { ...plain, className: `${plain.className ?? ''} minor` } : plain;
}

export interface TableProps<Row> {
  readonly rows: readonly Row[];
  readonly columns: readonly Column<NoInfer<Row>>[];
  readonly keyOf: (row: NoInfer<Row>) => string | number;
  readonly empty?: ReactNode;
  readonly pageRows?: number;
  /** For an owner that must know the order. */
  readonly sorting?: readonly [Order, (order: Order) => void];
}

function sorted<Row>(
  rows: readonly Row[],
  value: Column<Row>['value'],
  sign: number,
): readonly Row[] {
  if (value === undefined) return rows;
  return rows.toSorted((one, other) => {
    const a = value(one);
    const b = value(other);
    return sign * (typeof a === 'number' ? a - Number(b) : COLLATOR.compare(a, String(b)));
  });
}

/** Rows keep their order until a heading is clicked. */
export function Table<Row>({
  rows,
  columns: given,
  keyOf,
  empty,
  pageRows = PAGE_ROWS,
  sorting,
}: TableProps<Row>): ReactNode {
  const own = useOrder(given);
  const [order, setOrder] = sorting ?? own;
  const [skip, setSkip] = useState(0);
  if (rows.length === 0) return empty;
  const columns = given.map(expanded);
  const start = skip < rows.length ? skip : 0;
  const shown = sorted(rows, columns[order.at]?.value, order.sign).slice(start, start + pageRows);
  const sortBy = (at: number): void => {
    const first = columns[at]?.className?.includes('number') === true ? -1 : 1;
    setOrder({ at, sign: at === order.at ? -order.sign : first });
    setSkip(0);
  };
  const direction = order.sign > 0 ? 'ascending' : 'descending';
  return (
    <div className="table">
      <table>
        <thead>
          <tr>
            {columns.map(({ title, value, className }, at) => (
              <th
                key={title}
                className={className}
                aria-sort={at === order.at ? direction : undefined}
              >
                {value === undefined ? (
                  title
                ) : (
                  <button type="button" onClick={() => sortBy(at)}>
                    {title}
                  </button>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, value, cell = value, className }) => (
                <td key={title} className={className}>
                  {cell?.(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <Pager skip={start} step={pageRows} total={rows.length} onChange={setSkip} />
    </div>
  );
}

/** Moves through a list that is longer than one step. */
export function Pager({
  skip,
  step,
  total,
  onChange,
}: {
  skip: number;
  step: number;
  total: number;
  onChange: (skip: number) => void;
}): ReactNode {
  if (total <= step && skip === 0) return null;
  return (
    <div className="pager">
      {whole(skip + 1)}–{whole(Math.min(skip + step, total))} of {whole(total)}
      <button
        type="button"
        disabled={skip === 0}
        onClick={() => onChange(Math.max(0, skip - step))}
      >
        Previous
      </button>
      <button type="button" disabled={skip + step >= total} onClick={() => onChange(skip + step)}>
        Next
      </button>
    </div>
  );
}

/** Edits the URL's parameter `filter`. */
export function Filter({ label }: { label: string }): ReactNode {
  const { filter = '' } = usePlace().query;
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={filter}
      onChange={({ target }) => setQuery({ filter: target.value, skip: '' })}
    />
  );
}

/** Returns a test of whether a text passes that filter. */
export function useFilter(): (text: string) => boolean {
  const { filter = '' } = usePlace().query;
  return (text) => text.toLowerCase().includes(filter.trim().toLowerCase());
}
