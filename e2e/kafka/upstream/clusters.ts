/** Walrus and Kafka, set up as Kafka's test harnesses set up their brokers. */
import { assertDefined } from '../../../base/assert.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { startKafka, startWalrus } from '../servers.ts';
import { Wire } from '../wire.ts';
import type { Profile } from './results.ts';

const READY_MS_MAX = 120_000;
/** A broker without a quorum would wait for minutes. */
const KAFKA_STOP_MS_MAX = 20_000;
const SEGMENT_RECORDS = 1_000_000;

export interface TestCluster {
  readonly addresses: readonly string[];
  /** Nodes that ended unasked. */
  readonly crashes: readonly string[];
  stop(index: number): Promise<unknown>;
  /** Does nothing if the node is running. */
  start(index: number): Promise<void>;
  end(): Promise<unknown>;
}

export async function startWalrusFor(profile: Profile, directory: string): Promise<TestCluster> {
  const cluster = await startWalrus(directory, SEGMENT_RECORDS, {
    count: profile.nodes,
    autoCreate: profile.autoCreate,
    settings: [
      `--default-partitions=${profile.partitions}`,
      '--group-initial-rebalance-delay=0',
      '--group-min-session-timeout=100',
      '--max-timestamp-ahead=1h',
      '--raft-election-ticks=20',
    ],
  });
  const nodeAt = (index: number) => assertDefined(cluster.nodes[index], 'The node exists');
  return {
    addresses: cluster.addresses,
    crashes: cluster.failures,
    async stop(index) {
      await nodeAt(index).stop();
      const running = cluster.addresses.filter((_, at) => nodeAt(at).isRunning);
      await waitUntilFenced(nodeAt(index).nodeId, running);
    },
    async start(index) {
      const node = nodeAt(index);
      if (node.isRunning) return;
      cluster.startNode(node, { isCreator: profile.nodes === 1 });
      await waitFor('the node is ready', READY_MS_MAX, () => node.isReady());
    },
    end: () => cluster.end(),
  };
}

/** Tests expect a stop to be known at once. Walrus's nodes hear of it with their next heartbeat. */
async function waitUntilFenced(nodeId: number, addresses: readonly string[]): Promise<void> {
  using wire = new Wire();
  for (const address of addresses) {
    await waitFor(`${address} knows that node ${nodeId} has stopped`, READY_MS_MAX, async () => {
      const { brokers } = await wire.send(address, 'DescribeCluster', 0, {});
      return brokers.every(({ brokerId }) => brokerId !== nodeId);
    });
  }
}

export async function startKafkaFor(
  profile: Profile,
  directory: string,
  javaFolder: string,
): Promise<TestCluster> {
  const brokers = await startKafka(directory, javaFolder, {
    count: profile.nodes,
    autoCreate: profile.autoCreate,
    settings: [
      `num.partitions=${profile.partitions}`,
      ...['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].map(
        (topic) => `${topic}.replication.factor=${Math.min(3, profile.nodes)}`,
      ),
      'group.min.session.timeout.ms=100',
      'group.consumer.min.heartbeat.interval.ms=100',
      'group.consumer.min.session.timeout.ms=1000',
      'group.share.min.heartbeat.interval.ms=100',
      'group.share.min.session.timeout.ms=1000',
      'group.share.min.record.lock.duration.ms=1000',
      'group.share.max.partition.max.record.locks=10000',
      'group.share.assignment.interval.ms=0',
      'errors.deadletterqueue.topic.name.prefix=',
      'log.cleaner.dedupe.buffer.size=2097152',
      'log.segment.delete.delay.ms=1000',
      'controller.quorum.fetch.timeout.ms=5000',
    ],
  });
  const brokerAt = (index: number) => assertDefined(brokers[index], 'The broker exists');
  return {
    addresses: brokers.map(({ address }) => address),
    crashes: [],
    stop(index) {
      const { process } = brokerAt(index);
      const timer = setTimeout(() => void process.stop('SIGKILL'), KAFKA_STOP_MS_MAX);
      return process.stop().finally(() => clearTimeout(timer));
    },
    async start(index) {
      if (brokerAt(index).process.hasEnded) await brokerAt(index).restart();
    },
    end: () => Promise.all(brokers.map(({ process }) => process.stop('SIGKILL'))),
  };
}

/** Starts what a test has stopped, and waits until every node knows all nodes and coordinators. */
export async function makeWhole(cluster: TestCluster): Promise<void> {
  const { addresses } = cluster;
  await Promise.all(addresses.map((_, index) => cluster.start(index)));
  const wire = new Wire();
  for (const address of addresses) {
    await waitFor('the cluster is whole', READY_MS_MAX, async () => {
      const { brokers } = await wire.send(address, 'Metadata', 1, { topics: [] });
      const found = await Promise.all(
        [0, 1].map((keyType) => wire.send(address, 'FindCoordinator', 1, { key: 'any', keyType })),
      );
      return brokers.length === addresses.length && found.every((each) => each.errorCode === 0);
    });
  }
  wire.close();
}

/** Tells a JVM the highest version of each API, since tests of single requests do not ask. */
export async function versionFlags({ addresses: [address = ''] }: TestCluster): Promise<string[]> {
  const wire = new Wire();
  const { apiKeys } = await wire.send(address, 'ApiVersions', 0, {}).finally(() => wire.close());
  return apiKeys.map(({ apiKey, maxVersion }) => `-DmaxVersion.${apiKey}=${maxVersion}`);
}
