/** What docs/reference/metrics.md says beyond the help of each metric. */

/** A table of the reference. */
export interface MetricSection {
  readonly title: string;
  /** A metric belongs to the first section that matches its name. */
  readonly names: RegExp;
  readonly introduction?: string;
}

/** In the order of the page. */
export const METRIC_SECTIONS: readonly MetricSection[] = [
  { title: 'Cluster', names: /^walrus_(cluster_|balance_|limit_|transaction_|topics$)/ },
  { title: 'Nodes and Raft', names: /^walrus_(node|event_loop|peer|raft)_/ },
  {
    title: 'Clients and requests',
    names:
      /^walrus_(appended|dropped|read|unreadable|commit|request|errors|connections|in_flight|access|user)/,
  },
  {
    title: 'Topics',
    names: /^walrus_topic_/,
    introduction:
      'Sum the counters over nodes. `topicMetricsMax` limits the number of series, by summing the rest as `(other topics)`, and 0 disables them.',
  },
  {
    title: 'Consumer groups and queues',
    names: /^walrus_(groups?|queue)_/,
    introduction: 'See [consumer lag](../groups.md#consumer-lag) and [queues](../queues.md).',
  },
  { title: 'Disks', names: /^walrus_(disk|sync|direct|erasure)_/ },
  {
    title: 'Segments, retention and compaction',
    names: /^walrus_(led|replicas|segment|moved|background|scrub|retention|compaction)/,
  },
  {
    title: 'Tiered storage and backups',
    names: /^walrus_(tiering|backup|object_store)_/,
    introduction: 'Only nodes with an [object store](../tiered-storage.md) report these.',
  },
  {
    title: 'Mirrors',
    names: /^walrus_mirror_/,
    introduction:
      'Mirror workers have no metrics endpoint. They report to the destination cluster, which exports these for up to 32 mirror names.',
  },
  {
    title: 'TLS',
    names: /^walrus_tls_/,
    introduction: 'Only nodes with [TLS](../security.md#tls) report these.',
  },
  {
    title: 'Operator',
    names: /^walrus_operator_/,
    introduction:
      'Only the operator that holds the lease reports the metrics that have the label `walrus_cluster`.',
  },
  {
    title: 'Process',
    names: /^(process|nodejs)_/,
    introduction: 'Nodes and operators both report these default metrics of prom-client.',
  },
];

const FAILURES = 'Counted per partition, including ACL denials and failures that clients retry.';
const DOMAIN_KINDS = '`kind` is `zone` or `host`.';
const RETENTION_REASONS = '`reason` is `age` or `bytes`.';
const CENSUS = 'Absent while the count of replicas is unknown.';

/** Label values and details, by metric. */
export const METRIC_NOTES: Readonly<Record<string, string>> = {
  walrus_access_refusals_total: '`outcome` is `refused` or `logged`.',
  walrus_cluster_disks: '`state` is `full`, `low` or `slow`.',
  walrus_cluster_failure_domains: DOMAIN_KINDS,
  walrus_cluster_failure_domains_critical: DOMAIN_KINDS,
  walrus_cluster_nodes: '`state` is `up`, `down` or `draining`.',
  walrus_cluster_rebuilding_bytes: CENSUS,
  walrus_cluster_segments: '`state` is `open`, `recovering` or `sealed`.',
  walrus_cluster_segments_lost: CENSUS,
  walrus_cluster_segments_offline: CENSUS,
  walrus_cluster_segments_under_replicated: CENSUS,
  walrus_background_window_bytes:
    '`direction` is `fetched` or `served`. See [background work](../administration.md#background-work).',
  walrus_compaction_bytes_total: '`direction` is `read` or `written`.',
  walrus_connections: '`protocol` is `text`, `binary`, `kafka`, `http` or `peer`.',
  walrus_dropped_batches_total: '`walrus doctor` [names their clients](../kafka.md#acks0).',
  walrus_errors_total: 'See the [error codes](errors.md).',
  walrus_event_loop_saturated: 'See the [causes](../monitoring.md#is-a-nodes-core-the-limit).',
  walrus_group_lag_seconds: 'Absent if its timestamp is unknown or in the future.',
  walrus_group_stalled_seconds:
    "A consumer that is working off another partition's backlog is not stalled.",
  walrus_groups_left_out: 'Abandoned groups are omitted first, then those with the least lag.',
  walrus_limit_usage_ratio: 'See the [limits](limits.md).',
  walrus_mirror_lag_records: 'As last reported by a worker.',
  walrus_mirror_lag_seconds: 'After 30 s without a report, it includes the silence.',
  walrus_mirror_offsets_age_seconds:
    'Before their first complete copy, the time spent waiting for it.',
  walrus_mirror_source_gained_records: 'Counted while a worker watches them.',
  walrus_mirror_uncopied_topics: 'Excludes topics that were deleted after their cutover.',
  walrus_object_store_bytes_total: '`direction` is `uploaded` or `downloaded`.',
  walrus_object_store_requests_total: '`outcome` is `ok` or `failed`.',
  walrus_operator_actions_total:
    'Bootstraps, restarts, scaling, leadership transfers, voter changes and disk replacements.',
  walrus_operator_api_requests_total: '`code` is `2xx`, an error status, or `none`.',
  walrus_operator_cluster_nodes: '`state` is `wanted`, `present` or `ready`.',
  walrus_operator_failures_total:
    '`kind` is `error` or `conflict`. Retries back off from 0.5 to 60 seconds.',
  walrus_operator_synced: '0 again if a watch has been inactive for five minutes.',
  walrus_raft_role: '`role` is `Leader`, `Follower`, `PreCandidate`, `Candidate` or `Learner`.',
  walrus_replicas: '`state` is `open`, `recovering`, `sealed`, `damaged` or `quarantined`.',
  walrus_requests_total: '`type` is the name of the request. Text `PUT`s count once per batch.',
  walrus_request_seconds: '`protocol` is `text`, `binary` or `kafka`.',
  walrus_retention_bytes_total: RETENTION_REASONS,
  walrus_retention_segments_total: RETENTION_REASONS,
  walrus_segment_repairs_total: '`outcome` is `done` or `failed`.',
  walrus_topic_fetch_errors_total: FAILURES,
  walrus_topic_in_bytes_total: 'Counted when acknowledged, after compression.',
  walrus_topic_in_records_total: 'Counted when acknowledged.',
  walrus_topic_out_bytes_total: 'Excludes replication.',
  walrus_topic_out_records_total: 'Excludes replication.',
  walrus_topic_produce_errors_total: FAILURES,
  walrus_topic_size_bytes: 'Includes open segments.',
  walrus_user_slowed_seconds_total: 'See [quotas](../acls.md#quotas).',
};
