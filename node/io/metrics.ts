/**
 * The node's Prometheus metrics (names `walrus_*`, units last, base units: seconds and bytes).
 * Events update the counters and histograms. Gauges are read from a snapshot at the moment of a
 * scrape.
 */
import { Counter, Gauge, Registry, collectDefaultMetrics } from 'prom-client';
import type { ErrorCode } from '../../base/errors.ts';
import type { UserLimitName } from '../../base/userLimits.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { CLUSTER_GAUGES } from './clusterGauges.ts';
import type { GaugeSpec } from './clusterGauges.ts';
import { registerGroupGauges } from './groupGauges.ts';
import type {
  ClientProtocol,
  Metrics,
  MetricsSnapshot,
  MetricsSource,
  Protocol,
} from '../metrics/metrics.ts';
import { BatchedHistogram, batchedCounter } from './batchedMetrics.ts';
import { SlowedUsers } from './slowedUsers.ts';

/**
 * From a tenth of a millisecond, the time of a good disk, to ten seconds, the range of time-outs.
 */
const SECONDS_BUCKETS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];
const GROUP_BYTES_BUCKETS = [1024, 4096, 16384, 65536, 262144, 1048576, 4194304];
/**
 * The library samples the event loop's delay with a timer, by default a hundred times per second,
 * which would be most of the work of an idle node. So it samples very rarely, and the results are
 * left out.
 */
const LAG_SAMPLE_MS = 60_000;
const LAG_STATISTICS = [
  ...['min_seconds', 'max_seconds', 'mean_seconds', 'stddev_seconds'],
  ...['p50_seconds', 'p90_seconds', 'p99_seconds'],
];
/**
 * Errors that clients get through no fault of their own. They exist from the start, because a rate
 * needs a zero before the first one.
 */
const REFUSAL_CODES = [
  'NOT_ENOUGH_REPLICAS',
  'METADATA_UNAVAILABLE',
  'DISK_FULL',
  'DISK_FAILED',
  'OVERLOADED',
  'TIMED_OUT',
] as const satisfies readonly ErrorCode[];
const CLIENT_PROTOCOLS = ['text', 'binary', 'kafka'] as const satisfies readonly Protocol[];
const ROLL_REASONS = ['entries', 'bytes', 'age', 'member', 'handover'] as const;
const RETENTION_REASONS = ['age', 'bytes'] as const;
const REPAIR_OUTCOMES = ['done', 'failed'] as const;
const ROLES = ['Follower', 'PreCandidate', 'Candidate', 'Leader', 'Learner'] as const;

/**
 * Adds the metrics of Node itself (memory, event loop, garbage collection). Their timers run until
 * the process ends.
 */
export function addProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: LAG_SAMPLE_MS });
  for (const name of LAG_STATISTICS) registry.removeSingleMetric(`nodejs_eventloop_lag_${name}`);
}

/** Takes a value of a counter or a histogram. */
type Note = (value: number) => void;

/** The counters and histograms of a node, in a registry. */
export class PrometheusMetrics implements Metrics {
  readonly #appendedRecords: Note;
  readonly #appendedBytes: Note;
  readonly #readRecords: Note;
  readonly #readBytes: Note;
  readonly #passedOver: Counter;
  readonly #syncSeconds: Note;
  readonly #syncBytes: Note;
  readonly #directBytes: Note;
  readonly #commitSeconds: Note;
  readonly #requestSeconds: Record<ClientProtocol, Note>;
  readonly #errors: Counter<'protocol' | 'code'>;
  readonly #rolls: Counter<'reason'>;
  readonly #expiredSegments: Counter<'reason'>;
  readonly #expiredBytes: Counter<'reason'>;
  readonly #recoverySeconds: Note;
  readonly #repairs: Counter<'outcome'>;
  readonly #movedBytes: Counter;
  readonly #scrubbedBytes: Counter;
  readonly #refused: Counter;
  readonly #accessRefusals: Counter<'outcome'>;
  readonly #slowedUsers: SlowedUsers;
  readonly #dropped: Counter;

