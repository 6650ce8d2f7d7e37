/** Workers of both protocols share a queue through rollovers and faults. Some jobs always fail. */
import { deepStrictEqual, ok } from 'node:assert';
import { decodeUtf8Lossy } from '../../../../base/bytes.ts';
import { between, chance, pick } from '../../../../base/random.ts';
import { APIS } from '../../../../protocol/client/apis.ts';
import { DEAD_LETTER_HEADER } from '../../../../protocol/deadLetter.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import { splitBatches, walkBatches } from '../../../../protocol/recordBatch.ts';
import { RecordIterator } from '../../../../protocol/recordIterator.ts';
import { isLocked } from '../../../coordinators/shares/shareWindow.ts';
import { keyedBatch } from '../../../segments/compaction/testing/keyedBatches.ts';
import { KafkaTransactor } from '../kafkaTransactor.ts';
import { FaultyCluster } from './faultyCluster.ts';
import { QueueLedger } from './queueLedger.ts';

const [group, topic, LETTERS] = ['workers', 'jobs', 'letters'];
const PARTITIONS = [0, 1, 2];
const LOCK_MS = 2000;
const LOCK_COUNT_MAX = 20;
const DRAIN_SECONDS_MAX = 120;
const KAFKA_TYPES = { accept: 1, release: 2, reject: 3, renew: 4 } as const;

type Outcome = keyof typeof KAFKA_TYPES;

/** Records that a worker has locked, in either protocol. */
interface Lease {
  readonly partition: number;
  readonly batches: Uint8Array;
  readonly requestedMs: number;
  /** How long a lock certainly lasts. That of a session may end at any time, with its leader. */
  readonly certainMs: number;
  /** @returns whether the outcome was confirmed. */
  readonly send: (from: number, outcome: Outcome) => Promise<boolean>;
}

/** Decodes batches, and checks their checksums. */
export function jobsIn(batches: Uint8Array) {
  deepStrictEqual(
    walkBatches(batches, () => undefined),
    null,
  );
  const textOf = (bytes: Uint8Array | null): string | null => bytes && decodeUtf8Lossy(bytes);
  return splitBatches(batches).flatMap((batch) => {
    const found = [];
    for (const each = new RecordIterator(batch); each.next();) {
      const headers = Object.fromEntries(
        each.headers().map(({ key, value }) => [key, textOf(value)]),
      );
      found.push({ offset: each.offset, value: textOf(each.value()), headers });
    }
    return found;
  });
}

class QueueSimulation extends FaultyCluster {
  readonly #ledger = new QueueLedger();
  #isProducing = true;

