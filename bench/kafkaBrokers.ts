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

  private constructor(driver: KafkaDriver, directory: string) {
    this.driver = driver;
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
    const started = new KafkaBrokers(new KafkaDriver(java), directory);
    try {
      await started.#startBrokers(java, await freePorts(2 * count), settings);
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

  async #startBrokers(
    java: readonly string[],
    ports: readonly number[],
    settings: readonly string[],
  ): Promise<void> {
    const clusterId = newClusterId();
    for (const [index, port] of ports.slice(0, ports.length / 2).entries()) {
      const file = path.join(this.#directory, `broker-${index + 1}.properties`);
      fs.writeFileSync(file, settingsOf(index, ports, this.#directory) + settings.join('\n'));
      await this.driver.run('kafka.tools.StorageTool', [
        'format',
        '--cluster-id',
        clusterId,
        '--config',
        file,
      ]);
      const logFile = file.replace('.properties', '.log');
      const command = [...java, ...BROKER, 'kafka.Kafka', file];
      this.#brokers.push(startBroker({ address: `${HOST}:${port}`, command, logFile }));
    }
    await this.#allServe();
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
