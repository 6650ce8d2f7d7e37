/** Writing records. */
import { assert } from '../../base/assert.ts';
import type { Offset } from '../../base/units.ts';
import type { ProduceRequest } from '../../protocol/client/produce.ts';
import type { ProducerIdentity } from '../../protocol/producerPipeline.ts';
import type { Produced } from '../log/append/appender.ts';
import type { PinHolder } from '../log/append/leaderPins.ts';
import type { TopicPuts } from '../log/append/putMerger.ts';
import { batchLimitOf, replicasBeyondQuorum } from '../log/append/topicPolicy.ts';
import { onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import type { PartitionRecord, SegmentRecord } from '../state/types.ts';
import type { Backend } from './backend.ts';
import { Service } from './service.ts';

export class ProduceService extends Service {
  /** Opens a topic for writing. It need not exist. */
  writer(principal: Principal, topic: string): TopicWriter {
    this.guard.authorize(principal, 'Produce', [onTopic('Write', topic)]);
    return new TopicWriter(this.backend, topic, this.guard.validity(principal));
  }

  /**
   * Issues a producer id, which grants no permission.
   * @param rules - Whose rules apply once a partition has forgotten the producer (ADR 0191).
   */
  async newProducer(principal: Principal, rules: 'strict' | 'kafka'): Promise<ProducerIdentity> {
    this.guard.authorize(principal, 'InitProducer', []);
    const { producerIds } = this.backend;
    return await (rules === 'kafka' ? producerIds.takeForKafka() : producerIds.take());
  }
}

/** What Write on one topic allows. */
export class TopicWriter {
  readonly #backend: Backend;
  readonly #topic: string;
  /** While this holds, the writer may serve further requests. */
  readonly isValid: () => boolean;

  constructor(backend: Backend, topic: string, isValid: () => boolean) {
    this.#backend = backend;
    this.#topic = topic;
    this.isValid = isValid;
  }

  /** Appends batches. Calls for a partition that this node knows keep their order. */
  append(request: ProduceRequest): Promise<Produced> {
    assert(request.topic === this.#topic, 'A writer appends only to its own topic');
    return this.#backend.appender.produce(request);
  }

  /** Where single values are merged into batches; null if this node does not know the topic. */
  values(): TopicPuts | null {
    const topic = this.#backend.router.knownTopic(this.#topic);
    return topic === undefined ? null : this.#backend.merger.topic(topic);
  }

  /** As `values`, but waits for metadata. @throws {WalrusError} TOPIC_NOT_FOUND */
  async findValues(): Promise<TopicPuts> {
    return this.#backend.merger.topic(await this.#backend.router.findTopic(this.#topic));
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, METADATA_UNAVAILABLE */
  findPartition(partition: number): Promise<PartitionRecord> {
    return this.#backend.router.findPartition({ topic: this.#topic, partition });
  }

  get batchBytesMax(): number {
    return batchLimitOf(this.#backend.context, this.#topic);
  }

  /** Whether `min.insync.replicas` requires more than the quorum. */
  get exceedsQuorum(): boolean {
    return replicasBeyondQuorum(this.#backend.context, this.#topic) > 0;
  }

  logStartOffset(partition: number): Offset | undefined {
    return this.#backend.router.knownTopic(this.#topic)?.partitions[partition]?.logStartOffset;
  }

  /** Makes all nodes name this one as the partition's leader while a connection writes (O5). */
  pin(partition: number, holder: PinHolder): void {
    const leadership = this.#backend.router.leadership({ topic: this.#topic, partition });
    if (leadership !== undefined) this.#backend.pins.hold(leadership.segment, holder);
  }

  /** The open segment, if another node leads it and no pin would send a client back. */
  remoteSegment(partition: number): SegmentRecord | null {
    const { router, pins } = this.#backend;
    const leadership = router.leadership({ topic: this.#topic, partition });
    if (leadership?.type !== 'There') return null;
    const { segment } = leadership;
    return pins.nodeOf(segment.topicId, partition) === undefined ? segment : null;
  }
}
