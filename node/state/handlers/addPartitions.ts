/** AddPartitions: more partitions for a topic, each with its first segment open. */
import { quoted } from '../../../base/text/quoting.ts';
import { offset } from '../../../base/units.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { maxTopicPartitionsAt } from '../limits.ts';
import type { MutableMetadata, MutablePartition } from '../mutableMetadata.ts';
import { findKeyedQueue } from '../queueHolds.ts';
import { queueModeOf } from '../queueModes.ts';
import type { TopicRecord } from '../types.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { checkCapacity, checkPlans } from './createTopic.ts';
import { findTopic } from './findTopic.ts';
import { openSegment } from './openPlan.ts';
import { isMirrored } from '../../../base/cluster/mirrors.ts';
import { NEW_PARTITION_MIRROR } from '../mirrors/fields.ts';

/** Adds as many partitions as there are plans. */
export function addPartitions(
  state: MutableMetadata,
  command: CommandOf<'AddPartitions'>,
): ApplyResult {
  const { plans, nowMs } = command;
  const found = findTopic(state, command.topic);
  if ('ok' in found) return found;
  const { partitions: before, replication } = found;
  const refusal =
    checkCount(state, before.length, command) ??
    checkQueues(state, found) ??
    checkPlans(state, { plans, replication });
  if (refusal !== null) return refusal;
  const added = plans.map((): MutablePartition => ({ logStartOffset: offset(0), segments: [] }));
  if (isMirrored(found.mirror)) for (const each of added) each.mirror = NEW_PARTITION_MIRROR;
  const topic = { ...found, partitions: [...before, ...added] };
  state.putTopic(topic);
  for (const [at, plan] of plans.entries()) {
    const partition = before.length + at;
    openSegment(state, { topic, partition, baseOffset: offset(0), nowMs }, plan);
  }
  return done();
}

/** More partitions would move keys away from their waiting jobs. A mirror follows its source. */
function checkQueues(state: MutableMetadata, { name, mirror }: TopicRecord): Refusal | null {
  const group = isMirrored(mirror) ? undefined : findKeyedQueue(state, name);
  if (group === undefined) return null;
  return refuse(
    'INVALID_CONFIG',
    `Cannot add partitions to topic ${name}: queue ${quoted(group)} is ${queueModeOf(state, group)}, and needs each key to stay in its partition`,
  );
}

function checkCount(
  state: MutableMetadata,
  count: number,
  { topic: { name }, partitionCount, plans }: CommandOf<'AddPartitions'>,
): Refusal | null {
  if (count !== partitionCount) {
    const message = `Cannot add partitions to topic ${name}: it has ${count}, not ${partitionCount}`;
    return refuse('CONFLICT', message);
  }
  if (plans.length === 0 || count + plans.length > maxTopicPartitionsAt(state)) {
    const wanted = `${count + plans.length}, and a topic has up to ${maxTopicPartitionsAt(state)}`;
    return refuse(
      'LIMIT_REACHED',
      `Cannot add partitions to topic ${name}: it would have ${wanted}`,
    );
  }
  return checkCapacity(state, plans.length, 'add partitions');
}
