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
import { selectPartitions } from '../../services/partitionSelection.ts';
import type { KafkaCall } from './call.ts';
import { failureOf, orFailure } from './call.ts';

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
  return await orFailure(call, () => {
    const { metadata } = call.services.cluster.view(call.principal).local();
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
  return await orFailure(call, async () => {
    const metadata = await call.services.cluster.editor(call.principal).current();
    const responses = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, replicas }) => ({
        partitionIndex,
        ...reassign(metadata, { topic: name, partition: partitionIndex }, replicas),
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
  const failed = (errorCode: number): ResponseOf<typeof electApi> => ({
    errorCode,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode })),
    })),
  });
  try {
    const editor = call.services.cluster.editor(call.principal);
    if (![PREFERRED_ELECTION, UNCLEAN_ELECTION].includes(electionType))
      return failed(K.INVALID_REQUEST);
    const results = selectPartitions(await editor.current(), topicPartitions)
      .map((name) => ({
        topic: name.topic,
        partitionId: name.partition,
        ...elect(editor.hasLiveLeader(name), electionType),
      }))
      .filter(({ errorCode }) => topicPartitions !== null || errorCode !== K.ELECTION_NOT_NEEDED);
    const byTopic = [...Map.groupBy(results, ({ topic }) => topic)];
    return {
      replicaElectionResults: byTopic.map(([topic, partitionResult]) => ({
        topic,
        partitionResult,
      })),
    };
  } catch (error) {
    return failed(failureOf(call, error).errorCode);
  }
}

function elect(hasLiveLeader: boolean | undefined, type: number): Outcome {
  if (hasLiveLeader === undefined) return { errorCode: K.UNKNOWN_TOPIC_OR_PARTITION };
  if (hasLiveLeader) return { errorCode: K.ELECTION_NOT_NEEDED };
  return {
    errorCode:
      type === UNCLEAN_ELECTION
        ? K.ELIGIBLE_LEADERS_NOT_AVAILABLE
        : K.PREFERRED_LEADER_NOT_AVAILABLE,
    errorMessage:
      'Walrus elects a leader automatically once enough replicas are up: see `walrus doctor`',
  };
}
