/**
 * A run of its own (`--focus crowd`): greedy, slow and stalled clients ask one node for many times
 * its memory, beside a small application (O1-O3).
 */
import { assertDefined } from '../../base/assert.ts';
import { isWalrusError } from '../../base/errors.ts';
import { between, chance, pick } from '../../base/system/random.ts';
import { KIB, MIB, offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { encodeRequest } from '../../protocol/kafka/clientFrames.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import type { ClientServer } from '../frontends/clientServer.ts';
import { keyedBatch } from '../segments/compaction/testing/keyedBatches.ts';
import { type BankWorld, KafkaCaller } from './bank/kafkaCaller.ts';
import { Violation } from './history.ts';
import { SimBinaryClient } from './simBinaryClient.ts';
import { clientAddressOf } from './simClients.ts';
import { SimKafkaClient } from './simKafkaClient.ts';
import { Application } from './unwell/application.ts';
import { reachLevel } from './versionScenarios.ts';

const { Fetch, Produce } = KAFKA_APIS;

const LIMIT_BYTES = MIB;
export const CROWD_LIMITS = {
  maxNodeInFlightBytes: LIMIT_BYTES,
  maxConnectionInFlightBytes: 512 * KIB,
  maxFrameBytes: 128 * KIB,
  maxFetchBytes: 256 * KIB,
};
/** For requests and responses together, each with what may exceed its limit. */
const HELD_BYTES_MAX = 3 * LIMIT_BYTES;
const TOPIC = 'bulk';
const PARTITION_COUNT = 3;
const VALUE = 'v'.repeat(70 * KIB);
/** Of each kind. */
const CLIENT_COUNT = 40;
const LATENCY_MS_MAX = 1000;
const RUN_MS_MAX = 60_000;

/** Runs on a cluster that has not started. @throws {Violation} */
export async function runCrowd(world: BankWorld): Promise<void> {
  const { cluster, clients, random } = world;
  await cluster.startAll();
  await reachLevel(cluster);
  await cluster.settled(new KafkaCaller(world).createTopic(TOPIC, PARTITION_COUNT, {}));
  await cluster.settled(new KafkaCaller(world).createTopic('small', cluster.machines.length, {}));
  await cluster.run(3000);
  const machine = pick(random, cluster.machines);
  const server = assertDefined(clients.servers.get(machine), 'Every machine runs');
  const crowd = new Crowd(world, clientAddressOf(machine));
  for (let at = 0; at < 4 * PARTITION_COUNT; at += 1) await cluster.settled(crowd.write(at));
  const bystanders = cluster.machines.map(
    (_, partition) => new Application(world, { topic: 'small', partition, log: `s-${partition}` }),
  );
  crowd.start();
  const running = Promise.all(bystanders.map((each) => each.run(() => crowd.pendingCount === 0)));
  await cluster.runWhile(() => {
    checkServed(server, bystanders, cluster.scheduler.nowMs);
    return crowd.pendingCount > 0;
  }, RUN_MS_MAX);
  if (crowd.pendingCount > 0)
    throw new Violation('WaitsEnd', `${crowd.pendingCount} clients still wait`);
  await cluster.settled(running);
  for (const each of bystanders) await cluster.settled(each.check());
  clients.streams.resetAll();
  await cluster.run(1000);
  const { door, responses } = server.shared.memory;
  const left = [server.inFlightBytes, responses.usedBytes, door.arrivingBytes, door.windowBytes];
  if (left.some((bytes) => bytes !== 0))
    throw new Violation('MemoryBounded', `memory is held without clients: ${left.join()}`);
}

function checkServed(server: ClientServer, bystanders: Application[], nowMs: number): void {
  // Both are counted apart from the pool and the door: by the sessions, and by the streams.
  if (server.inFlightBytes > HELD_BYTES_MAX)
    throw new Violation('MemoryBounded', `the node holds ${server.inFlightBytes} bytes`);
  for (const { pending, at } of bystanders) {
    if (pending !== null && nowMs - pending.sinceMs > LATENCY_MS_MAX)
      throw new Violation('WaitsEnd', `a small ${pending.step} of ${at.log} waits for the crowd`);
  }
}

class Crowd {
  /** The clients that have not stalled, and are not done. */
  pendingCount = 0;
  readonly #world: BankWorld;
  readonly #address: string;

  constructor(world: BankWorld, address: string) {
    this.#world = world;
    this.#address = address;
  }

  start(): void {
    const { random, cluster } = this.#world;
    for (let at = between(random, 0, 20); at > 0; at -= 1) this.#stall(at);
    for (let at = 0; at < CLIENT_COUNT; at += 1) {
      for (const work of [this.write(at), this.#read(at)]) {
        this.pendingCount += 1;
        work.then(
          () => (this.pendingCount -= 1),
          (error: unknown) =>
            cluster.bugs.push(
              isWalrusError(error) ? new Violation('WaitsEnd', error.message) : error,
            ),
        );
      }
    }
  }

  /** The request arrives in two parts, as a large one does over TCP. */
  async write(at: number): Promise<void> {
    const client = this.#kafka();
    const write = client.stream.write.bind(client.stream);
    client.stream.write = (frame) => {
      write(frame.subarray(0, 20 * KIB));
      this.#world.cluster.scheduler.schedule(2, () => write(frame.subarray(20 * KIB)));
    };
    const { responses } = await client.call(Produce, 9, produceOf(at));
    const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
    if (errorCode !== 0) throw new Violation('WaitsEnd', `a write got error ${errorCode}`);
  }

  /** Reads a few responses with records, each after a pause. */
  async #read(at: number): Promise<void> {
    const { random, cluster, clients } = this.#world;
    const client = chance(random, 0.5)
      ? this.#kafka()
      : new SimBinaryClient(clients.streams, this.#address);
    for (let count = 0; count < 3;) {
      client.stream.pause();
      await new KafkaCaller(this.#world).pause(10);
      cluster.scheduler.schedule(between(random, 0, 1000), () => client.stream.resume());
      if ((await fetchedBytes(client, at + count)) > 0) count += 1;
    }
  }

  /** One client never reads its response, and another never ends its request. */
  #stall(at: number): void {
    const reader = this.#kafka();
    reader.stream.pause();
    reader.send(Fetch, 11, fetchOf(at));
    const frame = encodeRequest(Produce, { version: 9, correlationId: 1 }, produceOf(at));
    this.#kafka().stream.write(frame.subarray(0, -1));
  }

  #kafka(): SimKafkaClient {
    return new SimKafkaClient(this.#world.clients.streams, this.#address);
  }
}

async function fetchedBytes(client: SimKafkaClient | SimBinaryClient, at: number): Promise<number> {
  if (client instanceof SimKafkaClient) {
    const { responses } = await client.call(Fetch, 11, fetchOf(at));
    return responses[0]?.partitions[0]?.records?.length ?? 0;
  }
  const partitions = [{ topic: TOPIC, partition: at % PARTITION_COUNT, offset: offset(0) }];
  const request = { maxWaitMs: 500, minBytes: 1, maxBytes: MIB, partitions };
  const [result] = (await client.call(APIS.Fetch, request)).results;
  return result === undefined || isWalrusError(result) ? 0 : result.batches.length;
}

function produceOf(at: number) {
  const records = keyedBatch([{ key: String(at), value: VALUE }]);
  const partitionData = [{ index: at % PARTITION_COUNT, records }];
  return { acks: -1, timeoutMs: 30_000, topicData: [{ name: TOPIC, partitionData }] };
}

function fetchOf(at: number) {
  const partitions = [{ partition: at % PARTITION_COUNT, fetchOffset: 0, partitionMaxBytes: MIB }];
  return { maxWaitMs: 500, minBytes: 1, maxBytes: MIB, topics: [{ topic: TOPIC, partitions }] };
}
