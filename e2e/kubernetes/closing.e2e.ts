/**
 * An open cluster of 0.9.0 is upgraded under load with its manifest unchanged, and rolled back as
 * docs/kubernetes-runbook.md says.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { API_VERSION, KIND } from '../../operator/api/walrusCluster.ts';
import { removeDefinition } from '../kube/definition.ts';
import { RELEASES, isKnown, unpack } from '../upgrade/released.ts';
import { loadReleasedImage } from './releasedImage.ts';
import { Stranger } from './stranger.ts';
import { CHART, TestedCluster, WHOLE } from './testedCluster.ts';

const COMMIT = RELEASES['0.9.0'];
const ROLL_MS_MAX = 420_000;
const TEST_MS_MAX = 600_000;
/** A clone without history has nothing to begin with. */
const testOfHistory = isKnown(COMMIT) ? test : test.skip;

const PARTIAL_TLS = {
  'client-side': { flags: [], tls: { clients: 'Required' } },
  'server-side': { flags: ['--server-side'], tls: { clients: 'Required' } },
  explicit: { flags: [], tls: { clients: 'Required', nodes: 'Disabled' } },
};

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-released-'));
let sea: TestedCluster;
let stranger: Stranger;
let released = '';

/** Waits until the cluster is ready, and all three pods have this image and peer TLS. */
async function rolledTo(image: string, peerTls: string): Promise<void> {
  const node = '.spec.containers[0]';
  const fields = `{${node}.image} {${node}.env[?(@.name=="WALRUS_PEER_TLS")].value}`;
  const query = [
    'get',
    'pods',
    '-l=walrus.io/cluster=sea',
    `-o=jsonpath={range .items[*]}${fields},{end}`,
  ];
  await sea.until(`the pods have ${image} and "${peerTls}"`, ROLL_MS_MAX, async () => {
    const isRolled = (await sea.kubectl(query)) === `${image} ${peerTls},`.repeat(3);
    return isRolled && (await sea.reason('Ready')) === 'AllNodesServe';
  });
}

/** The CRD of 0.9.0 stores `nodes: Disabled` for all of them. Being paused, they get no pods. */
async function applyPartialTls(): Promise<void> {
  for (const [name, { flags, tls }] of Object.entries(PARTIAL_TLS)) {
    const spec = { ...sea.smallSpec, paused: true, security: { tls } };
    const object = { apiVersion: API_VERSION, kind: KIND, metadata: { name }, spec };
    await sea.kubectl(['apply', ...flags, '-f', '-'], JSON.stringify(object));
  }
}

beforeAll(async () => {
  sea = await TestedCluster.open('closing-e2e', 'sea');
  stranger = await Stranger.start(sea);
});

afterAll(async () => {
  await Promise.all([stranger.remove(), sea.remove()]);
  fs.rmSync(folder, { recursive: true });
});

testOfHistory(
  'the upgrade closes the peer port and the admin API, and no record fails',
  async () => {
    unpack(COMMIT, folder, ['helm']);
    released = await loadReleasedImage(sea.kube, COMMIT);
    await removeDefinition(sea.kube); // that of today, which another suite may have left
    await sea.helmInstall([], { chart: path.join(folder, 'helm', 'walrus'), image: released });
    const config = { upgradeHold: '7d' };
    await sea.apply({ image: undefined, security: undefined, drainTimeout: '10s', config });
    await sea.ready();
    expect(await stranger.request('GET', '/admin/v1/cluster')).toMatch(/^200 /);
    const spec = await sea.spec();
    await applyPartialTls();

    const report = await sea.underLoad('closed', async () => {
      const definitions = path.join(CHART, 'crds');
      await sea.kube.kubectl(['apply', '--server-side', '--force-conflicts', '-f', definitions]);
      await sea.helmInstall(['--reset-then-reuse-values']);
      await rolledTo(sea.image, 'required');
    });

    expect(report).toMatchObject(WHOLE);
    expect([await sea.spec(), await sea.reason('PortsClosed')]).toEqual([spec, 'ClientPortOpen']);
    expect(await stranger.request('GET', '/admin/v1/cluster')).toMatch(/^40[13] .*token/);
    expect(await stranger.join()).toMatch(/^exit null /);
    const modes = '-o=jsonpath={range .items[*]}{.spec.security.tls.nodes},{end}';
    expect(await sea.kubectl(['get', 'wc', ...Object.keys(PARTIAL_TLS), modes])).toBe(
      ',,Disabled,',
    );
    const status = await stranger.walrus('cluster', 'status', '--json');
    expect(JSON.parse(status.replace(/^exit 0 /, ''))).toMatchObject({
      nodes: [{ nodeId: 1 }, { nodeId: 2 }, { nodeId: 3 }],
    });
  },
  TEST_MS_MAX,
);

testOfHistory(
  'the nodes and then the operator go back to 0.9.0, and no record fails',
  async () => {
    const report = await sea.underLoad('reopened', async () => {
      await sea.patch({ image: released });
      await rolledTo(released, 'required');
      await sea.helm(['rollback', 'walrus', '--wait', '--timeout=120s']);
      await rolledTo(released, '');
    });
    expect(report).toMatchObject(WHOLE);
  },
  TEST_MS_MAX,
);
