/** The commands that change a partition's extents. Each may be applied late, or twice. */
import { offset } from '../../../base/units.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata, MutablePartition } from '../mutableMetadata.ts';
import { nextBaseOffset } from '../queries.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import type { PartitionRecord, SegmentRecord } from '../types.ts';
import type { Extent, RemoteDamage, RemoteLog } from './fields.ts';
import { abandonAttempt, discard, discardExtents, trimRemote, updateRemote } from './garbage.ts';
import type { RemotePartition } from './garbage.ts';
import { isCopyOf, overlaps, remoteOf, spanAt, uploadedTo } from './remoteLog.ts';
import type { OffsetSpan } from './remoteLog.ts';

/** Tombstones that wait for a backup. Beyond them, no failed upload is tried again. */
const MAX_GARBAGE = 100_000;
/** Of one partition. Further damage widens the last range. */
const MAX_DAMAGED_RANGES = 16;

/** BeginUpload: records the keys before anything is written to them, and ends the last attempt. */
export function beginUpload(
  state: MutableMetadata,
  at: RemotePartition,
  { attemptCount, attempt }: CommandOf<'BeginUpload'>,
): ApplyResult {
  const { isEnabled, ancestors } = state.tiering;
  const remote = remoteOf(at.record);
  // A repeat must not make an attempt of objects that count by now: they would be deleted.
  if (attemptCount !== remote.attemptCount) return conflict('another upload has begun');
  if (!isEnabled || attempt.lineage !== ancestors.length) return conflict('it has no such store');
  if (remote.attempt !== null && state.garbage.length >= MAX_GARBAGE) {
    return refuse('LIMIT_REACHED', 'Cannot retry an upload before the next backup');
  }
  abandonAttempt(state, at);
  updateRemote(at.record, { attemptCount: attemptCount + 1, attempt });
  return done();
}

/**
 * FinishUpload: appends a segment to the remote log, or replaces the extents with its offsets. If
 * the segment has gone meanwhile, the upload is discarded.
 */
export function finishUpload(
  state: MutableMetadata,
  at: RemotePartition,
  { segmentId, extent }: CommandOf<'FinishUpload'>,
): ApplyResult {
  const { record } = at;
  const remote = remoteOf(record);
  if (!isAttempt(remote, extent)) return conflict('another upload has begun');
  const segment = state.segments.get(segmentId);
  const isOwn = segment?.state === 'SEALED' && state.partitionOf(segment) === record;
  if (!isOwn || !isCopyOf(extent, segment) || !fits(record, extent)) {
    abandonAttempt(state, at);
    return done();
  }
  const { lossy } = segment;
  discardExtents(
    state,
    at,
    remote.extents.filter((each) => overlaps(each, extent)),
  );
  updateRemote(record, {
    extents: replaced(remote.extents, extent, [extent]),
    holes: replaced(remote.holes, extent, lossy !== null && lossy.from < lossy.to ? [lossy] : []),
    damage: remote.damage.flatMap((each) => outside(each, extent)),
    attempt: null,
  });
  noteFiltered(record, segment);
  return done();
}

/** ReplaceInherited: this cluster's store has a copy of an extent of another store, which stays. */
export function replaceInherited(
  state: MutableMetadata,
  at: RemotePartition,
  { objectId, extent }: CommandOf<'ReplaceInherited'>,
): ApplyResult {
  const remote = remoteOf(at.record);
  if (!isAttempt(remote, extent)) return conflict('another upload has begun');
  const old = spanAt(remote.extents, extent.from);
  if (old?.objectId === objectId && old.from === extent.from && old.to === extent.to) {
    updateRemote(at.record, { extents: replaced(remote.extents, old, [extent]), attempt: null });
  } else abandonAttempt(state, at);
  return done();
}

/** Keeps the extents of a segment that compaction has filtered out of pages. */
export function noteFiltered(record: MutablePartition, segment: SegmentRecord): void {
  const to = nextBaseOffset(segment);
  const isNew = to > remoteOf(record).filteredTo && to <= uploadedTo(record);
  if (segment.isCompacted && isNew) updateRemote(record, { filteredTo: to });
}

