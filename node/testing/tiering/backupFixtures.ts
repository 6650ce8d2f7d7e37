/** What the tests of backups share. */
import type { RestoreSource } from '../../restore/backupSource.ts';
import { reportOn } from '../../restore/restore.ts';
import type { RestoreReport } from '../../restore/restore.ts';
import { KafkaTransactor } from '../kafkaTransactor.ts';
import { TieredCluster } from './tieredCluster.ts';

export const HOUR_MS = 3_600_000;
/** One backup has all cuts of a test, and none expires. */
export const LASTING = { backupIntervalMs: HOUR_MS, backupRetentionMs: HOUR_MS };

export function sourceOf(world: TieredCluster, choice: Partial<RestoreSource> = {}): RestoreSource {
  return { location: 'sim', clusterId: world.metadata.clusterId, untilMs: null, ...choice };
}

/** As `walrus cluster restore` without `--yes`. */
export async function reportOf(
  world: TieredCluster,
  choice: Partial<RestoreSource> = {},
  nowMs = world.wallMs,
): Promise<RestoreReport> {
  const store = world.store.open('sim', world.cluster.scheduler, world.leader.clock!);
  return await world.wait(reportOn(store, sourceOf(world, choice), nowMs));
}

export async function valuesOf(world: TieredCluster, topic: string): Promise<string> {
  return (await world.read(topic)).map(({ value }) => value).join();
}

/** A commit whose marker no leader writes, as during a rollover. */
export async function withOwedMarker() {
  const world = await new TieredCluster({ tiering: LASTING }).start();
  const topic = await world.topic({});
  const producer = new KafkaTransactor(world, 'owed', 2);
  await producer.init();
  await producer.send(topic, 'a=owed');
  for (const { parts } of world.cluster.machines) parts!.markers.stop();
  await producer.end('commit');
  await world.nextCut();
  return { world, topic };
}
