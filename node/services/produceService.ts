/** Writing records. */
import { assert } from '../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { invalidRecordsOf } from '../../protocol/invalidRecords.ts';
import type { ProducerIdentity } from '../../protocol/producerPipeline.ts';
import type { OnProduced, ProduceCall, Produced } from '../log/append/appender.ts';
import { PutPattern } from '../log/append/gathering.ts';
import type { Origin } from '../log/append/handovers.ts';
import type { TopicPuts } from '../log/append/putMerger.ts';
import type { PutOwner } from '../log/append/putProducer.ts';
import { replicasBeyondQuorum } from '../log/append/ackPolicy.ts';
import type { RequestedAcks } from '../log/append/ackPolicy.ts';
import { batchLimitOf, admitBatches } from '../log/append/topicPolicy.ts';
import { onTopic, onTransactionalId } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { OVERLOADED_MESSAGE } from '../server/serverContext.ts';
import type { PartitionRecord } from '../state/types.ts';
import type { Backend } from './backend.ts';
import { Service } from './service.ts';

export class ProduceService extends Service {
  /**
   * Opens a topic for writing. It need not exist.
   * @param transactionalId - Also allows transactional batches of this id's producer.
   */
  writer(principal: Principal, topic: string, transactionalId?: string): TopicWriter {
    return new TopicWriter(this.backend, { topic, transactionalId }, () => {
      if (transactionalId !== undefined) {
        this.guard.authorize(principal, 'Produce', [onTransactionalId('Write', transactionalId)]);
      }
      const denial = this.guard.denial(principal, 'Produce', [onTopic('Write', topic)]);
      if (denial === null) return this.guard.validity(principal);
      this.backend.context.traffic.failed('produce', topic);
      throw denial;
    });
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

interface Target {
  readonly topic: string;
  readonly transactionalId: string | undefined;
}

/** What Write on one topic allows. It may be kept: it authorizes again when the ACLs change. */
export class TopicWriter {
  readonly #backend: Backend;
  readonly #topic: string;
  readonly #transactionalId: string | undefined;
  readonly #authorize: () => () => boolean;
  #isValid: () => boolean;

  /** @param authorize - Throws, or returns a test of whether its decision still holds. */
  constructor(
    backend: Backend,
    { topic, transactionalId }: Target,
    authorize: () => () => boolean,
  ) {
    this.#backend = backend;
    this.#topic = topic;
    this.#transactionalId = transactionalId;
    this.#authorize = authorize;
    this.#isValid = authorize();
  }

  /** Whether the result of the last `values()` may still be used. */
  isValid(): boolean {
    return this.#isValid();
  }

  #reauthorize(): void {
    if (!this.#isValid()) this.#isValid = this.#authorize();
  }

  /** Appends batches. Calls for a partition that this node knows keep their order. */
  append(request: ProduceCall): Promise<Produced> {
    const producerId = this.#admit(request);
    return this.#backend.appender.produce(request, producerId);
  }

  /** The same without a promise. */
  submit(request: ProduceCall, done: OnProduced): void {
    this.#backend.appender.submit(request, this.#admit(request), done);
  }

  /** Returns the producer whose transactional batches the request may have. */
  #admit({ topic }: ProduceCall): number | undefined {
    assert(topic === this.#topic, 'A writer appends only to its own topic');
    this.#reauthorize();
    const id = this.#transactionalId;
    return id === undefined ? id : this.#backend.transactions.find(id)?.producerId;
  }

  /**
   * Appends batches without a producer id, behind those that their client has sent to an earlier
   * advertised leader (O7).
   */
  submitInTurn(request: ProduceCall, { connection, readMs }: Origin, done: OnProduced): void {
    const { topic, partition, batches, leaderWaitMs } = request;
    assert(topic === this.#topic, 'A writer appends only to its own topic');
    this.#reauthorize();
    const { appender, handovers } = this.#backend;
    const append = (held: Uint8Array, leftMs: number | undefined, onProduced: OnProduced): void =>
      appender.submit({ ...request, batches: held, leaderWaitMs: leftMs }, undefined, onProduced);
    handovers.pass({ topic, partition, batches, leaderWaitMs, append, connection, readMs }, done);
  }

  /** Why the topic would reject a batch for some of its records, which the error names; or null. */
  whyInvalid(partition: number, batch: Uint8Array): WalrusError | null {
    const { context } = this.#backend;
    try {
      admitBatches(context, { topic: this.#topic, partition }, batch);
      return null;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (invalidRecordsOf(error).own.length === 0) return null;
      context.traffic.failed('produce', this.#topic);
      return error;
    }
  }

  /** The allocation-free path for single values; null if this node does not know the topic. */
  values(): TopicPuts | null {
    this.#reauthorize();
    const topic = this.#backend.router.knownTopic(this.#topic);
    return topic === undefined ? null : this.#backend.merger.topic(topic);
  }

  /** Appends one value to any partition, and resolves once a quorum has it. */
  async put(value: Uint8Array): Promise<void> {
    this.#reauthorize();
    const { context, merger, router } = this.#backend;
    const copy = value.slice(); // the caller's buffer is only valid in this turn
    const puts = merger.topic(await router.findTopic(this.#topic));
    const problem = puts.whyNotTaken(copy.length);
    if (problem !== null) throw problem;
    if (context.budget.isExhausted) throw new WalrusError('OVERLOADED', OVERLOADED_MESSAGE);
    const error = await new Promise<WalrusError | null>((resolve) => {
      const owner: PutOwner = {
        pattern: new PutPattern(),
        put: (_slot, outcome) => resolve(outcome),
      };
      puts.put(copy, 0, copy.length, { owner, slot: 0 });
    });
    if (error !== null) throw error;
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, METADATA_UNAVAILABLE */
  findPartition(partition: number): Promise<PartitionRecord> {
    return this.#backend.router.findPartition({ topic: this.#topic, partition });
  }

  get batchBytesMax(): number {
    return batchLimitOf(this.#backend.context, this.#topic);
  }

  /** @throws {WalrusError} TOO_LARGE if the bytes for one partition exceed `batchBytesMax`. */
  checkSize(sizeBytes: number): void {
    const { batchBytesMax } = this;
    if (sizeBytes <= batchBytesMax) return;
    this.#backend.context.traffic.failed('produce', this.#topic);
    const message = `Cannot append ${sizeBytes} bytes at once to topic ${this.#topic}`;
    throw new WalrusError(
      'TOO_LARGE',
      `${message}: the limit is ${batchBytesMax}, by max.message.bytes`,
    );
  }

  /** The acks that wait for the ack quorum, even if `min.insync.replicas` requires more. */
  get majorityAcks(): RequestedAcks {
    const { context } = this.#backend;
    return replicasBeyondQuorum(context, this.#topic, 'quorum') === 0 ? 'quorum' : 'majority';
  }

  logStartOffset(partition: number): Offset | undefined {
    return this.#backend.router.knownTopic(this.#topic)?.partitions[partition]?.logStartOffset;
  }
}