function isAttempt({ attempt }: RemoteLog, extent: Extent): boolean {
  return (
    attempt?.objectId === extent.objectId &&
    attempt.from === extent.from &&
    attempt.lineage === extent.lineage
  );
}

/** Whether the extents stay adjacent, from the log start offset on. */
function fits(record: PartitionRecord, span: OffsetSpan): boolean {
  const { from, to } = span;
  const isCut = (each: Extent): boolean =>
    overlaps(each, span) && (each.from < from || each.to > to);
  return (
    to > Math.max(from, record.logStartOffset) &&
    from <= Math.max(uploadedTo(record), record.logStartOffset) &&
    !remoteOf(record).extents.some(isCut)
  );
}

function replaced<Span extends OffsetSpan>(
  spans: readonly Span[],
  { from, to }: OffsetSpan,
  by: readonly Span[],
): Span[] {
  return [
    ...spans.filter((each) => each.to <= from),
    ...by,
    ...spans.filter((each) => each.from >= to),
  ];
}

function outside(damage: RemoteDamage, span: OffsetSpan): RemoteDamage[] {
  if (!overlaps(damage, span)) return [damage];
  return [
    { ...damage, to: span.from },
    { ...damage, from: span.to },
  ].filter(({ from, to }) => from < to);
}

/** FoldExtents: replaces extents with the page that lists them, or discards it if they changed. */
export function foldExtents(
  state: MutableMetadata,
  at: RemotePartition,
  { objectIds, extent: page }: CommandOf<'FoldExtents'>,
): ApplyResult {
  const remote = remoteOf(at.record);
  if (!isAttempt(remote, page)) return conflict('another upload has begun');
  const listed = remote.extents.filter((each) => overlaps(each, page));
  if (fills(listed, page) && listed.map(({ objectId }) => objectId).join() === objectIds.join()) {
    updateRemote(at.record, { extents: replaced(remote.extents, page, [page]), attempt: null });
  } else abandonAttempt(state, at);
  return done();
}

/** UnfoldPage: replaces a page with the extents that it lists. */
export function unfoldPage(
  state: MutableMetadata,
  at: RemotePartition,
  command: CommandOf<'UnfoldPage'>,
): ApplyResult {
  const { extents } = remoteOf(at.record);
  const page = extents.find(({ objectId }) => objectId === command.objectId);
  if (page === undefined || !fills(command.extents, page)) return conflict('it has no such page');
  discard(state, at, page);
  updateRemote(at.record, { extents: replaced(extents, page, command.extents) });
  trimRemote(state, at);
  return done();
}

function fills(extents: readonly Extent[], page: Extent): boolean {
  const follows = ({ from, to, level }: Extent, at: number): boolean =>
    from === (extents[at - 1]?.to ?? page.from) && from < to && level < page.level;
  return extents.at(-1)?.to === page.to && extents.every(follows);
}

/** NoteRemoteDamage: its offsets are not evicted, but uploaded again if a disk has them (C3). */
export function noteRemoteDamage(
  { record }: RemotePartition,
  { damage, isDamaged }: CommandOf<'NoteRemoteDamage'>,
): ApplyResult {
  const remote = remoteOf(record);
  const extent = spanAt(remote.extents, Math.max(damage.from, record.logStartOffset));
  if (extent === undefined || (extent.level === 0 && extent.objectId !== damage.objectId)) {
    return conflict('it no longer has that object');
  }
  const kept = remote.damage.filter((each) => !isSameSpot(each, damage));
  const last = isDamaged && kept.length >= MAX_DAMAGED_RANGES ? kept.pop() : undefined;
  const { from, to } = last ?? damage;
  const range = { from: offset(Math.min(from, damage.from)), to: offset(Math.max(to, damage.to)) };
  updateRemote(record, { damage: isDamaged ? [...kept, { ...damage, ...range }] : kept });
  return done();
}

/** Whether two reports concern the same bytes. */
export function isSameSpot(a: RemoteDamage, b: RemoteDamage): boolean {
  return a.key === b.key && a.position === b.position;
}

function conflict(why: string): Refusal {
  return refuse('CONFLICT', `Cannot change the remote log of a partition: ${why}`);
}
