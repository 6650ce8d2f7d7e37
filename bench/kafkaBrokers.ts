/** How the benchmarks configure Kafka. */
import fs from 'node:fs';
import { KafkaCluster, NO_DELAYS, placeOnLoopback } from '../e2e/launcher/kafkaCluster.ts';
import { KafkaDriver, javaWithKafka } from './kafkaDriver.ts';

/** Those of `kafka-server-start` and `kafka-run-class`. */
const JVM_FLAGS = [
  '-Xms1g',
  '-Xmx1g',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
];

export interface KafkaBrokers {
  readonly cluster: KafkaCluster;
  /** Runs Kafka's tools, so that no JVM has to start for them during a measurement. */
  readonly driver: KafkaDriver;
  /** Ends both, and deletes the data. */
  readonly remove: () => Promise<void>;
}

/** @throws {Unavailable} */
export async function startBrokers(
  directory: string,
  count: number,
  settings: readonly string[] = [],
): Promise<KafkaBrokers> {
  const java = javaWithKafka();
  const driver = new KafkaDriver(java);
  // The driver runs one command at a time.
  let lastTool = Promise.resolve('');
  try {
    const cluster = await KafkaCluster.start(await placeOnLoopback(count), {
      directory,
      java: [...java, ...JVM_FLAGS],
      settings: [...NO_DELAYS, ...settings],
      runTool: (name, args) => (lastTool = lastTool.then(() => driver.run(name, args))),
    });
    const remove = async (): Promise<void> => {
      await driver.end();
      await cluster.end();
      fs.rmSync(directory, { recursive: true });
    };
    return { cluster, driver, remove };
  } catch (error) {
    await driver.end();
    throw error;
  }
}
