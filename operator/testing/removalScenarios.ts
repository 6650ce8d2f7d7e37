/** What whole operators do where nodes go, on purpose or with their hosts. As in scenarios.ts. */
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { check } from './scenarios.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const SETTLE_MS = 300_000;

/** From five nodes to three; on the way, the cluster refuses, and the spec changes its mind. */
export async function scaledIn(): Promise<readonly string[]> {
  const world = new World();
  const nodes = world.kubernetes.nodesOf(NAMESPACE, NAME);
  world.startOperator('a');
  world.apply(NAME, { replicas: 5 });
  await world.settle(NAME, SETTLE_MS);
  nodes.departureRefusal = 'NoRoom';
  world.apply(NAME, { replicas: 3 });
  await world.run(SETTLE_MS);
  const { conditions = [] } = world.clusterOf(NAME).status ?? {};
  const told = conditions.find(({ type }) => type === 'ConfigurationValid');
  if (told?.reason !== 'ScaleInRefused') world.breach('SaysWhatIsWanted', JSON.stringify(told));
  nodes.departureRefusal = null;
  await world.settle(NAME, SETTLE_MS);
  if (nodes.members.join() !== '1,2,3') world.breach('Converges', nodes.members.join());
  world.apply(NAME, { replicas: 5 });
  await world.settle(NAME, SETTLE_MS);
  check(world);
  return world.server.all('PersistentVolumeClaim').map(({ metadata }) => metadata.name);
}

/**
 * From five nodes to three.
 * @param killedAfter - The write after which the operator ends; another one is started.
 * @param isTurning - When five are wanted again.
 * @returns how many writes there were.
 */
export async function shrunk(
  killedAfter = 0,
  isTurning?: (nodes: ModelNodes) => boolean,
): Promise<number> {
  const world = new World();
  world.startOperator('a');
  world.apply(NAME, { replicas: 5 });
  await world.settle(NAME, SETTLE_MS);
  const writes = world.killAfterWrite(killedAfter);
  world.apply(NAME, { replicas: 3 });
  const nodes = world.kubernetes.nodesOf(NAMESPACE, NAME);
  if (isTurning !== undefined) {
    await world.scheduler.run(world.scheduler.nowMs + SETTLE_MS, () => isTurning(nodes));
    if (!isTurning(nodes)) world.breach('Converges', 'there was no moment to turn round');
    world.apply(NAME, { replicas: 5 });
  }
  await world.settle(NAME, SETTLE_MS);
  const { members, leaving } = nodes;
  const claims = world.server.all('PersistentVolumeClaim');
  const left = `${members.length} members, ${claims.length} claims, ${leaving.size} leaving`;
  const { replicas } = world.clusterOf(NAME).spec;
  if (left !== `${replicas} members, ${replicas} claims, 0 leaving`)
    world.breach('Converges', left);
  check(world);
  return writes.count;
}

/**
 * The host of a node goes permanently.
 * @param killedAfter - As for `shrunk`.
 * @returns how many writes there were.
 */
export async function hostLost(killedAfter = 0): Promise<number> {
  const world = new World();
  const { server, kubernetes } = world;
  world.startOperator('a');
  world.apply(NAME, { replicas: 3 });
  await world.settle(NAME, SETTLE_MS);
  const claim = server.find('PersistentVolumeClaim', NAMESPACE, `data-${NAME}-2`);
  const { volumeName } = claim?.['spec'] as { volumeName: string };
  kubernetes.loseHost(NAMESPACE, `${NAME}-2`);
  const writes = world.killAfterWrite(killedAfter);
  await world.run(2 * SETTLE_MS);
  await world.settle(NAME, SETTLE_MS);
  const volume = server.find('PersistentVolume', '', volumeName);
  const policy = (volume?.['spec'] as { persistentVolumeReclaimPolicy?: string } | undefined)
    ?.persistentVolumeReclaimPolicy;
  if (policy !== 'Retain') world.breach('KeepsTheVolume', String(policy));
  const { lostDisks, disks } = kubernetes.nodesOf(NAMESPACE, NAME);
  if (lostDisks.size !== 1) world.breach('GivesUpOnlyLost', `${lostDisks.size} disks`);
  if (lostDisks.has(disks.get(2)?.diskId ?? '')) world.breach('Converges', 'on the old disk');
  check(world);
  return writes.count;
}
