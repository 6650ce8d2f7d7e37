/**
 * The definitions, the operator and the nodes of the previous release, upgraded to those of this
 * checkout as docs/kubernetes-runbook.md says.
 */
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { releaseObjects, removeDefinition } from '../kube/definition.ts';
import { ROOT } from '../kube/root.ts';
import { RELEASES, isKnown, unpack } from '../upgrade/released.ts';
import { loadReleasedImage } from './releasedImage.ts';
import { OPEN, TestedCluster, WHOLE } from './testedCluster.ts';

const DEFINITIONS = path.join(ROOT, 'helm', 'walrus', 'crds');
const MOVE_RATE = '21MiB';
/** How long a cluster is watched after the chart is gone. */
const CALM_MS = 20_000;
const TEST_MS_MAX = 900_000;

let sea: TestedCluster;
let directory = '';

beforeEach(async () => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-released-'));
  sea = await TestedCluster.open('upgrade-e2e', 'sea');
});

afterEach(async () => {
  await releaseObjects(sea.kube); // the test uninstalls the operator
  await sea.remove();
  fs.rmSync(directory, { recursive: true });
});

/** The lines of all its keys. */
type SecretData = readonly string[];

async function userSecret(): Promise<SecretData> {
  const json = await sea.kubectl(['get', 'secret/sea-user-shop', '-o=jsonpath={.data}']);
  return Object.entries(JSON.parse(json) as Record<string, string>).flatMap(([key, value]) =>
    atob(value)
      .split('\n')
      .map((line) => `${key}: ${line}`),
  );
}

async function declareUser(): Promise<SecretData> {
  const metadata = { name: 'shop', namespace: sea.namespace };
  await sea.kube.apply([
    { apiVersion: 'walrus.io/v1alpha1', kind: 'WalrusUser', metadata, spec: { cluster: sea.name } },
  ]);
  await sea.kubectl(['wait', 'wuser/shop', '--for=condition=Ready', '--timeout=60s']);
  return await userSecret();
}

/** Its Secret has kept its keys and settings, and its password was not set again. */
async function expectUserKept(before: SecretData): Promise<void> {
  expect(await userSecret()).toEqual(expect.arrayContaining([...before]));
  expect(await sea.kubectl(['get', 'events'])).not.toContain('shop has the password of');
  await sea.kubectl(['wait', 'wuser/shop', '--for=condition=Ready', '--timeout=60s']);
}

function clusterValues(fields: object): string[] {
  const spec = { ...sea.smallSpec, image: undefined, drainTimeout: '10s', ...fields };
  return ['--set-json', `cluster=${JSON.stringify({ enabled: true, name: sea.name, spec })}`];
}

const commit = RELEASES[OLDEST_PEER_VERSION];
// A clone without history has nothing to begin with.
const testOfHistory = isKnown(commit) ? test : test.skip;

testOfHistory(
  `an installation of ${OLDEST_PEER_VERSION} is upgraded under load`,
  async () => {
    const folder = path.join(directory, OLDEST_PEER_VERSION);
    unpack(commit, folder, ['helm']);
    const image = await loadReleasedImage(sea.kube, commit);
    await removeDefinition(sea.kube); // that of today, which another suite may have left
    const earlier = { chart: path.join(folder, 'helm', 'walrus'), image };
    await sea.helmInstall(clusterValues(OPEN), earlier);
    await sea.ready();
    // As a cluster that this release has inherited: open, although its manifest does not say so.
    await sea.kubectl(['annotate', '--overwrite', 'wc/sea', 'walrus.io/client-port-default=Open']);
    await sea.helmInstall(clusterValues({ security: undefined }), earlier);
    await sea.ready();

    const secret = await declareUser();

    const before = await sea.uids();
    const report = await sea.underLoad('upgraded', async () => {
      // A released operator can set a new user's password twice, if its watch lags.
      await sea.kubectl(['delete', 'events', '--field-selector=reason=UserChanged']);
      const apply = ['apply', '--server-side', '--force-conflicts', '-f', DEFINITIONS];
      await sea.kube.kubectl(apply);
      await sea.helmInstall(['--reset-then-reuse-values']);
      await sea.replaced(before);
      await sea.becomes('Ready', 'ConfigurationInvalid');
      expect(await sea.reason('ConfigurationValid')).toBe('AccessModeMissing');
      expect(JSON.stringify(await sea.pod(1))).toContain(image);
      const held = await sea.uids();
      await sea.helmInstall(clusterValues(OPEN));
      await sea.replaced(held);
      await sea.becomes('PortsClosed', 'ClientPortOpen');
      await sea.ready();
      const finalized = await sea.walrusInPod(['cluster', 'upgrade', '--finalize', '--json']);
      expect(JSON.parse(finalized)).toMatchObject({ featureLevel: FEATURE_LEVEL_MAX });
    });
    expect(report).toMatchObject(WHOLE);

    await expectUserKept(secret);

    const upgraded = await sea.uids();
    await sea.patch({ config: { moveBytesPerSecond: MOVE_RATE } });
    await sea.replaced(upgraded);
    await sea.ready();
    expect(JSON.stringify(await sea.pod(1))).toContain(MOVE_RATE);

    const running = await sea.uids();
    await sea.helm(['uninstall', 'walrus', '--wait']);
    const afterwards = await sea.underLoad('unmanaged', () => delay(CALM_MS));
    expect(afterwards).toMatchObject(WHOLE);
    expect(await sea.uids()).toEqual(running);
  },
  TEST_MS_MAX,
);
