/** Finds and reads a backup. Only this lists the store: there is no metadata yet to go by. */
import { assertDefined } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ObjectStore } from '../../base/objectStore.ts';
import { intactContent } from '../segments/tiering/intactContent.ts';
import { CLUSTERS_FOLDER, backupTimeOf, backupsFolder } from '../segments/tiering/layout.ts';
import { decodeSnapshot } from '../state/codec/snapshotCodec.ts';
import { isIdentifier } from '../state/handlers/names.ts';
import type { MutableMetadata } from '../state/mutableMetadata.ts';

/** Which backup a new cluster begins with. */
export interface RestoreSource {
  readonly location: string;
  /** '' if the store has only one cluster. */
  readonly clusterId: string;
  /** The newest backup up to this time; null for the newest of all. */
  readonly untilMs: number | null;
}

export interface LoadedBackup {
  readonly state: MutableMetadata;
  readonly atMs: number;
}

export interface ListedBackup {
  readonly clusterId: string;
  readonly key: string;
  readonly atMs: number;
}

/** The backups of all clusters in a store, or of one; each cluster's oldest first. */
export async function listBackups(store: ObjectStore, only = ''): Promise<ListedBackup[]> {
  const ids =
    only === ''
      ? (await store.list(CLUSTERS_FOLDER)).map((key) => key.slice(CLUSTERS_FOLDER.length))
      : [only];
  const found: ListedBackup[] = [];
  for (const clusterId of ids.filter(isIdentifier).sort()) {
    for (const key of (await store.list(backupsFolder(clusterId))).toSorted()) {
      const atMs = backupTimeOf(key);
      if (atMs !== null) found.push({ clusterId, key, atMs });
    }
  }
  return found;
}

/**
 * A damaged snapshot is an error: only the user can decide that an earlier one will do.
 * @throws {WalrusError} INVALID_CONFIG, UNSUPPORTED_VERSION, or a `storeError`.
 */
export async function loadBackup(store: ObjectStore, source: RestoreSource): Promise<LoadedBackup> {
  const backups = await listBackups(store, source.clusterId);
  if (backups.length === 0) throw cannotRestore(source, await whyNoBackup(store, source));
  const { key, atMs } = chooseBackup(backups, source);
  const state = await intactContent(key, () => store.get(key), decodeSnapshot);
  if (typeof state !== 'string') return { state, atMs };
  throw cannotRestore(
    source,
    `${key} is ${state}; for the backup before it, set restoreTime to ${timeText(atMs - 1)}`,
  );
}

async function whyNoBackup(store: ObjectStore, source: RestoreSource): Promise<string> {
  const { location, clusterId } = source;
  const others = clusterId === '' ? [] : await listBackups(store);
  if (others.length > 0) return `it has no backup of cluster ${clusterId}; ${choiceOf(others)}`;
  const place = location.startsWith('s3://') ? 'it' : 'this directory';
  return `${place} has no backup; set restoreFrom to the location that the original uploaded to, which has the folder ${CLUSTERS_FOLDER}`;
}

/** The latest first, because the end of a long message may be cut off. */
function choiceOf(backups: readonly ListedBackup[]): string {
  const choices = [...new Map(backups.map(({ clusterId, atMs }) => [clusterId, atMs]))]
    .sort((a, b) => b[1] - a[1])
    .map(([id, atMs]) => `${id} (last backup ${timeText(atMs)})`);
  return `set restoreCluster to one of ${choices.join(', ')}`;
}

function chooseBackup(backups: readonly ListedBackup[], source: RestoreSource): ListedBackup {
  const oldest = assertDefined(backups[0], 'There is a backup');
  if (backups.some(({ clusterId }) => clusterId !== oldest.clusterId))
    throw cannotRestore(source, `it has several clusters; ${choiceOf(backups)}`);
  const chosen = backups.findLast(({ atMs }) => atMs <= (source.untilMs ?? Infinity));
  if (chosen !== undefined) return chosen;
  throw cannotRestore(source, `its oldest backup is from ${timeText(oldest.atMs)}`);
}

function timeText(atMs: number): string {
  return new Date(atMs).toISOString();
}

/** The error of a restore that cannot work as it is configured. */
export function cannotRestore({ location }: RestoreSource, why: string): WalrusError {
  return new WalrusError('INVALID_CONFIG', `Cannot restore from ${location}: ${why}`);
}
