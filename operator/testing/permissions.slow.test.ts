/** The chart's roles grant what the operator asks for, and nothing else. */
import fs from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { MOVE_ANNOTATION } from '../api/move.ts';
import { GROUP, KIND } from '../api/walrusCluster.ts';
import { MIRROR_KIND } from '../api/walrusMirror.ts';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { labelsOf } from '../desired/names.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const SETTLE_MS = 300_000;
/**
 * Asked for by the API server, of whoever makes an object that blocks the deletion of its owner.
 */
const BY_ADMISSION = `update ${GROUP}/walrusclusters/finalizers`;

interface Role {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels: object };
  readonly roleRef?: { readonly name: string };
  readonly rules: readonly {
    readonly apiGroups: readonly string[];
    readonly resources: readonly string[];
    readonly verbs: readonly string[];
  }[];
}

function isForPeople(name = ''): boolean {
  return /-(team|viewer)$/.test(name);
}

function granted(): ReadonlySet<string> {
  const text = fs.readFileSync('helm/walrus-operator-without-crds.yaml', 'utf8');
  const roles = parseAllDocuments(text)
    .map((document) => document.toJS() as Role | null)
    .filter((object) => object?.kind === 'ClusterRole' || object?.kind === 'Role')
    .filter((role) => !isForPeople(role?.metadata.name));
  return new Set(
    roles
      .flatMap((role) => role?.rules ?? [])
      .flatMap(({ apiGroups, resources, verbs }) =>
        apiGroups.flatMap((group) =>
          resources.flatMap((resource) => verbs.map((verb) => `${verb} ${group}/${resource}`)),
        ),
      ),
  );
}

/** Everything that the operator does for a cluster. */
async function asked(): Promise<ReadonlySet<string>> {
  const world = new World();
  world.startOperator('a');
  const monitoring = { podMonitor: true, prometheusRule: true, labels: {} };
  const modes = { clients: 'Optional', nodes: 'Disabled', http: 'Disabled' } as const;
  const tls = { ...modes, certificateLifetime: '90d' };
  const issuerRef = { name: 'ours', kind: 'Issuer', group: 'cert-manager.io' };
  const security = { accessControl: 'Disabled', tls } as const;
  world.apply(NAME, { replicas: 3, networkPolicy: true, monitoring, security });
  await world.settle(NAME, SETTLE_MS);
  // Until its Secret is there, an order for cert-manager changes no pod.
  for (const asked of [{ ...tls, issuerRef }, tls]) {
    world.apply(NAME, { security: { ...security, tls: asked } });
    await world.run(2000);
  }
  const spec = { cluster: NAME, deletionPolicy: 'Delete' };
  for (const kind of [TOPIC_KIND, USER_KIND])
    world.server.put({ kind, metadata: { namespace: NAMESPACE, name: 'orders' }, spec });
  world.server.put({
    kind: MIRROR_KIND,
    metadata: { namespace: NAMESPACE, name: 'east' },
    spec: {
      cluster: NAME,
      source: { bootstrapServers: ['kafka:9092'] },
      topics: ['a'],
      workers: 1,
    },
  });
  // A pod that never runs is deleted when the change is reverted, whatever the budget says.
  world.kubernetes.badImages.add('bad');
  world.apply(NAME, { image: 'bad' });
  await world.run(SETTLE_MS);
  world.server.delete(TOPIC_KIND, NAMESPACE, 'orders');
  for (const kind of ['Service', 'ServiceAccount', 'PodDisruptionBudget']) leave(world, kind);
  const without = { podMonitor: false, prometheusRule: false, labels: {} };
  world.apply(NAME, { replicas: 4, image: 'better', networkPolicy: false, monitoring: without });
  await world.settle(NAME, SETTLE_MS);
  world.apply(NAME, { storage: { size: '2Gi' } });
  await world.settle(NAME, SETTLE_MS);
  world.kubernetes.hostless.add(`${NAME}-5`);
  for (const replicas of [5, 4, 3]) {
    world.apply(NAME, { replicas });
    await world.run(SETTLE_MS);
  }
  world.kubernetes.loseHost(NAMESPACE, `${NAME}-2`);
  await world.run(2 * SETTLE_MS);
  const annotations = { ...world.clusterOf(NAME).metadata.annotations, [MOVE_ANNOTATION]: 'away' };
  const metadata = { namespace: NAMESPACE, name: NAME, annotations };
  world.server.put({ kind: KIND, metadata });
  await world.run(SETTLE_MS);
  // It resumes from its volumes.
  world.apply(NAME, { paused: true });
  await world.run(2000);
  world.server.remove('StatefulSet', NAMESPACE, NAME);
  for (const claim of world.server.all('PersistentVolumeClaim'))
    world.server.remove('PersistentVolumeClaim', NAMESPACE, claim.metadata.name);
  await world.run(10_000);
  world.apply(NAME, { paused: false });
  await world.run(10_000);
  expect(world.breaches).toEqual([]);
  return new Set(
    world.server.asked.map(({ verb, group, resource }) => `${verb} ${group}/${resource}`),
  );
}

/** What an earlier version made, and nobody wants any more. */
function leave(world: World, kind: string): void {
  const cluster = world.clusterOf(NAME);
  const { uid } = cluster.metadata;
  const ownerReferences = [{ kind: KIND, name: NAME, uid, controller: true }];
  const labels = labelsOf(cluster);
  const metadata = { namespace: NAMESPACE, name: `${NAME}-old`, labels, ownerReferences };
  world.server.put({ kind, metadata });
}

describe('the roles of the chart', () => {
  test('grant exactly the permissions that the operator uses', async () => {
    const needed = [...(await asked()), BY_ADMISSION];
    expect([...granted()].sort()).toEqual(needed.sort());
  });
});

test('the roles for people are neither bound nor aggregated, and a team cannot edit grants', () => {
  const objects = parseAllDocuments(
    fs.readFileSync('helm/walrus-operator-without-crds.yaml', 'utf8'),
  ).flatMap((document) => (document.toJS() as Role | null) ?? []);
  expect(objects.filter(({ roleRef }) => isForPeople(roleRef?.name))).toEqual([]);
  const [team, viewer] = objects.filter(({ metadata }) => isForPeople(metadata.name));
  expect(JSON.stringify([team?.metadata.labels, viewer?.metadata.labels])).not.toContain(
    'aggregate',
  );
  expect(team?.rules.flatMap(({ resources }) => resources)).toEqual([
    'walrustopics',
    'walrususers',
  ]);
  expect(viewer?.rules.flatMap(({ verbs }) => verbs)).toEqual(['get', 'list', 'watch']);
});
