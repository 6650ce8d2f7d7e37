/**
 * The node's Prometheus metrics (names `walrus_*`, units last, base units: seconds and bytes).
 * Events update the counters and histograms. The gauges are in nodeGauges.ts.
 */
import { Counter, Registry, collectDefaultMetrics } from 'prom-client';
import type { ErrorCode } from '../../../base/errors.ts';
import type { QuotaName } from '../../../base/access/quotas.ts';
import type { ClientProtocol, Metrics, Protocol } from '../../metrics/metrics.ts';
import { BatchedHistogram, batchedCounter } from './batchedMetrics.ts';
import { RequestMetrics } from './requestMetrics.ts';
import { ThrottledUsers } from './throttledUsers.ts';
import { MOVE_REASONS } from '../../../base/cluster/balancing.ts';

/**
 * From a tenth of a millisecond, the time of a good disk, to ten seconds, the range of timeouts.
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
  'min_seconds',
  'max_seconds',
  'mean_seconds',
  'stddev_seconds',
  'p50_seconds',
  'p90_seconds',
  'p99_seconds',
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
const ROLL_REASONS = ['entries', 'bytes', 'age', 'member', 'lag', 'handover', 'mirror'] as const;
const RETENTION_REASONS = ['age', 'bytes'] as const;
const REPAIR_OUTCOMES = ['done', 'failed'] as const;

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
  readonly #requests: RequestMetrics;
  readonly #errors: Counter<'protocol' | 'code'>;
  readonly #balanceMoves: Counter<'reason'>;
  readonly #rolls: Counter<'reason'>;
  readonly #expiredSegments: Counter<'reason'>;
  readonly #expiredBytes: Counter<'reason'>;
  readonly #recoverySeconds: Note;
  readonly #repairs: Counter<'outcome'>;
  readonly #movedBytes: Counter;
  readonly #compactedBytes: Counter<'direction'>;
  readonly #scrubbedBytes: Counter;
  readonly #refused: Counter;
  readonly #accessRefusals: Counter<'outcome'>;
  readonly #throttledUsers: ThrottledUsers;
  readonly #dropped: Counter;
  readonly #droppedBatches: Counter;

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
    this.#requests = new RequestMetrics(registry);
    this.#errors = counter('walrus_errors_total', 'Failed requests by code', ['protocol', 'code']);
    this.#droppedBatches = counter('walrus_dropped_batches_total', 'Dropped batches with acks=0');
    this.#rolls = byReason('walrus_segment_rolls_total', 'Led segments closed, by reason');
    this.#balanceMoves = byReason('walrus_balance_moves_total', 'Partitions moved, by reason');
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
    this.#repairs = createRepairCounter(registry);
    this.#movedBytes = counter('walrus_moved_bytes_total', 'Bytes of replicas moved here');
    this.#compactedBytes = compactedBytesOf(registry);
    this.#scrubbedBytes = counter(
      'walrus_scrubbed_bytes_total',
      'Bytes of sealed segments verified in the background',
    );
    this.#refused = counter(
      'walrus_connections_refused_total',
      'Connections rejected at the connection limit, or near the memory limit',
    );
    this.#accessRefusals = counter(
      'walrus_access_refusals_total',
      'Requests denied by ACLs, by outcome: rejected or only logged',
      ['outcome'],
    );
    this.#throttledUsers = new ThrottledUsers(registry);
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
    for (const reason of MOVE_REASONS) this.#balanceMoves.inc({ reason }, 0);
    for (const reason of ROLL_REASONS) this.#rolls.inc({ reason }, 0);
    for (const reason of RETENTION_REASONS) this.expired(reason, 0, 0);
    for (const direction of ['read', 'written'] as const) this.compacted(direction, 0);
    for (const outcome of REPAIR_OUTCOMES) this.#repairs.inc({ outcome }, 0);
    for (const outcome of ['refused', 'logged']) this.#accessRefusals.inc({ outcome }, 0);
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

  committed(records: number, bytes: number, durationMs: number): void {
    this.#appendedRecords(records);
    this.#appendedBytes(bytes);
    this.#commitSeconds(durationMs / 1000);
  }

  requested(protocol: ClientProtocol, type: string, durationMs: number, queuedMs = 0): void {
    this.#requests.add(protocol, type, durationMs, queuedMs);
    this.#requestSeconds[protocol](durationMs / 1000);
  }

  failed(protocol: Protocol, code: ErrorCode): void {
    this.#errors.inc({ protocol, code });
  }

  batchDropped(): void {
    this.#droppedBatches.inc();
  }

  balanced(reason: string): void {
    this.#balanceMoves.inc({ reason });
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

  compacted(direction: 'read' | 'written', bytes: number): void {
    this.#compactedBytes.inc({ direction }, bytes);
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

  userThrottled(user: string, limit: QuotaName, waitMs: number): void {
    this.#throttledUsers.add(user, limit, waitMs);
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

function compactedBytesOf(registry: Registry): Counter<'direction'> {
  return new Counter({
    name: 'walrus_compaction_bytes_total',
    help: 'Bytes that compaction on this node has read and written, counting one replica',
    labelNames: ['direction'],
    registers: [registry],
  });
}

function groupBytesOf(registry: Registry): Note {
  return new BatchedHistogram({
    name: 'walrus_sync_group_bytes',
    help: 'Bytes made durable by one fdatasync',
    buckets: GROUP_BYTES_BUCKETS,
    registers: [registry],
  }).series();
}

function createRepairCounter(registry: Registry): Counter<'outcome'> {
  return new Counter({
    name: 'walrus_segment_repairs_total',
    help: 'Damaged segment replicas that were repaired, and repairs that failed and are retried',
    labelNames: ['outcome'],
    registers: [registry],
  });
}
