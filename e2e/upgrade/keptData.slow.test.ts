/**
 * An upgrade deletes nothing that the old release would have kept. The recorded data has a finite
 * retention, so the node's clock is set back to the moment at which the release stopped.
 */
import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { effort, isFull } from '../../base/testing/effort.ts';
import { connect } from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { COMPACTED, EVICTED, compact, create, evicted, inventoryOf } from './oldData.ts';
import type { Inventory, Site } from './oldData.ts';
import { KEPT_SETTINGS } from './record/keptNode.ts';
import type { Kept } from './record/keptNode.ts';
import { RECORDED_RELEASES, extractRecorded, isSince, readJson } from './recorded.ts';
import type { Release } from './recorded.ts';
import { PREVIOUS_COMMIT, isKnown, previousCommand } from './released.ts';

const TEST_MS_MAX = 400_000;
/** No setting makes the first pass over idle groups come sooner. */
const GROUP_EXPIRY_MS = 62_000;
const FREQUENT_JOBS = [
  '--scrub-interval=1s',
  '--compaction-interval=200ms',
  '--backup-interval=1s',
  '--backup-retention=1s',
  '--group-retention=1h',
];

/** Gives the background jobs something to delete, and waits until each has done so. */
async function runJobs(site: Site, node: NodeProcess, hasStore: boolean): Promise<void> {
  const { admin } = site.client;
  const withTopic = async (
    name: string,
    configs: Parameters<typeof create>[2],
    done: (site: Site, name: string) => Promise<void>,
  ) => {
    await create(site, name, configs);
    await done(site, name);
    await admin.deleteTopic(name);
  };
  const jobs = [
    scrubbed(node),
    pause(effort(0, GROUP_EXPIRY_MS)),
    withTopic('expiring', { retentionMs: 1000 }, expired),
    withTopic('compacting', COMPACTED, compact),
  ];
  if (hasStore) jobs.push(withTopic('evicting', EVICTED, evicted));
  await Promise.all(jobs);
  if (hasStore) await logged(node, 'deleted a backup');
}

function expired({ client }: Site, topic: string): Promise<void> {
  return waitFor(
    'retention',
    WHOLE_MS_MAX,
    async () => (await client.admin.offsetAt(topic, 0, 'earliest')) > 0,
  );
}

function scrubbed({ httpAddress }: NodeProcess): Promise<void> {
  return waitFor('the scrub', WHOLE_MS_MAX, async () => {
    const response = await fetch(`http://${httpAddress}/metrics`, {
      headers: { connection: 'close' },
    });
    return /^walrus_scrubbed_bytes_total [1-9]/m.test(await response.text());
  });
}

function logged(node: NodeProcess, message: string): Promise<void> {
  const { length } = node.readLog();
  return waitFor(message, WHOLE_MS_MAX, () => node.readLog().includes(message, length));
}

/** This version may tell more about an object than the release did. */
async function expectInventory(site: Site, recorded: Inventory): Promise<void> {
  const found = await inventoryOf(site, recorded);
  expect(Object.keys(found).sort()).toEqual(Object.keys(recorded).sort());
  expect(found).toMatchObject(recorded);
}

/** A bucket's objects are as old as their files. */
function extractKept(release: Release, directory: string): Kept {
  extractRecorded(`kept-${release}`, directory);
  const kept = readJson(directory, 'kept.json') as Kept;
  const stoppedAt = new Date(kept.stoppedAtMs);
  for (const name of fs.readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    fs.utimesSync(path.join(directory, name), stoppedAt, stoppedAt);
  return kept;
}

function withClockBehind(behindMs: number, command: readonly string[]): string[] {
  const module = `const { now } = Date; Date.now = () => now() - ${behindMs};`;
  return ['--import', `data:text/javascript,${encodeURIComponent(module)}`, ...command];
}

/** @param rollback - The command of the release, if the node can go back to it. */
async function upgrade(release: Release, rollback: readonly string[] | null): Promise<void> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-kept-'));
  const { stoppedAtMs, inventory } = extractKept(release, directory);
  const behindMs = Date.now() - stoppedAtMs;
  const hasStore = isSince(release, '0.4.0');
  const settings = [...KEPT_SETTINGS];
  if (hasStore) settings.push('--object-store', path.join(directory, 'bucket'));
  const busy = [...NODE_COMMAND, ...FREQUENT_JOBS];
  const command = withClockBehind(behindMs, busy);
  const cluster = await Cluster.start({ nodesCount: 1, directory, command, settings });
  const node = cluster.nodes[0]!;
  const restart = async (next: readonly string[]): Promise<void> => {
    await node.stop();
    cluster.startNode(node, { isCreator: true, command: withClockBehind(behindMs, next) });
    await cluster.waitUntilReady();
  };
  const client = await connect({ addresses: cluster.addresses });
  const site = { client, address: node.clientAddress, nowMs: () => Date.now() - behindMs };
  try {
    await runJobs(site, node, hasStore);
    await expectInventory(site, inventory);

    if (rollback !== null) {
      await restart(rollback);
      await expectInventory(site, inventory);
      await restart(busy);
    }

    await reachLevel(cluster);
    await runJobs(site, node, hasStore);
    // Without the cache, evicted records must come from the store.
    if (hasStore) await restart(NODE_COMMAND);
    await expectInventory(site, inventory);
  } finally {
    client.abort();
    await cluster.remove();
  }
}

// With full effort, a test mostly waits for the pass over idle groups.
test.concurrent.each(isFull ? RECORDED_RELEASES : [OLDEST_PEER_VERSION as Release])(
  'old data of %s stays before and after finalizing',
  async (release) => {
    const canRollBack = release === OLDEST_PEER_VERSION && isKnown(PREVIOUS_COMMIT);
    await upgrade(release, canRollBack ? await previousCommand('node') : null);
  },
  TEST_MS_MAX,
);
