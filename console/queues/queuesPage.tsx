/** The list of queues. */
import type { ReactNode } from 'react';
import type { HttpQueues } from '../../protocol/http/queues.ts';
import { useIsLimited } from '../lib/session.ts';
import { Badge, None, Header } from '../ui/layout.tsx';
import { PagedTable } from '../ui/pagedTable.tsx';
import { Filter } from '../ui/table.tsx';
import { BACKLOG_COLUMNS } from './backlogColumns.ts';

/** As many as the API returns at once. */
const PAGE_ROWS = 100;

type Row = HttpQueues['queues'][number];

/** The node filters and pages, because it measures the backlog of each queue that it lists. */
export function QueuesPage(): ReactNode {
  const isLimited = useIsLimited();
  const isHidden = ({ topics }: Row): boolean => isLimited && topics.length === 0;
  return (
    <>
      <Header title="Queues">
        <Filter label="Filter queues" />
      </Header>
      <PagedTable
        path="/queues"
        empty={
          <None things="queues">
            A queue appears with its first worker: <code>client.queue()</code>, HTTP or a Kafka
            share consumer.
          </None>
        }
        pageRows={PAGE_ROWS}
        rowsOf={(page: HttpQueues) => page.queues}
        keyOf={({ name }) => name}
        columns={[
          {
            title: 'Name',
            value: ({ name }) => name,
            cell: ({ name, isPaused = false }) => (
              <>
                <a className="row" href={`#/queues/${encodeURIComponent(name)}`}>
                  {name}
                </a>{' '}
                {isPaused && <Badge tone="warning">paused</Badge>}
              </>
            ),
          },
          { title: 'Mode', value: ({ mode = '–' }) => mode, isMinor: true },
          { title: 'Topics', value: ({ topics }) => topics.join(', ') },
          ...BACKLOG_COLUMNS.map((column) => ({
            ...column,
            number: (queue: Row) => (isHidden(queue) ? null : column.number(queue)),
          })),
          { title: 'Dead letters', number: ({ deadLetters }) => deadLetters },
        ]}
      />
    </>
  );
}
