/** The list of consumer groups. */
import type { ReactNode } from 'react';
import type { Groups } from '../../protocol/http/groups.ts';
import { Badge, None, Header } from '../ui/layout.tsx';
import { PagedTable } from '../ui/pagedTable.tsx';
import { Filter } from '../ui/table.tsx';

/** As many as the API returns at once. */
const PAGE_ROWS = 100;

/** The node filters and pages, because it measures the lag of each group that it lists. */
export function GroupsPage(): ReactNode {
  return (
    <>
      <Header title="Groups">
        <Filter label="Filter groups" />
      </Header>
      <PagedTable
        path="/groups"
        empty={
          <None things="groups">
            A group appears once a consumer joins it or commits an offset. Try{' '}
            <code>walrus consume TOPIC --group NAME</code>.
          </None>
        }
        pageRows={PAGE_ROWS}
        rowsOf={(page: Groups) => page.groups}
        keyOf={({ name }) => name}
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
          { title: 'Lag', number: (group) => (group.redrives === undefined ? group.lag : null) },
        ]}
      />
    </>
  );
}

function State({ memberCount, lag, redrives }: Groups['groups'][number]): ReactNode {
  if (redrives !== undefined) return <Badge tone="info">tracks dead letters</Badge>;
  if (memberCount === null) return <Badge>unknown</Badge>;
  return memberCount > 0 ? (
    <Badge tone="good">active</Badge>
  ) : (
    <Badge tone={lag === 0 ? 'plain' : 'warning'}>no members</Badge>
  );
}
