/** A cluster of Walrus processes, for tests and benchmarks. */
import fs from 'node:fs';
import path from 'node:path';
import { connect, isWalrusError } from '../../client/index.ts';
import type { Admin, Client } from '../../client/index.ts';
import { messageOf } from '../../base/errors.ts';
import { retry, waitFor } from '../../scripts/tools/wait.ts';
import { createNodes } from './nodeProcess.ts';
import type { NodeOptions, NodeProcess } from './nodeProcess.ts';

/** How long the cluster may take to be whole again after a fault. */
export const WHOLE_MS_MAX = 60_000;
/** How long one question to the cluster may take. */
const ASK_TIMEOUT_MS = 5000;
const RETRY_MS = 100;

export interface ClusterOptions extends Pick<NodeOptions, 'command' | 'dataDirs'> {
  readonly nodesCount: number;
  readonly directory: string;
  /** Settings of every node. */
  readonly settings?: readonly string[];
  /** Settings that differ between the nodes. */
  readonly ownSettings?: (nodeId: number) => readonly string[];
  /** Further nodes, which do not belong to the cluster at first. */
  readonly spareCount?: number;
}

export class Cluster {
  readonly #places: readonly NodeProcess[];
  readonly #spares: NodeProcess[];
  /** Is being decommissioned: it serves until it is empty. */
  leaving: NodeProcess | null = null;
  /** Everything that went wrong with the processes. */
  readonly failures: string[];
  readonly #settings: (nodeId: number) => readonly string[];
  readonly #directory: string;
  readonly #client: Client;

  private constructor(
    parts: { readonly places: readonly NodeProcess[]; readonly failures: string[] },
    client: Client,
    options: ClusterOptions,
  ) {
    this.#places = parts.places;
    this.#spares = parts.places.slice(options.nodesCount);
    this.failures = parts.failures;
    this.#client = client;
    this.#settings = (id) => [...(options.settings ?? []), ...(options.ownSettings?.(id) ?? [])];
    this.#directory = options.directory;
  }

  /** Chooses the nodes' ports, and starts none of them. */
  static async create(options: ClusterOptions): Promise<Cluster> {
    const { directory, command, dataDirs, spareCount = 0 } = options;
    const logDir = path.join(directory, 'logs');
    fs.mkdirSync(logDir, { recursive: true });
    const failures: string[] = [];
    const places = await createNodes(directory, options.nodesCount + spareCount, {
      command,
      dataDirs,
      logDir,
      onUnexpectedEnd: (message) => failures.push(message),
    });
    const addresses = places.map((node) => node.clientAddress);
    const client = await connect({
      addresses,
      clientName: 'chaos',
      requestTimeoutMs: ASK_TIMEOUT_MS,
    });
    return new Cluster({ places, failures }, client, options);
  }

  /** Starts all nodes and waits until they serve. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = await Cluster.create(options);
    try {
      // The first node creates the cluster; from then on everyone joins, so that an emptied disk
      // creates none.
      for (const node of cluster.nodes) cluster.startNode(node, { isCreator: node.nodeId === 1 });
      await cluster.waitUntilReady();
    } catch (error) {
      await cluster.end();
      const reasons = [messageOf(error), ...cluster.failures].join('; ');
      throw new Error(`The cluster did not start: ${reasons}`, { cause: error });
    }
    return cluster;
  }

  /** Those that belong to the cluster. */
  get nodes(): readonly NodeProcess[] {
    return this.#places.filter((node) => !this.#spares.includes(node));
  }

  /** Of all nodes, also of one that does not belong to the cluster now. */
  get addresses(): string[] {
    return this.#places.map((node) => node.clientAddress);
  }

  get pids(): number[] {
    return this.nodes.flatMap(({ pid }) => pid ?? []);
  }

  /** Lets a spare node join with its empty disk. @returns null without one. */
  async admitSpare(): Promise<NodeProcess | null> {
    const command = this.nodes[0]?.command;
    const node = this.#spares.shift();
    if (node === undefined) return null;
    this.startNode(node, { command });
    await this.waitUntilReady();
    return node;
  }

  /** Makes a node that has left a spare one. */
  retire(node: NodeProcess): void {
    this.#spares.push(node);
  }

