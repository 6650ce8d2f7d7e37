/** A cluster that is too old for this operator is left untouched, and the named remedy works. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import type { LocalCluster } from '../kube/cluster.ts';
import { removeDefinition } from '../kube/definition.ts';
import type { VerifiedLoad } from '../load/verifiedLoad.ts';
import type { Release } from '../upgrade/recorded.ts';
import { RELEASES, installPrevious, isKnown, unpack } from '../upgrade/released.ts';
import { loadReleasedImage } from './releasedImage.ts';
import { CHART, TestedCluster, WHOLE } from './testedCluster.ts';
import type { LoadChoices } from './testedCluster.ts';

const TOO_OLD = '0.9.0';
/** Longer than the operator's resync interval. */
const CALM_MS = 20_000;
const TEST_MS_MAX = 900_000;
const testOfHistory = isKnown(RELEASES[TOO_OLD]) ? test : test.skip;

let sea: TestedCluster;
let directory = '';

beforeAll(async () => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-released-'));
  sea = await TestedCluster.open('too-old-e2e', 'sea');
});

afterAll(async () => {
  await sea.remove();
  fs.rmSync(directory, { recursive: true });
});

async function install(version: Release, values: readonly string[]): Promise<void> {
  const folder = path.join(directory, version);
  unpack(RELEASES[version], folder, ['helm']);
  const image = await loadReleasedImage(sea.kube, RELEASES[version]);
  await sea.helmInstall(values, { chart: path.join(folder, 'helm', 'walrus'), image });
}

/** This library rejects such old nodes, so the load uses that of the previous release. */
async function importEarlierLoad(): Promise<LoadChoices> {
  const commit = RELEASES[OLDEST_PEER_VERSION];
  const e2e = path.join(await installPrevious(), 'e2e');
  const load = (await import(`${e2e}/load/verifiedLoad.ts`)) as {
    VerifiedLoad: typeof VerifiedLoad;
  };
  // That load recognizes kubectl's errors only by its own class.
  const kube = (await import(`${e2e}/kube/cluster.ts`)) as { LocalCluster: typeof LocalCluster };
  return {
    Load: load.VerifiedLoad,
    cluster: new kube.LocalCluster(sea.kube.spec),
    image: await loadReleasedImage(sea.kube, commit),
  };
}

/** Changes with every write of an operator, apart from the cluster's status. */
async function describeObjects(): Promise<string[]> {
  const columns = 'custom-columns=:kind,:metadata.name,:metadata.generation,:metadata.annotations';
  const kinds = 'sts,pdb,svc,pvc,secret,wuser';
  return [
    await sea.kubectl(['get', kinds, '-l', `walrus.io/cluster=${sea.name}`, '-o', columns]),
    await sea.kubectl(['get', 'wc', '-o', columns]),
  ];
}

testOfHistory(
  `a cluster of ${TOO_OLD} serves untouched, also with a pod down, until ${OLDEST_PEER_VERSION} upgrades it`,
  async () => {
    await removeDefinition(sea.kube); // that of today, which another suite may have left
    const spec = { ...sea.smallSpec, image: undefined, security: undefined, drainTimeout: '10s' };
    const cluster = JSON.stringify({ enabled: true, name: sea.name, spec });
    await install(TOO_OLD, ['--set-json', `cluster=${cluster}`]);
    await sea.ready();
    await sea.becomes('FullyReplicated', 'AllReplicasComplete');

    const upgrade = async (): Promise<void> => {
      const apply = ['apply', '--server-side', '--force-conflicts', '-f'];
      await sea.kube.kubectl([...apply, path.join(CHART, 'crds')]);
      const pods = await sea.uids();
      await sea.helmInstall(['--reset-then-reuse-values']);
      await sea.becomes('Ready', 'VersionTooOld');
      const objects = await describeObjects();
      expect(objects.join()).not.toMatch(/sea-access|sea-ca/);
      await sea.says('UpgradeBlocked', /Nodes run 0\.9\.0.* from 0\.10\.0/);
      await delay(CALM_MS);
      expect(await sea.uids()).toEqual(pods);

      await sea.kubectl(['delete', 'pod', `${sea.name}-2`]);
      await delay(CALM_MS);
      await sea.kubectl(['wait', `pod/${sea.name}-2`, '--for=condition=Ready', '--timeout=120s']);
      expect(JSON.stringify(await sea.pod(2))).toContain(RELEASES[TOO_OLD]);
      expect(await describeObjects()).toEqual(objects);
      expect(await sea.kubectl(['get', 'events'])).toContain('VersionTooOld');

      const before = await sea.uids();
      // Otherwise Helm also waits for the WalrusCluster, which is ready only after the whole roll.
      await install(OLDEST_PEER_VERSION, ['--reset-then-reuse-values', '--wait=legacy']);
      await sea.replaced(before);
      await sea.ready();
    };
    const report = await sea.underLoad('untouched', upgrade, await importEarlierLoad());
    expect(report).toMatchObject(WHOLE);
    expect(await sea.status()).toMatchObject({ version: OLDEST_PEER_VERSION });
  },
  TEST_MS_MAX,
);
