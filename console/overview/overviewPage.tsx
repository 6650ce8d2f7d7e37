/** Health, traffic, nodes and replica moves. */
import { useEffect } from 'react';
import type { ReactNode } from 'react';
import type { Cluster } from '../../protocol/http/cluster.ts';
import { topicPath } from '../lib/api.ts';
import { age, byteRate, latency, plural, rate, size, sum, whole } from '../lib/format.ts';
import { useTraffic } from '../lib/history.tsx';
import { knownNodes, useIsLimited } from '../lib/session.ts';
import { useResource } from '../lib/useResource.ts';
import { Chart } from '../ui/chart.tsx';
import { Badge, Card, Header, Loaded, Notice, Stats, prose } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';

/** The first page. */
export function OverviewPage(): ReactNode {
  const resource = useResource<Cluster>('/cluster');
  useEffect(() => knownNodes.set(resource.data?.nodes ?? []), [resource.data]);
  const isDenied = resource.error?.code === 'NOT_AUTHORIZED';
  useEffect(() => {
    // Most users may not describe the cluster, and should not begin on an error page.
    if (isDenied && location.hash === '') location.replace('#/topics');
  }, [isDenied]);
  return (
    <>
      <Header title="Overview">
        {resource.data && <small>Cluster {resource.data.clusterId}</small>}
      </Header>
      <Loaded resource={resource}>
        {(cluster) => (
          <>
            {resource.error === undefined && <Findings {...cluster} />}
            <Load {...cluster} />
            <Zones {...cluster} />
            {cluster.tiering && <ObjectStore {...cluster.tiering} />}
            <Moves {...cluster} />
          </>
        )}
      </Loaded>
    </>
  );
}

function Findings({ findings, skipped }: Cluster): ReactNode {
  const isWell = findings.every(({ severity }) => severity === 'notice');
  return (
    <>
      {isWell && skipped.length === 0 && (
        <Notice tone="good" title="The cluster is healthy.">
          Nodes, disks, replicas and groups pass the checks of <code>walrus doctor</code>.
        </Notice>
      )}
      {skipped.length > 0 && (
        <Notice
          tone="info"
          title={
            isWell
              ? 'No problem was found, but some checks were skipped:'
              : 'Some checks were skipped:'
          }
        >
          {skipped.join('; ')}.
        </Notice>
      )}
      {findings.map(({ severity, what, why, command }) => (
        <Notice key={what} tone={severity === 'notice' ? 'info' : severity} title={`${what}.`}>
          {prose(why)}.<pre>{command}</pre>
        </Notice>
      ))}
    </>
  );
}

function Load({ nodes, topicCount, partitionCount }: Cluster): ReactNode {
  const { samples, sizes } = useTraffic();
  const totals = samples.at(-1)?.totals;
  const isWhole = !useIsLimited() && (sizes.size > 0 || topicCount === 0);
  return (
    <>
      <Stats
        values={{
          'Nodes up': `${nodes.filter(({ state }) => state !== 'down').length} of ${nodes.length}`,
          Topics: whole(topicCount),
          Partitions: whole(partitionCount),
          'Topics, one replica each': size(
            isWhole ? sum([...sizes.values()], (bytes) => bytes) : null,
          ),
          'Records in': rate(totals?.recordsIn),
          'Records out': rate(totals?.recordsOut),
        }}
      />
      <div className="columns">
        <Chart
          title="Throughput"
          points={samples}
          format={byteRate}
          lines={{ In: (each) => each.totals.bytesIn, Out: (each) => each.totals.bytesOut }}
        />
        <Chart
          title="Produce latency"
          points={samples}
          format={latency}
          lines={{ p50: (each) => each.p50Ms, p99: (each) => each.p99Ms }}
        />
      </div>
    </>
  );
}

function Zones({ nodes, metadataLeader }: Cluster): ReactNode {
  const zones = Map.groupBy(
    nodes.toSorted((a, b) => a.zone.localeCompare(b.zone) || a.nodeId - b.nodeId),
    ({ zone }) => zone,
  );
  const unnamed = zones.size === 1 ? 'Nodes' : 'No zone';
  return (
    <div className="columns">
      {[...zones].map(([zone, members]) => (
        <Card key={zone} title={zone === '' ? unnamed : `Zone ${zone}`}>
          <div className="columns">
            {members.map((node) => (
              <Node key={node.nodeId} node={node} isLeader={node.nodeId === metadataLeader} />
            ))}
          </div>
        </Card>
      ))}
    </div>
  );
}

function Node({
  node,
  isLeader,
}: {
  node: Cluster['nodes'][number];
  isLeader: boolean;
}): ReactNode {
  const { nodeId, state, usedBytes, freeBytes } = node;
  return (
    <article className="node" aria-label={`Node ${nodeId}`}>
      <div className="toolbar">
        <strong className="grow">Node {nodeId}</strong>
        {isLeader && <Badge tone="info">metadata leader</Badge>}
        {node.isDegraded && <Badge tone="warning">degraded</Badge>}
        <Badge tone={state === 'up' ? 'good' : state === 'down' ? 'critical' : 'warning'}>
          {state}
        </Badge>
      </div>
      <small>
        {node.clientAddress} · {node.version}
      </small>
      <span>
        Leads {plural(node.ledSegments, 'partition')}, holds {plural(node.replicas, 'replica')}
      </span>
      <progress
        aria-label="Disk usage"
        value={usedBytes ?? 0}
        max={(usedBytes ?? 0) + (freeBytes ?? 1)}
      />
      <small>
        {usedBytes === null
          ? 'Disk usage unknown'
          : `${size(usedBytes)} used, ${size(freeBytes)} free`}
      </small>
    </article>
  );
}

function ObjectStore(tiering: NonNullable<Cluster['tiering']>): ReactNode {
  const { location, oldestPendingMs, lastBackupAtMs, excludedTopicCount } = tiering;
  return (
    <Card title="Object store" aside={<small>{location}</small>}>
      <Stats
        values={{
          Remote: size(tiering.remoteBytes),
          'Local, sealed': size(tiering.localBytes),
          'Waiting for upload': size(tiering.pendingBytes),
          'Oldest not uploaded': oldestPendingMs === 0 ? 'None' : age(oldestPendingMs),
          'Last backup':
            lastBackupAtMs === null
              ? 'None'
              : `${age(Math.max(0, Date.now() - lastBackupAtMs))} ago`,
          ...(excludedTopicCount > 0 && {
            'Opted out of backups': plural(excludedTopicCount, 'topic'),
          }),
        }}
      />
    </Card>
  );
}

function Moves({ moves, moveCount }: Cluster): ReactNode {
  return (
    <Card
      title="Moves in progress"
      aside={moveCount > 0 && <small>{plural(moveCount, 'partition')}</small>}
    >
      <Table
        rows={moves}
        pageRows={10}
        keyOf={({ topic, partition }) => `${topic}/${partition}`}
        empty={<p className="muted">No replicas are moving.</p>}
        columns={[
          {
            title: 'Partition',
            cell: ({ topic, partition }) => (
              <a href={`#${topicPath(topic)}/segments?skip=${partition}`}>
                {topic}/{partition}
              </a>
            ),
          },
          { title: 'From node', cell: ({ removing }) => removing.join(', ') || '–' },
          { title: 'To node', cell: ({ adding }) => adding.join(', ') || '–' },
        ]}
      />
    </Card>
  );
}
