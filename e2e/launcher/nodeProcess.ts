/** One Walrus node. It keeps its ports and data across restarts, and each run has its own log. */
import http from 'node:http';
import path from 'node:path';
import process from 'node:process';
import { assertDefined } from '../../base/assert.ts';
import { freePorts } from '../../base/testing/ports.ts';
import { LOOPBACK, ServerProcess } from './serverProcess.ts';
import type { Exit, ServerHost } from './serverProcess.ts';

const READY_CHECK_MS = 1000;
const PORTS_PER_NODE = 3;

/** The `walrus` command of this checkout. */
export const WALRUS = path.resolve(import.meta.dirname, '../../cli/walrus.mjs');
export const NODE_COMMAND: readonly string[] = [WALRUS, 'node'];

/** A small machine has no I/O threads by default, so tests that must cover them give this. */
export const WITH_IO_THREADS = '--io-threads=2';

export interface NodePorts {
  readonly client: number;
  readonly peer: number;
  readonly http: number;
}

export interface NodeOptions {
  /** The arguments of Node.js before the settings. Default: `NODE_COMMAND`. */
  readonly command?: readonly string[] | undefined;
  /** By node id. Default: `node-ID` in the directory. */
  readonly dataDirs?: ReadonlyMap<number, string> | undefined;
  /** Default: the directory. */
  readonly logDir?: string;
  readonly host?: ServerHost;
  readonly onUnexpectedEnd?: (message: string) => void;
}

/** Creates a node on free ports, without starting it. */
export async function createNode(
  directory: string,
  nodeId = 1,
  options: NodeOptions = {},
): Promise<NodeProcess> {
  return new NodeProcess(directory, nodeId, takePorts(await freePorts(PORTS_PER_NODE)), options);
}

/** Creates the nodes 1 to `count` on free ports, without starting them. */
export async function createNodes(
  directory: string,
  count: number,
  options: NodeOptions = {},
): Promise<NodeProcess[]> {
  const ports = await freePorts(PORTS_PER_NODE * count);
  return Array.from(
    { length: count },
    (_, index) => new NodeProcess(directory, index + 1, takePorts(ports), options),
  );
}

function takePorts(ports: number[]): NodePorts {
  const [client = 0, peer = 0, http = 0] = ports.splice(0, PORTS_PER_NODE);
  return { client, peer, http };
}

export class NodeProcess {
  readonly nodeId: number;
  readonly dataDir: string;
  readonly ports: NodePorts;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly httpAddress: string;
  /** For the next start. */
  command: readonly string[];
  readonly #logDir: string;
  readonly #options: NodeOptions;
  #server: ServerProcess | null = null;
  #isFrozen = false;
  #runCount = 0;

  constructor(directory: string, nodeId: number, ports: NodePorts, options: NodeOptions = {}) {
    const ip = options.host?.ip ?? LOOPBACK;
    this.nodeId = nodeId;
    this.dataDir = options.dataDirs?.get(nodeId) ?? path.join(directory, `node-${nodeId}`);
    this.ports = ports;
    this.clientAddress = `${ip}:${ports.client}`;
    this.peerAddress = `${ip}:${ports.peer}`;
    this.httpAddress = `${ip}:${ports.http}`;
    this.command = options.command ?? NODE_COMMAND;
    this.#logDir = options.logDir ?? directory;
    this.#options = options;
  }

  /** Whether the process exists and is not frozen. */
  get isRunning(): boolean {
    return this.pid !== undefined && !this.#isFrozen;
  }

  get pid(): number | undefined {
    return this.#server?.pid;
  }

  /** The log of the latest run. */
  get logFile(): string {
    return this.#server?.logFile ?? '';
  }

  /** Starts a process. With `mayEnd`, an exit is not reported: the start is expected to fail. */
  start(settings: readonly string[], { mayEnd = false } = {}): void {
    const { nodeId, ports } = this;
    const { host, onUnexpectedEnd } = this.#options;
    if (this.pid !== undefined) throw new Error(`node ${nodeId} is already running`);
    this.#runCount += 1;
    const logFile = path.join(this.#logDir, `node-${nodeId}.life-${this.#runCount}.log`);
    const command = [
      [process.execPath, ...this.command],
      ['--node-id', String(nodeId), '--data-dir', this.dataDir],
      ['--client-port', String(ports.client), '--peer-port', String(ports.peer)],
      ['--http-port', String(ports.http)],
      host ? hostFlags(host.ip, settings) : [],
      settings,
    ].flat();
    const server =
      host?.start(command, logFile) ??
      new ServerProcess(command, logFile, withoutSettings(process.env));
    this.#server = server;
    this.#isFrozen = false;
    void server.exited.then(({ code, signal }) => {
      if (mayEnd || server.wasStopped) return;
      const how = signal ?? `exit code ${code ?? '?'}`;
      onUnexpectedEnd?.(`node ${nodeId} exited unexpectedly (${how}), see ${logFile}`);
    });
  }

  async kill(): Promise<void> {
    await this.#server?.stop('SIGKILL');
  }

  /** Sends SIGTERM, and waits for the exit. @throws {DeadlineError} */
  async stop(): Promise<Exit> {
    return (await this.#server?.terminate()) ?? { code: 0, signal: null };
  }

  /** Waits for the process to exit without a signal from here. @throws {DeadlineError} */
  ended(): Promise<Exit> {
    return assertDefined(this.#server ?? undefined, 'The node was started').waitForExit();
  }

  /** Suspends the process. Its connections stay open. */
  freeze(): void {
    this.#isFrozen = true;
    this.#server?.freeze();
  }

  thaw(): void {
    this.#server?.thaw();
    this.#isFrozen = false;
  }

  isReady(): Promise<boolean> {
    if (!this.isRunning) return Promise.resolve(false);
    return new Promise((resolve) => {
      const url = `http://${this.httpAddress}/readyz`;
      const request = http.get(url, { agent: false }, (response) => {
        response.resume();
        resolve(response.statusCode === 200);
      });
      request.setTimeout(READY_CHECK_MS, () => request.destroy(new Error('no response')));
      request.on('error', () => resolve(false));
    });
  }

  /** Returns the log of the latest run. */
  readLog(): string {
    return this.#server?.readLog() ?? '';
  }
}

/** The caller's settings must not reach the nodes under test. */
function withoutSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('WALRUS_')));
}

/** Beyond loopback, a node must be told that it is open. */
function hostFlags(ip: string, settings: readonly string[]): string[] {
  const hasMode = settings.some((word) => word.startsWith('--access-control'));
  const hosts = ['--client-host', ip, '--peer-host', ip, '--http-host', ip];
  return hasMode ? hosts : [...hosts, '--access-control', 'off'];
}
