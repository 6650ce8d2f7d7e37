/** Clusters that use one object store: an original, copies of its disks, and restored ones. */
import type { TieringSettings } from '../../tiering/settings.ts';
import { sourceOf } from './backupFixtures.ts';
import { EVICTED, TieredCluster } from './tieredCluster.ts';

export async function original(
  nodeCount = 1,
  tiering: Partial<TieringSettings> = {},
): Promise<{ world: TieredCluster; topic: string }> {
  const world = await new TieredCluster({ nodeCount, tiering }).start();
  const topic = await world.topic(EVICTED, { replicationFactor: nodeCount });
  await world.fill(topic, 24);
  await world.backUp();
  await world.run(3000);
  return { world, topic };
}

/** A stopped cluster on a copy of the first disk, with the same store. */
export function cloneOf(
  world: TieredCluster,
  tiering: Partial<TieringSettings> = {},
): TieredCluster {
  const clone = new TieredCluster({
    seed: 2,
    nodeCount: world.cluster.machines.length,
    store: world.store,
    tiering,
  });
  clone.machine(0).disk.restoreState(world.machine(0).disk.snapshotState());
  return clone;
}

export async function startBeside(world: TieredCluster, other: TieredCluster): Promise<void> {
  for (const { wall } of other.cluster.machines) wall.offsetMs = world.wallMs;
  await other.cluster.startAll();
}

export async function runAll(durationMs: number, ...worlds: TieredCluster[]): Promise<void> {
  for (let leftMs = durationMs; leftMs > 0; leftMs -= 500)
    for (const each of worlds) await each.run(500);
}

export function drop(world: TieredCluster, topic: string): Promise<string> {
  return world.propose({ type: 'DeleteTopic', ...world.metadata.topics.get(topic)! });
}

export async function startSuccessor(
  world: TieredCluster,
  seed: number,
  tiering: Partial<TieringSettings>,
): Promise<TieredCluster> {
  const successor = new TieredCluster({
    seed,
    nodeCount: 1,
    store: world.store,
    tiering,
    restore: sourceOf(world),
  });
  await startBeside(world, successor);
  await successor.nextCut();
  return successor;
}
