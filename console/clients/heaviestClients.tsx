/** The clients that have lately used a node most. */
import type { ReactNode } from 'react';
import { sumByClient } from '../../base/cluster/clientTotals.ts';
import type { HeaviestClients as Heaviest } from '../../protocol/http/clients.ts';
import { byteRate, rate } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { Empty, Loaded } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import { MissingNodes } from './missingNodes.tsx';

/** One row for each client, over all nodes. */
export function HeaviestClients(): ReactNode {
  return (
    <Loaded resource={useResource<Heaviest>('/clients/top')}>
      {({ clients, missingNodes }) => (
        <>
          <MissingNodes nodes={missingNodes} />
          <p className="muted">
            Sorted by load over the last ten seconds: bytes produced and consumed, plus a fixed cost
            for each request.
          </p>
          <Table
            rows={sumByClient(clients)}
            keyOf={(each) => JSON.stringify([each.user, each.clientId, each.address])}
            empty={<Empty title="No client was active in the last ten seconds" />}
            columns={[
              { title: 'User', value: (each) => each.user, className: 'short' },
              { title: 'Client id', value: (each) => each.clientId || '–', className: 'short' },
              { title: 'Address', value: (each) => each.address, className: 'short' },
              { title: 'Nodes', value: (each) => each.nodeIds.join(', '), isMinor: true },
              { title: 'Produce', number: (each) => each.produceBytesPerSecond, format: byteRate },
              { title: 'Consume', number: (each) => each.consumeBytesPerSecond, format: byteRate },
              { title: 'Requests', number: (each) => each.requestsPerSecond, format: rate },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}
