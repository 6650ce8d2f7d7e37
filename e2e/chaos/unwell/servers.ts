/** Walrus or Kafka on the hosts, with default settings. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { STARTED, newClusterId } from '../../kafka/brokerSettings.ts';
import { outputOf } from '../../kafka/clientProcess.ts';
import { javaCommand } from '../../kafka/install.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import type { Host } from './hosts.ts';

export const WALRUS = path.resolve(import.meta.dirname, '../../../cli/walrus.mjs');
const START_MS_MAX = 180_000;

/** Replaces what runs on the hosts with a new cluster. */
export async function startWalrus(hosts: readonly Host[], directory: string): Promise<void> {
  for (const host of hosts) await host.kill();
  for (const host of hosts) {
    const command = [
      [process.execPath, WALRUS, 'node', '--node-id', String(host.nodeId)],
      ['--peer-host', '--client-host', '--http-host'].flatMap((flag) => [flag, host.ip]),
      ['--data-dir', path.join(directory, `data-${host.nodeId}`)],
      ['--seeds', hosts.map(({ peerAddress }) => peerAddress).join()],
    ].flat();
    host.start(command, path.join(directory, `node-${host.nodeId}.log`));
  }
}

/** @param java - The folder with Kafka's jars. */
export async function startKafka(
  hosts: readonly Host[],
  directory: string,
  java: string,
): Promise<void> {
  const clusterId = newClusterId();
  const start = async (host: Host): Promise<void> => {
    const base = path.join(directory, `broker-${host.nodeId}`);
    const file = `${base}.properties`;
    const log = `${base}.log`;
    fs.writeFileSync(file, brokerSettings(host, hosts, base));
    const format = ['kafka.tools.StorageTool', 'format', '-t', clusterId, '-c', file];
    await outputOf([...javaCommand(java), ...format], log);
    host.start([...javaCommand(java), '-Xmx1g', 'kafka.Kafka', file], log);
    await waitFor(`${log} shows a start`, START_MS_MAX, () =>
      fs.readFileSync(log, 'utf8').includes(STARTED),
    );
  };
  await Promise.all(hosts.map(start));
}

/** Leaders return only between two faults (`restoreLeaders`), and internal topics are small. */
function brokerSettings(host: Host, hosts: readonly Host[], dataDir: string): string {
  return `process.roles=broker,controller
node.id=${host.nodeId}
controller.quorum.voters=${hosts.map((each) => `${each.nodeId}@${each.peerAddress}`).join()}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://${host.clientAddress},CONTROLLER://${host.peerAddress}
log.dirs=${dataDir}
min.insync.replicas=2
auto.leader.rebalance.enable=false
offsets.topic.num.partitions=6
transaction.state.log.num.partitions=6
share.coordinator.state.topic.num.partitions=6
`;
}
