/** Only the deletion of an object itself applies its `deletionPolicy`, and none is left hanging. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import path from 'node:path';
import { CHART, TestedCluster } from './testedCluster.ts';

const TEST_MS_MAX = 300_000;
const CLOSED = { replicas: 1, security: { accessControl: 'Enforced' } };

let sea: TestedCluster;

beforeAll(async () => {
  sea = await TestedCluster.open('deletions-e2e', 'sea');
  await sea.helmInstall();
  await sea.apply(CLOSED);
  await sea.ready();
}, TEST_MS_MAX);

afterAll(() => sea.remove(), TEST_MS_MAX);

/** Declares a topic and a user that go with their objects. */
async function declare(name: string): Promise<void> {
  const object = {
    apiVersion: 'walrus.io/v1alpha1',
    metadata: { name, namespace: sea.namespace },
    spec: { cluster: 'sea', deletionPolicy: 'Delete' },
  };
  await sea.kube.apply(['WalrusTopic', 'WalrusUser'].map((kind) => ({ ...object, kind })));
  await sea.kubectl(['wait', '--for=condition=Ready', `wtopic/${name}`, `wuser/${name}`]);
}

/** Whether the cluster has the topic and the user. */
async function exists(name: string): Promise<boolean[]> {
  const listings = [
    await sea.walrusInPod(['topic', 'list']),
    await sea.walrusInPod(['user', 'list']),
  ];
  return listings.map((listing) => listing.includes(name));
}

test(
  'a topic and a user are deleted with their objects',
  async () => {
    await declare('refunds');
    expect(await exists('refunds')).toEqual([true, true]);
    await sea.kubectl(['delete', 'wtopic/refunds', 'wuser/refunds', '--timeout=60s']);
    expect(await exists('refunds')).toEqual([false, false]);
  },
  TEST_MS_MAX,
);

test(
  'they outlive their definitions',
  async () => {
    await declare('orders');
    const definitions = ['walrustopics.walrus.io', 'walrususers.walrus.io'];
    await sea.kubectl(['delete', 'crd', ...definitions, '--timeout=60s']);
    expect(await exists('orders')).toEqual([true, true]);
    await sea.kubectl([
      'apply',
      '--server-side',
      '--force-conflicts',
      '-f',
      path.join(CHART, 'crds'),
    ]);
    await sea.kubectl(['wait', '--for=condition=Established', 'crd', ...definitions]);
    await sea.until('the operator follows objects again', TEST_MS_MAX, async () => {
      return (await sea.asked(() => declare('invoices').then(() => true))) === true;
    });
    expect(await exists('orders')).toEqual([true, true]);
  },
  TEST_MS_MAX,
);

test(
  'the namespace can be deleted with the operator in it',
  async () => {
    await sea.removeNamespace();
    expect(await sea.kube.kubectl(['get', 'wtopic,wuser', '--all-namespaces', '-o=name'])).toBe('');
  },
  TEST_MS_MAX,
);