  async simulate(): Promise<void> {
    await this.start();
    await this.create({}, { name: topic, numPartitions: PARTITIONS.length });
    await this.create({}, { name: LETTERS });
    await this.configure(group, {
      'errors.deadletterqueue.topic.name': LETTERS,
      'share.record.lock.duration.ms': LOCK_MS,
      'share.partition.max.record.locks': LOCK_COUNT_MAX,
      'share.delivery.count.limit': 3,
      'share.retry.backoff.ms': 50,
    });
    await this.wait(this.#work());
    const { topicId } = await this.placeOf(topic);
    await this.#abortTransaction();
    this.repeat(() => this.#produce());
    for (let count = 0; count < 4; count += 1) this.repeat(() => this.#work());
    for (const partition of PARTITIONS) this.repeat(() => this.#workInSession(topicId, partition));
    // At first, no dead letter can be written.
    await this.via()(KAFKA_APIS.DeleteTopics, 5, { topicNames: [LETTERS] });
    await this.pass(2000);
    await this.create({}, { name: LETTERS });
    await this.suffer();
    await this.suffer();
    this.#isProducing = false;
    await this.pass(5000);
    await this.#abortTransaction();
    await this.#drain();
    this.#ledger.checkEnd(await this.#deadLetters());
  }

  async #abortTransaction(): Promise<void> {
    const producer = new KafkaTransactor(this, 'aborter', 2);
    deepStrictEqual(
      [await producer.init(), await producer.send(topic, 'k=aborted'), await producer.end('abort')],
      [0, 0, 0],
    );
  }

  async #produce(): Promise<void> {
    for (const { pending } of this.cluster.machines.flatMap(
      ({ parts }) => parts?.metadata.metadata.shares.all() ?? [],
    )) {
      ok(
        pending.filter(isLocked).reduce((sum, { count }) => sum + count, 0) <= LOCK_COUNT_MAX,
        'There are too many locks',
      );
    }
    if (!this.#isProducing) return;
    const partition = pick(this.random, PARTITIONS);
    const jobs = Array.from({ length: between(this.random, 1, 8) }, () => ({
      key: 'k',
      value: pick(this.random, ['accept', 'accept', 'accept', 'accept', 'release', 'reject']),
    }));
    const response = await this.attempt(
      this.ask(APIS.Produce, {
        topic,
        partition,
        acks: 'quorum',
        timeoutMs: 500,
        batches: keyedBatch(jobs),
      }),
    );
    for (const { baseOffset } of response?.batches ?? []) {
      for (const at of jobs.keys()) this.#ledger.produced.add(`${partition}/${baseOffset + at}`);
    }
  }

  async #work(): Promise<void> {
    const requestedMs = this.nowMs;
    const request = {
      group,
      topic,
      maxRecords: between(this.random, 1, 6),
      maxWaitMs: 300,
      mayCreate: true,
    };
    const { lockId = '', deliveries = [] } =
      (await this.attempt(this.ask(APIS.Receive, request))) ?? {};
    for (const { partition, batches } of deliveries) {
      const send: Lease['send'] = async (from, outcome) => {
        const acks = [{ lockId, from, count: 1, outcome, reason: '' }];
        return (
          (await this.attempt(this.ask(APIS.Acknowledge, { group, topic, partition, acks })))?.lost
            .length === 0
        );
      };
      await this.#process({ partition, batches, requestedMs, certainMs: LOCK_MS, send });
    }
  }

  async #workInSession(topicId: string, partition: number): Promise<void> {
    const [client, requestedMs] = [this.connect(this.anyNode()), this.nowMs];
    const claim = { groupId: group, memberId: `member-${partition}`, shareSessionEpoch: 0 };
    const topicsOf = (fields: object) => [
      { topicId, partitions: [{ partitionIndex: partition, ...fields }] },
    ];
    const fetched = await this.attempt(
      client.call(KAFKA_APIS.ShareFetch, 2, {
        ...claim,
        maxRecords: 4,
        maxWaitMs: 300,
        topics: topicsOf({}),
      }),
    );
    const send: Lease['send'] = async (at, outcome) => {
      claim.shareSessionEpoch += 1;
      const topics = topicsOf({
        acknowledgementBatches: [
          { firstOffset: at, lastOffset: at, acknowledgeTypes: [KAFKA_TYPES[outcome]] },
        ],
      });
      const response = await this.attempt(
        client.call(KAFKA_APIS.ShareAcknowledge, 2, {
          ...claim,
          topics,
          isRenewAck: outcome === 'renew',
        }),
      );
      return response?.responses[0]?.partitions[0]?.errorCode === 0;
    };
    const batches = fetched?.responses[0]?.partitions[0]?.records ?? new Uint8Array(0);
    await this.#process({ partition, batches, requestedMs, certainMs: 0, send });
    client.stream.end();
  }

  async #process({ partition, batches, requestedMs, certainMs, send }: Lease): Promise<void> {
    const jobs = jobsIn(batches).map(async ({ offset: at, value }) => {
      ok(value !== 'aborted', 'An aborted record was delivered');
      const record = `${partition}/${at}`;
      const tenure = this.#ledger.delivered(record, requestedMs, this.nowMs);
      tenure.toMs = requestedMs + certainMs;
      await this.idle(1, chance(this.random, 0.05) ? 1.5 * LOCK_MS : 300);
      const renewedMs = this.nowMs;
      if (chance(this.random, 0.3) && (await send(at, 'renew')))
        tenure.toMs = renewedMs + certainMs;
      if (chance(this.random, 0.05)) return; // the worker dies
      tenure.toMs = Math.min(tenure.toMs, this.nowMs);
      if (value === 'accept') this.#ledger.processed.add(record);
      if ((await send(at, value as Outcome)) && value !== 'release')
        this.#ledger.accepted(record, this.nowMs);
    });
    await Promise.all(jobs);
  }

  /** In the end, the metadata has nothing but one offset for each partition. */
  async #drain(): Promise<void> {
    for (let seconds = 0; ; seconds += 1) {
      const { partitions } = await this.wait(this.ask(APIS.DescribeQueue, { group }, 0));
      if (partitions.every(({ backlog }) => backlog === 0)) break;
      ok(seconds < DRAIN_SECONDS_MAX, `The queue is stuck: ${JSON.stringify(partitions)}`);
      await this.pass(1000);
    }
    deepStrictEqual(this.metadata.shares.rangeCount, 0);
  }

  async #deadLetters(): Promise<Set<string>> {
    const records = new Set<string>();
    for (let fetchOffset = 0; ;) {
      const letters = (await this.fetch(LETTERS, { fetchOffset })).flatMap(jobsIn);
      if (letters.length === 0) return records;
      fetchOffset += letters.length;
      for (const { headers } of letters)
        records.add(
          [headers[DEAD_LETTER_HEADER.partition], headers[DEAD_LETTER_HEADER.offset]].join('/'),
        );
    }
  }
}

/** @throws {AssertionError} when a rule is broken. */
export function simulateQueue(seed: number): Promise<void> {
  return new QueueSimulation(seed).simulate();
}
