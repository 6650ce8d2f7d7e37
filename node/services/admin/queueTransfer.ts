/** Both ends of a queue's move to another cluster. */
import { supports } from '../../../base/cluster/features.ts';
import { WalrusError } from '../../../base/errors.ts';
import { KIB } from '../../../base/units.ts';
import type {
  ExportQueueRequest,
  ExportQueueResponse,
  ImportQueueRequest,
} from '../../../protocol/client/mirrors.ts';
import { FORGET_WORKER_CONFIGS } from '../../coordinators/shares/workerConfigs.ts';
import type { CommandOf } from '../../state/commands.ts';
import { upgradedSchedule } from '../../state/handlers/queueUpgrade.ts';
import { decodePart, encodePart, hasHistory, partsOf } from '../../state/mirrors/queueParts.ts';
import { queueModeOf } from '../../state/queueModes.ts';
import type { Metadata } from '../../state/types.ts';

/** A page ends after the part that exceeds this. */
const PAGE_BYTES_MAX = 256 * KIB;
const NOTE_LENGTH_MAX = 256;
/**
 * The values that workers have set travel with the parts, so that an operator's changes still
 * survive their restarts. The configs themselves go through the usual request, with its checks.
 */
const NOTE_NAMES = new Set(FORGET_WORKER_CONFIGS.map(({ name }) => name));

export function exportedQueue(
  metadata: Metadata,
  { group, topic, skip }: ExportQueueRequest,
): ExportQueueResponse {
  const { shares, groupConfigs } = metadata;
  // Only a cluster at level 11 imports, and it has no later step that would convert the queue.
  const isFormer =
    !supports(metadata, 'timedReplacement') && queueModeOf(metadata, group) === 'scheduled';
  const own = shares
    .ofGroup(group)
    .filter((each) => each.topic === topic)
    .map((each) => (isFormer ? upgradedSchedule(metadata, each) : each));
  const configs = groupConfigs.get(group)?.entries.filter(({ name }) => NOTE_NAMES.has(name)) ?? [];
  const all = own
    .sort((a, b) => a.partition - b.partition)
    .filter((share, at) => at === 0 || hasHistory(share))
    .flatMap(partsOf)
    .map((part, at) => (at === 0 ? { ...part, slice: { ...part.slice, configs } } : part));
  const parts: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const part of all.slice(skip)) {
    if (sizeBytes >= PAGE_BYTES_MAX) break;
    const bytes = encodePart(part);
    parts.push(bytes);
    sizeBytes += bytes.length;
  }
  const changedAt = own.reduce((last, each) => Math.max(last, each.changedAt), 0);
  return { changedAt, total: all.length, parts };
}

/** @throws {WalrusError} MALFORMED, also if the part has more than its request was allowed. */
export function importCommandOf(request: ImportQueueRequest): CommandOf<'ImportQueue'> {
  const part = decodePart(request.part);
  const { group, configs } = part.slice;
  const hasOnlyNotes = configs.every(
    ({ name, value }) => NOTE_NAMES.has(name) && value.length <= NOTE_LENGTH_MAX,
  );
  if (group !== request.group || !hasOnlyNotes)
    throw new WalrusError('MALFORMED', 'The part is not from an export of this queue');
  return { type: 'ImportQueue', topic: { name: request.topic, topicId: request.topicId }, part };
}
