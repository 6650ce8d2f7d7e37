import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import path from 'node:path';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { PLACEHOLDER_REPOSITORY } from '../../scripts/release/artifacts.ts';
import { removeDefinition } from '../kube/definition.ts';
import { ROOT } from '../kube/root.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';
import type { Pod } from './testedCluster.ts';

const OPERATOR = path.join(ROOT, 'helm', 'walrus-operator-without-crds.yaml');
const DEFINITIONS = path.join(ROOT, 'helm', 'walrus', 'crds');
/** The image in the manifest, which a user replaces. */
const PLACEHOLDER = `${PLACEHOLDER_REPOSITORY}:${SOFTWARE_VERSION}`;
const SYSTEM = 'walrus-system';

/**
 * As docs/kubernetes.md says, with the files as they are; the operator looks after all namespaces.
 */
describe('installed with kubectl', () => {
  let walrus: TestedCluster;
  let reef: TestedCluster;

  beforeAll(async () => {
    walrus = await TestedCluster.open('install-e2e', 'walrus');
    reef = await TestedCluster.open('growth-e2e', 'reef');
    await walrus.kube.tagImage(walrus.image, PLACEHOLDER);
    await walrus.kube.kubectl(['create', 'namespace', SYSTEM]);
    await walrus.kube.kubectl(['apply', '--server-side', '-f', DEFINITIONS, '-f', OPERATOR]);
  });

  afterAll(async () => {
    await Promise.all([walrus.removeNamespace(), reef.removeNamespace()]);
    await walrus.kube.kubectl(['delete', '-f', OPERATOR, '--ignore-not-found', '--wait']);
    await walrus.kube.kubectl(['delete', 'namespace', SYSTEM, '--wait']);
    await removeDefinition(walrus.kube);
    await walrus.kube.recycleVolumes();
  });

  test('the example becomes ready, and stores and serves records', async () => {
    const startMs = performance.now();
    await walrus.applyExample('walrus-cluster.yaml');
    await walrus.kubectl(['wait', '--for=condition=Ready', 'wc/walrus', '--timeout=2m']);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    process.stderr.write(`installed with kubectl: Ready after ${seconds} s\n`);
    const report = await walrus.underLoad('example', () => Promise.resolve());
    expect(report).toMatchObject(WHOLE);
    expect(await walrus.kubectl(['get', 'wc'])).toMatch(/^walrus +True +AllNodesServe +3 +3 /m);
    await walrus.removeNamespace();
  });

  test('grows from three nodes to five, one after the other, and then to five voters', async () => {
    await reef.apply({ drainTimeout: '10s', placement: { allowSharedHosts: true } });
    await reef.ready();
    const first = await reef.pod(1);
    const report = await reef.underLoad(
      'growing',
      async () => {
        await reef.patch({ replicas: 5, metadataVoters: 5 });
        await reef.whole(5);
      },
      { hosts: 5 },
    );
    expect(report).toMatchObject(WHOLE);
    const { nodes = [] } = await reef.status();
    expect(nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3, 4, 5]);
    expect(nodes.filter(({ role }) => role === 'Voter')).toHaveLength(5);
    expect((await reef.pod(1)).metadata.uid).toBe(first.metadata.uid);
    const fourth = await reef.pod(4);
    const fifth = await reef.pod(5);
    expect(createdMs(fifth)).toBeGreaterThanOrEqual(readyMs(fourth));
  });

  test("deleting the operator's manifest leaves the clusters", async () => {
    const before = await reef.uids();
    await walrus.kube.kubectl(['delete', '-f', OPERATOR, '--wait']);
    expect([await reef.reason('Ready'), await reef.uids()]).toEqual(['AllNodesServe', before]);
  });
});

function createdMs({ metadata }: Pod): number {
  return Date.parse(metadata.creationTimestamp);
}

function readyMs({ status }: Pod): number {
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return Date.parse(ready?.lastTransitionTime ?? '');
}
