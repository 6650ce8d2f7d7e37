/**
 * Walrus / Operator: whether an operator acts, how its passes go, what it says of a cluster, and
 * what it asks of the API server.
 */
import { GOOD_AT_ZERO, PLAIN, graph, quantiles, stat, table, thresholds } from './panel.ts';
import type { Dashboard, Row } from './panel.ts';
import { byPod, clusterVariables, ofCluster, rate } from './selectors.ts';

const CONDITION = 'walrus_operator_cluster_condition';
const NODES = 'walrus_operator_cluster_nodes';

const health: Row = {
  title: 'Operators',
  panels: [
    stat({
      title: 'Leading',
      description: 'Operators that hold the lease. It should be exactly one.',
      unit: 'none',
      width: 4,
      queries: [{ expr: 'sum(walrus_operator_leading)', legend: '' }],
      mappings: { '0': { text: 'NONE', color: 'red' }, '1': { text: 'one', color: 'green' } },
    }),
    stat({
      title: 'Operators',
      description: 'Operators whose metrics Prometheus can read.',
      unit: 'none',
      width: 4,
      queries: [{ expr: 'count(walrus_operator_leading)', legend: '' }],
      thresholds: PLAIN,
    }),
    stat({
      title: 'Clusters',
      description: 'WalrusClusters that the operator knows.',
      unit: 'none',
      width: 4,
      queries: [{ expr: 'max(walrus_operator_clusters)', legend: '' }],
      thresholds: PLAIN,
    }),
    stat({
      title: 'Clusters not ready',
      description: 'WalrusClusters whose condition Ready is not True.',
      unit: 'none',
      width: 4,
      queries: [
        {
          expr: `count(${CONDITION}{type="Ready", status!="True"}) or vector(0)`,
          legend: '',
        },
      ],
      thresholds: GOOD_AT_ZERO,
    }),
    stat({
      title: 'Queue depth',
      description: 'Clusters that are waiting in the queue.',
      unit: 'none',
      width: 4,
      queries: [{ expr: 'max(walrus_operator_queue_depth)', legend: '' }],
      thresholds: thresholds(5, 10),
    }),
    stat({
      title: 'Oldest reconcile',
      description:
        'The time since the last complete reconcile, for the cluster that has waited longest. The operator checks each cluster at least every 5 minutes, unless --resync says otherwise.',
      unit: 's',
      width: 4,
      queries: [
        {
          expr: 'time() - min(walrus_operator_cluster_last_pass_timestamp_seconds)',
          legend: '',
        },
      ],
      thresholds: thresholds(600, 900),
    }),
  ],
};

const cluster: Row = {
  title: 'The cluster $namespace/$cluster',
  panels: [
    table({
      title: 'Conditions',
      description:
        'The conditions of this cluster. docs/reference/kubernetes-reference.md says what to do for each reason.',
      unit: 'none',
      width: 12,
      queries: [{ expr: `max by (type, status, reason) (${ofCluster(CONDITION)})`, legend: '' }],
      columns: { type: 'Condition', status: 'Status', reason: 'Reason' },
    }),
    graph({
      title: 'Nodes',
      description: 'Desired, existing and ready nodes.',
      unit: 'none',
      width: 12,
      queries: [{ expr: `max by (state) (${ofCluster(NODES)})`, legend: '{{state}}' }],
    }),
  ],
};

const passes: Row = {
  title: 'Reconciliation',
  panels: [
    graph({
      title: 'Reconciles',
      description: 'Reconciles and failures per second. Conflicts are retried immediately.',
      unit: 'ops',
      width: 8,
      queries: [
        { expr: `sum(${rate('walrus_operator_pass_seconds_count')})`, legend: 'passes' },
        {
          expr: `sum by (kind) (${rate('walrus_operator_failures_total')})`,
          legend: 'ended by {{kind}}',
        },
      ],
    }),
    graph({
      title: 'Reconcile duration',
      description: 'Mostly spent on status requests to the nodes.',
      unit: 's',
      width: 8,
      queries: quantiles('walrus_operator_pass_seconds_bucket', ['p50', 'p99']),
    }),
    graph({
      title: 'Actions',
      description:
        'Disruptive actions per ten minutes: bootstraps, restarts, added nodes and metadata leadership transfers. At most one per reconcile.',
      unit: 'short',
      width: 8,
      queries: [
        {
          expr: 'sum by (action) (increase(walrus_operator_actions_total[10m]))',
          legend: '{{action}}',
        },
      ],
    }),
  ],
};

const requests: Row = {
  title: 'API server',
  panels: [
    graph({
      title: 'Requests',
      description:
        'Requests by verb and code. An idle operator only renews its lease, with one GET and one PUT every two seconds.',
      unit: 'reqps',
      width: 8,
      queries: [
        {
          expr: `sum by (verb, code) (${rate('walrus_operator_api_requests_total')})`,
          legend: '{{verb}} {{code}}',
        },
      ],
    }),
    graph({
      title: 'Request latency, p99',
      description: 'By verb, without watches.',
      unit: 's',
      width: 8,
      queries: quantiles('walrus_operator_api_request_seconds_bucket', ['p99'], ['verb']),
    }),
    graph({
      title: 'Failed',
      description:
        'The share of requests that got no response, or were forbidden, throttled or failed by the server. The alert fires at 10 %.',
      unit: 'percentunit',
      width: 8,
      queries: [
        {
          expr:
            `(sum(${rate('walrus_operator_api_requests_total{code=~"none|403|429|5.."}')}) or vector(0)) / ` +
            `sum(${rate('walrus_operator_api_requests_total')})`,
          legend: 'failed',
        },
      ],
      thresholds: thresholds(0.05, 0.1),
    }),
  ],
};

const processes: Row = {
  title: 'Processes',
  panels: [
    graph({
      title: 'CPU',
      description: 'CPU cores in use, by operator.',
      unit: 'short',
      width: 12,
      queries: [
        {
          expr: byPod(
            `${rate('process_cpu_seconds_total')} and on (namespace, pod) walrus_operator_leading`,
          ),
          legend: '{{pod}}',
        },
      ],
    }),
    graph({
      title: 'Memory',
      description: 'Resident memory, by operator.',
      unit: 'bytes',
      width: 12,
      queries: [
        {
          expr: byPod(
            'process_resident_memory_bytes and on (namespace, pod) walrus_operator_leading',
          ),
          legend: '{{pod}}',
        },
      ],
    }),
  ],
};

export const OPERATOR: Dashboard = {
  uid: 'walrus-operator',
  title: 'Walrus / Operator',
  description: 'Operator leadership, reconciliation, cluster conditions and API server requests.',
  variables: clusterVariables(NODES),
  rows: [health, cluster, passes, requests, processes],
};
