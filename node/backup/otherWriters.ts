/** Finds the traces of a second writer among a cluster's backups (C6). Pure. */
import type { TieringRecord } from '../state/tiering/fields.ts';
import { backupsFolder, stampOf, stampText } from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';

/** `copy`: a cluster has found the store in use, and stays out. `owner`: one has claimed it. */
type NoticeKind = 'copy' | 'owner';

export interface Trace {
  readonly kind: NoticeKind | 'backup';
  readonly atMs: number;
}

type Known = Pick<TieringRecord, 'backups' | 'claimedAtMs'>;

/** Notices lie beside the snapshots, so that one request lists both. */
export function noticeKey(clusterId: string, kind: NoticeKind, atMs: number): string {
  return `${backupsFolder(clusterId)}${kind}-${atMs}`;
}

/** Has one object for each restored cluster that has adopted this cluster's objects (C5). */
export function successorsFolder(clusterId: string): string {
  return `${clusterId}/successors/`;
}

/** Returns a test of whether a backup is one of these. */
export function isAmong(backups: readonly Stamp[]): (backup: Stamp) => boolean {
  const names = new Set(backups.map(stampText));
  return (backup) => names.has(stampText(backup));
}

/** The backups of another history. One before all known ones is a late write, and is left out. */
export function foreignBackups(listed: readonly Stamp[], { backups, claimedAtMs }: Known): Stamp[] {
  const isKnown = isAmong(backups);
  const oldest = backups[0]?.index ?? 0;
  return listed.filter((each) => !isKnown(each) && each.index >= oldest && each.atMs > claimedAtMs);
}

/** What others have written to the folder of the backups since the last claim. */
export function tracesIn(keys: readonly string[], known: Known): Trace[] {
  const backups = foreignBackups(
    keys.flatMap((key) => stampOf(key) ?? []),
    known,
  );
  const notices = keys.flatMap((key): Trace[] => {
    const [, kind, atMs] = /\/(copy|owner)-(\d{1,15})$/.exec(key) ?? [];
    return Number(atMs) > known.claimedAtMs
      ? [{ kind: kind as NoticeKind, atMs: Number(atMs) }]
      : [];
  });
  return [...notices, ...backups.map(({ atMs }): Trace => ({ kind: 'backup', atMs }))];
}
