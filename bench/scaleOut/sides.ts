/** Walrus and Kafka as clusters that can grow. */
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Cluster } from '../../e2e/launcher/cluster.ts';
import { placeOnLoopback } from '../../e2e/launcher/kafkaCluster.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { startBrokers } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { NODES_AFTER, NODES_BEFORE } from './timeline.ts';

const NODES_ADDED = NODES_AFTER - NODES_BEFORE;
const REASSIGN_MS_MAX = 600_000;
const POLL_MS = 2000;

export interface Side {
  readonly name: string;
  readonly addresses: readonly string[];
  listPids(): number[];
  /** Starts the new nodes, and does what an administrator must do for them to be used. */
  grow(topics: readonly string[]): Promise<void>;
  end(): Promise<void>;
}

export async function startWalrus(directory: string): Promise<Side> {
  const cluster = await Cluster.start({
    directory,
    nodesCount: NODES_BEFORE,
    spareCount: NODES_ADDED,
  });
  return {
    name: 'Walrus',
    addresses: cluster.nodes.map(({ clientAddress }) => clientAddress),
    listPids: () => cluster.pids,
    async grow() {
      await Promise.all(Array.from({ length: NODES_ADDED }, () => cluster.admitSpare()));
    },
    end: () => cluster.remove(),
  };
}

export async function startKafka(directory: string): Promise<Side> {
  const { cluster, driver, remove } = await startBrokers(directory, NODES_BEFORE);
  const reassign = (args: readonly string[], json: string): Promise<string> => {
    const file = path.join(directory, 'reassignment.json');
    fs.writeFileSync(file, json);
    return driver.tool('reassign.ReassignPartitionsCommand', cluster.addresses, [...args, file]);
  };
  return {
    name: KAFKA_NAME,
    addresses: cluster.addresses,
    listPids: () => cluster.pids,
    async grow(topics) {
      await cluster.addBrokers(await placeOnLoopback(NODES_ADDED, ['PLAINTEXT']));
      const ids = cluster.addresses.map((_, index) => index + 1).join();
      const proposal = await reassign(
        ['--generate', '--broker-list', ids, '--topics-to-move-json-file'],
        JSON.stringify({ version: 1, topics: topics.map((topic) => ({ topic })) }),
      );
      const plan = proposal.trim().split('\n').at(-1) ?? '';
      await reassign(['--execute', '--reassignment-json-file'], plan);
      await waitFor('the reassignment ends', REASSIGN_MS_MAX, async () => {
        await delay(POLL_MS);
        const status = await reassign(
          ['--verify', '--preserve-throttles', '--reassignment-json-file'],
          plan,
        );
        return !status.includes('in progress');
      });
      // Kafka would do this itself within five minutes.
      const election = ['--election-type', 'preferred', '--all-topic-partitions'];
      await driver.tool('LeaderElectionCommand', cluster.addresses, election);
    },
    end: remove,
  };
}
