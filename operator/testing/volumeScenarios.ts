/** What whole operators do where nodes get other volumes. As in scenarios.ts. */
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { check } from './scenarios.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const SETTLE_MS = 600_000;
const SHORT_MS = 10_000;
const RESTART_MS = 3000;

export const FAST: WalrusCluster['spec']['storage'] = {
  size: '1Gi',
  storageClassName: 'fast',
  replaceVolumes: true,
};

export interface Renewal {
  readonly replicas: number;
  /** Of the topic that asks for the most. */
  readonly replicasMax: number;
}

/** A cluster whose volumes are about to be replaced. */
export async function aboutToBeRenewed({ replicas, replicasMax }: Renewal): Promise<World> {
  const world = new World();
  world.kubernetes.volumes.addClass('fast', true);
  world.kubernetes.nodesOf(NAMESPACE, NAME).replicasMax = replicasMax;
  world.startOperator('a');
  world.apply(NAME, { replicas });
  await world.settle(NAME, SETTLE_MS);
  return world;
}

/** The StorageClasses of the volumes, in the order of the nodes. */
export function classesOf({ server }: World): string {
  return server
    .all('PersistentVolumeClaim')
    .toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name))
    .map(({ spec }) => (spec as { storageClassName: string }).storageClassName)
    .join();
}

function checkClasses(world: World, wanted: string): void {
  check(world);
  const classes = new Set(classesOf(world).split(','));
  if ([...classes].join() === wanted) return;
  throw new Error(`Converges: volumes of ${classesOf(world)}`);
}

/**
 * All nodes get volumes of another StorageClass. @param killedAfter - The write after which the
 * operator ends; another one is started. @returns how many writes there were.
 */
export async function renewed(renewal: Renewal, killedAfter = 0): Promise<number> {
  const world = await aboutToBeRenewed(renewal);
  let count = 0;
  world.onWritten = (by) => {
    count += 1;
    if (count !== killedAfter) return;
    world.kill(by);
    world.scheduler.schedule(RESTART_MS, () => world.startOperator('b'));
  };
  world.apply(NAME, { storage: FAST });
  await world.run(SHORT_MS);
  await world.settle(NAME, SETTLE_MS);
  checkClasses(world, 'fast');
  return count;
}

/** The spec is changed back after a while: those that have got new volumes get the former kind. */
export async function changedBack(renewal: Renewal, afterMs: number): Promise<void> {
  const world = await aboutToBeRenewed(renewal);
  world.apply(NAME, { storage: FAST });
  await world.run(afterMs);
  world.apply(NAME, { storage: { ...FAST, storageClassName: 'disk' } });
  await world.run(SHORT_MS);
  await world.settle(NAME, SETTLE_MS);
  checkClasses(world, 'disk');
}
