/** The list of consumer groups. */
import type { ReactNode } from 'react';
import type { Groups } from '../../protocol/http/groups.ts';
import { withQuery } from '../lib/api.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import { Badge, Empty, Header, Loaded } from '../ui/layout.tsx';
import { Filter, Pager, Table } from '../ui/table.tsx';

/** As many as the API returns at once. */
const PAGE_ROWS = 100;

/** The node filters and pages, because it measures the lag of each group that it lists. */
export function GroupsPage(): ReactNode {
  const { filter, skip } = usePlace().query;
  const empty =
    filter === undefined ? (
      <Empty title="No groups yet">
        A group appears once a consumer joins it or commits an offset. Try{' '}
        <code>walrus consume TOPIC --group NAME</code>.
      </Empty>
    ) : (
      <Empty title="No group matches the filter" />
    );
  return (
    <>
      <Header title="Groups">
        <Filter label="Filter groups" />
      </Header>
      <Loaded resource={useResource<Groups>(withQuery('/groups', { search: filter, skip }))}>
        {({ groups, total }) => (
          <>
            <Table
              rows={groups}
              pageRows={PAGE_ROWS}
              keyOf={({ name }) => name}
              empty={empty}
              columns={[
                {
                  title: 'Name',
                  value: ({ name }) => name,
                  cell: ({ name }) => (
                    <a className="row" href={`#/groups/${encodeURIComponent(name)}`}>
                      {name}
                    </a>
                  ),
                },
                { title: 'State', cell: State },
                { title: 'Topics', value: ({ topics }) => topics.join(', ') },
                { title: 'Members', number: (group) => group.memberCount },
                { title: 'Lag', number: (group) => group.lag },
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

function State({ memberCount, lag }: Groups['groups'][number]): ReactNode {
  if (memberCount === null) return <Badge>unknown</Badge>;
  return memberCount > 0 ? (
    <Badge tone="good">active</Badge>
  ) : (
    <Badge tone={lag === 0 ? 'plain' : 'warning'}>no members</Badge>
  );
}
