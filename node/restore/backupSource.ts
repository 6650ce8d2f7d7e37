/** Chooses and reads a backup by listing the store: there is no metadata yet to go by. */
import { assertDefined } from '../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { isBucket } from '../../base/system/objectStore.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import { cutsFolder, pointName } from '../backup/cutLayout.ts';
import {
  findPoint,
  listClusters,
  listSnapshots,
  loadPoint,
  snapshotAt,
} from '../backup/restorePoints.ts';
import type { LoadedPoint, RestorePoint } from '../backup/restorePoints.ts';
import { foreignBackups, isAmong } from '../backup/otherWriters.ts';
import { lastRival } from '../backup/thinnedBackups.ts';
import { CLUSTERS_FOLDER, backupKeys } from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';
import type { TieringRecord } from '../state/tiering/fields.ts';
import { isAfterRecovery } from '../rescue/margins.ts';
import { missingSnapshotsAfter } from './missingSnapshots.ts';
import type { MissingSnapshot } from './missingSnapshots.ts';

/** Which backup a new cluster begins with. */
export interface RestoreSource {
  readonly location: string;
  /** '' if the store has only one cluster. */
  readonly clusterId: string;
  /** The newest backup up to this time; null for the newest of all. */
  readonly untilMs: number | null;
  /** Instead of a time. It is restored even if it lacks tails. */
  readonly name?: string | undefined;
  readonly holdsRetention?: boolean;
}

export interface LoadedBackup extends LoadedPoint {
  /** Those of later backups, which may just be unfinished. */
  readonly missingSnapshots?: readonly MissingSnapshot[];
}

export interface ListedBackup extends Stamp {
  readonly clusterId: string;
  readonly key: string;
  readonly name: string;
}

/** The backups of all clusters in a store, or of one; each cluster's by index. */
export async function listBackups(store: StoreReader, only = ''): Promise<ListedBackup[]> {
  const found: ListedBackup[] = [];
  for (const clusterId of only === '' ? await listClusters(store) : [only]) {
    for (const each of await listSnapshots(store, clusterId))
      found.push({
        ...each,
        clusterId,
        key: backupKeys(clusterId, each).snapshot,
        name: pointName(each),
      });
  }
  return found;
}

/** As `listBackups`, and after each cluster's its newest cut, if that is later. */
export async function listPoints(store: StoreReader, only: string): Promise<ListedBackup[]> {
  const found: ListedBackup[] = [];
  const all = await listBackups(store, only);
  for (const [at, each] of all.entries()) {
    found.push(each);
    if (all[at + 1]?.clusterId === each.clusterId) continue;
    const point = await findPoint(store, each.clusterId, [each], {});
    if (point !== undefined && point.cuts.length > 1)
      found.push({ ...each, atMs: point.atMs, name: point.name });
  }
  return found;
}

/**
 * Damage is an error: only the user can decide that an earlier backup will do.
 * @throws {WalrusError} INVALID_CONFIG, UNSUPPORTED_VERSION, or a `storeError`.
 */
export async function loadBackup(store: StoreReader, source: RestoreSource): Promise<LoadedBackup> {
  const { name } = source;
  const backups = await candidatesFor(store, source);
  const oldest = assertDefined(backups[0], 'There is a backup');
  const point = await findPoint(store, oldest.clusterId, backups, source);
  if (point === undefined)
    throw name === undefined ? tooEarly(source, oldest) : noSuchName(source, name);
  const missingSnapshots = await checkLaterBackups(store, source, point);
  const loaded = await loadPoint(store, point).catch((error: unknown) => {
    if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
    const time = timeText(Number(error.details['untilMs']));
    throw cannotRestore(
      source,
      `${error.message}; for the backup before it, set restoreTime to ${time}`,
    );
  });
  const { folders = [] } = loaded.state.tiering.backups.find(isAmong([point.backup])) ?? {};
  if (point.cuts.length > 0 || folders.length === 0 || name !== undefined)
    return { ...loaded, missingSnapshots };
  throw lacking(
    source,
    loaded,
    `${cutsFolder(point.clusterId, point.backup)} is missing`,
    point.backup.atMs - 1,
  );
}

/**
 * @throws {WalrusError} INVALID_CONFIG if a later backup was finished, and has lost its snapshot.
 */
async function checkLaterBackups(
  store: StoreReader,
  source: RestoreSource,
  point: RestorePoint,
): Promise<MissingSnapshot[]> {
  if (source.name !== undefined) return [];
  const clusterIds = source.clusterId === '' ? await listClusters(store) : [source.clusterId];
  const missing = await missingSnapshotsAfter(store, point, {
    clusterIds,
    untilMs: source.untilMs ?? Infinity,
  });
  const lost = missing.find(({ wasUploaded }) => wasUploaded);
  if (lost === undefined) return missing;
  throw cannotRestore(
    source,
    `${lost.key} is missing; for the backup before it, set restoreTime to ${timeText(lost.atMs - 1)}`,
  );
}

