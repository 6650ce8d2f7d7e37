/** Walrus and Kafka as clusters that can grow. */
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Cluster } from '../cluster.ts';
import { KafkaBrokers } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { waitFor } from '../processes.ts';
import { NODES_AFTER, NODES_BEFORE } from './timeline.ts';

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
  const cluster = await Cluster.start(directory, NODES_BEFORE);
  return {
    name: 'Walrus',
    addresses: cluster.addresses,
    listPids: () => cluster.ids.map((id) => cluster.pidOf(id)),
    grow: () => cluster.addNodes(NODES_AFTER - NODES_BEFORE),
    end: () => cluster.end(),
  };
}

export async function startKafka(directory: string): Promise<Side> {
  const brokers = await KafkaBrokers.start(directory, NODES_BEFORE);
  const reassign = (args: readonly string[], json: string): Promise<string> => {
    const file = path.join(directory, 'reassignment.json');
    fs.writeFileSync(file, json);
    return brokers.driver.tool('reassign.ReassignPartitionsCommand', brokers.addresses, [
      ...args,
      file,
    ]);
  };
  return {
    name: KAFKA_NAME,
    addresses: brokers.addresses,
    listPids: () => brokers.pids,
    async grow(topics) {
      await brokers.addBrokers(NODES_AFTER - NODES_BEFORE);
      const ids = brokers.addresses.map((_, index) => index + 1).join();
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
      await brokers.driver.tool('LeaderElectionCommand', brokers.addresses, election);
    },
    end: () => brokers.end(),
  };
}
