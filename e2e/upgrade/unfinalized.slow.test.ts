/** A cluster that runs the previous release below its feature level, and a node of this version. */
import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import { predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import { connect } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { clusterStatus, finishUpgrade } from '../launcher/adminPort.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { valuesOf } from './applications.ts';
import { RECORDED_RELEASES, extractRecorded } from './recorded.ts';
import { waitForReason } from './refusedRoll.ts';
import { PREVIOUS_COMMIT, isKnown, previousCommand } from './released.ts';

const TEST_MS_MAX = 400_000;
const TOPIC = 'unfinalized';

async function findLeader({ nodes }: Cluster): Promise<NodeProcess> {
  let leader: NodeProcess | undefined;
  await waitFor('a leader', WHOLE_MS_MAX, async () => {
    const leaderId = (await clusterStatus(nodes[0]!))?.leader.nodeId;
    leader = nodes.find(({ nodeId }) => nodeId === leaderId);
    return leader !== undefined;
  });
  return leader!;
}

async function levelAt({ httpAddress }: NodeProcess): Promise<number> {
  const response = await fetch(`http://${httpAddress}/admin/v1/upgrade`);
  return ((await response.json()) as { featureLevel: number }).featureLevel;
}

async function waitBesidePrevious(cluster: Cluster, previous: readonly string[]): Promise<void> {
  await cluster.createTopic(TOPIC);
  const leader = await findLeader(cluster);
  const level = await levelAt(leader);
  expect(level).toBeLessThan(FEATURE_LEVEL_MIN);
  const others = cluster.nodes.filter((node) => node !== leader);
  const [waiting, other] = others as [NodeProcess, NodeProcess];
  await waiting.stop();
  cluster.startNode(waiting, { command: NODE_COMMAND });
  const remedy = new RegExp(`has feature level ${level}.*walrus cluster upgrade --finalize`);
  await waitForReason(waiting, remedy);
  await cluster.append(TOPIC, 'beside a waiting node');

  // Only the waiting node can win the next election, because the other one lacks an entry.
  await other.kill();
  await cluster.insist('a topic is created', (admin) =>
    admin.createTopic({ name: 'missed', replicationFactor: 1, ifNotExists: true }),
  );
  await leader.kill();
  cluster.startNode(other, { command: previous });
  await waitFor('it hands over', WHOLE_MS_MAX, () =>
    waiting.readLog().includes('handing the metadata leadership'),
  );
  await waitFor('the other one serves', WHOLE_MS_MAX, () => other.isReady());
  expect(await levelAt(other)).toBe(level);
  cluster.startNode(leader, { command: previous });

  await waitFor('it is final', WHOLE_MS_MAX, async () => {
    return (await finishUpgrade(cluster)) === FEATURE_LEVEL_MIN;
  });
  await cluster.waitUntilReady();
  await using client = await connect({ addresses: [waiting.clientAddress] });
  await (await client.producer({ topic: TOPIC })).deliver({ value: 'after' });
  expect(await valuesOf(client, TOPIC)).toEqual(['beside a waiting node', 'after']);
}

(isKnown(PREVIOUS_COMMIT) ? test : test.skip)(
  'a node waits until the upgrade to the previous release is finalized, even if it wins an election',
  async () => {
    const command = await previousCommand('node');
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-unfinalized-'));
    extractRecorded(`cluster-${RECORDED_RELEASES.findLast(predatesOldestPeer)!}`, directory);
    const settings = ['--shutdown-timeout=5s', '--object-store', path.join(directory, 'bucket')];
    const cluster = await Cluster.create({ nodesCount: 3, directory, command, settings });
    try {
      // All addresses differ from the recorded ones, so node 1 needs those of the others too.
      for (const node of cluster.nodes) cluster.startNode(node);
      await cluster.waitUntilReady();
      await waitBesidePrevious(cluster, command);
    } finally {
      await cluster.remove();
    }
  },
  TEST_MS_MAX,
);
