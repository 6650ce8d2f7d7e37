/**
 * The leaders of the partitions, as far as the client knows. An older answer never replaces a newer
 * one.
 */
import { WalrusError } from '../../base/errors.ts';
import type { NodeId } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { MetadataResponse, TopicInfo } from '../../protocol/client/metadata.ts';
import { ANSWER_EXTRA_MS } from './pool.ts';
import type { ConnectionPool } from './pool.ts';
import type { ClientWorld } from '../world.ts';

/** The shortest pause between two requests about one topic. */
const REFRESH_INTERVAL_MS = 50;
/** It is longer for a topic with many partitions, whose response lists them all. */
const REFRESH_MS_PER_PARTITION = 0.5;
/** The same for a topic that is followed, if nodes cannot tell of its changes. */
const FOLLOW_INTERVAL_MS = 1000;
/** How long a node may wait for a change. Then the client asks in any case. */
const AWAIT_MS = 30_000;

/** Is told how many partitions a topic has. */
type PartitionWatcher = (count: number) => void;

interface Entry {
  topic: TopicInfo;
  atMs: number;
  /** Of the answer that it is from. */
  readonly epoch: number;
}

export class MetadataCache {
  readonly #world: ClientWorld;
  readonly #pool: ConnectionPool;
  readonly #timeoutMs: number;
  readonly #topics = new Map<string, Entry>();
  readonly #addresses = new Map<NodeId, string>();
  readonly #asking = new Map<string, Promise<TopicInfo>>();
  readonly #watchers = new Map<string, Set<PartitionWatcher>>();
  /** Addresses of nodes that tell of changes, each with a topic. */
  readonly #following = new Set<string>();
  #epoch = 0;
  #isLeaderless = false;

  constructor(world: ClientWorld, pool: ConnectionPool, timeoutMs: number) {
    this.#world = world;
    this.#pool = pool;
    this.#timeoutMs = timeoutMs;
  }

  /** Whether the latest response came from a node that knew no metadata leader. */
  get isLeaderless(): boolean {
    return this.#isLeaderless;
  }

  /**
   * Returns a topic, and asks a node if it is not known.
   * @throws {WalrusError} TOPIC_NOT_FOUND
   */
  async topic(name: string): Promise<TopicInfo> {
    return this.#topics.get(name)?.topic ?? (await this.refresh(name));
  }

  /**
   * Tells how many partitions a topic has, each time that a node says it: a topic may get more. Who
   * watches has to ask from time to time (`refreshSoon`, `follow`).
   * @returns a function that ends it.
   */
  watchPartitions(topic: string, watcher: PartitionWatcher): () => void {
    const watchers = this.#watchers.get(topic) ?? new Set();
    this.#watchers.set(topic, watchers.add(watcher));
    return () => {
      watchers.delete(watcher);
      if (watchers.size === 0) this.#watchers.delete(topic);
    };
  }

  /** The address of the partition's leader; undefined if it is unknown. */
  leaderAddress(topic: string, partition: number): string | undefined {
    const info = this.#topics.get(topic)?.topic.partitions[partition];
    return info?.leader === undefined ? undefined : this.addressOf(info.leader);
  }

  addressOf(nodeId: NodeId): string | undefined {
    return this.#addresses.get(nodeId);
  }

  /** Refreshes the topic in the background, unless that happened a moment ago. */
  refreshSoon(topic: string, olderThanMs = REFRESH_INTERVAL_MS): void {
    const entry = this.#topics.get(topic);
    const nowMs = this.#world.clock.monotonicMs();
    const leastMs = REFRESH_MS_PER_PARTITION * (entry?.topic.partitions.length ?? 0);
    if (entry !== undefined && nowMs - entry.atMs < Math.max(olderThanMs, leastMs)) return;
    if (entry !== undefined) entry.atMs = nowMs;
    // Only for clients that continue: a look-up keeps a short program from ending.
    this.#pool.lookUpNames();
    // Callers that need the answer ask again after their next failure.
    this.refresh(topic).catch(() => undefined);
  }

  /**
   * Keeps up with the changes of a topic if it is called every second. A node other than the given
   * one tells of them: that one may hang, and is replaced then.
   */
  follow(topic: string, except: string): void {
    const entry = this.#topics.get(topic);
    const node = this.#pool.besides(except);
    if (entry === undefined || node?.isOpen !== true) {
      this.refreshSoon(topic, FOLLOW_INTERVAL_MS);
      return;
    }
    const key = `${node.address} ${topic}`;
    if (this.#following.has(key)) return;
    this.#following.add(key);
    const request = { topic, metadataEpoch: entry.epoch, maxWaitMs: AWAIT_MS };
    node
      .request(APIS.AwaitTopic, request, AWAIT_MS + ANSWER_EXTRA_MS)
      .then(() => this.refresh(topic))
      .catch(() => undefined) // the next call tries again
      .finally(() => this.#following.delete(key));
  }

  /** Asks a node for the topic. Simultaneous requests for the same topic share one answer. */
  async refresh(name: string): Promise<TopicInfo> {
    return await this.#asking.getOrInsertComputed(name, () =>
      this.#ask(name).finally(() => this.#asking.delete(name)),
    );
  }

  async #ask(name: string): Promise<TopicInfo> {
    const request = { topics: [name] };
    const answer = await this.#pool.call(APIS.Metadata, request, { timeoutMs: this.#timeoutMs });
    // Whatever its epoch: the only surviving node may lag behind.
    this.#isLeaderless = answer.metadataLeader === undefined;
    const isNews = this.#learn(answer);
    const topic = answer.topics.find((each) => each.name === name);
    if (topic !== undefined) return topic;
    const known = this.#topics.get(name);
    if (!isNews && known !== undefined) return known.topic;
    this.#topics.delete(name);
    const message = `There is no topic ${name}`;
    throw new WalrusError('TOPIC_NOT_FOUND', message, { details: { topic: name } });
  }

  /** @returns whether the answer is at least as new as what is known. */
  #learn(answer: MetadataResponse): boolean {
    if (answer.metadataEpoch < this.#epoch) return false;
    this.#epoch = answer.metadataEpoch;
    for (const { nodeId, clientAddress } of answer.nodes) {
      this.#addresses.set(nodeId, clientAddress);
    }
    this.#pool.learn(answer.nodes.map(({ clientAddress }) => clientAddress));
    const atMs = this.#world.clock.monotonicMs();
    const epoch = answer.metadataEpoch;
    for (const topic of answer.topics) {
      this.#topics.set(topic.name, { topic, atMs, epoch });
      for (const tell of this.#watchers.get(topic.name) ?? []) tell(topic.partitions.length);
    }
    return true;
  }
}
