/**
 * Decides whether a restored cluster may delete the objects of the clusters that it came from (C5).
 * It never does so in another store, or while such a cluster, or another successor, still writes.
 * If such a cluster runs beside it, it copies the objects instead (ADR 0721).
 */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import type { TieringContext } from '../tiering/settings.ts';
import type { Stores } from '../tiering/stores.ts';
import { backupPolicyOf } from './backupPolicy.ts';
import { listClusters, listSnapshots } from './restorePoints.ts';
import { successorsFolder } from './otherWriters.ts';

/** A cluster has stopped once it has missed so many backups. */
const MISSED_COUNT = 3;
/** The longest `backupInterval`. A longer pause was an outage. */
const INTERVAL_MS_MAX = 86_400_000;
const ANCESTOR = [encodeUtf8('This cluster needs objects of the one with this name.\n')];
const SUCCESSOR = [encodeUtf8('The cluster with this name has adopted the objects of this one.\n')];

interface AdoptionOptions extends TieringContext {
  readonly stores: Stores;
}

function ancestorsFolder(clusterId: string): string {
  return `${clusterId}/ancestors/`;
}

/** Tells the other clusters in the store whose objects this one needs. */
export async function markAncestors({
  stores,
  metadata: { state: metadata },
}: AdoptionOptions): Promise<void> {
  for (const { clusterId, location } of metadata.tiering.ancestors) {
    if (location === '')
      await mark(stores, ancestorsFolder(metadata.clusterId) + clusterId, ANCESTOR);
  }
}

/**
 * Tells each adopted cluster to delete nothing, should it ever run again.
 * @param lineages - Those that the setting has adopted, besides those of an administrator.
 */
export async function markAsSuccessor(
  { stores, metadata: { state: metadata } }: AdoptionOptions,
  lineages: readonly number[],
): Promise<void> {
  for (const [
    lineage,
    { clusterId, location, isAdopted },
  ] of metadata.tiering.ancestors.entries()) {
    if (location === '' && (isAdopted || lineages.includes(lineage)))
      await mark(stores, successorsFolder(clusterId) + metadata.clusterId, SUCCESSOR);
  }
}

async function mark(stores: Stores, key: string, content: readonly Uint8Array[]): Promise<void> {
  if ((await stores.get(stores.own, key)) !== null) return;
  stores.checkWritable();
  await stores.put(key, content);
}

/**
 * The lineages whose objects may be deleted now, and why another one has to wait.
 * @throws {WalrusError} A `storeError`.
 */
export async function adoptedLineages(
  options: AdoptionOptions,
  nowMs: number,
): Promise<{ readonly lineages: readonly number[]; readonly obstacle: string | null }> {
  const metadata = options.metadata.state;
  const policy = backupPolicyOf(options);
  const lineages: number[] = [];
  let obstacle: string | null = null;
  for (const [lineage, { location, isAdopted }] of metadata.tiering.ancestors.entries()) {
    if (location !== '' || !(isAdopted || policy.adoptsObjects)) continue;
    const found = await obstacleTo(options, lineage, nowMs);
    if (found === null) lineages.push(lineage);
    else obstacle = found;
  }
  return { lineages, obstacle };
}

/**
 * Finds the latest cluster in this one's store that has taken a backup since the restore. It
 * deletes its objects by its own retention.
 * @throws {WalrusError} A `storeError`.
 */
export async function findRunningAncestor({
  stores,
  metadata,
}: AdoptionOptions): Promise<string | null> {
  const { ancestors } = metadata.state.tiering;
  const restoredAtMs = ancestors.at(-1)?.restoredAtMs ?? Infinity;
  for (const { clusterId, location, isAdopted, isDetached } of ancestors.toReversed()) {
    if (location !== '' || isAdopted || isDetached) continue;
    const backups = await listSnapshots(stores.storeOf(stores.own), clusterId);
    if (backups.some(({ atMs }) => atMs > restoredAtMs)) return clusterId;
  }
  return null;
}

async function obstacleTo(
  options: AdoptionOptions,
  lineage: number,
  nowMs: number,
): Promise<string | null> {
  const { stores } = options;
  const metadata = options.metadata.state;
  const { backupIntervalMs } = backupPolicyOf(options);
  const store = stores.storeOf(stores.own);
  const line = metadata.tiering.ancestors.slice(lineage);
  const adopted = stores.clusterIdOf(lineage);
  const users = new Set([
    ...line.map(({ clusterId }) => clusterId),
    ...(await listSuccessors(store, adopted)),
  ]);
  users.delete(metadata.clusterId);
  // The setting may have come along with another cluster's configuration.
  const endMs = line[0]?.isAdopted === true ? Infinity : (line.at(-1)?.restoredAtMs ?? Infinity);
  for (const user of users) {
    const times = (await listSnapshots(store, user)).map(({ atMs }) => atMs).sort((a, b) => b - a);
    const [lastMs = -Infinity] = times;
    const pauses = times.slice(1, 1 + MISSED_COUNT).map((atMs, at) => (times[at] ?? 0) - atMs);
    const intervalMs = Math.min(INTERVAL_MS_MAX, Math.max(backupIntervalMs, ...pauses));
    if (nowMs - lastMs < MISSED_COUNT * intervalMs)
      return `Cluster ${user} needs them, and has backed up recently. Adoption begins once it has stopped`;
    if (lastMs > endMs)
      return `Cluster ${user} needs them, and has run since this one was restored. If it is gone, run \`${walrusCommand('cluster adopt', [adopted])}\``;
  }
  return null;
}

async function listSuccessors(store: StoreReader, ancestor: string): Promise<string[]> {
  const successors: string[] = [];
  for (const clusterId of await listClusters(store)) {
    const folder = ancestorsFolder(clusterId);
    if ((await store.list(folder)).includes(folder + ancestor)) successors.push(clusterId);
  }
  return successors;
}
