/**
 * A transactional producer on the binary protocol, whose partitions join late (T7). As the library
 * does, it mostly sends to the leader, and aborts by starting a new epoch.
 */
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import { chance, pick } from '../../../base/system/random.ts';
import { offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { Api } from '../../../protocol/client/codec.ts';
import type { ProducerIdentity } from '../../../protocol/producerPipeline.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { SimPartition } from '../clientPort.ts';
import { Violation } from '../history.ts';
import { SimBinaryClient } from '../simBinaryClient.ts';
import { clientAddressOf } from '../simClients.ts';
import type { Machine } from '../simCluster.ts';
import { machineOf, metadataOf } from '../stage.ts';
import type { Attempt, Write } from './books.ts';
import { type BankWorld, KafkaCaller } from './kafkaCaller.ts';
import { TRANSACTION_TIMEOUT_MS } from './teller.ts';

const RESPONSE_MS_MAX = 2500;
const RETRY_MS_MAX = 150;
const LEADER_PROBABILITY = 0.8;

export class LateTeller {
  readonly caller: KafkaCaller;
  readonly #world: BankWorld;
  readonly #transactionalId: string;
  #producer: ProducerIdentity = { producerId: -1, producerEpoch: -1 };

  constructor(world: BankWorld, transactionalId: string) {
    this.caller = new KafkaCaller(world);
    this.#world = world;
    this.#transactionalId = transactionalId;
  }

  /** Fences its earlier instance, and aborts what that has left open. */
  async init(): Promise<void> {
    const transactionalId = this.#transactionalId;
    const request = { transactionalId, timeoutMs: TRANSACTION_TIMEOUT_MS, producer: null };
    const result = await this.#persist(APIS.InitTransactions, request);
    if (result instanceof WalrusError) throw new Violation('NoFalseFailure', result.message);
    this.#producer = result;
  }

  /** Writes the transaction's only record of a partition. @returns whether it is stored. */
  async write(attempt: Attempt, write: Write): Promise<boolean> {
    const { topic, partition } = write.to;
    const claim = { transactionalId: this.#transactionalId, ...this.#producer };
    const batches = keyedBatch([write], { ...claim, baseSequence: 0, isTransactional: true });
    const request = { claim, mayEnlistLate: true, topic, partition, timeoutMs: 2000, batches };
    const api = APIS.ProduceInTransaction;
    const result = await this.#persist(api, { ...request, acks: 'quorum' }, write.to);
    if (result instanceof WalrusError) return this.#failed(attempt, result);
    write.offset = assertDefined(result.batches[0], 'A batch has a result').baseOffset;
    return true;
  }

  /** Commits or aborts. @returns whether it can begin another transaction without `init`. */
  async end(attempt: Attempt, committed: boolean): Promise<boolean> {
    if (!committed) return false;
    attempt.committingMs = this.caller.nowMs;
    const written = attempt.writes.map(({ to, offset: at }) => ({
      ...to,
      firstOffset: offset(assertDefined(at, 'A transaction commits only what is stored')),
    }));
    const request = { transactionalId: this.#transactionalId, ...this.#producer, written };
    const result = await this.#persist(APIS.CommitTransaction, request);
    if (result instanceof WalrusError) return this.#failed(attempt, result);
    attempt.confirmedMs = this.caller.nowMs;
    this.#producer = result;
    return true;
  }

  /** Nobody else uses its id, so only its timeout may make a transaction fail. */
  #failed({ name, startedMs }: Attempt, { code, message }: WalrusError): false {
    const isLate = this.caller.nowMs - startedMs >= TRANSACTION_TIMEOUT_MS;
    if (isLate && (code === 'PRODUCER_FENCED' || code === 'INVALID_TRANSACTION_STATE'))
      return false;
    throw new Violation('NoFalseFailure', `${name} has failed for no reason: ${message}`);
  }

  /** @returns the response, or an error that no retry helps. */
  async #persist<Request, Response>(
    api: Api<Request, Response>,
    request: NoInfer<Request>,
    to?: SimPartition,
  ): Promise<Response | WalrusError> {
    const { cluster, clients } = this.#world;
    for (;;) {
      const client = new SimBinaryClient(clients.streams, clientAddressOf(this.#machineFor(to)));
      const { promise: silence, resolve } = Promise.withResolvers<null>();
      const timer = cluster.scheduler.schedule(RESPONSE_MS_MAX, () => resolve(null));
      const result = await Promise.race([client.call(api, request).catch(asWalrusError), silence]);
      timer.cancel();
      client.stream.end();
      if (result !== null && !(result instanceof WalrusError && result.retriable)) return result;
      await this.caller.pause(RETRY_MS_MAX);
    }
  }

  #machineFor(to: SimPartition | undefined): Machine {
    const { cluster, random } = this.#world;
    const metadata = chance(random, LEADER_PROBABILITY) ? metadataOf(cluster) : undefined;
    const segment = to && metadata && unsealedSegment(metadata, to.topic, to.partition);
    return (segment && machineOf(cluster, segment.leader.nodeId)) ?? pick(random, cluster.machines);
  }
}
