/**
 * A run of its own (`--focus crowd`): greedy, slow and stalled clients ask one node for many times
 * its memory, beside small applications and prompt clients of large records, new ones too (L1-L3).
 * Each client has its own bandwidth, pauses and record size, and each disk its own latency. Some
 * clients are fast at first, and slow down together. In some runs, nothing can be spilled.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { isWalrusError } from '../../base/errors.ts';
import { OWN_BYTES_MAX } from '../../base/scheduling/transferMemory.ts';
import { IDLE_MS_MAX } from '../../base/scheduling/transferPace.ts';
import type { ByteStream } from '../../base/system/network.ts';
import { type Random, between, chance, pick } from '../../base/system/random.ts';
import { KIB, MIB, offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { encodeRequest } from '../../protocol/kafka/clientFrames.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import type { ClientServer } from '../frontends/clientServer.ts';
import { keyedBatch } from '../compaction/testing/keyedBatches.ts';
import { type BankWorld, KafkaCaller } from './bank/kafkaCaller.ts';
import { Violation } from './history.ts';
import { SimBinaryClient } from './simBinaryClient.ts';
import { clientAddressOf } from './simClients.ts';
import { SimKafkaClient } from './simKafkaClient.ts';
import { type LinkProfile, PIECE_BYTES_MAX } from './simLink.ts';
import { SimScratchFile } from './simScratchFile.ts';
import { Application } from './unwell/application.ts';
import { reachLevel } from './versionScenarios.ts';

const { Fetch, Produce } = KAFKA_APIS;

const LIMIT_BYTES = MIB;
const MESSAGE_BYTES_MAX = 400 * KIB;
export const CROWD_LIMITS = {
  maxNodeInFlightBytes: LIMIT_BYTES,
  maxConnectionInFlightBytes: LIMIT_BYTES,
  maxFrameBytes: MESSAGE_BYTES_MAX,
  maxFetchBytes: 256 * KIB,
};
/** In each direction: the capacity, and an overdraft for each part. */
const HELD_BYTES_MAX = 1.5 * LIMIT_BYTES + 3 * MESSAGE_BYTES_MAX;
const TOPIC = 'bulk';
/** Each has records of one size. */
const PARTITION_COUNT = 6;
/** Of readers, and of writers. */
const CLIENT_COUNT = 30;
const MESSAGE_COUNT = 2;
const SYNC_MS_MAX = 60;
const LATENCY_MS_MAX = 1000;
/** A large message takes turns with those of the crowd's own prompt clients. */
const PROMPT_LATENCY_MS_MAX = 2 * LATENCY_MS_MAX;
const RUN_MS_MAX = 600_000;
const FAST_LINK = { bytesPerMs: 100 * KIB, bufferBytes: 0, pauseProbability: 0, pauseMsMax: 0 };

type Client = SimKafkaClient | SimBinaryClient;

/** Runs on a cluster that has not started. @throws {Violation} */
export async function runCrowd(world: BankWorld): Promise<void> {
  const { cluster, clients, random } = world;
  await cluster.startAll();
  await reachLevel(cluster);
  await cluster.settled(new KafkaCaller(world).createTopic(TOPIC, PARTITION_COUNT, {}));
  await cluster.settled(new KafkaCaller(world).createTopic('small', cluster.machines.length, {}));
  await cluster.run(3000);
  for (const { disk } of cluster.machines) {
    const max = between(random, 1, SYNC_MS_MAX);
    disk.faults = { ...disk.faults, syncMs: { min: max / 2, max } };
  }
  const machine = pick(random, cluster.machines);
  const server = assertDefined(clients.servers.get(machine), 'Every machine runs');
  const { spillFile, context } = server.shared.memory;
  const canSpill = chance(random, 0.7);
  assert(context.scratch instanceof SimScratchFile, 'The node is simulated');
  context.scratch.latencyMs = between(random, 0, 3);
  if (!canSpill) context.freeDiskBytes = () => 0;
  const crowd = new Crowd(world, clientAddressOf(machine), canSpill);
  await cluster.settled(crowd.prepare());
  const bystanders = cluster.machines.map(
    (_, partition) => new Application(world, { topic: 'small', partition, log: `s-${partition}` }),
  );
  crowd.start();
  const untilMs = cluster.scheduler.nowMs + IDLE_MS_MAX;
  const isDone = (): boolean => cluster.scheduler.nowMs > untilMs;
  const running = Promise.all(bystanders.map((each) => each.run(isDone)));
  await cluster.runWhile(() => {
    checkBound(server, crowd);
    if (canSpill && !spillFile.hasFreeSpace(MESSAGE_BYTES_MAX)) crowd.noteSpillFileFull();
    checkServed(bystanders, cluster.scheduler.nowMs);
    return crowd.pendingCount > 0 || !isDone();
  }, RUN_MS_MAX);
  if (crowd.pendingCount > 0)
    throw new Violation('WaitsEnd', `${crowd.pendingCount} clients still wait`);
  await cluster.settled(running);
  for (const each of bystanders) await cluster.settled(each.check());
  clients.streams.resetAll();
  await cluster.run(1000);
  const { admission, requests, responses } = server.shared.memory;
  const left = [responses, requests, admission, spillFile].map(({ usedBytes }) => usedBytes);
  left.push(server.inFlightBytes);
  if (left.some((bytes) => bytes !== 0))
    throw new Violation('MemoryBounded', `memory is held without clients: ${left.join()}`);
}

