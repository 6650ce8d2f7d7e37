/**
 * A Kafka producer: transactional, in either version of KIP-890, or only idempotent. It retries as
 * Kafka's clients do, and starts over as a new instance whenever a transaction fails.
 */
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import type { SimPartition } from '../clientPort.ts';
import { Violation } from '../history.ts';
import type { Attempt, Write } from './books.ts';
import { KafkaCaller, NO_RESPONSE, RETRIABLE } from './kafkaCaller.ts';
import type { BankWorld } from './kafkaCaller.ts';

const { AddOffsetsToTxn, AddPartitionsToTxn, EndTxn, InitProducerId, Produce, TxnOffsetCommit } =
  KAFKA_APIS;

/** Short, so that faults outlast some transactions. */
export const TRANSACTION_TIMEOUT_MS = 3000;
/** What a producer may be told once its transaction has timed out. */
const TIMED_OUT: readonly number[] = [
  K.PRODUCER_FENCED,
  K.INVALID_PRODUCER_EPOCH,
  K.INVALID_TXN_STATE,
  K.TRANSACTION_ABORTABLE,
];
const ANSWERED = RETRIABLE.filter((code) => code !== NO_RESPONSE);

export class Teller {
  readonly caller: KafkaCaller;
  readonly #transactionalId: string | null;
  readonly #isVersion2: boolean;
  #producer = { producerId: -1, producerEpoch: -1 };
  readonly #sequences = new Map<string, number>();
  /** Sends the latest batch again. */
  #resend: (() => Promise<void>) | null = null;

  /** @param version - Of KIP-890. */
  constructor(world: BankWorld, transactionalId: string | null, version: number) {
    this.caller = new KafkaCaller(world);
    this.#transactionalId = transactionalId;
    this.#isVersion2 = version === 2;
  }

  get #claim() {
    return { transactionalId: this.#transactionalId ?? '', ...this.#producer };
  }

  /** Fences its earlier instance, and aborts what that has left open. */
  async init(): Promise<void> {
    const request = {
      transactionalId: this.#transactionalId,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    };
    const code = await this.caller.persist(async () =>
      this.#adopt(await this.caller.call(InitProducerId, 5, request)),
    );
    if (code !== 0) throw new Violation('NoFalseFailure', `InitProducerId: error ${code}`);
  }

  /**
   * Writes a record, after adding its partition if the version needs that. @returns whether it is
   * stored.
   */
  async write(attempt: Attempt, write: Write): Promise<boolean> {
    const isTransactional = this.#transactionalId !== null;
    if (isTransactional && !this.#isVersion2 && !this.#isOk(attempt, await this.#add(write.to))) {
      return false;
    }
    const baseSequence = this.#sequences.get(write.to.log) ?? 0;
    this.#sequences.set(write.to.log, baseSequence + 1);
    const batch = keyedBatch([write], { ...this.#producer, baseSequence, isTransactional });
    this.#resend = async () => void this.#isOk(attempt, await this.#produce(write, batch));
    return this.#isOk(attempt, await this.#produce(write, batch));
  }

  /** Writes the records of an attempt that is no transaction. */
  async writeAlone(attempt: Attempt): Promise<void> {
    attempt.isAlone = true;
    attempt.committingMs = attempt.startedMs;
    for (const write of attempt.writes) if (!(await this.write(attempt, write))) return;
    attempt.confirmedMs = this.caller.nowMs;
  }

  /** Sends the latest batch again, as if its response had been lost. */
  async repeat(): Promise<void> {
    await this.#resend?.();
  }

  /** Adds a group's offset to the transaction. @returns whether it is staged. */
  async stage(
    attempt: Attempt,
    { groupId, from, offset }: { groupId: string; from: SimPartition; offset: number },
  ): Promise<boolean> {
    const { caller } = this;
    const claim = { ...this.#claim, groupId };
    const add = async () => (await caller.call(AddOffsetsToTxn, 4, claim))?.errorCode;
    if (!this.#isVersion2 && !this.#isOk(attempt, await this.#persist(add))) return false;
    const partitions = [{ partitionIndex: from.partition, committedOffset: offset }];
    const request = { ...claim, topics: [{ name: from.topic, partitions }] };
    const code = await this.#persist(async () => {
      const response = await caller.call(TxnOffsetCommit, this.#isVersion2 ? 5 : 4, request);
      return response?.topics[0]?.partitions[0]?.errorCode;
    });
    return this.#isOk(attempt, code);
  }

  /** Commits or aborts. @returns whether it can begin another transaction without `init`. */
  async end(attempt: Attempt, committed: boolean): Promise<boolean> {
    if (committed) attempt.committingMs = this.caller.nowMs;
    const request = { ...this.#claim, committed };
    const code = await this.#persist(async () =>
      this.#adopt(await this.caller.call(EndTxn, this.#isVersion2 ? 5 : 4, request)),
    );
    if (committed && code === 0) attempt.confirmedMs = this.caller.nowMs;
    return this.#isOk(attempt, code);
  }

  /**
   * In version 1, a request that is still on its way could count for the next transaction
   * (KAFKA-17754). So after one without a response, only a new epoch is safe.
   */
  #persist(request: () => Promise<number | undefined>): Promise<number> {
    return this.caller.persist(request, this.#isVersion2 ? RETRIABLE : ANSWERED);
  }

  #add({ topic: name, partition }: SimPartition): Promise<number> {
    const { transactionalId, producerId, producerEpoch } = this.#claim;
    return this.#persist(async () => {
      const response = await this.caller.call(AddPartitionsToTxn, 3, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name, partitions: [partition] }],
      });
      return response?.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode;
    });
  }

  #produce(write: Write, records: Uint8Array): Promise<number> {
    const { topic: name, partition: index, log } = write.to;
    const topicData = [{ name, partitionData: [{ index, records }] }];
    const request = {
      transactionalId: this.#transactionalId,
      acks: -1,
      timeoutMs: 2000,
      topicData,
    };
    return this.caller.persist(async () => {
      const response = await this.caller.call(Produce, this.#isVersion2 ? 12 : 11, request);
      const result = response?.responses[0]?.partitionResponses[0];
      if (result?.errorCode !== 0) return result?.errorCode;
      write.offset ??= result.baseOffset;
      if (write.offset === result.baseOffset) return 0;
      const message = `${log}@${write.offset} was stored again at ${result.baseOffset}`;
      throw new Violation('ProducerOrder', message);
    });
  }

  #adopt(response: { errorCode: number; producerId: number; producerEpoch: number } | null) {
    if (response?.errorCode !== 0 || response.producerId < 0) return response?.errorCode;
    this.#producer = { producerId: response.producerId, producerEpoch: response.producerEpoch };
    this.#sequences.clear();
    return 0;
  }

  /** Nobody else uses its id, so only its timeout may make a transaction fail. */
  #isOk({ name, startedMs }: Attempt, code: number): boolean {
    if (code === 0 || code === NO_RESPONSE) return code === 0;
    const isLate = this.caller.nowMs - startedMs >= TRANSACTION_TIMEOUT_MS;
    if (this.#transactionalId !== null && isLate && TIMED_OUT.includes(code)) return false;
    throw new Violation('NoFalseFailure', `${name} has failed with error ${code} for no reason`);
  }
}
