/**
 * Nodes as child processes on this machine: their command lines, and whether they are ready.
 *
 * Node 1 creates the cluster, once. As soon as it serves, a file beside the data records this. From
 * then on, every node is told to join the others, so an emptied directory can never become a second
 * cluster. The cluster's id is recorded before the first start, so that the nodes never join
 * another cluster that uses the same ports.
 */
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { assertDefined } from '../../base/assert.ts';
import type { LivenessView } from '../../node/main.ts';
import { NodeProcess } from './nodeProcess.ts';
import type { EndSignal, NodeExit } from './nodeProcess.ts';
import { TOKEN_FILE } from './nodeSetup.ts';
import type { NodeSetup } from './nodeSetup.ts';
import { nodeState } from './nodeState.ts';
import { HOST } from './portBlock.ts';
import type { NodePorts } from './ports.ts';

const CREATED_FILE = 'cluster-created';
const CLUSTER_ID_FILE = 'cluster-id';
const ID_BYTES = 16;
const REGISTRY_PORT_FLAG = '--schema-registry-port';
const POLL_MS = 10;
/** The numbers of voters that a new cluster may have, the highest first. */
const VOTER_COUNTS = [7, 5, 3];
const AUTO_VOTERS_MAX = 5;

export interface LocalClusterOptions {
  /** It must exist. */
  readonly directory: string;
  /** Whether the nodes delete the directory if this process ends first. */
  readonly isThrowaway: boolean;
  readonly ports: readonly NodePorts[];
  /** By node; none if the schema registry is off. */
  readonly registryPorts: readonly number[];
  readonly onExit: (exit: NodeExit) => void;
}

/** Whether a cluster has been created in this directory. */
export function hasCluster(directory: string): boolean {
  return fs.existsSync(path.join(directory, CREATED_FILE));
}

export class LocalCluster {
  readonly ids: readonly number[];
  readonly addresses: string[];
  /** Applies to the nodes that start from now on. */
  setup: NodeSetup;
  readonly #options: LocalClusterOptions;
  readonly #clusterId: string;
  /** The last process of each node. */
  readonly #processes = new Map<number, NodeProcess>();
  /** The metadata voters when the cluster was last ready. */
  #voters: readonly number[] = [];

  constructor(setup: NodeSetup, options: LocalClusterOptions) {
    this.setup = setup;
    this.#options = options;
    this.ids = options.ports.map((_, index) => index + 1);
    this.addresses = options.ports.map(({ client }) => `${HOST}:${client}`);
    this.#clusterId = keepRandomId(path.join(options.directory, CLUSTER_ID_FILE));
  }