/**
 * Counts apart from the node's pools: what the sessions hold, and what the streams have carried.
 */
function checkBound(server: ClientServer, crowd: Crowd): void {
  const { context, requests, spillFile } = server.shared.memory;
  const { inFlightBytes } = context.budget;
  const requestBytes = inFlightBytes + Math.max(0, crowd.partlyReadBytes - spillFile.usedBytes);
  if (requestBytes > HELD_BYTES_MAX)
    throw new Violation('MemoryBounded', `the node holds ${requestBytes} bytes of requests`);
  const responseBytes = server.inFlightBytes - inFlightBytes - requests.usedBytes;
  if (responseBytes > HELD_BYTES_MAX + CLIENT_COUNT * OWN_BYTES_MAX)
    throw new Violation('MemoryBounded', `the node holds ${responseBytes} bytes of responses`);
}

function checkServed(bystanders: Application[], nowMs: number): void {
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
  /** By partition. */
  readonly #batches: Uint8Array[];
  readonly #prompt: SimKafkaClient;
  /** The size of the request that each writer is sending. */
  readonly #sending = new Map<ByteStream, number>();
  readonly #stalledWriters = new Map<SimKafkaClient, number>();
  /** Clients that have proved to be prompt, and slow down when the crowd starts. */
  readonly #fickle: SimKafkaClient[];
  /** Without that, only a client that has proved its pace is protected, and only from new ones. */
  readonly #canSpill: boolean;
  #spillFileFullMs = -Infinity;

  constructor(world: BankWorld, address: string, canSpill: boolean) {
    this.#canSpill = canSpill;
    this.#world = world;
    this.#address = address;
    this.#batches = Array.from({ length: PARTITION_COUNT }, () => {
      const sizeBytes = between(world.random, 2 * OWN_BYTES_MAX, MESSAGE_BYTES_MAX - 2 * KIB);
      return keyedBatch([{ key: 'k', value: 'v'.repeat(sizeBytes) }]);
    });
    this.#prompt = this.#kafka(FAST_LINK);
    const fickleCount = canSpill ? pick(world.random, [0, CLIENT_COUNT / 2]) : 0;
    this.#fickle = Array.from({ length: fickleCount }, () => this.#kafka(FAST_LINK));
  }

  noteSpillFileFull(): void {
    this.#spillFileFullMs = this.#world.cluster.scheduler.nowMs;
  }

  /** What the node has of incomplete requests, beyond what it reads without asking. */
  get partlyReadBytes(): number {
    let bytes = 0;
    for (const [{ pendingBytes }, sizeBytes] of this.#sending)
      if (pendingBytes > 0) bytes += beyondAllowance(sizeBytes - pendingBytes);
    for (const [{ isClosed, stream }, sizeBytes] of this.#stalledWriters)
      if (!isClosed) bytes += beyondAllowance(sizeBytes - stream.pendingBytes);
    return bytes;
  }

  /** Fills the partitions. The prompt clients show their pace on the way. */
  async prepare(): Promise<void> {
    for (let at = 0; at < 2 * PARTITION_COUNT; at += 1) {
      await this.#write(this.#prompt, at);
      await read(this.#prompt, at);
    }
    for (const [at, client] of this.#fickle.entries()) await this.#move(client, at, at % 2 === 0);
  }

  start(): void {
    const { random } = this.#world;
    for (let at = between(random, 0, 12); at > 0; at -= 1) this.#stall(at);
    for (let at = 0; at < CLIENT_COUNT; at += 1) {
      const writer = this.#kafka(drawLink(random, this.#canSpill));
      const link = drawLink(random, this.#canSpill);
      const reader = chance(random, 0.7) ? this.#kafka(link) : this.#binary(link);
      this.#track(repeat(() => this.#write(writer, at)));
      this.#track(repeat(() => read(reader, at)));
    }
    for (const [at, client] of this.#fickle.entries()) {
      this.#behind({ ...drawLink(random, true), bytesPerMs: between(random, 16, 64) }, client);
      this.#track(this.#move(client, at, at % 2 === 0));
    }
    this.#track(this.#runPrompt());
  }

  /** A client that keeps moving must finish, and on its first connection. */
  #track(work: Promise<void>): void {
    this.pendingCount += 1;
    work.then(
      () => (this.pendingCount -= 1),
      (error: unknown) =>
        this.#world.cluster.bugs.push(
          isWalrusError(error) ? new Violation('WaitsEnd', error.message) : error,
        ),
    );
  }

  async #runPrompt(): Promise<void> {
    const { scheduler } = this.#world.cluster;
    for (let at = 0; at === 0 || this.pendingCount > 1; at += 1) {
      await new KafkaCaller(this.#world).pause(3 * LATENCY_MS_MAX);
      const isWrite = chance(this.#world.random, 0.5);
      const startMs = scheduler.nowMs;
      const isNew = this.#canSpill && chance(this.#world.random, 0.5);
      await this.#move(isNew ? this.#kafka(FAST_LINK) : this.#prompt, at, isWrite);
      const tookMs = Math.round(scheduler.nowMs - startMs);
      const what = `${isNew ? 'new' : 'prompt'} client's ${isWrite ? 'write' : 'read'}`;
      if (tookMs > PROMPT_LATENCY_MS_MAX && this.#spillFileFullMs < startMs)
        throw new Violation('WaitsEnd', `a ${what} took ${tookMs} ms`);
    }
  }

  #move(client: SimKafkaClient, at: number, isWrite: boolean): Promise<void> {
    return isWrite ? this.#write(client, at) : read(client, at);
  }

  async #write(client: SimKafkaClient, at: number): Promise<void> {
    const answered = client.call(Produce, 9, this.#produceRequest(at));
    this.#sending.set(client.stream, client.stream.pendingBytes);
    const { responses } = await answered;
    this.#sending.delete(client.stream);
    const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
    if (errorCode !== 0) throw new Violation('WaitsEnd', `a write got error ${errorCode}`);
  }

  /** One client never reads its response, and another never ends its request. */
  #stall(at: number): void {
    const reader = this.#kafka(FAST_LINK);
    reader.stream.pause();
    reader.send(Fetch, 11, fetchRequest(at));
    const frame = encodeRequest(
      Produce,
      { version: 9, correlationId: 1 },
      this.#produceRequest(at),
    );
    const writer = this.#kafka(FAST_LINK);
    writer.stream.write(frame.subarray(0, -1));
    this.#stalledWriters.set(writer, frame.length);
  }

  #produceRequest(at: number) {
    const index = at % PARTITION_COUNT;
    const records = assertDefined(this.#batches[index], 'Each partition has a batch');
    const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
    return { acks: -1, timeoutMs: 30_000, topicData };
  }

  #kafka(link: LinkProfile): SimKafkaClient {
    return this.#behind(link, new SimKafkaClient(this.#world.clients.streams, this.#address));
  }

  #binary(link: LinkProfile): SimBinaryClient {
    return this.#behind(link, new SimBinaryClient(this.#world.clients.streams, this.#address));
  }

  #behind<Kind extends Client>(link: LinkProfile, client: Kind): Kind {
    this.#world.clients.streams.shape(client.stream, link);
    return client;
  }
}

