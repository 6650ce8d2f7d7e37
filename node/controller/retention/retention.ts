/**
 * What retention deletes next (S5). Pure: it goes by metadata and sizes, and never looks at
 * records or their timestamps.
 *
 * - By age: a sealed segment goes `retentionMs` after it was sealed.
 * - By size: the oldest sealed segment goes while those after it, the open one included, have at
 *   least `retentionBytes`. This is Kafka's rule (`deleteRetentionSizeBreachedSegments`). A size
 *   that is not known yet counts as 0.
 * - Nothing goes from the first unfinished job of a queue on, if the topic lets it hold that (Q9).
 *
 * Segments go from the oldest on, so a partition never gets a gap. The open one never goes.
 * In a merged segment, the log start passes each part when it would have passed that input.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import type { StoredConfigs } from '../../../base/configs/storedConfigs.ts';
import { Backoff } from '../../../base/scheduling/backoff.ts';
import { offset } from '../../../base/units.ts';
import type { CommandOf } from '../../state/commands.ts';
import {
  newestSnapshotAt,
  nextBaseOffset,
  segmentAt,
  segmentContaining,
} from '../../state/queries.ts';
import { firstHeldOffset } from '../../state/queueHolds.ts';
import { partsOf } from '../../state/segmentParts.ts';
import type { Part } from '../../state/segmentParts.ts';
import { isRetentionHeld } from '../../state/tiering/backups.ts';
import { hasEvicted } from '../../state/tiering/remoteLog.ts';
import type { Metadata, PartitionRecord, SegmentRecord, TopicRecord } from '../../state/types.ts';
import { expiredExtents } from './remoteRetention.ts';
import { openMirrorOf } from '../../state/mirrors/queries.ts';

/**
 * Segments that one command deletes, so that no command takes long to apply. The rest follows with
 * the next ones.
 */
export const EXPIRED_COUNT_MAX = 50;

/** How long an open segment gets to replicate its snapshot. It doubles with each failed attempt. */
const RELEASE_BACKOFF = new Backoff({ minMs: 2000, maxMs: 300_000 });

export type RetentionReason = 'age' | 'bytes';

/** What is to be deleted of one partition. */
export interface Expiry {
  readonly command: CommandOf<'AdvanceLogStart'>;
  readonly reason: RetentionReason;
  readonly segmentCount: number;
  /** Of one replica, as far as sizes are known. */
  readonly sizeBytes: number;
}

interface Subject {
  readonly topic: TopicRecord;
  readonly partition: number;
  readonly configs: StoredConfigs;
  readonly openBytes?: number;
  /** The log start must not pass this offset. */
  readonly keptFrom?: number;
}

/** When a segment was sealed; the open one is none of retention's. */
function sealedAtMs({ segmentId, state, sealedAtMs: atMs }: SegmentRecord): number {
  assert(state === 'SEALED' && atMs !== null, `Segment ${segmentId} must be sealed to be deleted`);
  return atMs;
}

/**
 * How many of the oldest segments are old enough. The clock of the metadata leader may have been
 * wrong when it noted a time. So a segment counts as sealed no earlier than it was opened, or than
 * those before it were sealed, and one that was sealed in the future goes together with a later
 * one.
 */
function countByAge(
  metadata: Metadata,
  { segments, logStartOffset }: PartitionRecord,
  { retentionMs, nowMs }: { readonly retentionMs: number; readonly nowMs: number },
): number {
  let latestMs = 0;
  let old = 0;
  for (let at = 0, count = 0; at < segments.length - 1 && count < EXPIRED_COUNT_MAX; at += 1) {
    const segment = segmentAt(metadata, segments, at);
    const times = [segment.openedAtMs, sealedAtMs(segment)];
    latestMs = Math.max(latestMs, ...times.filter((atMs) => atMs <= nowMs));
    if (nowMs - latestMs < retentionMs) break;
    if (sealedAtMs(segment) <= nowMs) old = at + 1;
    if (nextBaseOffset(segment) > logStartOffset) count += 1;
  }
  return old;
}

/** How many of the oldest segments are too many. */
function countBySize(
  metadata: Metadata,
  { segments }: PartitionRecord,
  { retentionBytes, openBytes }: { readonly retentionBytes: number; readonly openBytes: number },
): number {
  let laterBytes = openBytes;
  for (let at = segments.length - 2; at >= 0; at -= 1) {
    if (laterBytes >= retentionBytes) return at + 1;
    laterBytes += segmentAt(metadata, segments, at).sizeBytes ?? 0;
  }
  return 0;
}

/**
 * What is due in a partition, or null.
 * @param configs - Those that hold for the topic (`topicConfigsOf`).
 * @param nowMs - By the clocks of most nodes; null when they are not known: then nothing is old.
 */
export function nextExpiry(metadata: Metadata, at: Subject, nowMs: number | null): Expiry | null {
  const keptFrom = firstHeldOffset(metadata, {
    topic: at.topic.name,
    partition: at.partition,
  });
  const expiry = findExpiry(metadata, { ...at, keptFrom }, nowMs);
  assert((expiry?.command.logStartOffset ?? 0) <= keptFrom, 'Retention keeps held jobs');
  return expiry;
}

