/** Real node processes on free ports of this machine. */
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { freePorts } from '../base/testing/ports.ts';
import { connect, isWalrusError } from '../client/index.ts';
import type { Client, TlsOptions } from '../client/index.ts';
import type { ClusterStatus } from '../protocol/admin/types.ts';
import { kill, startNode, waitFor } from './processes.ts';
import type { Runtime } from './processes.ts';

const HOST = '127.0.0.1';
const READY_MS_MAX = 60_000;
const LEVEL_MS_MAX = 60_000;
const ASK_MS = 1000;

interface BenchNode {
  readonly id: number;
  readonly dataDir: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly httpPort: number;
  readonly args: readonly string[];
  readonly runtime: Runtime;
  process: ChildProcess | null;
}

export class Cluster {
  readonly #nodes: BenchNode[];
  readonly #directory: string;
  readonly client: Client;

  private constructor(nodes: BenchNode[], directory: string, client: Client) {
    this.#nodes = nodes;
    this.#directory = directory;
    this.client = client;
  }

  /**
   * Starts nodes with empty disks and waits until all serve.
   * @param settings - Arguments of every node.
   * @param tls - How the client connects.
   */
  static async start(
    directory: string,
    count: number,
    settings: readonly string[] = [],
    { tls = false, runtime = {} }: { tls?: TlsOptions | false; runtime?: Runtime } = {},
  ): Promise<Cluster> {
    fs.mkdirSync(directory, { recursive: true });
    const ports = await freePorts(3 * count);
    const nodes = Array.from({ length: count }, (_, index) =>
      describeNode({ id: index + 1, directory, ports: ports.slice(3 * index), settings, runtime }),
    );
    const addresses = nodes.map(({ clientAddress }) => clientAddress);
    const client = await connect({ addresses, clientName: 'bench', tls });
    const cluster = new Cluster(nodes, directory, client);
    try {
      cluster.startNode(1, { isCreator: true });
      for (let id = 2; id <= count; id += 1) cluster.startNode(id);
      for (let id = 1; id <= count; id += 1) await cluster.untilReady(id);
    } catch (error) {
      await cluster.end();
      throw error;
    }
    return cluster;
  }

  get addresses(): string[] {
    return this.#nodes.map(({ clientAddress }) => clientAddress);
  }

  /** What a node's heap holds, with what the next collection of garbage would free. */
  async heapMebibytes(id: number): Promise<number> {
    return (await this.metric(id, 'nodejs_heap_size_used_bytes')) / 1024 ** 2;
  }

  /** A node's metric without labels. */
  async metric(id: number, name: string): Promise<number> {
    const response = await fetch(`http://${HOST}:${this.#node(id).httpPort}/metrics`);
    const value = new RegExp(`^${name} (\\S+)$`, 'm').exec(await response.text())?.[1];
    if (value === undefined) throw new Error(`node ${id} has no metric ${name}`);
    return Number(value);
  }

  get ids(): number[] {
    return this.#nodes.map(({ id }) => id);
  }

  dataDirOf(id: number): string {
    return this.#node(id).dataDir;
  }

  pidOf(id: number): number {
    return this.#node(id).process?.pid ?? 0;
  }

  addressOf(id: number): string {
    return this.#node(id).clientAddress;
  }

  startNode(id: number, { isCreator = false } = {}): void {
    const node = this.#node(id);
    const others = this.#nodes.filter((other) => other !== node);
    const join = others.map(({ peerAddress }) => peerAddress).join(',');
    const log = fs.openSync(path.join(this.#directory, `node-${id}.log`), 'a');
    const args = isCreator || join === '' ? node.args : [...node.args, '--join', join];
    node.process = startNode('cli/walrus.mjs', args, ['ignore', log, log], node.runtime);
    fs.closeSync(log);
  }

  /** Starts further nodes with default settings, and waits until they serve. */
  async addNodes(count: number): Promise<void> {
    const ports = await freePorts(3 * count);
    const place = { directory: this.#directory, settings: [], runtime: {} };
    while (ports.length > 0) {
      const id = this.#nodes.length + 1;
      this.#nodes.push(describeNode({ ...place, id, ports: ports.splice(0, 3) }));
      this.startNode(id);
    }
    for (const id of this.ids) await this.untilReady(id);
  }

  /** Waits until the node says that it serves. */
  async untilReady(id: number): Promise<void> {
    const node = this.#node(id);
    await waitFor(`node ${id} serves`, READY_MS_MAX, () => isReady(node.httpPort));
  }

  /** Does what a new cluster refuses at first: it raises its feature level after its start. */
  async whenAvailable(change: (admin: Client['admin']) => Promise<unknown>): Promise<void> {
    await waitFor('the cluster raises its feature level', LEVEL_MS_MAX, async () => {
      try {
        await change(this.client.admin);
        return true;
      } catch (error) {
        if (isWalrusError(error, 'FEATURE_UNAVAILABLE')) return false;
        throw error;
      }
    });
  }

  async status(id: number): Promise<ClusterStatus> {
    const response = await fetch(`http://${HOST}:${this.#node(id).httpPort}/admin/v1/cluster`);
    return (await response.json()) as ClusterStatus;
  }

  /** Ends a node's process at once. */
  async kill(id: number): Promise<void> {
    const node = this.#node(id);
    const child = node.process;
    node.process = null;
    if (child !== null) await kill(child);
  }

  /** Ends everything and removes the data. */
  async end(): Promise<void> {
    this.client.abort();
    for (const { id } of this.#nodes) await this.kill(id);
    fs.rmSync(this.#directory, { recursive: true });
  }

  #node(id: number): BenchNode {
    const node = this.#nodes[id - 1];
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }
}

interface NodePlace {
  readonly id: number;
  readonly directory: string;
  readonly ports: readonly number[];
  readonly settings: readonly string[];
  readonly runtime: Runtime;
}

function describeNode({ id, directory, ports, settings, runtime }: NodePlace): BenchNode {
  const [clientPort = 0, peerPort = 0, httpPort = 0] = ports;
  const dataDir = path.join(directory, `node-${id}`);
  return {
    id,
    dataDir,
    clientAddress: `${HOST}:${clientPort}`,
    peerAddress: `${HOST}:${peerPort}`,
    httpPort,
    args: [
      'node',
      '--node-id',
      String(id),
      '--data-dir',
      dataDir,
      '--client-port',
      String(clientPort),
      '--peer-port',
      String(peerPort),
      '--http-port',
      String(httpPort),
      ...settings,
    ],
    runtime,
    process: null,
  };
}

function isReady(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const options = { host: HOST, port, path: '/readyz', agent: false, timeout: ASK_MS };
    const request = http.get(options, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => resolve(false));
    request.on('close', () => resolve(false));
  });
}
