/**
 * Whether a node may found a cluster, empty or from a backup: only with evidence that there is
 * nothing else to continue. Pure. seedVerdict.ts judges what the other nodes have.
 */
import type { RestoreSource } from '../restore/backupSource.ts';
import { ALL_CLUSTERS } from '../tiering/settings.ts';

/** An original whose last backup is at most this much older than its copy's ran beside it. */
const CONCURRENT_MS_MAX = 3_600_000;

interface Ancestor {
  readonly clusterId: string;
  /** When the descendant's history branched off. */
  readonly restoredAtMs: number;
  readonly isAdopted: boolean;
}

/** A cluster with backups in this node's object store. */
export interface StoredCluster {
  readonly clusterId: string;
  readonly lastBackupAtMs: number;
  /** From its newest readable backup; null if there is none. */
  readonly content: {
    readonly peerAddresses: readonly string[];
    readonly ancestors: readonly Ancestor[];
  } | null;
}

/** The cluster whose backup the settings ask for. */
export type OriginalCluster = Pick<StoredCluster, 'clusterId' | 'lastBackupAtMs'>;

export interface StoreFindings {
  readonly clusters: readonly StoredCluster[];
  /** null unless the settings ask for a restore. */
  readonly original: OriginalCluster | null;
}

export interface FoundingFacts {
  /** A restore has begun on this disk, and has not finished. */
  readonly wasRestoring: boolean;
  readonly restore: RestoreSource | undefined;
  /** Of this node, and of those that its settings name. */
  readonly peerAddresses: readonly string[];
  readonly ignoredIds: readonly string[];
  readonly location: string;
  /** Or why the store cannot be read. */
  readonly store: StoreFindings | string;
}

const UNFINISHED =
  'A restore on this disk has not finished. To repeat it, set restoreFrom again. For an empty cluster instead, give this node an empty data directory';

/** @returns the reason and the choices; null if the node may found the cluster. */
export function whyNotFounding(facts: FoundingFacts): string | null {
  const { restore, store, location, ignoredIds } = facts;
  if (facts.wasRestoring && restore === undefined) return UNFINISHED;
  if (typeof store === 'string')
    return `${location} may have a cluster to continue, but cannot be read (${store}). Fix that, or set ignoreBackupsOf to ${ALL_CLUSTERS}`;
  const related = store.clusters.filter((each) => mayBePredecessor(facts, store.original, each));
  const obstacles = related
    .filter(({ clusterId }) => !related.some((each) => ancestorOf(each, clusterId) !== null))
    .filter(({ clusterId }) => !ignoredIds.includes(clusterId))
    .sort((a, b) => b.lastBackupAtMs - a.lastBackupAtMs);
  const [last] = obstacles;
  if (last === undefined) return null;
  const ids = [...ignoredIds, ...obstacles.map(({ clusterId }) => clusterId)].join();
  return [
    `Cluster ${last.clusterId} ${relationOf(last, store.original)}, and was last backed up at ${new Date(last.lastBackupAtMs).toISOString()}`,
    `To continue it, bring its disks back, or set restoreFrom to ${location} and set restoreCluster to its id`,
    `To start without its records, set ignoreBackupsOf to ${ids}`,
  ].join('. ');
}

function mayBePredecessor(
  { peerAddresses }: FoundingFacts,
  original: OriginalCluster | null,
  cluster: StoredCluster,
): boolean {
  const mayHaveRunHere =
    cluster.content?.peerAddresses.some((each) => peerAddresses.includes(each)) ?? true;
  if (original === null) return mayHaveRunHere;
  if (cluster.clusterId === original.clusterId) return false;
  const laterMs = cluster.lastBackupAtMs - original.lastBackupAtMs;
  const ancestor = ancestorOf(cluster, original.clusterId);
  if (ancestor === null) return mayHaveRunHere && laterMs > 0;
  const ranBeside = original.lastBackupAtMs > ancestor.restoredAtMs && laterMs <= CONCURRENT_MS_MAX;
  // Otherwise, it is a staging copy.
  return ancestor.isAdopted || !ranBeside;
}

/** null if the cluster does not descend from that one. */
function ancestorOf({ content }: StoredCluster, ancestorId: string): Ancestor | null {
  return content?.ancestors.find(({ clusterId }) => clusterId === ancestorId) ?? null;
}

function relationOf(cluster: StoredCluster, original: OriginalCluster | null): string {
  if (cluster.content === null) return 'has backups that this version cannot read';
  const isSuccessor = original !== null && ancestorOf(cluster, original.clusterId) !== null;
  return isSuccessor ? 'has already continued this backup' : 'has run at these addresses';
}
