/** Walrus or Kafka on the hosts, with default settings. */
import { javaCommand } from '../../kafka/install.ts';
import { KafkaCluster } from '../../launcher/kafkaCluster.ts';
import { NodeProcess } from '../../launcher/nodeProcess.ts';
import type { Host } from './hosts.ts';
import { PORTS } from './hosts.ts';

/** Replaces what runs on the hosts with a new cluster. */
export async function startWalrus(hosts: readonly Host[], directory: string): Promise<void> {
  for (const host of hosts) await host.kill();
  const seeds = hosts.map(({ peerAddress }) => peerAddress).join();
  for (const host of hosts)
    new NodeProcess(directory, host.nodeId, PORTS, { host }).start(['--seeds', seeds]);
}

/** @param java - The folder with Kafka's jars. */
export async function startKafka(
  hosts: readonly Host[],
  directory: string,
  java: string,
): Promise<void> {
  const placements = hosts.map((host) => ({
    host,
    listeners: { PLAINTEXT: host.clientAddress, CONTROLLER: host.peerAddress },
  }));
  await KafkaCluster.start(placements, {
    directory,
    java: [...javaCommand(java), '-Xmx1g'],
    // Leaders return only between two faults (`restoreLeaders`), and internal topics are small.
    settings: [
      'min.insync.replicas=2',
      'auto.leader.rebalance.enable=false',
      'offsets.topic.num.partitions=6',
      'transaction.state.log.num.partitions=6',
      'share.coordinator.state.topic.num.partitions=6',
    ],
  });
}
