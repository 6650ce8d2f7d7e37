/**
 * Kafka's requests about replicas and leaders. Walrus places both automatically, segment by
 * segment, so these report what it does and accept only what is already so.
 */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { alterPartitionReassignments as alterApi } from '../../../protocol/kafka/messages/alterPartitionReassignments.ts';
import type { electLeaders as electApi } from '../../../protocol/kafka/messages/electLeaders.ts';
import type { listPartitionReassignments as listApi } from '../../../protocol/kafka/messages/listPartitionReassignments.ts';
import { partitionRecord, unsealedSegment } from '../../state/queries.ts';
import type { CopyMove, Metadata } from '../../state/types.ts';
import type { PartitionName } from '../../log/router.ts';
import { selectPartitions } from './partitionSelection.ts';
import type { KafkaCall } from './call.ts';
import { onCluster } from './clusterCall.ts';

const K = KAFKA_ERROR;
const PREFERRED_ELECTION = 0;
const UNCLEAN_ELECTION = 1;

interface Outcome {
  readonly errorCode: number;
  readonly errorMessage?: string;
}

/**
 * ListPartitionReassignments: for each partition, the oldest segment with a replica on the move.
 */
export async function listPartitionReassignments(
  { topics }: RequestOf<typeof listApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof listApi>> {
  return await onCluster(call, 'Describe', () => {
    const { metadata } = call.services.router;
    const wanted = topics?.map(({ name, partitionIndexes }) => ({
      topic: name,
      partitions: partitionIndexes,
    }));
    const moving = selectPartitions(metadata, wanted ?? null).flatMap((name) => {
      const move = moveOf(metadata, name);
      if (move === undefined) return [];
      const { ensemble = [] } = metadata.segments.get(move.segmentId) ?? {};
      return {
        topic: name.topic,
        partitionIndex: name.partition,
        replicas: [...ensemble, move.to].map(({ nodeId }) => nodeId),
        addingReplicas: [move.to.nodeId],
        removingReplicas: [move.from.nodeId],
      };
    });
    const byTopic = Map.groupBy(moving, ({ topic }) => topic);
    return { topics: [...byTopic].map(([name, partitions]) => ({ name, partitions })) };
  });
}

function moveOf(metadata: Metadata, { topic, partition }: PartitionName): CopyMove | undefined {
  const id = partitionRecord(metadata, topic, partition)?.segments.find((each) =>
    metadata.moves.has(each),
  );
  return id === undefined ? undefined : metadata.moves.get(id);
}

/** AlterPartitionReassignments. */
export async function alterPartitionReassignments(
  { topics, allowReplicationFactorChange }: RequestOf<typeof alterApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof alterApi>> {
  const { router } = call.services;
  return await onCluster(call, 'Alter', async () => {
    await router.barrier();
    const responses = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, replicas }) => ({
        partitionIndex,
        ...reassign(router.metadata, { topic: name, partition: partitionIndex }, replicas),
      })),
    }));
    return { allowReplicationFactorChange, responses };
  });
}

/** @param replicas - null cancels a reassignment. */
function reassign(
  metadata: Metadata,
  name: PartitionName,
  replicas: readonly number[] | null,
): Outcome {
  const ensemble = unsealedSegment(metadata, name.topic, name.partition)?.ensemble;
  if (ensemble === undefined) return { errorCode: K.UNKNOWN_TOPIC_OR_PARTITION };
  if (replicas === null && moveOf(metadata, name) === undefined)
    return { errorCode: K.NO_REASSIGNMENT_IN_PROGRESS };
  if (
    replicas?.length === ensemble.length &&
    ensemble.every(({ nodeId }) => replicas.includes(nodeId))
  ) {
    return { errorCode: K.NONE };
  }
  return {
    errorCode: K.INVALID_REPLICA_ASSIGNMENT,
    errorMessage:
      'Manual reassignment does not apply: Walrus places and balances replicas automatically',
  };
}

/** ElectLeaders. For all partitions, it leaves out those that need no election, as Kafka does. */
export async function electLeaders(
  { electionType, topicPartitions }: RequestOf<typeof electApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof electApi>> {
  const { router } = call.services;
  const { errorCode } = await onCluster(call, 'Alter', async () => {
    await router.barrier();
    const isKnown = electionType === PREFERRED_ELECTION || electionType === UNCLEAN_ELECTION;
    return { errorCode: isKnown ? K.NONE : K.INVALID_REQUEST };
  });
  const hasFailed = errorCode !== K.NONE;
  const results = selectPartitions(router.metadata, topicPartitions ?? (hasFailed ? [] : null))
    .map((name) => ({
      topic: name.topic,
      partitionId: name.partition,
      ...(hasFailed ? { errorCode } : elect(name, electionType, call)),
    }))
    .filter((result) => topicPartitions !== null || result.errorCode !== K.ELECTION_NOT_NEEDED);
  const byTopic = [...Map.groupBy(results, ({ topic }) => topic)];
  return {
    errorCode,
    replicaElectionResults: byTopic.map(([topic, partitionResult]) => ({ topic, partitionResult })),
  };
}

function elect(name: PartitionName, type: number, { services }: KafkaCall): Outcome {
  const leadership = services.router.leadership(name);
  if (leadership === undefined) return { errorCode: K.UNKNOWN_TOPIC_OR_PARTITION };
  const isAlive = services.context.parts.session.aliveNodeIds.has(leadership.segment.leader.nodeId);
  if (leadership.type !== 'Nobody' && isAlive) return { errorCode: K.ELECTION_NOT_NEEDED };
  return {
    errorCode:
      type === UNCLEAN_ELECTION
        ? K.ELIGIBLE_LEADERS_NOT_AVAILABLE
        : K.PREFERRED_LEADER_NOT_AVAILABLE,
    errorMessage:
      'Walrus elects a leader automatically once enough replicas are up: see `walrus doctor`',
  };
}
