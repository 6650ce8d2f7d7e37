/** A cluster of the previous release that enforces ACLs without TLS is upgraded under load. */
import { afterEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { connect } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { logWith } from '../launcher/logs.ts';
import { NODE_COMMAND, createNodes } from '../launcher/nodeProcess.ts';
import { sendNumbers, valuesOf } from './applications.ts';
import { PREVIOUS_COMMIT, isKnown, previousCommand } from './released.ts';

const TEST_MS_MAX = 400_000;
const TOPIC = 'orders';
const FIRST_TOKEN = '5be1c07a93d24f68b0a7e3c19d4f2a86';
const SECOND_TOKEN = '9f2c41d07be3a8565c10e4fd72b9a3c8';
const REFUSED = /has not proved that it belongs to this secured cluster/;

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, TEST_MS_MAX);

async function roll(cluster: Cluster, command: readonly string[], count = 3): Promise<void> {
  for (const node of cluster.nodes.slice(0, count)) {
    await node.stop();
    cluster.startNode(node, { command });
    await cluster.waitUntilReady();
    await waitFor('its replicas are complete', WHOLE_MS_MAX, async () => {
      return (await cluster.segments([TOPIC]))?.lackingCount === 0;
    });
  }
}

/** Its clients have no credentials, and rely on ACLs for `anonymous`. */
async function startSecured(directory: string, command: readonly string[], tokenFile: string) {
  const settings = ['--admin-token-file', tokenFile, '--shutdown-timeout', '5s'];
  // Nodes reject new ACLs while access control is off.
  let accessControl = 'log';
  const ownSettings = (): string[] => ['--access-control', accessControl];
  const cluster = await Cluster.start({ nodesCount: 3, directory, command, settings, ownSettings });
  cleanups.push(() => cluster.end());
  await cluster.createTopic(TOPIC);
  await waitFor('all vote', WHOLE_MS_MAX, async () => (await cluster.votersCount()) === 3);
  const client = await connect({ addresses: cluster.addresses });
  cleanups.push(() => client.abort());
  await client.admin.alterAcls({
    add: [
      { principal: 'anonymous', operation: 'All', resource: 'topic', name: TOPIC },
      { principal: 'anonymous', operation: 'Describe', resource: 'cluster' },
    ],
  });
  accessControl = 'on';
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) cluster.startNode(node);
  await cluster.waitUntilReady();
  return { cluster, client };
}

async function finalize(cluster: Cluster, token: string): Promise<void> {
  const { ports } = assertDefined(cluster.nodes[0], 'The cluster has nodes');
  const request = { method: 'POST', headers: { authorization: `Bearer ${token}` } };
  await waitFor('the upgrade is final', WHOLE_MS_MAX, async () => {
    const response = await fetch(`http://127.0.0.1:${ports.http}/admin/v1/upgrade`, request);
    const { featureLevel } = (await response.json()) as { featureLevel?: number };
    return featureLevel === FEATURE_LEVEL_MAX;
  });
}

async function expectStrangerRefused(
  { nodes }: Cluster,
  directory: string,
  command: readonly string[],
): Promise<void> {
  fs.mkdirSync(directory);
  const stranger = assertDefined((await createNodes(directory, 4, { command }))[3], 'It exists');
  cleanups.push(() => stranger.kill());
  stranger.start(['--join', nodes.map(({ peerAddress }) => peerAddress).join()]);
  await logWith(() => stranger.readLog(), REFUSED);
  expect(await stranger.isReady()).toBe(false);
  await stranger.kill();
}

async function expectWeakerNodeRefused(cluster: Cluster): Promise<void> {
  const node = assertDefined(cluster.nodes[2], 'The cluster has three nodes');
  const marker = path.join(node.dataDir, 'secured-acls');
  await waitFor('the mode is recorded', WHOLE_MS_MAX, () => fs.existsSync(marker));
  await node.stop();
  node.start([], { mayEnd: true });
  expect((await node.ended()).code).not.toBe(0);
  expect(node.readLog()).toContain('The cluster enforces ACLs, and this node would not');
  cluster.startNode(node);
  await cluster.waitUntilReady();
}

// A clone without history has nothing to begin with.
const testOfHistory = isKnown(PREVIOUS_COMMIT) ? test : test.skip;

testOfHistory(
  'a secured cluster of the previous release is upgraded, rotates its token, and admits no stranger',
  async () => {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-secured-'));
    cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
    const released = await previousCommand('node');
    const tokenFile = path.join(directory, 'token');
    fs.writeFileSync(tokenFile, `${FIRST_TOKEN}\n`);
    const { cluster, client } = await startSecured(directory, released, tokenFile);

    const stop = new AbortController();
    const steps = async (): Promise<void> => {
      await roll(cluster, NODE_COMMAND, 2);
      await roll(cluster, released, 1);
      await roll(cluster, NODE_COMMAND);
      await finalize(cluster, FIRST_TOKEN);
      for (const [index, command] of [released, NODE_COMMAND].entries())
        await expectStrangerRefused(cluster, path.join(directory, `stranger-${index}`), command);
      fs.writeFileSync(tokenFile, `${FIRST_TOKEN}\r\n${SECOND_TOKEN}\r\n`);
      await roll(cluster, NODE_COMMAND, 1);
      fs.writeFileSync(tokenFile, SECOND_TOKEN);
      await expectWeakerNodeRefused(cluster);
    };
    const sent = sendNumbers(client, TOPIC, stop.signal, () => undefined);
    const done = steps().finally(() => stop.abort());
    // No node may be started after the test has ended.
    await Promise.allSettled([sent, done]);
    const [count] = await Promise.all([sent, done]);

    const numbers = Array.from({ length: count }, (_, index) => String(index));
    expect(await valuesOf(client, TOPIC)).toEqual(numbers);
    expect((await client.admin.describeCluster()).nodes).toHaveLength(3);
    expect(cluster.failures).toEqual([]);
  },
  TEST_MS_MAX,
);
