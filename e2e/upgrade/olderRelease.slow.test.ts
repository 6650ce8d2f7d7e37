/** A cluster from before the previous release does not roll to this version, but opens on it. */
import { afterEach, expect, test } from '@jest/globals';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { OLDEST_PEER_VERSION, predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import { connect } from '../../client/index.ts';
import { retry, waitFor } from '../../scripts/tools/wait.ts';
import { clusterStatus, finishUpgrade } from '../launcher/adminPort.ts';
import { walrus } from '../cli/walrus.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { valuesOf } from './applications.ts';
import {
  RELEASES,
  checkOut,
  isKnown,
  isLatestTested,
  releasedLevel,
  testedReleases,
} from './released.ts';
import type { Release } from './released.ts';

const TEST_MS_MAX = 300_000;
const TOPIC = 'orders';
const REFUSAL = /works only beside 0\.10\.0 or later.*stop all nodes, copy their data directories/;

let directory: string;
let cluster: Cluster;
/** The arguments of Node.js for a node of the older release. */
let older: readonly string[];
let written: string[];

afterEach(async () => {
  await cluster.remove();
}, TEST_MS_MAX);

/** Runs the older release's own CLI. */
async function runOlder(node: NodeProcess, ...args: string[]): Promise<void> {
  const all = [older[0] ?? '', ...args, '--addr', node.clientAddress];
  const options = { deadlineMs: WHOLE_MS_MAX, everyMs: 100, isRetriable: () => true };
  await retry(args.join(' '), options, () => promisify(execFile)(process.execPath, all));
}

async function write(node: NodeProcess, value: string): Promise<void> {
  await runOlder(node, 'put', TOPIC, value);
  written.push(value);
}

async function start(version: Release): Promise<readonly [NodeProcess, NodeProcess, NodeProcess]> {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-older-'));
  older = checkOut(RELEASES[version], path.join(directory, 'older'));
  written = [];
  const settings = ['--shutdown-timeout', '5s'];
  cluster = await Cluster.start({ nodesCount: 3, directory, command: older, settings });
  const [first, second, third] = cluster.nodes;
  await waitFor('all vote', WHOLE_MS_MAX, async () => {
    const nodes = (await clusterStatus(first!))?.nodes ?? [];
    return nodes.filter(({ role }) => role === 'Voter').length === 3;
  });
  const level = releasedLevel(version);
  if (level > 1)
    await waitFor('its level', WHOLE_MS_MAX, async () => (await finishUpgrade(cluster)) === level);
  await runOlder(first!, 'topic', 'create', TOPIC);
  await write(first!, 'before');
  return [first!, second!, third!];
}

async function restart(node: NodeProcess, command: readonly string[]): Promise<void> {
  await node.stop();
  cluster.startNode(node, { command });
}

async function waitForReason(node: NodeProcess, wanted: RegExp): Promise<void> {
  await waitFor(`/readyz says ${wanted.source}`, WHOLE_MS_MAX, async () => {
    const response = await fetch(`http://${node.httpAddress}/readyz`).catch(() => null);
    return response?.status === 503 && wanted.test(await response.text());
  });
  const { out } = await walrus(node.clientAddress, `doctor --http ${node.httpAddress}`);
  expect(out).toMatch(wanted);
  expect(out).not.toContain('cluster recover');
}

/** A put that timed out may have been stored, and was then repeated. */
async function expectEverything({ clientAddress }: NodeProcess): Promise<void> {
  const client = await connect({ addresses: [clientAddress] });
  try {
    const producer = await client.producer({ topic: TOPIC });
    await producer.deliver({ value: `after ${written.length}` });
    written.push(`after ${written.length}`);
    expect([...new Set(await valuesOf(client, TOPIC))]).toEqual(written);
  } finally {
    client.abort();
  }
}

const OLDER_RELEASES = (Object.keys(RELEASES) as Release[]).filter(predatesOldestPeer);
const LAST_OLDER = OLDER_RELEASES.at(-1)!;
/** The suite that every commit passes also tries the latest release that cannot roll. */
const TESTED = OLDER_RELEASES.filter(
  (version) => testedReleases().includes(version) || (version === LAST_OLDER && isLatestTested()),
);

for (const version of TESTED) {
  (isKnown(RELEASES[version]) ? test : test.skip)(
    `a cluster of ${version} refuses a roll unharmed, and opens once its nodes have stopped`,
    async () => {
      const [first, second, third] = await start(version);
      await restart(third, NODE_COMMAND);
      await waitForReason(third, REFUSAL);
      await write(first, 'beside a new node');
      expect(await third.isReady()).toBe(false);
      await restart(third, older);
      await cluster.waitUntilReady();
      await write(third, 'after the rollback');

      await Promise.all(cluster.nodes.map((node) => node.kill()));
      // A majority is enough.
      for (const node of [second, third]) cluster.startNode(node, { command: NODE_COMMAND });
      await waitFor('it serves', WHOLE_MS_MAX, () => second.isReady());
      await expectEverything(second);

      cluster.startNode(first, { command: older });
      await waitFor('it is told', WHOLE_MS_MAX, () => REFUSAL.test(first.readLog()));
      expect(await first.isReady()).toBe(false);
      await restart(first, NODE_COMMAND);
      await cluster.waitUntilReady();
      await expectEverything(first);
    },
    TEST_MS_MAX,
  );
}

if (TESTED.includes(LAST_OLDER)) {
  (isKnown(RELEASES[LAST_OLDER]) ? test : test.skip)(
    'a node waits until the upgrade to the previous release is finalized, even if it wins an election',
    async () => {
      const nodes = await start(LAST_OLDER);
      const previous = checkOut(RELEASES[OLDEST_PEER_VERSION], path.join(directory, 'previous'));
      for (const node of nodes) {
        await restart(node, previous);
        await cluster.waitUntilReady();
      }
      let leader: NodeProcess | undefined;
      await waitFor('a leader', WHOLE_MS_MAX, async () => {
        const leaderId = (await clusterStatus(nodes[0]))?.leader.nodeId;
        leader = nodes.find(({ nodeId }) => nodeId === leaderId);
        return leader !== undefined;
      });
      const follower = nodes.find((node) => node !== leader)!;
      await restart(follower, NODE_COMMAND);
      await waitForReason(follower, /has feature level 9.*walrus cluster upgrade --finalize/);
      await write(leader!, 'beside a waiting node');

      // Only the waiting node can win the next election, because the other one lacks an entry.
      const other = nodes.find((node) => node !== leader && node !== follower)!;
      await other.kill();
      await runOlder(leader!, 'topic', 'create', 'missed', '--replication-factor', '1');
      await leader!.kill();
      cluster.startNode(other, { command: previous });
      await waitFor('it hands over', WHOLE_MS_MAX, () =>
        follower.readLog().includes('handing the metadata leadership'),
      );
      await waitFor('the other one serves', WHOLE_MS_MAX, () => other.isReady());
      const upgrade = await fetch(`http://${other.httpAddress}/admin/v1/upgrade`);
      expect(await upgrade.json()).toMatchObject({ featureLevel: 9 });
      cluster.startNode(leader!, { command: previous });

      await waitFor('it is final', WHOLE_MS_MAX, async () => (await finishUpgrade(cluster)) === 10);
      await cluster.waitUntilReady();
      await expectEverything(follower);
    },
    TEST_MS_MAX,
  );
}