/** From 16 kB/s to 16 MB/s. */
function drawLink(random: Random, mayFastPause: boolean): LinkProfile {
  const bytesPerMs = 2 ** between(random, 4, 14);
  return {
    bytesPerMs,
    bufferBytes: between(random, 0, 64 * KIB),
    pauseProbability: mayFastPause || bytesPerMs <= 128 ? pick(random, [0, 0.1]) : 0,
    pauseMsMax: between(random, 0, 0.8 * IDLE_MS_MAX),
  };
}

function beyondAllowance(readBytes: number): number {
  return Math.max(0, readBytes - OWN_BYTES_MAX - PIECE_BYTES_MAX);
}

async function repeat(step: () => Promise<void>): Promise<void> {
  for (let count = 0; count < MESSAGE_COUNT; count += 1) await step();
}

/** Fetches until a response has records. */
async function read(client: Client, at: number): Promise<void> {
  let sizeBytes = 0;
  while (sizeBytes === 0) sizeBytes = await fetchedBytes(client, at);
}

async function fetchedBytes(client: Client, at: number): Promise<number> {
  if (client instanceof SimKafkaClient) {
    const { responses } = await client.call(Fetch, 11, fetchRequest(at));
    return responses[0]?.partitions[0]?.records?.length ?? 0;
  }
  const partitions = [{ topic: TOPIC, partition: at % PARTITION_COUNT, offset: offset(0) }];
  const request = { maxWaitMs: 500, minBytes: 1, maxBytes: MIB, partitions };
  const [result] = (await client.call(APIS.Fetch, request)).results;
  return result === undefined || isWalrusError(result) ? 0 : result.batches.length;
}

function fetchRequest(at: number) {
  const partitions = [{ partition: at % PARTITION_COUNT, fetchOffset: 0, partitionMaxBytes: MIB }];
  return { maxWaitMs: 500, minBytes: 1, maxBytes: MIB, topics: [{ topic: TOPIC, partitions }] };
}
