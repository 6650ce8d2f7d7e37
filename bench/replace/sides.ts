/** Walrus and Kafka as clusters whose third node is replaced by a fourth. */
import fs from 'node:fs';
import path from 'node:path';
import { Cluster } from '../../e2e/launcher/cluster.ts';
import { placeOnLoopback } from '../../e2e/launcher/kafkaCluster.ts';
import { nodeCommandOf, productOf } from '../headline/sides.ts';
import { startBrokers } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';

export const NODE_COUNT = 3;

/** The partition counts of the topics, by name. */
export type Topics = Readonly<Record<string, number>>;

export interface Side {
  readonly name: string;
  /** Of the nodes that stay. */
  readonly addresses: readonly string[];
  /** Of the new node. */
  readonly dataDirectory: string;
  /** Starts the new node. */
  add(): Promise<void>;
  /** Does what an administrator does to move the third node's replicas there, unthrottled. */
  move(topics: Topics): Promise<void>;
  /** Kills the new node, erases its records, and starts it again. */
  replaceDisk(): Promise<void>;
  end(): Promise<void>;
}

export async function startWalrus(directory: string, other: string | null): Promise<Side> {
  const command = nodeCommandOf(other);
  const cluster = await Cluster.start({
    directory,
    nodesCount: NODE_COUNT,
    spareCount: 1,
    command,
  });
  const [third] = cluster.nodes.slice(-1);
  return {
    name: productOf(other),
    addresses: cluster.addresses.slice(0, NODE_COUNT - 1),
    dataDirectory: path.join(directory, `node-${NODE_COUNT + 1}`),
    async add() {
      await cluster.admitSpare();
    },
    async move() {
      cluster.leaving = third ?? null;
      await cluster.insist('the decommission', (admin) => admin.decommissionNode(NODE_COUNT));
    },
    async replaceDisk() {
      for (const node of cluster.nodes.slice(-1)) {
        await node.kill();
        fs.rmSync(node.dataDir, { recursive: true });
        cluster.startNode(node, { extra: ['--replace-disk'] });
      }
    },
    end: () => cluster.remove(),
  };
}

export async function startKafka(directory: string): Promise<Side> {
  const { cluster, driver, remove } = await startBrokers(directory, NODE_COUNT);
  const dataDirectory = path.join(directory, `data-${NODE_COUNT + 1}`);
  let names: readonly string[] = [];
  return {
    name: KAFKA_NAME,
    addresses: cluster.addresses.slice(0, NODE_COUNT - 1),
    dataDirectory,
    add: async () => cluster.addBrokers(await placeOnLoopback(1, ['PLAINTEXT'])),
    async move(topics) {
      names = Object.keys(topics);
      const staying = [1, 2, NODE_COUNT + 1];
      const partitions = Object.entries(topics).flatMap(([topic, count]) =>
        Array.from({ length: count }, (_, partition) => {
          const first = partition % staying.length;
          const replicas = [...staying.slice(first), ...staying.slice(0, first)];
          return { topic, partition, replicas };
        }),
      );
      const file = path.join(directory, 'reassignment.json');
      fs.writeFileSync(file, JSON.stringify({ version: 1, partitions }));
      const args = ['--execute', '--reassignment-json-file', file];
      await driver.tool('reassign.ReassignPartitionsCommand', cluster.addresses, args);
    },
    async replaceDisk() {
      for (const broker of cluster.brokers.slice(-1)) {
        await broker.process.stop('SIGKILL');
        // What is left is what formatting the disk would write.
        for (const entry of fs.readdirSync(dataDirectory))
          if (names.some((name) => entry.startsWith(name)) || entry.endsWith('-checkpoint'))
            fs.rmSync(path.join(dataDirectory, entry), { recursive: true });
        broker.restart().catch(() => undefined); // the wait for its records then fails
      }
    },
    end: remove,
  };
}
