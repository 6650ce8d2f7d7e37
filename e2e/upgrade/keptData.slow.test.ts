/** An upgrade deletes nothing that the old release would have kept. */
import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import { effort } from '../../base/testing/effort.ts';
import * as library from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { finishUpgrade } from '../launcher/adminPort.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import * as oldData from './oldData.ts';
import { COMPACTED, EVICTED, compact, create, evicted } from './oldData.ts';
import type { Site } from './oldData.ts';
import { RELEASES, checkOut, isKnown, releasedLevel, testedReleases, unpack } from './released.ts';
import type { Release } from './released.ts';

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

/** The program that fills a release's node, and later lists what it has. */
interface Application {
  readonly connect: typeof library.connect;
  writeOldData(site: LeveledSite): Promise<void>;
  inventoryOf(site: LeveledSite): Promise<Record<string, unknown>>;
}

/** The application of 0.9.0 uses only the features of this level. */
type LeveledSite = Site & { readonly featureLevel: number };

/**
 * This library refuses nodes before 0.9.0. That of 0.9.0 works with them, and with this version.
 */
async function loadApplication(version: Release, folder: string): Promise<Application> {
  if (!predatesOldestPeer(version)) return { ...library, ...oldData };
  unpack(RELEASES['0.9.0'], folder);
  return {
    ...((await import(path.join(folder, 'client/index.ts'))) as typeof library),
    ...((await import(path.join(folder, 'e2e/upgrade/oldData.ts'))) as typeof oldData),
  };
}

function hasObjectStore(version: Release): boolean {
  return releasedLevel(version) >= releasedLevel('0.4.0');
}

async function upgrade(
  cluster: Cluster,
  version: Release,
  application: Application,
): Promise<void> {
  const node = cluster.nodes[0]!;
  const { command: released } = node;
  const { addresses } = cluster;
  const featureLevel = releasedLevel(version);
  const hasStore = hasObjectStore(version);
  const restart = async (command: readonly string[], extra: readonly string[]): Promise<void> => {
    await node.stop();
    cluster.startNode(node, { isCreator: true, command, extra });
    await cluster.waitUntilReady();
  };
  const address = addresses.join();
  const site = { client: await library.connect({ addresses }), address };
  const oldSite = { client: await application.connect({ addresses }), address, featureLevel };
  try {
    if (featureLevel > 1)
      await waitFor(
        'its level',
        WHOLE_MS_MAX,
        async () => (await finishUpgrade(cluster)) === featureLevel,
      );
    await application.writeOldData(oldSite);
    const kept = await application.inventoryOf(oldSite);

    await restart(NODE_COMMAND, FREQUENT_JOBS);
    await runJobs(site, node, hasStore);
    expect(await application.inventoryOf(oldSite)).toEqual(kept);

    if (!predatesOldestPeer(version)) {
      await restart(released, []);
      expect(await application.inventoryOf(oldSite)).toEqual(kept);
      await restart(NODE_COMMAND, FREQUENT_JOBS);
    }

    await reachLevel(cluster);
    await runJobs(site, node, hasStore);
    // Without the cache, evicted records must come from the store.
    if (hasStore) await restart(NODE_COMMAND, []);
    expect(await application.inventoryOf(oldSite)).toEqual(kept);
    expect(cluster.failures).toEqual([]);
  } finally {
    site.client.abort();
    oldSite.client.abort();
  }
}

for (const version of testedReleases()) {
  const commit = RELEASES[version];
  const testOfHistory = isKnown(commit) ? test : test.skip;
  testOfHistory(
    `old data of ${version} stays before and after finalizing`,
    async () => {
      using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-upgrade-'));
      const command = checkOut(commit, path.join(directory.path, 'released'));
      const application = await loadApplication(version, path.join(directory.path, 'application'));
      const settings = ['--max-segment-age', '1s', '--shutdown-timeout', '5s'];
      if (hasObjectStore(version))
        settings.push('--object-store', path.join(directory.path, 'bucket'));
      // Since that release, nodes reject new ACLs while access control is off.
      if (releasedLevel(version) >= releasedLevel('0.10.0'))
        settings.push('--access-control', 'log');
      const cluster = await Cluster.start({
        nodesCount: 1,
        directory: directory.path,
        command,
        settings,
      });
      try {
        await upgrade(cluster, version, application);
      } finally {
        await cluster.end();
      }
    },
    TEST_MS_MAX,
  );
}