  portsOf(id: number): NodePorts {
    return assertDefined(this.#options.ports[id - 1], 'Each node has ports');
  }

  /** undefined if the registry is off. */
  registryUrlOf(id: number): string | undefined {
    const port = this.#options.registryPorts[id - 1];
    const scheme = this.setup.settings.clientTls === 'required' ? 'https' : 'http';
    return port === undefined ? undefined : `${scheme}://${HOST}:${port}`;
  }

  logFileOf(id: number): string {
    return path.join(this.#options.directory, `node-${id}.log`);
  }

  isRunning(id: number): boolean {
    return this.#processes.get(id)?.isRunning === true;
  }

  /** Whether enough voters run for any node to become ready. */
  get hasQuorum(): boolean {
    return 2 * this.#voters.filter((id) => this.isRunning(id)).length > this.#voters.length;
  }

  /** Starts a node's process, unless it runs. */
  start(id: number): void {
    if (this.isRunning(id)) return;
    const { directory, isThrowaway, onExit } = this.#options;
    const throwawayDirectory = isThrowaway ? directory : null;
    const { env } = this.setup;
    this.#processes.set(
      id,
      new NodeProcess({ id, flags: this.#flagsOf(id), env, throwawayDirectory, onExit }),
    );
  }

  async end(id: number, signal: EndSignal): Promise<void> {
    await this.#processes.get(id)?.end(signal);
  }

  async endAll(signal: EndSignal): Promise<void> {
    await Promise.all(this.ids.map((id) => this.end(id, signal)));
  }

  #flagsOf(id: number): string[] {
    const { directory, ports, registryPorts } = this.#options;
    const registryPort = registryPorts[id - 1];
    const own = this.portsOf(id);
    const others = ports.filter((each) => each !== own).map(({ peer }) => `${HOST}:${peer}`);
    const tokenFile = path.join(directory, TOKEN_FILE);
    if (this.setup.needsToken) keepRandomId(tokenFile);
    const creates = id === 1 && !hasCluster(directory);
    return [
      ['--node-id', String(id)],
      ['--cluster-id', this.#clusterId],
      ['--data-dir', path.join(directory, `node-${id}`)],
      ['--log-file', this.logFileOf(id)],
      ['--client-port', String(own.client)],
      ['--peer-port', String(own.peer)],
      ['--http-port', String(own.http)],
      creates || others.length === 0 ? [] : ['--join', others.join(',')],
      this.setup.needsToken ? ['--admin-token-file', tokenFile] : [],
      withoutFlag(this.setup.flags, REGISTRY_PORT_FLAG),
      registryPort === undefined ? [] : [REGISTRY_PORT_FLAG, String(registryPort)],
    ].flat();
  }

  /**
   * @param idsOf - The nodes to wait for, which may change meanwhile.
   * @returns what is still missing after the timeout; null as soon as nothing is.
   * @throws the reason of the signal.
   */
  async awaitReady(
    timeoutMs: number,
    signal: AbortSignal,
    idsOf = (): readonly number[] => this.ids,
  ): Promise<string | null> {
    const deadlineMs = performance.now() + timeoutMs;
    for (;;) {
      const unready = await this.#unready(idsOf());
      signal.throwIfAborted();
      if (unready.length === 0 || performance.now() >= deadlineMs) return this.#describe(unready);
      await sleep(POLL_MS);
    }
  }

  /** What keeps the cluster from being ready now; null if nothing does. */
  async missing(): Promise<string | null> {
    return this.#describe(await this.#unready(this.ids));
  }

  /** Asks each node, so that a client's first request succeeds on any of them. */
  async #unready(ids: readonly number[]): Promise<Unready[]> {
    const { directory } = this.#options;
    const views = await Promise.all(
      ids.map(async (id) => ({ id, view: (await this.#processes.get(id)?.view()) ?? null })),
    );
    const anyView = views.find(({ view }) => view !== null)?.view ?? null;
    if (anyView !== null && !hasCluster(directory))
      fs.writeFileSync(path.join(directory, CREATED_FILE), '');
    const unready = views.flatMap(({ id, view }): Unready[] => {
      if (view === null) return [{ id, lack: null }];
      const lack = this.#lackIn(view, ids);
      return lack === null ? [] : [{ id, lack }];
    });
    if (anyView !== null && unready.length === 0) this.#voters = anyView.voters;
    return unready;
  }

  #lackIn({ alive, voters, listeners }: LivenessView, ids: readonly number[]): string | null {
    const { metadataVoters, clientListenerAddresses } = this.setup.settings;
    const absent = ids.find((id) => !alive.includes(id));
    if (absent !== undefined) return `has not heard that node ${absent} is alive`;
    const votersMax = Math.min(ids.length, Number(metadataVoters) || AUTO_VOTERS_MAX);
    const voterCount = VOTER_COUNTS.find((count) => count <= votersMax) ?? 1;
    if (voters.length < voterCount)
      return `knows ${voters.length} of ${voterCount} metadata voters`;
    const isAdvertised = clientListenerAddresses.every(({ listener }) =>
      listeners.includes(listener),
    );
    return isAdvertised ? null : 'has not advertised its listeners';
  }

  #describe(unready: readonly Unready[]): string | null {
    const texts = unready.map(({ id, lack }) => {
      const state = lack ?? nodeState(readIfExists(this.logFileOf(id)), performance.timeOrigin);
      return `node ${id} (${state})`;
    });
    return texts.length === 0 ? null : texts.join(', ');
  }
}

interface Unready {
  readonly id: number;
  /** null if the node does not serve yet: its log says why. */
  readonly lack: string | null;
}

/** Removes `--name=value` and `--name value`. */
function withoutFlag(flags: readonly string[], name: string): string[] {
  return flags.filter((flag, at) => flag.split('=')[0] !== name && flags[at - 1] !== name);
}

function readIfExists(file: string): string {
  return fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
}

/** Returns the random id in a file, which it creates if needed. */
function keepRandomId(file: string): string {
  // It is empty if writing it was interrupted, and then no node has started.
  const known = readIfExists(file).trim();
  if (known !== '') return known;
  const id = randomBytes(ID_BYTES).toString('hex');
  fs.writeFileSync(file, id, { mode: 0o600 });
  return id;
}
