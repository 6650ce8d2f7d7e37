/**
 * Kafka's requests about replicas and leaders. Walrus places both automatically, segment by
 * segment, so these report what it does. A reassignment can only change the number of replicas.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { alterPartitionReassignments as alterApi } from '../../../protocol/kafka/messages/alterPartitionReassignments.ts';
import type { electLeaders as electApi } from '../../../protocol/kafka/messages/electLeaders.ts';
import type { listPartitionReassignments as listApi } from '../../../protocol/kafka/messages/listPartitionReassignments.ts';
import type { PartitionPlacement } from '../../services/admin/placements.ts';
import type { KafkaCall } from './call.ts';
import { failureOf, orFailure } from './call.ts';
import { checkAssignments, invalidAssignment } from './replicaAssignments.ts';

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
    const view = call.services.cluster.view(call.principal);
    const wanted = topics?.map(({ name, partitionIndexes }) => ({
      topic: name,
      partitions: partitionIndexes,
    }));
    const moving = view.placements(wanted ?? null).flatMap(({ move, ...name }) => {
      if (move === undefined) return [];
      return {
        topic: name.topic,
        partitionIndex: name.partition,
        replicas: [...move.replicas, ...move.adding],
        addingReplicas: move.adding,
        removingReplicas: move.removing,
      };
    });
    const byTopic = Map.groupBy(moving, ({ topic }) => topic);
    return { topics: [...byTopic].map(([name, partitions]) => ({ name, partitions })) };
  });
}

/** AlterPartitionReassignments. */
export async function alterPartitionReassignments(
  { topics, allowReplicationFactorChange }: RequestOf<typeof alterApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof alterApi>> {
  return await orFailure(call, async () => {
    const selection = topics.map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.map(({ partitionIndex }) => partitionIndex),
    }));
    const editor = call.services.cluster.editor(call.principal);
    const found = await editor.placements(selection);
    const byName = new Map(found.map((each) => [`${each.topic}/${each.partition}`, each]));
    const responses = [];
    for (const { name, partitions } of topics) {
      const wanted = partitions.map(({ partitionIndex, replicas }) => ({
        partitionIndex,
        replicas,
        placement: byName.get(`${name}/${partitionIndex}`),
      }));
      const outcomes = await reassignTopic(wanted, allowReplicationFactorChange, call, (factor) =>
        editor.setReplicationFactor(name, factor),
      );
      responses.push({ name, partitions: outcomes });
    }
    return { allowReplicationFactorChange, responses };
  });
}

interface Wanted {
  readonly partitionIndex: number;
  readonly replicas: readonly number[] | null;
  readonly placement: PartitionPlacement | undefined;
}

/** The valid changes of the factor have one outcome. Every other partition has its own. */
async function reassignTopic(
  wanted: readonly Wanted[],
  mayChangeFactor: boolean,
  call: KafkaCall,
  setFactor: (factor: number) => Promise<unknown>,
): Promise<(Outcome & Pick<Wanted, 'partitionIndex'>)[]> {
  const own = wanted.map((each) => decideAlone(each, mayChangeFactor, call));
  const changes = wanted.filter((_, at) => own[at] === null);
  const shared = await orFailure(call, async () => {
    if (changes.length > 0) await setFactor(newFactor(changes, call));
    return { errorCode: K.NONE };
  });
  return wanted.map(({ partitionIndex }, at) => ({ partitionIndex, ...(own[at] ?? shared) }));
}

/** @returns null for a valid change of the factor. */
function decideAlone(
  { replicas, placement }: Wanted,
  mayChangeFactor: boolean,
  call: KafkaCall,
): Outcome | null {
  if (
    replicas === null ||
    placement?.replicas === undefined ||
    replicas.length === placement.factor
  )
    return reassign(placement, replicas);
  if (!mayChangeFactor) {
    return {
      errorCode: K.INVALID_REPLICATION_FACTOR,
      errorMessage: 'The request does not allow another replication factor',
    };
  }
  try {
    checkAssignments(call.services.node.metadata, [{ brokerIds: replicas }], replicas.length);
    return null;
  } catch (error) {
    return failureOf(call, error);
  }
}

/**
 * A topic has one factor. Some partitions may raise it, but only all together may lower it.
 * @throws {WalrusError} INVALID_REPLICATION
 */
function newFactor(wanted: readonly Wanted[], { services }: KafkaCall): number {
  const factor = wanted[0]?.replicas?.length ?? 0;
  const named = new Set(wanted.map(({ placement }) => placement));
  const first = assertDefined(wanted[0]?.placement, 'Only a known partition changes the factor');
  checkAssignments(
    services.node.metadata,
    wanted.map(({ replicas }) => ({ brokerIds: replicas ?? [] })),
    factor,
  );
  if (factor > first.factor || named.size === first.partitionCount) return factor;
  throw invalidAssignment('to lower the replication factor, name all partitions of the topic');
}

/** @param replicas - null cancels a reassignment. */
function reassign(
  placement: PartitionPlacement | undefined,
  replicas: readonly number[] | null,
): Outcome {
  const { replicas: ensemble, move } = placement ?? {};
  if (ensemble === undefined) return { errorCode: K.UNKNOWN_TOPIC_OR_PARTITION };
  if (replicas === null && move === undefined) return { errorCode: K.NO_REASSIGNMENT_IN_PROGRESS };
  // A tool that raises the factor in batches finds that the first one has done it.
  const isUnderWay = replicas !== null && move?.removing.length === 0;
  if (
    isUnderWay ||
    (replicas !== null &&
      new Set(replicas).size === replicas.length &&
      replicas.every((id) => ensemble.some((each) => each === id)))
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
    const results = (await editor.placements(topicPartitions))
      .map((name) => ({
        topic: name.topic,
        partitionId: name.partition,
        ...elect(name, electionType),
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

function elect({ replicas, hasLiveLeader }: PartitionPlacement, type: number): Outcome {
  if (replicas === undefined) return { errorCode: K.UNKNOWN_TOPIC_OR_PARTITION };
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
