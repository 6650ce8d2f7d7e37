/** Brokers of Kafka on free ports, started as by its own scripts. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { freePorts } from '../base/testing/ports.ts';
import { HOST, STARTED, newClusterId, settingsOf } from '../e2e/kafka/brokerSettings.ts';
import { KAFKA_NAME, KafkaDriver, javaWithKafka } from './kafkaDriver.ts';
import { hasEnded, kill, startProgram, waitFor } from './processes.ts';

/** How a topic acknowledges: the name of that baseline, and the settings of the topic. */
export interface KafkaDurability {
  readonly name: string;
  readonly settings: readonly string[];
}

const QUORUM = 'min.insync.replicas=2';
export const KAFKA_CACHED: KafkaDurability = {
  name: `${KAFKA_NAME}, page cache`,
  settings: [QUORUM],
};
export const KAFKA_SYNCED: KafkaDurability = {
  name: `${KAFKA_NAME}, flush.messages=1`,
  settings: [QUORUM, 'flush.messages=1'],
};

/** What three idle brokers take of a core. */
export const KAFKA_IDLE_PERCENT = 25;

const READY_MS_MAX = 300_000;
/** Those of `kafka-server-start` and `kafka-run-class`. */
const BROKER = [
  '-Xms1g',
  '-Xmx1g',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
];

/** With these settings, brokers that were suspended go on without an election. */
export const PATIENT = [
  'controller.quorum.fetch.timeout.ms=600000',
  'broker.session.timeout.ms=600000',
];

interface Broker {
  readonly address: string;
  readonly command: readonly string[];
  readonly logFile: string;
  readonly process: ChildProcess;
}

export class KafkaBrokers {
  readonly driver: KafkaDriver;
  readonly #directory: string;
  readonly #brokers: Broker[] = [];
  readonly #clusterId = newClusterId();
  readonly #java: readonly string[];
  /** Of the first brokers, and then of their controllers. */
  readonly #ports: readonly number[];

  private constructor(java: readonly string[], directory: string, ports: readonly number[]) {
    this.driver = new KafkaDriver(java);
    this.#java = java;
    this.#ports = ports;
    this.#directory = directory;
  }

  /** Starts brokers with empty disks, each of which is a controller, too. @throws {Unavailable} */
  static async start(
    directory: string,
    count: number,
    settings: readonly string[] = [],
  ): Promise<KafkaBrokers> {
    const java = javaWithKafka();
    fs.mkdirSync(directory, { recursive: true });
    const ports = await freePorts(2 * count);
    const started = new KafkaBrokers(java, directory, ports);
    try {
      for (const port of ports.slice(0, count)) await started.#startBroker(port, settings);
      await started.#allServe();
    } catch (error) {
      await started.end();
      throw error;
    }
    return started;
  }

  get addresses(): string[] {
    return this.#brokers.map(({ address }) => address);
  }

  get pids(): number[] {
    return this.#brokers.map((broker) => broker.process.pid ?? 0);
  }

  /** Suspends `PATIENT` brokers during other work. */
  async suspendedFor<Result>(work: () => Promise<Result>): Promise<Result> {
    for (const broker of this.#brokers) broker.process.kill('SIGSTOP');
    try {
      return await work();
    } finally {
      for (const broker of this.#brokers) broker.process.kill('SIGCONT');
    }
  }

  /** Lets a broker hand its partitions over and end, and starts it again. */
  async restart(index: number): Promise<void> {
    const broker = this.#brokers[index];
    if (broker === undefined) throw new Error(`there is no broker ${index + 1}`);
    broker.process.kill('SIGTERM');
    await once(broker.process, 'exit');
    this.#brokers[index] = startBroker(broker);
    await this.#allServe();
  }

  /** Ends everything and removes the data. */
  async end(): Promise<void> {
    await this.driver.end();
    for (const broker of this.#brokers) await kill(broker.process);
    fs.rmSync(this.#directory, { recursive: true });
  }

  /** Starts further brokers, which are no controllers, and waits until they serve. */
  async addBrokers(count: number): Promise<void> {
    for (const port of await freePorts(count)) {
      const listeners = `listeners=PLAINTEXT://${HOST}:${port}`;
      await this.#startBroker(port, ['process.roles=broker', listeners, `advertised.${listeners}`]);
    }
    await this.#allServe();
  }

  /** @param settings - They override the usual ones. */
  async #startBroker(port: number, settings: readonly string[]): Promise<void> {
    const index = this.#brokers.length;
    const file = path.join(this.#directory, `broker-${index + 1}.properties`);
    fs.writeFileSync(file, settingsOf(index, this.#ports, this.#directory) + settings.join('\n'));
    const format = ['format', '--cluster-id', this.#clusterId, '--config', file];
    await this.driver.run('kafka.tools.StorageTool', format);
    const logFile = file.replace('.properties', '.log');
    const command = [...this.#java, ...BROKER, 'kafka.Kafka', file];
    this.#brokers.push(startBroker({ address: `${HOST}:${port}`, command, logFile }));
  }

  async #allServe(): Promise<void> {
    await waitFor('the brokers of Kafka serve', READY_MS_MAX, () =>
      Promise.resolve(this.#brokers.every(hasStarted)),
    );
  }
}

function startBroker(broker: Omit<Broker, 'process'>): Broker {
  const log = fs.openSync(broker.logFile, 'w');
  const child = startProgram(broker.command, ['ignore', log, log]);
  fs.closeSync(log);
  return { ...broker, process: child };
}

/** @throws {Error} when the broker has ended. */
function hasStarted(broker: Broker): boolean {
  const log = fs.readFileSync(broker.logFile, 'utf8');
  if (hasEnded(broker.process)) throw new Error(`a broker of Kafka ended: ${log.slice(-1000)}`);
  return log.includes(STARTED);
}