  constructor(registry: Registry) {
    const registers = [registry];
    const counter = <L extends string = never>(
      name: string,
      help: string,
      labelNames: L[] = [],
    ): Counter<L> => new Counter({ name, help, labelNames, registers });
    const batched = (name: string, help: string): Note => batchedCounter(registry, name, help);
    const seconds = (name: string, help: string): Note =>
      new BatchedHistogram({ name, help, registers, buckets: SECONDS_BUCKETS }).series();
    const byReason = (name: string, help: string): Counter<'reason'> =>
      counter(name, help, ['reason']);

    this.#appendedRecords = batched('walrus_appended_records_total', 'Records acknowledged');
    this.#appendedBytes = batched('walrus_appended_bytes_total', 'Bytes of acknowledged batches');
    this.#readRecords = batched('walrus_read_records_total', 'Records sent to clients');
    this.#readBytes = batched('walrus_read_bytes_total', 'Bytes sent to clients');
    this.#passedOver = counter(
      'walrus_unreadable_records_total',
      'Stored records that GET skipped because no replica can read them',
    );
    this.#syncSeconds = seconds('walrus_sync_seconds', 'Time of one fdatasync of a group');
    this.#syncBytes = groupBytesOf(registry);
    this.#directBytes = batched('walrus_direct_bytes_total', 'Bytes that bypassed the page cache');
    this.#commitSeconds = seconds(
      'walrus_commit_seconds',
      'Time from accepting a batch to its commit by the ack quorum',
    );
    this.#requestSeconds = requestSecondsOf(registry);
    this.#errors = counter('walrus_errors_total', 'Failed requests by code', ['protocol', 'code']);
    this.#rolls = byReason('walrus_segment_rolls_total', 'Led segments closed, by reason');
    this.#expiredSegments = byReason(
      'walrus_retention_segments_total',
      'Segments deleted by retention, by reason, counted by the metadata leader',
    );
    this.#expiredBytes = byReason(
      'walrus_retention_bytes_total',
      'Bytes of segments deleted by retention, by reason, counting one replica',
    );
    this.#recoverySeconds = seconds(
      'walrus_segment_recovery_seconds',
      'Time from the start of a segment recovery to its seal',
    );
    this.#repairs = counter(
      'walrus_segment_repairs_total',
      'Damaged segment replicas that were repaired, and repairs that failed and are retried',
      ['outcome'],
    );
    this.#movedBytes = counter('walrus_moved_bytes_total', 'Bytes of replicas moved here');
    this.#scrubbedBytes = counter(
      'walrus_scrubbed_bytes_total',
      'Bytes of sealed segments verified in the background',
    );
    this.#refused = counter(
      'walrus_connections_refused_total',
      'Connections rejected at the connection limit',
    );
    this.#accessRefusals = counter(
      'walrus_access_refusals_total',
      'Requests denied by ACLs, by outcome: rejected or only logged',
      ['outcome'],
    );
    this.#slowedUsers = new SlowedUsers(registry);
    this.#dropped = counter(
      'walrus_peer_messages_dropped_total',
      'Messages to other nodes dropped because their queue was full',
    );
    this.#beginAtZero();
  }

  #beginAtZero(): void {
    for (const protocol of CLIENT_PROTOCOLS) {
      for (const code of REFUSAL_CODES) this.#errors.inc({ protocol, code }, 0);
    }
    for (const reason of ROLL_REASONS) this.#rolls.inc({ reason }, 0);
    for (const reason of RETENTION_REASONS) this.expired(reason, 0, 0);
    for (const outcome of REPAIR_OUTCOMES) this.#repairs.inc({ outcome }, 0);
    for (const outcome of ['refused', 'logged']) this.#accessRefusals.inc({ outcome }, 0);
  }

  appended(records: number, bytes: number): void {
    this.#appendedRecords(records);
    this.#appendedBytes(bytes);
  }

  read(records: number, bytes: number): void {
    this.#readRecords(records);
    this.#readBytes(bytes);
  }

  passedOver(records: number): void {
    this.#passedOver.inc(records);
  }

  synced(durationMs: number, bytes: number): void {
    this.#syncSeconds(durationMs / 1000);
    this.#syncBytes(bytes);
  }

  wroteDirect(bytes: number): void {
    this.#directBytes(bytes);
  }

  committed(durationMs: number): void {
    this.#commitSeconds(durationMs / 1000);
  }

  requested(protocol: ClientProtocol, durationMs: number): void {
    this.#requestSeconds[protocol](durationMs / 1000);
  }

  failed(protocol: Protocol, code: ErrorCode): void {
    this.#errors.inc({ protocol, code });
  }

  rolled(reason: string): void {
    this.#rolls.inc({ reason });
  }

  expired(reason: 'age' | 'bytes', segments: number, bytes: number): void {
    this.#expiredSegments.inc({ reason }, segments);
    this.#expiredBytes.inc({ reason }, bytes);
  }

  recovered(durationMs: number): void {
    this.#recoverySeconds(durationMs / 1000);
  }

  repaired(outcome: 'done' | 'failed'): void {
    this.#repairs.inc({ outcome });
  }

  moved(bytes: number): void {
    this.#movedBytes.inc(bytes);
  }

  scrubbed(bytes: number): void {
    this.#scrubbedBytes.inc(bytes);
  }

  connectionRefused(): void {
    this.#refused.inc();
  }

  accessRefused(outcome: 'refused' | 'logged'): void {
    this.#accessRefusals.inc({ outcome });
  }

  userSlowed(user: string, limit: UserLimitName, waitMs: number): void {
    this.#slowedUsers.add(user, limit, waitMs);
  }

  peerMessageDropped(): void {
    this.#dropped.inc();
  }
}

function requestSecondsOf(registry: Registry): Record<ClientProtocol, Note> {
  const histogram = new BatchedHistogram({
    name: 'walrus_request_seconds',
    help: 'Request latency',
    labelNames: ['protocol'],
    buckets: SECONDS_BUCKETS,
    registers: [registry],
  });
  const of = (protocol: ClientProtocol): Note => histogram.series({ protocol });
  return { text: of('text'), binary: of('binary'), kafka: of('kafka') };
}

