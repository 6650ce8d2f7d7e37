/**
 * SetReplication: another replication factor for a topic. Unsealed segments keep their ensemble and
 * quorum, and are rolled. Sealed ones gain or lose replicas afterwards (S7).
 */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { IndexedMetadata, MutableMetadata } from '../mutableMetadata.ts';
import { defaultReplication, segmentAt, stagedSegments } from '../queries.ts';
import { DEFAULT_FACTOR, FACTOR_MAX, replicationFor } from '../replicationFactor.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { findTopic } from './findTopic.ts';

export function setReplication(
  state: MutableMetadata,
  command: CommandOf<'SetReplication'>,
): ApplyResult {
  const { factor, isAutomatic } = command;
  const topic = findTopic(state, command.topic);
  if ('ok' in topic) return topic;
  const refusal = checkFactor(state, topic.name, factor);
  if (refusal !== null) return refusal;
  const replication =
    factor === DEFAULT_FACTOR ? defaultReplication(state) : replicationFor(factor);
  const change = replication.replicas - topic.replication.replicas;
  if (isAutomatic && (topic.requestedFactor !== DEFAULT_FACTOR || change <= 0)) return done();
  state.putTopic({ ...topic, replication, requestedFactor: factor });
  if (change === 0) return done();
  const listed = topic.partitions.flatMap(({ segments }) =>
    segments.map((_, at) => segmentAt(state, segments, at)),
  );
  const staged = stagedSegments(state).filter(({ topicId }) => topicId === topic.topicId);
  for (const segment of [...listed, ...staged]) {
    state.putSegment({
      ...segment,
      isUnderReplicated: segment.ensemble.length < replication.replicas,
    });
  }
  return done();
}

/** Why a topic cannot have a factor, or null. */
export function checkFactor(state: IndexedMetadata, topic: string, factor: number): Refusal | null {
  if (factor === DEFAULT_FACTOR) return null;
  const { replicas } = replicationFor(factor);
  const count = state.nodes.size - state.leavingNodes.size;
  if (factor <= FACTOR_MAX && replicas <= count) return null;
  const why =
    factor > FACTOR_MAX
      ? `it must be 1 to ${FACTOR_MAX}`
      : `it needs ${replicas} nodes, and the cluster has ${count}`;
  return refuse(
    'INVALID_REPLICATION',
    `Cannot give topic ${topic} replication factor ${factor}: ${why}`,
  );
}
