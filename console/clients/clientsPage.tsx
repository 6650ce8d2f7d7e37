/** The connected clients of all nodes. */
import type { ReactNode } from 'react';
import type { Clients } from '../../protocol/http/clients.ts';
import { withQuery } from '../lib/api.ts';
import { age } from '../lib/format.ts';
import { usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import { Empty, Header, Loaded, Notice, Tabs } from '../ui/layout.tsx';
import { Filter, Table } from '../ui/table.tsx';
import type { Column } from '../ui/table.tsx';
import { HeaviestClients } from './heaviestClients.tsx';
import { MissingNodes } from './missingNodes.tsx';

type Client = Clients['clients'][number];

function textColumn(title: string, value: (client: Client) => string): Column<Client> {
  return {
    title,
    value,
    className: 'short',
    cell: (client) => <span title={value(client)}>{value(client) || '–'}</span>,
  };
}

const IDENTITY = [
  textColumn('User', ({ user }) => user),
  textColumn('Address', ({ address }) => address),
  textColumn('Protocol', ({ protocol }) => protocol),
  textColumn('Client id', ({ clientId }) => clientId),
  { ...textColumn('Software', ({ software }) => software), className: 'wide' },
];

/** Who is connected, and who causes the load. */
export function ClientsPage(): ReactNode {
  const [, tab = 'connected'] = usePlace().parts;
  return (
    <>
      <Header title="Clients">{tab !== 'heaviest' && <Filter label="Filter clients" />}</Header>
      <Tabs base="/clients" names={['Connected', 'Heaviest']} current={tab} />
      {tab === 'heaviest' ? <HeaviestClients /> : <ConnectedClients />}
    </>
  );
}

/** The nodes filter, because the list is bounded. */
function ConnectedClients(): ReactNode {
  const { filter } = usePlace().query;
  return (
    <Loaded resource={useResource<Clients>(withQuery('/clients', { search: filter?.trim() }))}>
      {({ clients, isTruncated, missingNodes }) => (
        <>
          <MissingNodes nodes={missingNodes} />
          {isTruncated && (
            <Notice tone="info" title="There are more clients.">
              Narrow the list with the filter.
            </Notice>
          )}
          <Table
            rows={clients}
            keyOf={(client) => JSON.stringify(IDENTITY.map(({ value }) => value?.(client)))}
            empty={<Empty title="No client matches the filter" />}
            columns={[
              ...IDENTITY,
              textColumn('Nodes', ({ nodeIds }) => nodeIds.join(', ')),
              { title: 'Connections', number: (client) => client.connections },
              { title: 'Age', number: (client) => client.connectedMs, format: age },
            ]}
          />
          <p className="muted">
            Clients state their own id and software. An HTTP client is listed for a minute after its
            last request.
          </p>
        </>
      )}
    </Loaded>
  );
}
