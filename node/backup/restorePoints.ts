/** Finds a restore point in the store, and rebuilds the metadata as it was there. */
import { WalrusError } from '../../base/errors.ts';
import { inOrder } from '../../base/scheduling/inOrder.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import { atOnce, visitEach } from '../../base/scheduling/sliced.ts';
import type { Sliced } from '../../base/scheduling/sliced.ts';
import { applyCommand } from '../state/apply.ts';
import { decodeCommand } from '../state/codec/commandCodec.ts';
import { decodeInSlices } from '../state/codec/snapshotCodec.ts';
import { isIdentifier } from '../state/handlers/names.ts';
import type { IndexedMetadata, MutableMetadata } from '../state/mutableMetadata.ts';
import { partitionKey } from '../state/partitionKey.ts';
import { intactContent } from '../tiering/intactContent.ts';
import type { ObjectDamage } from '../tiering/intactContent.ts';
import {
  CLUSTERS_FOLDER,
  backupKeys,
  backupsFolder,
  decodeChecked,
  hasChecksum,
  stampOf,
} from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';
import { isPending } from './coverage.ts';
import { MANIFEST, cutKey, cutsFolder, cutsIn, pointName } from './cutLayout.ts';
import type { CutName, Manifest } from './cutLayout.ts';

const MANIFESTS_AT_ONCE = 8;

/** Without any of these: the newest. */
export interface PointChoice {
  readonly untilMs?: number | null | undefined;
  /** That of a backup stands for its first cut. */
  readonly name?: string | undefined;
  /** Only points below this log index, including those that lag. */
  readonly beforeIndex?: number | undefined;
}

export interface RestorePoint {
  readonly clusterId: string;
  readonly name: string;
  readonly atMs: number;
  readonly backup: Stamp;
  /** Up to the point; none if it is a mere snapshot. */
  readonly cuts: readonly CutName[];
  /** A later point that was passed over, because the uploads lagged there. */
  readonly newer?: RestorePoint | undefined;
}

export interface LoadedPoint extends RestorePoint {
  readonly state: MutableMetadata;
  readonly manifest: Omit<Manifest, 'after' | 'entries'>;
}

/** Runs work that can pause. */
type Pacing = <T>(work: Sliced<T>) => T | Promise<T>;

/** The ids of the clusters in a store. @throws {WalrusError} A `storeError`, as all below. */
export async function listClusters(store: StoreReader): Promise<string[]> {
  const marked = (await store.list(CLUSTERS_FOLDER)).map((key) =>
    key.slice(CLUSTERS_FOLDER.length),
  );
  // A cluster whose marker is lost still has its folder.
  const folders = (await store.list('')).map((key) => key.split('/')[0] ?? '');
  return [...new Set([...marked, ...folders])].filter(isIdentifier).sort();
}

/** By index. */
export async function listSnapshots(store: StoreReader, clusterId: string): Promise<Stamp[]> {
  return (await store.list(backupsFolder(clusterId)))
    .toSorted()
    .flatMap((key) => stampOf(key) ?? []);
}

/** Oldest first. */
export async function listCuts(
  store: StoreReader,
  clusterId: string,
  backup: Stamp,
): Promise<CutName[]> {
  return cutsIn(await store.list(cutsFolder(clusterId, backup)));
}

export function manifestAt(store: StoreReader, key: string): Promise<Manifest | ObjectDamage> {
  return intactContent(
    key,
    () => store.get(key),
    (bytes) => decodeChecked(MANIFEST, bytes, 'manifest'),
  );
}

/** @throws {WalrusError} Also UNSUPPORTED_VERSION. */
export async function snapshotAt(
  store: StoreReader,
  key: string,
  pace: Pacing = atOnce,
): Promise<MutableMetadata | ObjectDamage> {
  const bytes = await intactContent(
    key,
    () => store.get(key),
    (each) => (hasChecksum(each) ? each : null),
  );
  return typeof bytes === 'string' ? bytes : await pace(decodeInSlices(bytes));
}

/**
 * Prefers a consistent point to a later one that lags.
 * @param backups - Those of one history, by index.
 */
