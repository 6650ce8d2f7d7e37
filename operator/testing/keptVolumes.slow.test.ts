/** Whole operators, and what deletions in Kubernetes do to the volumes of a cluster (ADR 0723). */
import { describe, expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { CLUSTER_ID_ANNOTATION, KIND } from '../api/walrusCluster.ts';
import { accessOfPod } from '../desired/security.ts';
import { KINDS } from '../kube/paths.ts';
import { ModelProvisioner, volumeNameOf } from './modelProvisioner.ts';
import { TeamWorld } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const NAME = 'sea';
const SETTLE_MS = 1_800_000;
const MINUTE_MS = 60_000;
const CLAIM = 'PersistentVolumeClaim';
const DELETE = { storage: { size: '1Gi', retention: { onDelete: 'Delete' } } } as const;

type Spec = Parameters<TeamWorld['apply']>[1];

class VolumeWorld extends TeamWorld {
  readonly provisioner = new ModelProvisioner(this);

  static async create(spec: Spec = {}): Promise<VolumeWorld> {
    const world = new VolumeWorld();
    world.#tick();
    world.first = world.startOperator('a');
    await world.change(spec);
    return world;
  }

  /** The volumes of the nodes, in order. */
  get bound(): (string | undefined)[] {
    return this.server
      .all(CLAIM)
      .toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name))
      .map(volumeNameOf);
  }

  get erased(): string[] {
    return [...this.provisioner.erased].sort();
  }

  get clusterId(): string {
    return this.clusterOf(NAME).status?.clusterId ?? '';
  }

  condition(wanted: string): string {
    const found = this.clusterOf(NAME).status?.conditions.find(({ type }) => type === wanted);
    return found === undefined ? 'absent' : `${found.status} ${found.reason}`;
  }

  events(wanted: string): unknown[] {
    return this.server
      .all('Event')
      .flatMap((each) => (each['reason'] === wanted ? each['message'] : []));
  }

  async change(spec: Spec): Promise<void> {
    this.apply(NAME, spec);
    await this.run(2000);
    await this.settle(NAME, SETTLE_MS);
    await this.run(MINUTE_MS);
    expect(this.breaches).toEqual([]);
  }

  async deleteNamespace(): Promise<void> {
    this.server.remove(KIND, NAMESPACE, NAME);
    await this.run(10_000);
    for (const { kind } of KINDS)
      for (const { metadata } of this.server.all(kind))
        if (metadata.namespace === NAMESPACE) this.server.remove(kind, NAMESPACE, metadata.name);
    await this.run(MINUTE_MS);
  }

  /** Applies a manifest that names a cluster. */
  resume(clusterId: string, spec: Spec = {}): void {
    this.apply(NAME, spec);
    const annotations = { [CLUSTER_ID_ANNOTATION]: clusterId };
    const metadata = { namespace: NAMESPACE, name: NAME, annotations };
    this.server.put({ kind: KIND, metadata });
  }

  deleteClaimAndPod(ordinal: number): void {
    this.server.remove(CLAIM, NAMESPACE, `data-${NAME}-${ordinal}`);
    this.server.delete('Pod', NAMESPACE, `${NAME}-${ordinal}`);
  }

  #tick(): void {
    this.provisioner.tick();
    this.scheduler.schedule(1000, () => this.#tick());
  }
}

