/**
 * A cluster on volumes that their provisioner erases outlives its namespace, and comes back by the
 * commands of docs/kubernetes-runbook.md.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { GROWING, GrowingDisks } from '../kube/growingDisks.ts';
import { TestedCluster } from './testedCluster.ts';

const WAIT_MS_MAX = 180_000;
const TEST_MS_MAX = 900_000;
const RECORD_COUNT = 20_000;
const SPEC = {
  drainTimeout: '5s',
  placement: { allowSharedHosts: true },
  storage: { size: '256Mi', storageClassName: GROWING },
  security: {},
};
const RECORDS = Array.from({ length: RECORD_COUNT }, (_, index) => `record ${index}`);

let system: TestedCluster;
let sea: TestedCluster;
let disks: GrowingDisks;

beforeAll(async () => {
  system = await TestedCluster.open('resumed-system', 'none');
  await system.helmInstall(['--set', 'operator.watchNamespace=,operator.replicas=1']);
  sea = await TestedCluster.open('resumed-e2e', 'sea');
  disks = await GrowingDisks.start(sea.kube);
}, TEST_MS_MAX);

afterAll(async () => {
  await sea.removeNamespace();
  await freeVolumes();
  await disks.stop();
  await system.helm(['uninstall', 'walrus']);
  await system.remove();
}, TEST_MS_MAX);

/** Returns the name, cluster id and phase of each volume that is kept for the namespace. */
async function listVolumes(): Promise<string[][]> {
  const fields = String.raw`{.metadata.name} {.metadata.labels.walrus\.io/cluster-id} {.status.phase}`;
  const format = `jsonpath={range .items[*]}${fields}{"\\n"}{end}`;
  const selector = `walrus.io/namespace=${sea.namespace}`;
  const listing = await sea.kube.kubectl(['get', 'pv', '-l', selector, '-o', format]);
  return (listing.match(/.+/g) ?? []).map((line) => line.split(' '));
}

async function freeVolumes(): Promise<void> {
  const patch = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: 'Delete' } });
  for (const [name = ''] of await listVolumes())
    await sea.kube.kubectl(['patch', 'pv', name, '-p', patch]);
}

/** Declares a user, and waits until it can read with the password in its Secret. */
async function declareReader(): Promise<string> {
  const rules = [{ resource: 'Topic', name: 'orders', operations: ['Read'] }];
  const metadata = { name: 'reader', namespace: sea.namespace };
  const spec = { cluster: 'sea', rules };
  await sea.kube.apply([{ apiVersion: 'walrus.io/v1alpha1', kind: 'WalrusUser', metadata, spec }]);
  await sea.kubectl(['wait', '--for=condition=Ready', 'wuser/reader', '--timeout=90s']);
  return atob(await sea.kubectl(['get', 'secret/sea-user-reader', '-o=jsonpath={.data.password}']));
}

async function readAs(password: string): Promise<string[]> {
  // The image has no `env`, and its pods are signed in as the operator.
  const script = `const { WALRUS_PASSWORD_FILE, ...others } = process.env;
    const env = { ...others, WALRUS_USER: 'reader', WALRUS_PASSWORD: '${password}' };
    child_process.execFileSync('walrus', ['consume', 'orders'], { env, stdio: 'inherit' });`;
  const command = ['node', '-e', script];
  const text = await sea.kubectl(['exec', 'sea-1', '-c', 'node', '--', ...command]);
  return (text.match(/record \d+/g) ?? []).sort();
}

test(
  'every record and the user come back after the namespace is deleted',
  async () => {
    await sea.apply({ ...SPEC, replicas: 4 });
    await sea.whole(4);
    await sea.walrusInPod(['topic', 'create', 'orders', '--partitions', '4']);
    const produce = ['exec', '-i', 'sea-1', '-c', 'node', '--', 'walrus', 'produce', 'orders'];
    await sea.kubectl(produce, `${RECORDS.join('\n')}\n`);
    await declareReader();
    await sea.becomes('VolumesRetained', 'Retained');

    await sea.removeNamespace();
    await sea.until('the volumes are released', WAIT_MS_MAX, async () =>
      (await listVolumes()).every(([, , phase]) => phase === 'Released'),
    );
    const volumes = await listVolumes();
    expect(volumes).toHaveLength(4);

    // The manifest has fewer nodes than there were, so one leaves again, and frees its volume.
    sea = await TestedCluster.open(sea.namespace, sea.name);
    const annotations = { 'walrus.io/cluster-id': volumes[0]?.[1] ?? '' };
    const metadata = { name: 'sea', namespace: sea.namespace, annotations };
    const spec = { ...sea.smallSpec, ...SPEC };
    await sea.kube.apply([
      { apiVersion: 'walrus.io/v1alpha1', kind: 'WalrusCluster', metadata, spec },
    ]);
    await sea.ready();
    expect(await readAs(await declareReader())).toEqual(RECORDS.toSorted());
    await sea.until('the fourth volume is erased', WAIT_MS_MAX, async () => {
      const all = await sea.kube.kubectl(['get', 'pv', '-o=name']);
      return volumes.filter(([name = '']) => all.includes(name)).length === 3;
    });
  },
  TEST_MS_MAX,
);