function groupBytesOf(registry: Registry): Note {
  return new BatchedHistogram({
    name: 'walrus_sync_group_bytes',
    help: 'Bytes made durable by one fdatasync',
    buckets: GROUP_BYTES_BUCKETS,
    registers: [registry],
  }).series();
}

const GAUGES: readonly GaugeSpec[] = [
  {
    name: 'walrus_node_info',
    help: '1, with the version that this node runs',
    label: 'version',
    read: () => ({ [SOFTWARE_VERSION]: 1 }),
  },
  { name: 'walrus_raft_term', help: 'Raft term', read: ({ raft }) => raft.term },
  {
    name: 'walrus_raft_role',
    help: '1 for the current Raft role, 0 for the others',
    label: 'role',
    read: ({ raft }) => Object.fromEntries(ROLES.map((role) => [role, Number(role === raft.role)])),
  },
  {
    name: 'walrus_raft_has_leader',
    help: '1 when a metadata leader is known',
    read: ({ raft }) => Number(raft.hasLeader),
  },
  {
    name: 'walrus_raft_commit_index',
    help: 'Last committed Raft index',
    read: ({ raft }) => raft.commitIndex,
  },
  {
    name: 'walrus_raft_applied_index',
    help: 'Last applied Raft index',
    read: ({ raft }) => raft.lastApplied,
  },
  {
    name: 'walrus_raft_last_index',
    help: 'Last Raft index in the log',
    read: ({ raft }) => raft.lastIndex,
  },
  {
    name: 'walrus_led_segments',
    help: 'Open segments that this node leads',
    read: ({ ledSegments }) => ledSegments,
  },
  {
    name: 'walrus_replicas',
    help: 'Segment replicas on this node by state',
    label: 'state',
    read: ({ replicas }) => replicas,
  },
  { name: 'walrus_topics', help: 'Topics in the cluster', read: ({ topics }) => topics },
  {
    name: 'walrus_disk_read_only',
    help: '1 when the disk has failed and accepts no more writes',
    read: ({ disk }) => Number(disk.isReadOnly),
  },
  {
    name: 'walrus_disk_used_bytes',
    help: 'Bytes of blocks that hold replicas',
    read: ({ disk }) => disk.usedBytes,
  },
  {
    name: 'walrus_disk_allocated_bytes',
    help: 'Bytes of all arena files',
    read: ({ disk }) => disk.allocatedBytes,
  },
  {
    name: 'walrus_disk_free_bytes',
    help: 'Free bytes of the file system, without the reserved ballast',
    read: ({ disk }) => disk.freeBytes,
  },
  {
    name: 'walrus_disk_full',
    help: '1 while the disk is full and stores no more records',
    read: ({ disk }) => Number(disk.isFull),
  },
  {
    name: 'walrus_disk_full_in_seconds',
    help: 'Time until the disk is full at the rate of the last hours, missing while it does not fill',
    read: ({ disk }) => disk.secondsUntilFull,
  },
  {
    name: 'walrus_disk_pending_bytes',
    help: 'Bytes accepted but not yet durable',
    read: ({ disk }) => disk.pendingBytes,
  },
  {
    name: 'walrus_connections',
    help: 'Open connections by protocol',
    label: 'protocol',
    read: ({ connections }) => connections,
  },
  {
    name: 'walrus_peer_queue_bytes',
    help: 'Bytes that wait to be sent to other nodes',
    read: ({ peerQueueBytes }) => peerQueueBytes,
  },
  {
    name: 'walrus_in_flight_bytes',
    help: 'Bytes of client requests and responses in memory',
    read: ({ inFlightBytes }) => inFlightBytes,
  },
  ...CLUSTER_GAUGES,
];

/** Registers the gauges. `source` is called once per scrape, however many gauges there are. */
export function registerGauges(registry: Registry, source: MetricsSource): void {
  let snapshot: MetricsSnapshot | null = null;
  // Collectors run in the order of registration, and all those of one scrape before the next turn.
  const first = GAUGES[0];
  for (const spec of GAUGES) {
    new Gauge({
      name: spec.name,
      help: spec.help,
      labelNames: spec.label === undefined ? [] : [spec.label],
      registers: [registry],
      collect(): void {
        if (spec === first) snapshot = source();
        show(this, spec, snapshot);
      },
    });
  }
  registerGroupGauges(registry, () => snapshot?.groups ?? null);
}

function show(gauge: Gauge, { label, read }: GaugeSpec, snapshot: MetricsSnapshot | null): void {
  gauge.reset();
  const value = snapshot === null ? null : read(snapshot);
  if (value === null) {
    // `reset()` has set it to 0. It has emptied those with labels.
    if (label === undefined) gauge.remove();
    return;
  }
  if (typeof value === 'number') gauge.set(value);
  else if (label !== undefined) {
    for (const [key, count] of Object.entries(value)) gauge.set({ [label]: key }, count);
  }
}
