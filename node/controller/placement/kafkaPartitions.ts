/**
 * The partitions that Kafka clients write most. Those clients send to the advertised leader, so it
 * also leads the segments (ADR 0190). Not replicated: a new metadata leader learns it from reports.
 */
import type { ProtocolReport } from '../../../protocol/peer/forwarding.ts';
import { partitionRecord } from '../../state/queries.ts';
import type { Metadata, PartitionRecord, SegmentRecord } from '../../state/types.ts';

/** How much all earlier reports count against a new one. */
const PAST_WEIGHT = 0.9;
/** A partition is idle once two reports have left it out. */
const IDLE_AFTER_MS = 4500;

export class KafkaPartitions {
  readonly #service: { readonly state: Metadata };
  /** Kafka's bytes less all others. An idle partition keeps its balance. */
  readonly #balances = new WeakMap<PartitionRecord, number>();
  readonly #reportedMs = new WeakMap<PartitionRecord, number>();

  constructor(service: { readonly state: Metadata }) {
    this.#service = service;
  }

  note({ topics }: ProtocolReport, nowMs: number): void {
    for (const { topic, partitions } of topics) {
      for (const { partition, isKafka, excessBytes } of partitions) {
        const record = partitionRecord(this.#service.state, topic, partition);
        if (record === undefined) continue;
        this.#reportedMs.set(record, nowMs);
        const past = PAST_WEIGHT * (this.#balances.get(record) ?? 0);
        this.#balances.set(record, past + (isKafka ? excessBytes : -excessBytes));
      }
    }
  }

  has({ topic, partition }: SegmentRecord): boolean {
    const record = partitionRecord(this.#service.state, topic, partition);
    return record !== undefined && (this.#balances.get(record) ?? 0) > 0;
  }

  /** Whether Kafka clients are writing to it now. */
  isBusy(segment: SegmentRecord, nowMs: number): boolean {
    const record = partitionRecord(this.#service.state, segment.topic, segment.partition);
    const reportedMs = (record && this.#reportedMs.get(record)) ?? -Infinity;
    return nowMs - reportedMs < IDLE_AFTER_MS && this.has(segment);
  }
}
