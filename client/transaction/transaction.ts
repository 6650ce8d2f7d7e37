/** The records of one transaction. */
import { checkOptions } from '../../base/arguments.ts';
import type { OptionsOf } from '../../base/arguments.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Claim } from '../../protocol/client/transactions.ts';
import type { SenderTransaction } from '../producer/partitionSender.ts';
import { notSerialized } from '../producer/pendingData.ts';
import type { Producer } from '../producer/producer.ts';
import { type ProducerRecord, serializedRecord } from '../producer/producerRecord.ts';
import { asSendResult } from '../producer/sendResults.ts';
import type { Compression } from '../../protocol/recordBatch.ts';
import { type Data, SERIALIZER, type Serializers } from '../serializers.ts';
import { WrittenPartitions } from './writtenPartitions.ts';

type AnyRecord = ProducerRecord<unknown, unknown>;
type AnySerializers = Serializers<unknown, unknown>;

const SERIALIZERS: OptionsOf<AnySerializers> = {
  call: 'send()',
  main: 'valueSerializer',
  kinds: { keySerializer: SERIALIZER, valueSerializer: SERIALIZER },
};

/** What the callback of `Client.transaction` gets. */
export interface Transaction {
  readonly transactionalId: string;
  /**
   * Adds a record, and resolves when there is room for more. The commit waits until it is stored.
   * If it fails, the transaction aborts, even if the program catches the error.
   */
  send<Value = Data, Key = Data>(
    topic: string,
    record: NoInfer<ProducerRecord<Value, Key>>,
    serializers?: Serializers<Value, Key>,
  ): Promise<void>;
}

/** Creates a producer that writes in a transaction. */
export type OpenProducer = (topic: string, transaction: SenderTransaction) => Promise<Producer>;

export class TransactionWrites implements SenderTransaction {
  readonly claim: Claim;
  readonly compression: Compression;
  readonly written = new WrittenPartitions();
  readonly #open: OpenProducer;
  readonly #producers = new Map<string, Promise<Producer>>();
  readonly #sending = new Set<Promise<void>>();
  #failure: WalrusError | null = null;
  #isOver = false;

  constructor(claim: Claim, open: OpenProducer, compression: Compression) {
    this.compression = compression;
    this.claim = claim;
    this.#open = open;
  }

  get isEmpty(): boolean {
    return this.#producers.size === 0;
  }

  send(topic: string, record: AnyRecord, serializers?: AnySerializers): Promise<void> {
    if (this.#isOver) return Promise.reject(ended());
    const sent = this.#send(topic, record, serializers);
    // The commit reports the failure of a call that nobody awaits.
    const watched: Promise<void> = sent
      .catch((error: unknown) => {
        if (!isWalrusError(error)) throw error;
        this.fail(error);
      })
      .finally(() => this.#sending.delete(watched));
    this.#sending.add(watched);
    return asSendResult(sent);
  }

  async #send(topic: string, record: AnyRecord, serializers?: AnySerializers): Promise<void> {
    this.#check();
    checkTopic(topic);
    const data = serialize(topic, record, serializers);
    const opening = this.#producers.get(topic) ?? this.#open(topic, this);
    this.#producers.set(topic, opening);
    const producer = await opening;
    this.#check();
    await producer.send(data);
  }

  /** Accepts no more records, and resolves when all are stored. */
  async flush(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#sending);
    this.#check();
    await Promise.all([...this.#producers.values()].map(async (each) => (await each).flush()));
    this.#check();
  }

  fail(error: WalrusError): void {
    const failure = (this.#failure ??= error);
    for (const opening of this.#producers.values()) {
      opening.then(
        (producer) => producer.abort(failure),
        () => undefined, // `send` has reported it
      );
    }
  }

  /** Sends nothing more. */
  end(): void {
    this.#isOver = true;
    this.fail(ended());
  }

  #check(): void {
    if (this.#failure !== null) throw this.#failure;
  }
}

/** Throws only WalrusErrors, which abort the transaction. The producer awaits `Pending` results. */
function serialize(topic: string, record: AnyRecord, serializers?: AnySerializers): ProducerRecord {
  const options = { ...(serializers && checkOptions(SERIALIZERS, serializers)), topic };
  try {
    return serializedRecord(record, options);
  } catch (cause) {
    throw notSerialized(topic, cause);
  }
}

/** KafkaJS takes one object, so programs without types often pass that. */
function checkTopic(topic: unknown): void {
  if (typeof topic === 'string' && topic !== '') return;
  const message = "send() takes a topic name and a record, as in tx.send('orders', { value })";
  throw new WalrusError('INVALID_CONFIG', message);
}

function ended(): WalrusError {
  const message = 'Cannot send: the transaction has ended; send before its callback returns';
  return new WalrusError('INVALID_TRANSACTION_STATE', message);
}
