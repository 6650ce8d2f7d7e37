/** A table of a list that the node filters and returns in pages. */
import type { ReactNode } from 'react';
import { get, withQuery } from '../lib/api.ts';
import { whole } from '../lib/format.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { usePolled } from '../lib/useResource.ts';
import { Loaded, Notice } from './layout.tsx';
import { Pager, Table, UNSORTED, useOrder } from './table.tsx';
import type { TableProps } from './table.tsx';

/** Sorting loads every page, up to so many rows. */
const SORTED_ROWS_MAX = 2000;

interface PagedProps<Page, Row> extends Pick<TableProps<Row>, 'columns' | 'keyOf' | 'empty'> {
  readonly path: string;
  /** As many as the API returns at once. */
  readonly pageRows: number;
  readonly rowsOf: (page: Page) => readonly Row[];
  /** Whether the route takes the URL's filter as `search`. */
  readonly isFiltered?: boolean;
  /** What else the first page has to show. */
  readonly above?: (page: Page) => ReactNode;
}

/** Shows one page of the node's order, or sorts all pages. */
export function PagedTable<Page extends { readonly total: number }, Row>({
  path,
  rowsOf,
  isFiltered = true,
  above,
  ...table
}: PagedProps<Page, Row>): ReactNode {
  const { filter, skip: skipText } = usePlace().query;
  const sorting = useOrder(table.columns);
  const isSorted = sorting[0] !== UNSORTED;
  const skip = isSorted ? 0 : Number(skipText) || 0;
  const pathAt = (at: number): string =>
    withQuery(path, { search: isFiltered ? filter?.trim() : undefined, skip: at || undefined });
  const resource = usePolled(`${pathAt(skip)} ${isSorted}`, async (signal) => {
    const first = await get<Page>(pathAt(skip), signal);
    const rows = [...rowsOf(first)];
    const end = isSorted ? Math.min(first.total, SORTED_ROWS_MAX) : 0;
    for (let at = table.pageRows; at < end; at += table.pageRows)
      rows.push(...rowsOf(await get<Page>(pathAt(at), signal)));
    // A row may move to the next page between two requests.
    return { first, rows: [...new Map(rows.map((row) => [table.keyOf(row), row])).values()] };
  });
  return (
    <Loaded resource={resource}>
      {({ first, rows }) => (
        <>
          {above?.(first)}
          {isSorted && first.total > SORTED_ROWS_MAX && (
            <Notice
              tone="warning"
              title={`Only the first ${whole(SORTED_ROWS_MAX)} of ${whole(first.total)} are sorted.`}
            >
              {isFiltered && 'Narrow the list with the filter.'}
            </Notice>
          )}
          <Table
            {...table}
            rows={rows}
            sorting={sorting}
            empty={first.total === 0 && table.empty}
          />
          {!isSorted && (
            <Pager
              skip={skip}
              step={table.pageRows}
              total={first.total}
              onChange={(next) => setQuery({ skip: next })}
            />
          )}
        </>
      )}
    </Loaded>
  );
}