describe('after its namespace is deleted, a cluster', () => {
  test('resumes from all its volumes, whatever size and count its manifest has', async () => {
    const storage = { size: '1Gi', storageClassName: 'disk' };
    const world = await VolumeWorld.create({ replicas: 4, storage });
    const { bound, clusterId } = world;
    expect(world.condition('VolumesRetained')).toBe('True Retained');
    await world.deleteNamespace();
    expect(world.erased).toEqual([]);
    world.resume(clusterId, { replicas: 3, storage: { ...storage, size: '2Gi' } });
    await world.change({ replicas: 3 });
    expect(world.events('ResumingVolume')).toHaveLength(4);
    expect([world.bound, world.erased]).toEqual([bound.slice(0, 3), bound.slice(3)]);
    expect(world.actions.filter((action) => action === 'Bootstrap')).toHaveLength(1);
  });

  test.each(effort([3, 4], [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]))(
    'resumes although the operator dies at write %i',
    async (index) => {
      const world = await VolumeWorld.create();
      const { bound, clusterId } = world;
      await world.deleteNamespace();
      world.killAfterWrite(index);
      world.resume(clusterId);
      await world.change({});
      expect([world.bound, world.erased]).toEqual([bound, []]);
    },
  );

  test('gets no empty volumes while its claims are rejected', async () => {
    const world = await VolumeWorld.create();
    const { bound, clusterId } = world;
    await world.deleteNamespace();
    world.refuse(({ verb, resource }) => `${verb} ${resource}` === 'create persistentvolumeclaims');
    world.resume(clusterId);
    await world.run(5 * MINUTE_MS);
    expect([world.bound, world.condition('ConfigurationValid')]).toEqual([[], 'False Refused']);
    world.refuse(() => false);
    await world.change({});
    expect(world.bound).toEqual(bound);
  });

  test('stays open if it was, and asks for its mode', async () => {
    const world = await VolumeWorld.create({ security: { accessControl: 'Disabled' } });
    const { clusterId } = world;
    await world.deleteNamespace();
    world.resume(clusterId);
    await world.run(10 * MINUTE_MS);
    const modes = world.server.all('Pod').map((pod) => accessOfPod(pod['spec'] as object).mode);
    expect(modes).toEqual(['Disabled', 'Disabled', 'Disabled']);
    expect(world.condition('ConfigurationValid')).toBe('False AccessModeMissing');
  });

  test('starts empty without its id, and names the volumes that it leaves alone', async () => {
    const world = await VolumeWorld.create();
    const { bound, clusterId } = world;
    await world.deleteNamespace();
    world.apply(NAME, {});
    await world.run(MINUTE_MS);
    expect(world.events('EarlierVolumes')).toEqual([expect.stringContaining(clusterId)]);
    expect([world.bound.filter((name) => bound.includes(name)), world.erased]).toEqual([[], []]);
  });

  test.each([
    ['before the claims of an empty one are deleted', false],
    ['while the pods of an empty one are ending', true],
  ])('resumes, with working passwords, if its manifest returns %s', async (_, isEnding) => {
    const world = await VolumeWorld.create();
    const { bound, clusterId } = world;
    await world.deleteNamespace();
    const passwords = new Map(world.access.passwords);
    const wake = world.kubernetes.setAside(NAMESPACE, NAME);
    await world.change({});
    const deleteClaims = (): void => {
      for (const { metadata } of world.server.all(CLAIM))
        world.server.remove(CLAIM, NAMESPACE, metadata.name);
    };
    for (const ordinal of [1, 2, 3]) world.kubernetes.lingering.add(`${NAME}-${ordinal}`);
    world.server.remove(KIND, NAMESPACE, NAME);
    if (isEnding) deleteClaims();
    world.resume(clusterId);
    await world.run(5000);
    world.kubernetes.lingering.clear();
    await world.run(1000);
    wake();
    expect(world.access.passwords).toEqual(passwords);
    if (!isEnding) {
      await world.run(MINUTE_MS);
      expect(world.condition('ConfigurationValid')).toBe('False ForeignObject');
      deleteClaims();
    }
    await world.change({});
    expect([world.bound, world.erased]).toEqual([bound, []]);
    expect(world.access.passwords.get('sea-app')).toBe(world.passwordIn(NAMESPACE, 'sea-app'));
  });

  test('gives its volumes to no cluster in another namespace that names its id', async () => {
    const world = await VolumeWorld.create();
    const { bound, clusterId } = world;
    const { spec } = world.clusterOf(NAME);
    await world.deleteNamespace();
    const annotations = { [CLUSTER_ID_ANNOTATION]: clusterId };
    const metadata = { namespace: 'other', name: NAME, annotations };
    world.server.put({ kind: KIND, metadata, spec });
    await world.run(10 * MINUTE_MS);
    expect(world.bound).toHaveLength(3);
    expect([world.bound.filter((name) => bound.includes(name)), world.erased]).toEqual([[], []]);
  });
});

