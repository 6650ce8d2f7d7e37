/** Walrus / Overview: is the cluster well, what goes through it, how fast, and what is refused. */
import { BALANCING_ROW } from './balancingRow.ts';
import { REQUEST_PANELS } from './requestPanels.ts';
import { GOOD_AT_ZERO, PLAIN, graph, quantiles, stat, table, thresholds } from './panel.ts';
import type { Dashboard, Row } from './panel.ts';
import { segmentsToCopy, segmentsWithoutQuorum } from './segmentPanels.ts';
import { clusterVariables, ofCluster, rate } from './selectors.ts';

const health: Row = {
  title: 'Health',
  panels: [
    stat({
      title: 'Metadata leader',
      description:
        'Whether any node knows a metadata leader. Without one, topics cannot be created, segments cannot be closed, and leaders cannot be replaced.',
      unit: 'none',
      width: 3,
      queries: [{ expr: `max(${ofCluster('walrus_raft_has_leader')})`, legend: '' }],
      mappings: { '0': { text: 'NONE', color: 'red' }, '1': { text: 'yes', color: 'green' } },
    }),
    stat({
      title: 'Nodes up',
      description:
        'Nodes that the metadata leader hears from, without those that are being drained.',
      unit: 'none',
      width: 3,
      queries: [{ expr: `max(${ofCluster('walrus_cluster_nodes', 'state="up"')})`, legend: '' }],
      thresholds: PLAIN,
    }),
    stat({
      title: 'Nodes down',
      description: 'Nodes that the metadata leader has not heard from in time.',
      unit: 'none',
      width: 3,
      queries: [{ expr: `max(${ofCluster('walrus_cluster_nodes', 'state="down"')})`, legend: '' }],
      thresholds: GOOD_AT_ZERO,
    }),
    segmentsWithoutQuorum(3),
    segmentsToCopy(3),
    stat({
      title: 'Failed disks',
      description: 'Nodes whose disk accepts no more writes.',
      unit: 'none',
      width: 3,
      queries: [{ expr: `sum(${ofCluster('walrus_disk_read_only')})`, legend: '' }],
      thresholds: GOOD_AT_ZERO,
    }),
    stat({
      title: 'Fullest disk',
      description: 'The used share of the fullest disk.',
      unit: 'percentunit',
      width: 3,
      queries: [
        {
          expr: `max(${ofCluster('walrus_disk_used_bytes')} / (${ofCluster('walrus_disk_allocated_bytes')} + ${ofCluster('walrus_disk_free_bytes')}))`,
          legend: '',
        },
      ],
      thresholds: thresholds(0.85, 0.95),
    }),
    stat({
      title: 'Topics',
      description: 'Topics of the cluster.',
      unit: 'short',
      width: 3,
      queries: [{ expr: `max(${ofCluster('walrus_topics')})`, legend: '' }],
      thresholds: PLAIN,
    }),
  ],
};

const traffic: Row = {
  title: 'Traffic',
  panels: [
    graph({
      title: 'Records',
      description: 'Records acknowledged to producers, and records sent to consumers.',
      unit: 'cps',
      width: 12,
      queries: [
        { expr: `sum(${rate(ofCluster('walrus_appended_records_total'))})`, legend: 'written' },
        { expr: `sum(${rate(ofCluster('walrus_read_records_total'))})`, legend: 'read' },
      ],
    }),
    graph({
      title: 'Bytes',
      description: 'Size of the batches that hold these records.',
      unit: 'Bps',
      width: 12,
      queries: [
        { expr: `sum(${rate(ofCluster('walrus_appended_bytes_total'))})`, legend: 'written' },
        { expr: `sum(${rate(ofCluster('walrus_read_bytes_total'))})`, legend: 'read' },
      ],
    }),
    graph({
      title: 'Requests',
      description: 'Requests completed, by protocol.',
      unit: 'reqps',
      width: 8,
      queries: [
        {
          expr: `sum by (protocol) (${rate(ofCluster('walrus_request_seconds_count'))})`,
          legend: '{{protocol}}',
        },
      ],
    }),
    graph({
      title: 'Connections',
      description: 'Open client connections, by node. They should be spread evenly.',
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: `sum by (pod) (${ofCluster('walrus_connections', 'protocol=~"text|binary|kafka"')})`,
          legend: '{{pod}}',
        },
      ],
    }),
    graph({
      title: 'Segments led',
      description:
        'Open segments that each node leads. Writes go there. The numbers are about equal, unless a node is being drained or has just come back.',
      unit: 'short',
      width: 8,
      isStacked: true,
      queries: [{ expr: `sum by (pod) (${ofCluster('walrus_led_segments')})`, legend: '{{pod}}' }],
    }),
  ],
};