  /** Starts a node's process. `extra`: settings for this life only; `command`: from now on. */
  startNode(
    node: NodeProcess,
    {
      isCreator = false,
      mayEnd = false,
      extra = [] as readonly string[],
      command = undefined as readonly string[] | undefined,
    } = {},
  ): void {
    if (command !== undefined) node.command = command;
    const others = this.nodes.filter((other) => other !== node);
    const join = isCreator ? [] : ['--join', others.map((each) => each.peerAddress).join(',')];
    node.start([...this.#settings(node.nodeId), ...join, ...extra], { mayEnd });
  }

  /** Waits until every node serves that is to stay. @throws {DeadlineError} */
  async waitUntilReady(): Promise<void> {
    for (const node of this.nodes) {
      if (node === this.leaving) continue;
      await waitFor(`node ${node.nodeId} serves`, WHOLE_MS_MAX, () => node.isReady());
    }
  }

  async createTopic(name: string): Promise<void> {
    const replication = { replicationFactor: 3, ackQuorum: 2 };
    await this.#client.admin.createTopic({ name, ...replication, ifNotExists: true });
  }

  /** Who leads a topic's partition 0; null while nobody does, or nobody can say. */
  async leaderOf(topic: string): Promise<NodeProcess | null> {
    return await this.#ask(async () => {
      const { topics } = await this.#client.admin.metadata();
      return topics.find(({ name }) => name === topic)?.partitions[0]?.leader ?? null;
    });
  }

  /** Who leads the metadata; null while nobody can say. */
  async metadataLeader(): Promise<NodeProcess | null> {
    return await this.#ask(
      async () => (await this.#client.admin.metadata()).metadataLeader ?? null,
    );
  }

  /** Retries an admin request until it succeeds. @throws {DeadlineError} */
  async insist<T>(what: string, ask: (admin: Admin) => Promise<T>): Promise<T> {
    const options = { deadlineMs: WHOLE_MS_MAX, everyMs: RETRY_MS, isRetriable: isWalrusError };
    return await retry(what, options, () => ask(this.#client.admin));
  }

  async #ask(question: () => Promise<number | null>): Promise<NodeProcess | null> {
    try {
      const id = await question();
      return this.nodes.find(({ nodeId }) => nodeId === id) ?? null;
    } catch (error) {
      if (isWalrusError(error)) return null;
      throw error;
    }
  }

  /** How many nodes vote on the metadata; null while nobody can say. */
  async votersCount(): Promise<number | null> {
    try {
      return (await this.#client.admin.describeCluster()).raft.voters.length;
    } catch (error) {
      if (isWalrusError(error)) return null;
      throw error;
    }
  }

  /**
   * How many of the topics' sealed segments lack a copy or have a damaged one, and how many
   * segments there are; null: cannot be asked.
   */
  async segments(
    topics: readonly string[],
  ): Promise<{ readonly count: number; readonly lackingCount: number } | null> {
    try {
      const found = await Promise.all(
        topics.map((topic) => this.#client.admin.describeTopic(topic)),
      );
      const { disks } = await this.#client.admin.describeCluster();
      const lost = new Set(
        disks.filter(({ state }) => state === 'LOST').map(({ diskId }) => diskId),
      );
      const segments = found.flatMap(({ partitions }) =>
        partitions.flatMap((each) => each.segments),
      );
      const lacking = segments.filter(
        ({ isUnderReplicated, ensemble, damagedNodes }) =>
          isUnderReplicated ||
          damagedNodes.length > 0 ||
          ensemble.some(({ diskId }) => lost.has(diskId)),
      );
      return { count: segments.length, lackingCount: lacking.length };
    } catch (error) {
      if (isWalrusError(error)) return null;
      throw error;
    }
  }

  /** Stores one record. */
  async append(topic: string, value: string): Promise<void> {
    const producer = await this.#client.producer({ topic, deliveryTimeoutMs: WHOLE_MS_MAX });
    await producer.deliver({ value });
    await producer.close();
  }

  /** Ends all processes and connections. */
  async end(): Promise<void> {
    this.#client.abort();
    for (const node of this.#places) node.thaw();
    await Promise.all(this.#places.map((node) => node.kill()));
  }

  /** Ends the cluster, and deletes its directory. */
  async remove(): Promise<void> {
    await this.end();
    // The logs of a crash are kept.
    if (this.failures.length > 0) throw new Error(this.failures.join('\n'));
    fs.rmSync(this.#directory, { recursive: true });
  }
}