test('a cluster resumes automatically if its StatefulSet and claims are deleted', async () => {
  const world = await VolumeWorld.create();
  const { bound } = world;
  if (world.first !== null) world.kill(world.first);
  world.server.remove('StatefulSet', NAMESPACE, NAME);
  for (const ordinal of [1, 2, 3]) world.deleteClaimAndPod(ordinal);
  await world.run(10_000);
  world.startOperator('b');
  await world.run(MINUTE_MS);
  await world.change({});
  expect([world.bound, world.erased]).toEqual([bound, []]);
});

test('a running cluster that is given the id of another says so', async () => {
  const world = await VolumeWorld.create();
  world.resume('0123456789abcdef0123456789abcdef');
  await world.run(2000);
  expect(world.condition('ConfigurationValid')).toBe('False ForeignObject');
});

test('deleting all claims under a running StatefulSet erases nothing', async () => {
  const world = await VolumeWorld.create();
  for (const ordinal of [1, 2, 3]) world.deleteClaimAndPod(ordinal);
  await world.run(20 * MINUTE_MS);
  expect(world.erased).toEqual([]);
});

describe('a volume is freed', () => {
  test('with onDelete: Delete, also if that is set later', async () => {
    const world = await VolumeWorld.create();
    const { bound } = world;
    await world.change(DELETE);
    expect(world.condition('VolumesRetained')).toBe('absent');
    await world.deleteNamespace();
    expect(world.erased).toEqual(bound);
  });

  test('when its node is removed, and is kept again if its claim cannot be deleted', async () => {
    const world = await VolumeWorld.create({ replicas: 4 });
    const last = world.bound[3] ?? '';
    world.refuse(({ verb, resource }) => `${verb} ${resource}` === 'delete persistentvolumeclaims');
    world.apply(NAME, { replicas: 3 });
    await world.run(10 * MINUTE_MS);
    world.apply(NAME, { replicas: 3, paused: true });
    await world.run(MINUTE_MS);
    expect(world.server.find('PersistentVolume', '', last)).toHaveProperty(
      'spec.persistentVolumeReclaimPolicy',
      'Retain',
    );
    world.refuse(() => false);
    await world.change({ paused: false });
    expect(world.erased).toEqual([last]);
  });

  test('when a person replaces a disk whose records are all on the others', async () => {
    const world = await VolumeWorld.create();
    const second = world.bound[1];
    world.nodes.fill(6);
    world.kubernetes.hostless.add(`${NAME}-2`);
    world.deleteClaimAndPod(2);
    await world.run(2 * MINUTE_MS);
    expect([world.erased, world.steps.includes('ErasingVolume')]).toEqual([[second], true]);
  });
});

test('a volume with the last replica of a record is not freed when its claim is deleted', async () => {
  const world = await VolumeWorld.create();
  world.nodes.fill(6);
  world.nodes.sole.diskIds = [world.nodes.disks.get(2)?.diskId ?? ''];
  world.deleteClaimAndPod(2);
  await world.run(20 * MINUTE_MS);
  expect(world.erased).toEqual([]);
});

test('an operator of one namespace says that it cannot keep volumes, and rarely asks', async () => {
  const world = new VolumeWorld();
  world.refuse(({ resource }) => resource === 'persistentvolumes');
  world.startOperator('a');
  await world.change({});
  expect([world.condition('Ready'), world.condition('VolumesRetained')]).toEqual([
    'True AllNodesServe',
    'Unknown Forbidden',
  ]);
  const before = world.server.asked.length;
  await world.change({ image: 'better' });
  const lists = world.server.asked
    .slice(before)
    .filter(({ verb, resource }) => verb === 'list' && resource === 'persistentvolumes');
  expect(lists.length).toBeLessThanOrEqual(1);
});

test('the admin token outlives the cluster with its volumes, and only with them', async () => {
  const world = await VolumeWorld.create();
  const token = (): unknown => world.server.find('Secret', NAMESPACE, 'sea-access')?.['data'];
  const first = token();
  world.server.remove(KIND, NAMESPACE, NAME);
  await world.run(MINUTE_MS);
  await world.change(DELETE);
  expect([first === undefined, token()]).toEqual([false, first]);
  world.server.remove(KIND, NAMESPACE, NAME);
  expect(token()).toBeUndefined();
});
