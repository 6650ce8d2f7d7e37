/** What the mode of a queue means for the rest of the metadata (ADR 0700). */
import { QUEUE_MODES, type QueueMode } from '../../base/configs/groupConfigs.ts';
import { maxTopicWaitingJobsAt, maxWaitingJobsAt } from './limits.ts';
import type { Metadata } from './types.ts';

export const MODE_CONFIG = 'share.delivery.mode';

export function queueModeOf({ groupConfigs }: Metadata, group: string): QueueMode {
  const entry = groupConfigs.get(group)?.entries.find(({ name }) => name === MODE_CONFIG);
  return parseMode(entry?.value);
}

export function parseMode(text: string | null | undefined): QueueMode {
  return QUEUE_MODES.find((mode) => mode === text) ?? 'plain';
}

/** Why a topic takes no more jobs with a time, or null. The total spares topics without any. */
export function whyNoMoreJobs(metadata: Metadata, topic: string): string | null {
  const { waitingCount, waitingCounts } = metadata.shares;
  const count = waitingCount === 0 ? undefined : waitingCounts.get(topic);
  if (count === undefined) return null;
  const max = maxTopicWaitingJobsAt(metadata);
  const clusterMax = maxWaitingJobsAt(metadata);
  if (count >= max)
    return `${count} jobs are waiting in its scheduled queues, and the limit is ${max}`;
  if (waitingCount < clusterMax) return null;
  return `${waitingCount} jobs are waiting in all scheduled queues, and the limit is ${clusterMax}`;
}