/** The error for a backup of which only a part can be restored. */
export function lacking(
  source: RestoreSource,
  { name }: LoadedPoint,
  what: string,
  intactAtMs?: number,
): WalrusError {
  const earlier = intactAtMs === undefined ? '' : `set restoreTime to ${timeText(intactAtMs)}, or `;
  const advice = `${earlier}set restoreBackup to ${name} for what is left of this one`;
  return cannotRestore(source, `${what}; ${advice}`);
}

/** The newest backup of the cluster that a restore would use. @throws As `loadBackup`. */
export async function newestCandidate(
  store: StoreReader,
  source: RestoreSource,
): Promise<ListedBackup> {
  const { clusterId } = assertDefined((await candidatesFor(store, source))[0], 'There is a backup');
  return assertDefined((await listBackups(store, clusterId)).at(-1), 'The newest backup stays');
}

/** At least one, and all of one history. */
async function candidatesFor(store: StoreReader, source: RestoreSource): Promise<ListedBackup[]> {
  const { name, untilMs } = source;
  if (name !== undefined && untilMs !== null)
    throw cannotRestore(source, 'set either restoreBackup or restoreTime');
  const all = await listBackups(store, source.clusterId);
  const [oldest] = all;
  if (oldest === undefined) throw cannotRestore(source, await whyNoBackup(store, source));
  if (name !== undefined) {
    const named = all.find((each) => each.name === name.split('.')[0]);
    if (named === undefined) throw noSuchName(source, name);
    return [named];
  }
  if (all.some(({ clusterId }) => clusterId !== oldest.clusterId))
    throw cannotRestore(
      source,
      `it has several clusters; ${choiceOf(await listPoints(store, ''))}`,
    );
  if (all.every(({ atMs }) => atMs > (untilMs ?? Infinity))) throw tooEarly(source, oldest);
  return await historyOf(store, source, all);
}

/**
 * The backups that the last writer knew (C6). A forced recovery was a rehearsal if the original
 * kept running after it. Between any other two writers, the user has to choose.
 */
async function historyOf(
  store: StoreReader,
  source: RestoreSource,
  all: ListedBackup[],
): Promise<ListedBackup[]> {
  const knownTo = async ({ key }: ListedBackup): Promise<TieringRecord | null> => {
    const state = await snapshotAt(store, key);
    return typeof state === 'string' ? null : state.tiering;
  };
  const highest = assertDefined(all.at(-1), 'There is a backup');
  const newest = all.reduce((a, b) => (b.atMs >= a.atMs ? b : a));
  let last = highest;
  let known = await knownTo(highest);
  // Within one history, the index counts, because clocks can be put back.
  if (last !== newest && !isAmong(known?.backups ?? [])(newest)) {
    known = await knownTo(newest);
    last = newest;
  }
  if (known === null) return all;
  const rivals = foreignBackups(all, known).filter(
    ({ index }) => !isAfterRecovery(index, last.index),
  );
  const rival = await lastRival(store, { all, rivals, known: [...known.backups, last] });
  if (rival === undefined) return all.filter(isAmong([...known.backups, last]));
  const points = await Promise.all(
    [last, rival].map((each) => findPoint(store, last.clusterId, [each], {})),
  );
  const choices = points.flatMap((each) => (each ? `${each.name} (${timeText(each.atMs)})` : []));
  const why =
    'two clusters with one id have written backups, such as a cluster and a copy of its disks';
  throw cannotRestore(
    source,
    `${why}; set restoreBackup, for their last ones to ${choices.join(' or ')}`,
  );
}

function tooEarly(source: RestoreSource, oldest: Stamp): WalrusError {
  return cannotRestore(
    source,
    `its oldest backup is from ${timeText(oldest.atMs)}; set restoreTime to that or later`,
  );
}

function noSuchName(source: RestoreSource, name: string): WalrusError {
  return cannotRestore(
    source,
    `it has no backup ${name}; \`walrus cluster restore --list\` shows the names`,
  );
}

async function whyNoBackup(store: StoreReader, source: RestoreSource): Promise<string> {
  const { location, clusterId } = source;
  const others = clusterId === '' ? [] : await listBackups(store);
  if (others.length > 0) return `it has no backup of cluster ${clusterId}; ${choiceOf(others)}`;
  const place = isBucket(location) ? 'it' : 'this directory';
  return `${place} has no backup; set restoreFrom to the location that the original uploaded to, which has the folder ${CLUSTERS_FOLDER}`;
}

/** The latest first, because the end of a long message may be cut off. */
function choiceOf(backups: readonly ListedBackup[]): string {
  const choices = [...new Map(backups.map(({ clusterId, atMs }) => [clusterId, atMs]))]
    .sort((a, b) => b[1] - a[1])
    .map(([id, atMs]) => `${id} (last backup ${timeText(atMs)})`);
  return `set restoreCluster to one of ${choices.join(', ')}`;
}

function timeText(atMs: number): string {
  return new Date(atMs).toISOString();
}

/** The error of a restore that cannot work as it is configured. */
export function cannotRestore({ location }: RestoreSource, why: string): WalrusError {
  return new WalrusError('INVALID_CONFIG', `Cannot restore from ${location}: ${why}`);
}
