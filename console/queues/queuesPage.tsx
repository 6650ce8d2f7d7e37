/** The list of queues. */
import type { ReactNode } from 'react';
import type { HttpQueues } from '../../protocol/http/queues.ts';
import { withQuery } from '../lib/api.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import { Empty, Header, Loaded } from '../ui/layout.tsx';
import { Filter, Pager, Table } from '../ui/table.tsx';
import { BACKLOG_COLUMNS } from './backlogColumns.ts';

/** As many as the API returns at once. */
const PAGE_ROWS = 100;

/** The node filters and pages, because it measures the backlog of each queue that it lists. */
export function QueuesPage(): ReactNode {
  const { filter, skip } = usePlace().query;
  const empty =
    filter === undefined ? (
      <Empty title="No queues yet">
        A queue appears with its first worker: <code>client.queue()</code>, HTTP or a Kafka share
        consumer.
      </Empty>
    ) : (
      <Empty title="No queue matches the filter" />
    );
  return (
    <>
      <Header title="Queues">
        <Filter label="Filter queues" />
      </Header>
      <Loaded resource={useResource<HttpQueues>(withQuery('/queues', { search: filter, skip }))}>
        {({ queues, total }) => (
          <>
            <Table
              rows={queues}
              pageRows={PAGE_ROWS}
              keyOf={({ name }) => name}
              empty={empty}
              columns={[
                {
                  title: 'Name',
                  value: ({ name }) => name,
                  cell: ({ name }) => (
                    <a className="row" href={`#/queues/${encodeURIComponent(name)}`}>
                      {name}
                    </a>
                  ),
                },
                { title: 'Topics', value: ({ topics }) => topics.join(', ') },
                ...BACKLOG_COLUMNS,
              ]}
            />
            <Pager
              skip={Number(skip ?? 0)}
              step={PAGE_ROWS}
              total={total}
              onChange={(next) => setQuery({ skip: next })}
            />
          </>
        )}
      </Loaded>
    </>
  );
}
