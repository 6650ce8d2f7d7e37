/** Each node's load, the busiest partitions, and what the balancer has moved. */
import type { ReactNode } from 'react';
import { BALANCE_STATE_TEXTS } from '../../base/cluster/balancing.ts';
import type { Load } from '../../protocol/http/load.ts';
import { topicPath } from '../lib/api.ts';
import { coreShare, percent, time } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { Badge, Card, Empty, Header, Loaded, Notice } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import type { Column } from '../ui/table.tsx';

interface Partition {
  readonly topic: string;
  readonly partition: number;
}

function formatPartition({ topic, partition }: Partition): string {
  return `${topic}/${partition}`;
}

const PARTITION: Column<Partition> = {
  title: 'Partition',
  value: formatPartition,
  cell: (row) => (
    <a className="row" href={`#${topicPath(row.topic)}`}>
      {formatPartition(row)}
    </a>
  ),
};

const NODE_COLUMNS: readonly Column<Load['nodes'][number]>[] = [
  { title: 'Node', value: (node) => node.nodeId },
  { title: 'Load', number: (node) => node.millicores, format: coreShare },
  { title: 'As leader', number: (node) => node.leaderMillicores, format: coreShare },
  { title: 'As follower', number: (node) => node.followerMillicores, format: coreShare },
  { title: 'Readers', number: (node) => node.readerMillicores, format: coreShare },
  { title: 'Forwarding', number: (node) => node.forwardingMillicores, format: coreShare },
  { title: 'Event loop, measured', number: (node) => node.busyPercent, format: percent },
];

const PARTITION_COLUMNS: readonly Column<Load['partitions'][number]>[] = [
  PARTITION,
  { title: 'Replicas, leader first', value: (row) => row.replicas.join(', ') },
  { title: 'Load on the leader', number: (row) => row.millicores, format: coreShare },
  {
    title: 'Problem',
    cell: (row) => row.isTooBusy && <Badge tone="warning">Too busy for one node</Badge>,
  },
];

const MOVE_COLUMNS: readonly Column<Load['moves'][number]>[] = [
  { title: 'Time', value: (move) => time(move.atMs) },
  PARTITION,
  { title: 'From', value: (move) => move.from.join(', ') },
  { title: 'To', value: (move) => move.to.join(', ') },
  { title: 'Reason', value: (move) => move.detail, className: 'prose' },
];

/** Shows the metadata leader's view. */
export function LoadPage(): ReactNode {
  return (
    <>
      <Header title="Load" />
      <Loaded resource={useResource<Load>('/load')}>
        {({ state, nodes, partitions, moves }) => (
          <>
            <Notice tone={state === 'Budget' ? 'warning' : 'info'} title="Balancing:">
              {BALANCE_STATE_TEXTS[state]}.
            </Notice>
            <Card title="Nodes" aside="Estimated share of one core">
              <Table
                rows={nodes}
                keyOf={({ nodeId }) => nodeId}
                empty={<Empty title="No node has reported its load yet" />}
                columns={NODE_COLUMNS}
              />
            </Card>
            <Card title="Busiest partitions">
              <Table
                rows={partitions}
                keyOf={formatPartition}
                empty={<Empty title="No partition has lasting traffic" />}
                columns={PARTITION_COLUMNS}
              />
            </Card>
            <Card title="Moves">
              <Table
                rows={moves}
                keyOf={(move) => `${move.atMs} ${formatPartition(move)}`}
                empty={<Empty title="No moves under this metadata leader" />}
                columns={MOVE_COLUMNS}
              />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}
