/** A cluster of Kafka brokers, for tests and benchmarks. */
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../base/testing/ports.ts';
import { run } from '../../scripts/tools/commands.ts';
import { LOOPBACK, ServerProcess } from './serverProcess.ts';
import type { ServerHost } from './serverProcess.ts';

const START_MS_MAX = 300_000;
const STARTED = /Kafka Server started/;

/** Settings with which deletions and new groups do not wait. */
export const NO_DELAYS = ['log.segment.delete.delay.ms=0', 'group.initial.rebalance.delay.ms=0'];

/** Addresses by the name of the listener. A broker with a CONTROLLER listener is a controller. */
type Listeners = Readonly<Record<string, string>>;

export interface BrokerPlacement {
  readonly listeners: Listeners;
  readonly host?: ServerHost;
}

export interface KafkaOptions {
  readonly directory: string;
  /** Starts a JVM with Kafka on its class path. */
  readonly java: readonly string[];
  /** Lines of every broker's properties. Of two with the same key, the later one counts. */
  readonly settings: readonly string[];
  /** Further lines, which differ between the brokers. */
  readonly ownSettings?: (nodeId: number) => readonly string[];
  /** Runs the class of a tool. By default, each call starts a JVM. */
  readonly runTool?: (name: string, args: readonly string[]) => Promise<unknown>;
}

/** Gives each of `count` brokers a free port for each listener. */
export async function placeOnLoopback(
  count: number,
  names: readonly string[] = ['PLAINTEXT', 'CONTROLLER'],
): Promise<BrokerPlacement[]> {
  const ports = await freePorts(count * names.length);
  return Array.from({ length: count }, () => ({
    listeners: Object.fromEntries(names.map((name) => [name, `${LOOPBACK}:${ports.pop() ?? 0}`])),
  }));
}

export class KafkaBroker {
  /** The latest run. */
  process: ServerProcess;
  readonly #listeners: Listeners;
  readonly #spawn: () => ServerProcess;

  constructor({ listeners, host }: BrokerPlacement, command: readonly string[], logFile: string) {
    this.#listeners = listeners;
    this.#spawn = () => host?.start(command, logFile) ?? new ServerProcess(command, logFile);
    this.process = this.#spawn();
  }

  get address(): string {
    return this.addressOf('PLAINTEXT');
  }

  get saslAddress(): string {
    return this.addressOf('SASL_PLAINTEXT');
  }

  addressOf(listener: string): string {
    const address = this.#listeners[listener];
    if (address === undefined) throw new Error(`the broker has no listener ${listener}`);
    return address;
  }

  async waitUntilReady(): Promise<void> {
    await this.process.waitForLog(STARTED, START_MS_MAX);
  }

  /** Stops the broker gracefully if it still runs, and starts it again. */
  async restart(): Promise<void> {
    await this.process.stop();
    this.process = this.#spawn();
    await this.waitUntilReady();
  }
}

export class KafkaCluster {
  /** Broker N is at index N - 1. */
  readonly brokers: KafkaBroker[] = [];
  readonly #options: KafkaOptions;
  readonly #voters: readonly string[];
  /** Begins with a digit: the storage tool would take a leading hyphen for an option. */
  readonly #clusterId = `0${randomBytes(16).toString('base64url').slice(1)}`;

  private constructor(controllers: readonly BrokerPlacement[], options: KafkaOptions) {
    this.#options = options;
    this.#voters = controllers.map(
      ({ listeners }, index) => `${index + 1}@${listeners['CONTROLLER'] ?? ''}`,
    );
  }

  /** Starts brokers that are also the controllers, and waits until they serve. */
  static async start(
    placements: readonly BrokerPlacement[],
    options: KafkaOptions,
  ): Promise<KafkaCluster> {
    fs.mkdirSync(options.directory, { recursive: true });
    const cluster = new KafkaCluster(placements, options);
    try {
      await cluster.addBrokers(placements);
    } catch (error) {
      await cluster.end();
      throw error;
    }
    return cluster;
  }

  get addresses(): string[] {
    return this.brokers.map(({ address }) => address);
  }

  get pids(): number[] {
    return this.brokers.flatMap(({ process }) => process.pid ?? []);
  }

  /** Starts brokers with empty disks, and waits until they serve. */
  async addBrokers(placements: readonly BrokerPlacement[]): Promise<void> {
    const { directory, java } = this.#options;
    const added = placements.map((placement, index) => {
      const id = this.brokers.length + index + 1;
      return { placement, id, base: path.join(directory, `kafka-${id}`) };
    });
    await Promise.all(added.map(({ placement, id, base }) => this.#format(placement, id, base)));
    for (const { placement, base } of added) {
      const command = [...java, 'kafka.Kafka', `${base}.properties`];
      this.brokers.push(new KafkaBroker(placement, command, `${base}.log`));
    }
    await Promise.all(this.brokers.map((broker) => broker.waitUntilReady()));
  }

  async end(): Promise<void> {
    await Promise.all(this.brokers.map(({ process }) => process.stop('SIGKILL')));
  }

  /** Writes a broker's properties, and formats its disk. */
  async #format({ listeners }: BrokerPlacement, id: number, base: string): Promise<void> {
    const { directory, java, settings, ownSettings, runTool } = this.#options;
    const urls = Object.entries(listeners).map(([name, address]) => `${name}://${address}`);
    const lines = [
      `process.roles=${'CONTROLLER' in listeners ? 'broker,controller' : 'broker'}`,
      `node.id=${id}`,
      `controller.quorum.voters=${this.#voters.join()}`,
      'controller.listener.names=CONTROLLER',
      `listeners=${urls.join()}`,
      `advertised.listeners=${urls.filter((url) => !url.startsWith('CONTROLLER')).join()}`,
      `log.dirs=${path.join(directory, `data-${id}`)}`,
      ...settings,
      ...(ownSettings?.(id) ?? []),
    ];
    fs.writeFileSync(`${base}.properties`, lines.join('\n'));
    const tool = 'kafka.tools.StorageTool';
    const args = ['format', '--cluster-id', this.#clusterId, '--config', `${base}.properties`];
    const [program = '', ...flags] = java;
    if (runTool) await runTool(tool, args);
    else await run(program, [...flags, tool, ...args], { timeoutMs: START_MS_MAX });
  }
}
