/** Writes lz4 batches to a topic's partitions in turn, and finds how far a copy has come. */
import { randomUUID } from 'node:crypto';
import { loadEncoder } from '../client/io/encoders.ts';
import { batchOf } from '../e2e/kafka/batches.ts';
import { Wire } from '../e2e/kafka/wire.ts';
import { recompress } from '../protocol/compression/recompress.ts';
import { pause, waitFor } from '../scripts/tools/wait.ts';

/** They nearly fill the default batch of Kafka's producer, 16 KiB. */
const BATCH_RECORDS = 200;
/** Each partition of a request has one batch, and no topic has fewer partitions. */
const REQUEST_BATCHES = 16;
/** A prime, so that a partition's next batch differs, and recompression gains nothing. */
const DISTINCT_BATCHES = 101;
const TIMEOUT_MS = 120_000;

/** Records of about 200 B of JSON. */
function randomBatch(): Uint8Array {
  const records = Array.from({ length: BATCH_RECORDS }, (_, quantity) => ({
    timestampMs: Date.now(),
    value: JSON.stringify({
      order: randomUUID(),
      price: Math.random(),
      quantity,
      note: 'standard delivery '.repeat(6),
    }),
  }));
  return recompress(batchOf(records), 'lz4', loadEncoder);
}

export class MirrorLoad {
  readonly topic: string;
  readonly source: string;
  readonly #partitions: number;
  readonly #wire = new Wire();
  readonly #batches = Array.from({ length: DISTINCT_BATCHES }, randomBatch);
  /** When the source acknowledged each batch. */
  readonly #writtenAtMs: number[] = [];

  constructor(source: string, partitions: number) {
    this.topic = `mirrored-${partitions}`;
    this.source = source;
    this.#partitions = partitions;
  }

  get recordCount(): number {
    return this.#writtenAtMs.length * BATCH_RECORDS;
  }

  async create(): Promise<void> {
    const topics = [{ name: this.topic, numPartitions: this.#partitions, replicationFactor: 1 }];
    await this.#wire.send(this.source, 'CreateTopics', 4, { topics, timeoutMs: TIMEOUT_MS });
    await waitFor('the partitions have leaders', TIMEOUT_MS, async () =>
      (await this.#ends(this.source)).every(({ errorCode }) => errorCode === 0),
    );
  }

  /** Writes for as long as `goesOn` holds. */
  async write(goesOn: () => boolean, recordsPerSecond = Infinity): Promise<void> {
    const startMs = performance.now();
    const before = this.recordCount;
    while (goesOn()) {
      const partitionData = Array.from({ length: REQUEST_BATCHES }, (_, i) => {
        const number = this.#writtenAtMs.length + i;
        return {
          index: number % this.#partitions,
          records: this.#batches[number % DISTINCT_BATCHES] ?? null,
        };
      });
      const request = {
        transactionalId: null,
        acks: 1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: this.topic, partitionData }],
      };
      const { responses } = await this.#wire.send(this.source, 'Produce', 9, request);
      for (const { errorCode } of responses.flatMap((each) => each.partitionResponses)) {
        if (errorCode !== 0) throw new Error(`Kafka rejects a batch with error ${errorCode}`);
        this.#writtenAtMs.push(performance.now());
      }
      const earlyMs =
        startMs + (1000 * (this.recordCount - before)) / recordsPerSecond - performance.now();
      if (earlyMs > 0) await pause(earlyMs);
    }
  }

  /** @returns the records of a copy, and the age of the oldest that it lacks; null if unknown. */
  async progressAt(address: string): Promise<{ count: number; lagMs: number } | null> {
    const ends = await this.#ends(address);
    if (ends.some(({ errorCode }) => errorCode !== 0)) return null;
    const missing = ends.map(
      ({ offset, partitionIndex }) =>
        Math.floor(offset / BATCH_RECORDS) * this.#partitions + partitionIndex,
    );
    const nowMs = performance.now();
    return {
      count: ends.reduce((sum, { offset }) => sum + offset, 0),
      lagMs: nowMs - (this.#writtenAtMs[Math.min(...missing)] ?? nowMs),
    };
  }

  close(): void {
    this.#wire.close();
  }

  async #ends(
    address: string,
  ): Promise<Record<'errorCode' | 'offset' | 'partitionIndex', number>[]> {
    const partitions = Array.from({ length: this.#partitions }, (_, partitionIndex) => ({
      partitionIndex,
      timestamp: -1,
    }));
    const { topics } = await this.#wire.send(address, 'ListOffsets', 4, {
      replicaId: -1,
      topics: [{ name: this.topic, partitions }],
    });
    return topics.flatMap((topic) => topic.partitions);
  }
}
