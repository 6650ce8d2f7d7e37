/** Decides when a segment is full or old. Pure. */
import type { TopicSettings } from '../../base/topicSettings.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { SEGMENT_ENTRIES_MAX } from '../replication/segmentLeader.ts';
import { settingsOf } from '../state/queries.ts';
import type { ClusterConfig, Metadata } from '../state/types.ts';

/**
 * Why a segment is closed: it is full or old, a better ensemble is possible, or its node drains.
 */
export type RollReason = Parameters<Metrics['rolled']>[0];

/** The largest segments of a topic: as its settings say, else as the cluster's config does. */
export function segmentLimits(
  metadata: Metadata,
  topic: string,
): Pick<ClusterConfig, 'maxSegmentEntries' | 'maxSegmentBytes'> {
  const { maxSegmentEntries, maxSegmentBytes } = metadata.config;
  const settings = settingsOf(metadata, topic);
  return {
    maxSegmentEntries: Number(settings['segment.entries'] ?? maxSegmentEntries),
    maxSegmentBytes: settings.segmentBytes ?? maxSegmentBytes,
  };
}

/**
 * Why a segment should be closed now; null if it is not full.
 * @param hasRoom - Whether the metadata has room for a successor. Without it, a close is refused,
 *   and a leader that has frozen itself for the close never continues; only a recovery does.
 */
export function whyFull(
  { entries, sizeBytes }: { readonly entries: number; readonly sizeBytes: number },
  {
    maxSegmentEntries,
    maxSegmentBytes,
  }: Pick<ClusterConfig, 'maxSegmentEntries' | 'maxSegmentBytes'>,
  hasRoom: boolean,
): RollReason | null {
  if (entries >= SEGMENT_ENTRIES_MAX) return 'entries';
  if (!hasRoom) return null;
  if (entries >= maxSegmentEntries) return 'entries';
  return sizeBytes >= maxSegmentBytes ? 'bytes' : null;
}

/**
 * At what age a segment with records is closed. Only sealed segments are deleted: so no segment
 * gets older than the topic keeps its records, whatever else is set, and even if nobody writes to
 * it.
 */
export function segmentAgeMaxMs(
  { segmentMs, retentionMs = Infinity }: TopicSettings,
  { maxSegmentAgeMs }: Pick<ClusterConfig, 'maxSegmentAgeMs'>,
): number {
  return Math.min(segmentMs ?? maxSegmentAgeMs, retentionMs);
}
