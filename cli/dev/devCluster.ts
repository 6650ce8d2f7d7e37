/**
 * Nodes as child processes: started, watched, restarted when they die, and stopped together.
 *
 * Node 1 creates the cluster, once. As soon as it serves, a file beside the data records this. From
 * then on, every node is told to join the others, so an emptied directory can never become a second
 * cluster. The cluster's id is recorded before the first start, so that the nodes never join
 * another cluster that uses the same ports.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isWalrusError } from '../../base/errors.ts';
import { lockFile } from '../../node/io/fileLock.ts';
import { connect } from '../../client/index.ts';
import type { Output } from '../output/output.ts';
import { NodeProcess } from './nodeProcess.ts';
import { UsageError } from '../parsing/usageError.ts';
import { HOST } from './ports.ts';
import type { NodePorts } from './ports.ts';
import { nodeState } from './nodeState.ts';
import { DEFAULT_ADDRESSES } from '../parsing/values.ts';

/** The supervisor locks the data directory with it, and each node its own. */
const LOCK_FILE = 'LOCK';

const CREATED_FILE = 'cluster-created';
const CLUSTER_ID_FILE = 'cluster-id';
const CLUSTER_ID_BYTES = 16;
const POLL_MS = 100;
/**
 * If a start takes this long, it says what it is waiting for, and repeats that from time to time.
 */
const FIRST_NOTE_MS = 5000;
const NOTE_INTERVAL_MS = 10_000;
const ATTEMPT_MS = 2000;
/** The numbers of voters that a new cluster may have, the highest first. */
const VOTER_COUNTS = [5, 3];

export interface DevClusterOptions {
  /**
   * Called once this supervisor has locked the data directory, or before the directory is created.
   */
  choosePorts(): Promise<readonly NodePorts[]>;
  readonly dataDir: string;
  readonly isFresh: boolean;
  /** Passed on to every node. */
  readonly nodeFlags: readonly string[];
  readonly output: Output;
  readonly signal: AbortSignal;
}

export class DevCluster {
  readonly #options: DevClusterOptions;
  #clusterId = '';
  #ports: readonly NodePorts[] = [];
  #nodes: readonly NodeProcess[] = [];
  /** Why a node refuses its settings. */
  #refusal: string | null = null;

  constructor(options: DevClusterOptions) {
    this.#options = options;
  }

