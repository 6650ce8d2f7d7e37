/** Kafka producers that write to the partitions of one topic, each at a rate that can change. */
import { assertDefined } from '../../../base/assert.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { SAMPLE_MS } from '../../metrics/eventLoopLoad.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { Machine } from '../simCluster.ts';
import type { SimKafkaClient } from '../simKafkaClient.ts';
import { machineOf, metadataOf } from '../stage.ts';
import type { Actors } from './actors.ts';

const TOPIC = 'steady';
const IDLE_MS = 500;
/** For how long a request keeps the event loops of its replicas busy. */
const BUSY_MS = { leader: 60, follower: 20 };

export class SteadyWriters {
  readonly partitions: readonly number[];
  /** Requests per second. */
  getRate: (partition: number) => number = () => 0;
  /** Writes that failed, or did not get the next offset. */
  readonly problems: string[] = [];
  /** Told how long each write has taken. */
  onWritten: (latencyMs: number) => void = () => undefined;
  readonly #actors: Actors;

  constructor(actors: Actors, partitionCount: number) {
    this.#actors = actors;
    this.partitions = Array.from({ length: partitionCount }, (_, at) => at);
  }

  async start(): Promise<void> {
    const { cluster } = this.#actors.world;
    await cluster.settled(this.#actors.createTopic(TOPIC, this.partitions.length));
    await cluster.run(IDLE_MS);
    for (const partition of this.partitions)
      this.#write(partition).catch((error: unknown) => cluster.bugs.push(error));
  }

  /** Gives the nodes the measurements of slow event loops. Virtual time has none of its own. */
  simulateEventLoops(): void {
    const { cluster } = this.#actors.world;
    for (const machine of cluster.machines)
      this.#sampleEventLoop(machine).catch((error: unknown) => cluster.bugs.push(error));
  }

  getSegment(partition: number): SegmentRecord {
    const metadata = metadataOf(this.#actors.world.cluster);
    return assertDefined(metadata && unsealedSegment(metadata, TOPIC, partition), 'It exists');
  }

  /** The partitions of the node that leads most of these. */
  findSharingLeader(among = this.partitions): number[] {
    const groups = Map.groupBy(among, (each) => this.getSegment(each).leader.nodeId);
    return [...groups.values()].reduce((a, b) => (b.length > a.length ? b : a));
  }

  async #sampleEventLoop(machine: Machine): Promise<void> {
    for (let nowMs = 0, busyMs = 0; ; nowMs += SAMPLE_MS) {
      const { parts } = machine;
      if (parts !== null) busyMs += this.#measureUtilization(parts) * SAMPLE_MS;
      const times = { nowMs, busyMs, cpuMs: busyMs, processCpuMs: busyMs, cpuWaitMs: 0 };
      parts?.load.eventLoop.add({ ...times, hostIdleMs: 0, hostNodeCount: 1, hotPartition: null });
      await this.#actors.idle(SAMPLE_MS);
    }
  }

  #measureUtilization({ metadata, self }: NodeParts): number {
    let busyMsPerSecond = 0;
    for (const partition of this.partitions) {
      const segment = unsealedSegment(metadata.state, TOPIC, partition);
      if (segment?.ensemble.some(({ nodeId }) => nodeId === self.nodeId) !== true) continue;
      const role = segment.leader.nodeId === self.nodeId ? 'leader' : 'follower';
      busyMsPerSecond += BUSY_MS[role] * this.getRate(partition);
    }
    return busyMsPerSecond / 1000;
  }

  async #write(index: number): Promise<void> {
    const actors = this.#actors;
    const clients = new Map<Machine | undefined, SimKafkaClient>();
    for (let nextOffset = 0; ;) {
      const rate = this.getRate(index);
      await actors.idle(rate === 0 ? IDLE_MS : Math.round(1000 / rate));
      if (rate === 0 || metadataOf(actors.world.cluster) === undefined) continue;
      const machine = this.getSegment(index)
        .ensemble.map(({ nodeId }) => machineOf(actors.world.cluster, nodeId))
        .find((each) => each?.isServing === true);
      const client = clients.getOrInsertComputed(machine, () => actors.connect(machine));
      const beganMs = actors.world.cluster.scheduler.nowMs;
      const offset = await this.#send(client, index);
      this.onWritten(actors.world.cluster.scheduler.nowMs - beganMs);
      if (offset !== nextOffset)
        this.problems.push(`record ${nextOffset} of partition ${index} got offset ${offset}`);
      if (offset < 0) clients.delete(machine);
      else nextOffset = offset + 1;
    }
  }

  /** @returns the offset, or -1. */
  async #send(client: SimKafkaClient, index: number): Promise<number> {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 });
    builder.appendValue(new Uint8Array(10), 0);
    const topicData = [{ name: TOPIC, partitionData: [{ index, records: builder.finish() }] }];
    const request = { acks: -1, timeoutMs: 30_000, topicData };
    const response = await this.#actors.attempt(client.call(KAFKA_APIS.Produce, 10, request));
    return response?.responses[0]?.partitionResponses[0]?.baseOffset ?? -1;
  }
}
