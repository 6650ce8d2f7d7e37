/**
 * A Kafka consumer that fetches through changing nodes and checks each response (HighWatermark):
 * the high watermark covers all that was acknowledged or reported before the request, and no offset
 * up to it is out of range.
 */
import { isWalrusError } from '../../base/errors.ts';
import { between, chance, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import type { SentBy } from '../../protocol/kafka/clientFrames.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { OFFLINE_AFTER_MS } from '../log/read/highWatermarks.ts';
import type { SimPartition } from './clientPort.ts';
import { Violation } from './history.ts';
import type { History } from './history.ts';
import { clientAddressOf } from './simClients.ts';
import type { SimClients } from './simClients.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { SimKafkaClient } from './simKafkaClient.ts';

const { NONE, NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION } = KAFKA_ERROR;
const RETRIED: readonly number[] = [NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION];

interface WatermarkReaderOptions {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  readonly random: Random;
  readonly history: History;
  readonly partitions: readonly SimPartition[];
}

interface Position {
  readonly machine: Machine;
  readonly client: SimKafkaClient;
  readonly name: SimPartition;
  readonly fetchOffset: number;
}

export class WatermarkReader {
  readonly #options: WatermarkReaderOptions;
  /** Connections without a request in flight. */
  readonly #idle = new Map<Machine, SimKafkaClient>();
  readonly #reported = new Map<SimPartition, number>();
  #problem: string | null = null;
  #isStopped = false;

  constructor(options: WatermarkReaderOptions) {
    this.#options = options;
  }

  start(): void {
    const { cluster, random, partitions } = this.#options;
    if (this.#isStopped) return;
    this.#beginBurst(pick(random, cluster.machines), pick(random, partitions));
    cluster.scheduler.schedule(between(random, 10, 150), () => this.start());
  }

  /** Fetches that overlap on one node share their confirmations. */
  #beginBurst(machine: Machine, name: SimPartition): void {
    const { cluster, random } = this.#options;
    if (this.#isStopped) return;
    this.#consume(machine, name).catch((error: unknown) => {
      if (!isWalrusError(error)) cluster.bugs.push(error);
    });
    if (chance(random, 0.4))
      cluster.scheduler.schedule(between(random, 0, 30), () => this.#beginBurst(machine, name));
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Comes after the checkers of the log, since lost records also lower the high watermark. */
  check(): void {
    if (this.#problem !== null) throw new Violation('HighWatermark', this.#problem);
  }

  async #consume(machine: Machine, name: SimPartition): Promise<void> {
    const { cluster, random } = this.#options;
    const least = this.#leastEnd(name);
    // An offline partition serves its backlog with a lower bound.
    const fetchOffset =
      cluster.scheduler.nowMs < OFFLINE_AFTER_MS / 2 ? pick(random, [0, least]) : least;
    const client =
      this.#idle.get(machine) ??
      new SimKafkaClient(this.#options.clients.streams, clientAddressOf(machine));
    this.#idle.delete(machine);
    const waits = chance(random, 0.25);
    const sessionId = await this.#fetch(
      { machine, client, name, fetchOffset },
      { sessionEpoch: waits ? 0 : -1 },
    );
    if (sessionId !== 0) {
      // At the end of a follower's replica, only the leader's notice confirms the next record.
      const atEnd = { machine, client, name, fetchOffset: this.#leastEnd(name) };
      await this.#fetch(atEnd, { sessionId, sessionEpoch: 1, minBytes: 1, maxWaitMs: 200 });
    }
    this.#idle.get(machine)?.stream.end();
    this.#idle.set(machine, client);
  }

  /** @returns the id of the fetch session, or 0. */
  async #fetch(
    { machine, client, name, fetchOffset }: Position,
    request: SentBy<typeof KAFKA_APIS.Fetch>,
  ): Promise<number> {
    const { cluster } = this.#options;
    const least = this.#leastEnd(name);
    const topics = [
      { topic: name.topic, partitions: [{ partition: name.partition, fetchOffset }] },
    ];
    const { responses, sessionId } = await client.call(KAFKA_APIS.Fetch, 11, {
      ...request,
      topics,
    });
    for (const { errorCode, highWatermark } of responses.flatMap(({ partitions }) => partitions)) {
      this.#reported.set(name, Math.max(highWatermark, this.#reported.get(name) ?? 0));
      if (errorCode === NONE ? highWatermark >= least : RETRIED.includes(errorCode)) continue;
      const what = `error ${errorCode} and high watermark ${highWatermark}`;
      const where = `${name.log}@${fetchOffset} at ${cluster.scheduler.nowMs.toFixed(0)} ms`;
      this.#problem ??= `node ${machine.nodeId} gave ${what} for ${where}, after ${least} was reached`;
    }
    return sessionId;
  }

  #leastEnd(name: SimPartition): number {
    let end = this.#reported.get(name) ?? 0;
    for (const { topic, offset } of this.#options.history.appends) {
      if (topic === name.log && offset !== null) end = Math.max(end, offset + 1);
    }
    return end;
  }
}