/** The same, but it keeps only what `at.keptFrom` says. */
export function findExpiry(metadata: Metadata, at: Subject, nowMs: number | null): Expiry | null {
  const { retentionMs, retentionBytes } = at.configs;
  const record = at.topic.partitions[at.partition];
  if (record === undefined || isRetentionHeld(metadata, at.topic.topicId)) return null;
  if (openMirrorOf(record) !== undefined) return null; // it follows its source's log start
  const old =
    retentionMs === undefined || nowMs === null
      ? 0
      : countByAge(metadata, record, { retentionMs, nowMs });
  const tooMany =
    retentionBytes === undefined
      ? 0
      : countBySize(metadata, record, { retentionBytes, openBytes: at.openBytes ?? 0 });
  return (
    expiryOf(metadata, at, 'age', old) ??
    expiryOf(metadata, at, 'bytes', tooMany) ??
    (hasEvicted(metadata, record) ? remoteExpiry : partExpiry)(metadata, at, nowMs)
  );
}

/** What is due before the first segment, in the object store. */
function remoteExpiry(metadata: Metadata, at: Subject, nowMs: number | null): Expiry | null {
  const {
    topic: { name: topic, topicId, partitions },
    partition,
  } = at;
  const record = assertDefined(partitions[partition], 'The partition exists');
  const { extents: expired, isOld } = expiredExtents(metadata, record, { ...at, nowMs });
  const extents = expired.filter(({ to }) => to <= (at.keptFrom ?? Infinity));
  const logStartOffset = extents.at(-1)?.to;
  if (logStartOffset === undefined) return null;
  return {
    command: { type: 'AdvanceLogStart', topic, topicId, partition, logStartOffset },
    reason: isOld ? 'age' : 'bytes',
    segmentCount: extents.reduce((sum, { segmentCount }) => sum + segmentCount, 0),
    sizeBytes: extents.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  };
}

/** What is due within the first segment, if that is a merged one. */
function partExpiry(
  metadata: Metadata,
  { topic, partition, configs, openBytes = 0, keptFrom }: Subject,
  nowMs: number | null,
): Expiry | null {
  const { segments = [], logStartOffset = offset(0) } = topic.partitions[partition] ?? {};
  const first = segmentContaining(metadata, { topic: topic.name, partition }, logStartOffset);
  if (first === undefined || first.parts === null) return null;
  const { retentionMs = Infinity, retentionBytes } = configs;
  const sealed =
    retentionBytes === undefined ? [] : segments.slice(segments.indexOf(first.segmentId), -1);
  const totalBytes = sealed.reduce(
    (sum, id) => sum + (metadata.segments.get(id)?.sizeBytes ?? 0),
    openBytes,
  );
  const isOld = ({ sealedAtMs: atMs }: Part): boolean =>
    nowMs !== null && nowMs - atMs >= retentionMs;
  const last = [...partsOf(first)].findLast(
    (part) =>
      part.endOffset <= (keptFrom ?? Infinity) &&
      (isOld(part) || totalBytes - part.sizeBytes >= (retentionBytes ?? Infinity)),
  );
  if (last === undefined || last.endOffset <= logStartOffset) return null;
  const { name, topicId } = topic;
  return {
    command: {
      type: 'AdvanceLogStart',
      topic: name,
      topicId,
      partition,
      logStartOffset: last.endOffset,
    },
    reason: isOld(last) ? 'age' : 'bytes',
    segmentCount: 0,
    sizeBytes: 0,
  };
}

/** @returns null when the log begins behind all of these segments already. */
function expiryOf(
  metadata: Metadata,
  { topic, partition, keptFrom = Infinity }: Subject,
  reason: RetentionReason,
  count: number,
): Expiry | null {
  const { segments = [], logStartOffset = 0 } = topic.partitions[partition] ?? {};
  const expired: SegmentRecord[] = [];
  for (let at = 0; at < count && expired.length < EXPIRED_COUNT_MAX; at += 1) {
    const segment = segmentAt(metadata, segments, at);
    if (nextBaseOffset(segment) > keptFrom) break;
    if (nextBaseOffset(segment) > logStartOffset) expired.push(segment);
  }
  const last = expired.at(-1);
  if (last === undefined) return null;
  return {
    command: {
      type: 'AdvanceLogStart',
      topic: topic.name,
      topicId: topic.topicId,
      partition,
      logStartOffset: nextBaseOffset(last),
    },
    reason,
    segmentCount: expired.length,
    sizeBytes: expired.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), 0),
  };
}

/**
 * Whether to seal the open segment now, even if it is empty, because a segment below the log start
 * stays only for its producer snapshot (ADR 0203).
 */
export function isReleaseDue(
  metadata: Metadata,
  { segments, logStartOffset }: PartitionRecord,
  nowMs: number,
): boolean {
  const open = segmentAt(metadata, segments, segments.length - 1);
  if (open.state !== 'OPEN') return false;
  const at = newestSnapshotAt(metadata, segments);
  const held = segmentAt(metadata, segments, at);
  if ((held.endOffset ?? 0) <= held.baseOffset || open.baseOffset > logStartOffset) return false;
  const attemptCount = segments.length - at - 2;
  const ageMs = Math.abs(nowMs - open.openedAtMs); // the clock may have been put back
  return ageMs >= RELEASE_BACKOFF.delayMs(attemptCount);
}
