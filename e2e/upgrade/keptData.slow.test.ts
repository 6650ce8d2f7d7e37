/** An upgrade deletes nothing that the old release would have kept. */
import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { FEATURE_LEVEL_MAX, supports } from '../../base/cluster/features.ts';
import { effort } from '../../base/testing/effort.ts';
import { connect } from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { finishUpgrade } from '../launcher/adminPort.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import {
  COMPACTED,
  EVICTED,
  compact,
  create,
  evicted,
  inventoryOf,
  writeOldData,
} from './oldData.ts';
import type { Site } from './oldData.ts';
import { RELEASES, checkOut, isKnown, releasedLevel, testedReleases } from './released.ts';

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
  const jobs = [scrubbed(node), pause(effort(0, GROUP_EXPIRY_MS))];
  if (supports(site, 'topicSettings'))
    jobs.push(withTopic('expiring', { retentionMs: 1000 }, expired));
  if (supports(site, 'compaction')) jobs.push(withTopic('compacting', COMPACTED, compact));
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

async function upgradeAndRollBack(cluster: Cluster, site: Site): Promise<void> {
  const node = cluster.nodes[0]!;
  const { command: released } = node;
  const hasStore = supports(site, 'tieredStorage');
  const restart = async (command: readonly string[], extra: readonly string[]): Promise<void> => {
    await node.stop();
    cluster.startNode(node, { isCreator: true, command, extra });
    await cluster.waitUntilReady();
  };
  if (site.featureLevel > 1)
    await waitFor(
      'its level',
      WHOLE_MS_MAX,
      async () => (await finishUpgrade(cluster)) === site.featureLevel,
    );
  await writeOldData(site);
  const kept = await inventoryOf(site);

  await restart(NODE_COMMAND, FREQUENT_JOBS);
  await runJobs(site, node, hasStore);
  expect(await inventoryOf(site)).toEqual(kept);

  await restart(released, []);
  expect(await inventoryOf(site)).toEqual(kept);

  await restart(NODE_COMMAND, FREQUENT_JOBS);
  await reachLevel(cluster);
  await runJobs({ ...site, featureLevel: FEATURE_LEVEL_MAX }, node, hasStore);
  // Without the cache, evicted records must come from the store.
  if (hasStore) await restart(NODE_COMMAND, []);
  expect(await inventoryOf(site)).toEqual(kept);
  expect(cluster.failures).toEqual([]);
}

for (const version of testedReleases()) {
  const commit = RELEASES[version];
  const featureLevel = releasedLevel(version);
  const testOfHistory = isKnown(commit) ? test : test.skip;
  testOfHistory(
    `old data of ${version} stays before finalizing, after a rollback, and after finalizing`,
    async () => {
      const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-upgrade-'));
      const command = checkOut(commit, path.join(directory, 'released'));
      const settings = ['--max-segment-age', '1s', '--shutdown-timeout', '5s'];
      if (supports({ featureLevel }, 'tieredStorage'))
        settings.push('--object-store', path.join(directory, 'bucket'));
      const cluster = await Cluster.start({ nodesCount: 1, directory, command, settings });
      const client = await connect({ addresses: cluster.addresses });
      try {
        await upgradeAndRollBack(cluster, {
          client,
          address: cluster.addresses.join(),
          featureLevel,
        });
      } finally {
        client.abort();
        await cluster.end();
        fs.rmSync(directory, { recursive: true, force: true });
      }
    },
    TEST_MS_MAX,
  );
}