const latency: Row = {
  title: 'Latency',
  panels: [
    graph({
      title: 'Durable acknowledgement',
      description:
        'The time from when the leader accepts a batch until enough disks have stored it. The alert fires when the 99th percentile is above 0.5 s.',
      unit: 's',
      width: 8,
      queries: quantiles(ofCluster('walrus_commit_seconds_bucket'), ['p50', 'p99', 'p99.9']),
      thresholds: thresholds(0.25, 0.5),
    }),
    graph({
      title: 'Requests, p99',
      description:
        'Request latency, by protocol. It includes the time that consumers wait for new records.',
      unit: 's',
      width: 8,
      queries: quantiles(ofCluster('walrus_request_seconds_bucket'), ['p99'], ['protocol']),
    }),
    graph({
      title: 'fdatasync, p99',
      description:
        'The time of one fdatasync for a group of appends, by node. A slow disk slows down every quorum that needs it.',
      unit: 's',
      width: 8,
      queries: quantiles(ofCluster('walrus_sync_seconds_bucket'), ['p99'], ['pod']),
      thresholds: thresholds(0.1, 0.25),
    }),
    ...REQUEST_PANELS,
  ],
};

const groups: Row = {
  title: 'Groups',
  panels: [
    graph({
      title: 'Consumer lag',
      description: 'Records that the ten groups furthest behind have not read yet.',
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: `topk(10, sum by (group) (${ofCluster('walrus_group_lag_records')}))`,
          legend: '{{group}}',
        },
      ],
    }),
    graph({
      title: 'Consumer lag in time',
      description:
        'How long the oldest unread record of a group has been in the log, for the ten groups with the oldest ones.',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: `topk(10, max by (group) (${ofCluster('walrus_group_lag_seconds')}))`,
          legend: '{{group}}',
        },
      ],
    }),
    graph({
      title: 'Stalled groups',
      description:
        'How long a group has had records to read while its committed offset did not advance. The alert fires at 15 minutes.',
      unit: 's',
      width: 8,
      queries: [
        {
          expr: `topk(10, max by (group, topic) (${ofCluster('walrus_group_stalled_seconds')}))`,
          legend: '{{group}}, {{topic}}',
        },
      ],
      thresholds: thresholds(300, 900),
    }),
    graph({
      title: 'Queue backlog',
      description: 'Unfinished records of the ten longest queues.',
      unit: 'short',
      width: 12,
      queries: [
        {
          expr: `topk(10, sum by (group) (${ofCluster('walrus_queue_backlog_records')}))`,
          legend: '{{group}}',
        },
      ],
    }),
    graph({
      title: 'Oldest job',
      description:
        'The age of the oldest unfinished record, for the ten queues with the oldest ones.',
      unit: 's',
      width: 12,
      queries: [
        {
          expr: `topk(10, max by (group) (${ofCluster('walrus_queue_oldest_record_age_seconds')}))`,
          legend: '{{group}}',
        },
      ],
    }),
  ],
};

const refusals: Row = {
  title: 'Refusals',
  panels: [
    graph({
      title: 'Failed requests',
      description: 'Error responses, by code. docs/reference/errors.md explains the codes.',
      unit: 'reqps',
      width: 16,
      queries: [
        { expr: `sum by (code) (${rate(ofCluster('walrus_errors_total'))})`, legend: '{{code}}' },
      ],
    }),
    graph({
      title: 'Rejected connections',
      description:
        'Connections rejected by nodes that have reached maxConnections, or are near their memory limit.',
      unit: 'cps',
      width: 8,
      queries: [
        {
          expr: `sum by (pod) (${rate(ofCluster('walrus_connections_refused_total'))})`,
          legend: '{{pod}}',
        },
      ],
    }),
  ],
};

const nodes: Row = {
  title: 'Nodes',
  panels: [
    graph({
      title: 'Event loop utilization',
      description:
        'A node handles all requests on one thread. From 90%, that is its limit, however idle its host is.',
      unit: 'percentunit',
      width: 12,
      queries: [
        {
          expr: `max by (pod) (${ofCluster('walrus_event_loop_utilization_ratio')})`,
          legend: '{{pod}}',
        },
      ],
    }),
    graph({
      title: 'Saturated nodes, by cause',
      description:
        'Core on most nodes: add nodes (placement.nodesPerHost). HotPartition: add partitions or spread the keys. CpuWait: raise the CPU limit or free cores. Blocked: check the disk.',
      unit: 'short',
      width: 12,
      queries: [
        {
          expr: `sum by (cause) (${ofCluster('walrus_event_loop_saturated')})`,
          legend: '{{cause}}',
        },
      ],
    }),
    graph({
      title: 'CPU',
      description: 'CPU cores in use, by node. A node uses little more than one.',
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: `sum by (pod) (${rate(ofCluster('process_cpu_seconds_total'))})`,
          legend: '{{pod}}',
        },
      ],
    }),
    graph({
      title: 'Memory',
      description: 'Resident memory of each node.',
      unit: 'bytes',
      width: 8,
      queries: [
        {
          expr: `sum by (pod) (${ofCluster('process_resident_memory_bytes')})`,
          legend: '{{pod}}',
        },
      ],
    }),
    table({
      title: 'Versions',
      description: 'The version of each node. Versions differ during an upgrade.',
      unit: 'none',
      width: 8,
      queries: [{ expr: `max by (pod, version) (${ofCluster('walrus_node_info')})`, legend: '' }],
      columns: { pod: 'Node', version: 'Version' },
    }),
  ],
};

export const OVERVIEW: Dashboard = {
  uid: 'walrus-overview',
  title: 'Walrus / Overview',
  description: 'The health of a Walrus cluster, its throughput, its latency and its errors.',
  variables: clusterVariables('walrus_raft_term'),
  rows: [health, traffic, latency, groups, refusals, BALANCING_ROW, nodes],
};