  /**
   * Runs until the signal.
   * @throws {WalrusError} DATA_DIR_LOCKED if another supervisor or a node uses the data.
   * @throws {UsageError} if the nodes refuse their settings.
   */
  async run(): Promise<void> {
    const { dataDir, isFresh, output } = this.#options;
    // If the settings are refused, nothing is left behind.
    const early = existsSync(dataDir) ? null : await this.#options.choosePorts();
    await fs.mkdir(dataDir, { recursive: true });
    const lock = lockFile(path.join(dataDir, LOCK_FILE));
    try {
      if (isFresh) await this.#deleteData();
      if (this.#options.nodeFlags.includes('--restore-from') && existsSync(this.#createdFile))
        output.warn(
          `${dataDir} already has a cluster, so nothing is restored: add --fresh to replace it`,
        );
      this.#ports = early ?? (await this.#options.choosePorts());
      this.#clusterId = await this.#readClusterId();
      this.#nodes = this.#ports.map(
        (_, index) =>
          new NodeProcess(index + 1, () => this.#arguments(index), {
            output,
            onRefused: (why) => {
              this.#refusal ??= why.replace(/^walrus: | \(INVALID_CONFIG\)$/g, '');
            },
          }),
      );
      await this.#supervise();
    } finally {
      lock.release();
    }
  }

  async #supervise(): Promise<void> {
    const { signal, output } = this.#options;
    const stopped = new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve());
    });
    try {
      for (const node of this.#nodes) node.start();
      if (await this.#isReady()) {
        const addresses = this.#ports.map(({ client }) => `${HOST}:${client}`);
        output.result({ addresses }, `walrus cluster ready: ${addresses.join(',')}`);
        if (!/false/i.test(process.env['WALRUS_HTTP_API'] ?? ''))
          output.note(`console: http://${HOST}:${this.#ports[0]?.http ?? 0}/console/`);
        // Commands in another terminal would reach whatever program uses the default ports.
        if (!areUsual(addresses)) output.note(`export WALRUS_ADDR=${addresses.join(',')}`);
        await stopped;
      }
      if (this.#refusal !== null) throw new UsageError(this.#refusal);
      output.note('walrus: stopping the nodes');
    } finally {
      await Promise.all(this.#nodes.map((node) => node.stop()));
    }
  }

  get #createdFile(): string {
    return path.join(this.#options.dataDir, CREATED_FILE);
  }

  async #readClusterId(): Promise<string> {
    const file = path.join(this.#options.dataDir, CLUSTER_ID_FILE);
    const known = existsSync(file) ? (await fs.readFile(file, 'utf8')).trim() : '';
    // It is empty if writing it was interrupted, and then no node has started.
    if (known !== '') return known;
    const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
    await fs.writeFile(file, clusterId);
    return clusterId;
  }

  async #deleteData(): Promise<void> {
    const { dataDir } = this.#options;
    const names = await fs.readdir(dataDir);
    // A node may have outlived its supervisor. Nothing is deleted while one is running.
    for (const name of names) {
      const file = path.join(dataDir, name, LOCK_FILE);
      if (/^node-\d+$/.test(name) && existsSync(file)) lockFile(file).release();
    }
    for (const name of names) {
      if (!/^(node-\d+(\.log)?|cluster-(created|id))$/.test(name)) continue;
      await fs.rm(path.join(dataDir, name), { recursive: true });
    }
  }

  #arguments(index: number): string[] {
    const { dataDir } = this.#options;
    const own = this.#ports[index] as NodePorts;
    const others = this.#ports.filter((each) => each !== own).map(({ peer }) => `${HOST}:${peer}`);
    const creates = index === 0 && !existsSync(this.#createdFile);
    const join = creates || others.length === 0 ? [] : ['--join', others.join(',')];
    return [
      'node',
      ...['--cluster-id', this.#clusterId],
      ...this.#options.nodeFlags,
      ...['--node-id', String(index + 1)],
      ...['--data-dir', path.join(dataDir, `node-${index + 1}`)],
      ...['--log-file', path.join(dataDir, `node-${index + 1}.log`)],
      ...['--client-port', String(own.client)],
      ...['--peer-port', String(own.peer)],
      ...['--http-port', String(own.http)],
      ...['--shutdown-timeout', '3s'],
      ...((process.env['WALRUS_AUTO_CREATE_TOPICS'] ?? '') === '' ? ['--auto-create-topics'] : []),
      ...((process.env['WALRUS_HTTP_API'] ?? '') === '' ? ['--http-api'] : []),
      ...join,
    ];
  }

  /**
   * Waits until all nodes are registered and enough of them vote. Returns false if it is stopped
   * first.
   */
  async #isReady(): Promise<boolean> {
    const { signal } = this.#options;
    const votersCount = VOTER_COUNTS.find((count) => count <= this.#ports.length) ?? 1;
    let nextNoteMs = performance.now() + FIRST_NOTE_MS;
    while (!signal.aborted && this.#refusal === null) {
      const missing = await this.#missing(votersCount);
      if (missing === null) return true;
      if (performance.now() >= nextNoteMs) {
        nextNoteMs = performance.now() + NOTE_INTERVAL_MS;
        this.#options.output.note(`walrus: the cluster is starting, waiting for ${missing}`);
      }
      await sleep(POLL_MS);
    }
    return false;
  }

  /** The nodes that are not up yet, and what each of them is doing. */
  async #describe(ids: readonly number[]): Promise<string> {
    const { dataDir } = this.#options;
    const states = ids.map(async (id) => {
      const log = await fs.readFile(path.join(dataDir, `node-${id}.log`), 'utf8').catch(() => '');
      return `node ${id} (${nodeState(log, performance.timeOrigin)})`;
    });
    return `${(await Promise.all(states)).join(', ')}; see ${path.join(dataDir, 'node-*.log')}`;
  }

  /** What is still missing; null if nothing is. */
  async #missing(votersCount: number): Promise<string | null> {
    const addresses = this.#ports.map(({ client }) => `${HOST}:${client}`);
    const ids = this.#ports.map((_, index) => index + 1);
    const first = addresses.slice(0, 1);
    const isCreated = existsSync(this.#createdFile);
    const client = await connect({
      addresses: isCreated ? addresses : first,
      clientName: 'walrus-dev',
      connectTimeoutMs: ATTEMPT_MS,
      requestTimeoutMs: ATTEMPT_MS,
    });
    try {
      const { nodes, raft } = await client.admin.describeCluster().catch(async (error: unknown) => {
        if (!isWalrusError(error, 'NOT_AUTHORIZED')) throw error;
        // With access control on, an anonymous client sees the nodes, but not who votes.
        return { nodes: (await client.admin.metadata()).nodes, raft: null };
      });
      if (!isCreated) await fs.writeFile(this.#createdFile, '');
      const alive = new Set(
        nodes.filter(({ isAlive }) => isAlive).map(({ nodeId }) => Number(nodeId)),
      );
      const absent = ids.filter((id) => !alive.has(id));
      if (absent.length > 0) return await this.#describe(absent);
      if (raft === null || raft.voters.length >= votersCount) return null;
      return `${votersCount} metadata voters: there are ${raft.voters.length}`;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return await this.#describe(isCreated ? ids : ids.slice(0, 1));
    } finally {
      client.abort();
    }
  }
}

/** Whether commands find the cluster without an address. */
function areUsual(addresses: readonly string[]): boolean {
  return DEFAULT_ADDRESSES.every((usual, i) => (addresses[i] ?? usual) === usual);
}