export async function findPoint(
  store: StoreReader,
  clusterId: string,
  backups: readonly Stamp[],
  { untilMs, name, beforeIndex }: PointChoice,
): Promise<RestorePoint | undefined> {
  if (name !== undefined) {
    const backup = backups.find((each) => pointName(each) === name.split('.')[0]);
    const points = backup === undefined ? [] : await pointsOf(store, clusterId, backup);
    return name.includes('.') ? points.find((each) => each.name === name) : points[0];
  }
  const isBefore = ({ index, atMs }: Stamp): boolean =>
    atMs <= (untilMs ?? Infinity) && index < (beforeIndex ?? Infinity);
  let newer: RestorePoint | undefined;
  for (const backup of backups.filter(isBefore).reverse()) {
    // The time under which a backup is listed stands for its first cut, which is a moment later.
    const points = (await pointsOf(store, clusterId, backup)).filter(
      ({ cuts }, at) => isBefore(cuts.at(-1) ?? backup) || (at === 0 && untilMs === backup.atMs),
    );
    for (const point of points.reverse()) {
      if (point.cuts.at(-1)?.grade !== 'lagging' || beforeIndex !== undefined)
        return { ...point, newer, atMs: Math.min(point.atMs, untilMs ?? Infinity) };
      newer ??= point;
    }
  }
  return newer;
}

async function pointsOf(
  store: StoreReader,
  clusterId: string,
  backup: Stamp,
): Promise<RestorePoint[]> {
  const all = await listCuts(store, clusterId, backup);
  return (all.length === 0 ? [[]] : all.map((_, at) => all.slice(0, at + 1))).map((cuts) => {
    const { atMs } = cuts.at(-1) ?? backup;
    return { clusterId, backup, cuts, atMs, name: pointName(backup, cuts.at(-1)) };
  });
}

/**
 * Loads the snapshot, and replays the commands up to the point.
 * @throws {WalrusError} CORRUPT_SEGMENT, with a time before the damage in `details.untilMs`.
 */
export async function loadPoint(
  store: StoreReader,
  point: RestorePoint,
  pace: Pacing = atOnce,
): Promise<LoadedPoint> {
  const { clusterId, backup, cuts } = point;
  const { snapshot } = backupKeys(clusterId, backup);
  const state = await snapshotAt(store, snapshot, pace);
  if (typeof state === 'string') throw damaged(snapshot, state, backup);
  let manifest: LoadedPoint['manifest'] = {
    tails: [],
    spans: [],
    owed: [],
    incomplete: [],
    silentNodes: [],
  };
  const download = async (cut: CutName): Promise<[CutName, Manifest | ObjectDamage]> => [
    cut,
    await manifestAt(store, cutKey(clusterId, backup, cut)),
  ];
  for await (const [cut, next] of inOrder(cuts, MANIFESTS_AT_ONCE, download)) {
    const key = cutKey(clusterId, backup, cut);
    const from = cut === cuts[0] ? backup : cut;
    if (typeof next === 'string') throw damaged(key, next, from);
    if (next.after > state.lastApplied)
      throw damaged(`the manifest before ${key}`, 'missing', from);
    // The commands of a manifest whose upload seemed to fail are in the next one too.
    const entries = next.entries.filter(({ index }) => index > state.lastApplied);
    await pace(
      visitEach(entries, ({ index, command }) =>
        applyCommand(state, index, decodeCommand(command)),
      ),
    );
    manifest = next;
  }
  return { ...point, state, manifest };
}

function damaged(what: string, how: ObjectDamage, { atMs }: Stamp): WalrusError {
  return new WalrusError('CORRUPT_SEGMENT', `${what} is ${how}`, {
    details: { untilMs: atMs - 1 },
  });
}

/** The partitions that end before a cut. */
export function incompletePartitions(
  metadata: IndexedMetadata,
  { incomplete, silentNodes }: Pick<Manifest, 'incomplete' | 'silentNodes'>,
): { readonly topic: string; readonly partition: number }[] {
  const segments = [
    ...incomplete,
    ...silentNodes.flatMap((id) => [...(metadata.unsealedByLeader.get(id) ?? [])]),
  ]
    .filter((id) => isPending(metadata, id))
    .flatMap((id) => metadata.segments.get(id) ?? []);
  const unique = new Map(segments.map((each) => [partitionKey(each), each]));
  return [...unique.values()].map(({ topic, partition }) => ({ topic, partition }));
}
