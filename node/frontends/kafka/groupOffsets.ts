/** OffsetCommit and OffsetFetch: where a group goes on to read. All protocols share these. */
import { isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { offsetCommit as commitApi } from '../../../protocol/kafka/messages/offsetCommit.ts';
import type { offsetFetch as fetchApi } from '../../../protocol/kafka/messages/offsetFetch.ts';
import type { CommittedOffset } from '../../state/commands.ts';
import { maxOffsetMetadataAt } from '../../state/limits.ts';
import type { KafkaCall } from './call.ts';
import { groupFailureOf, numberOf, refusalOf } from './groupCall.ts';

type Commit = RequestOf<typeof commitApi>;
type Asked = Commit['topics'][number]['partitions'][number];

interface Wanted {
  readonly asked: Asked;
  readonly position: CommittedOffset;
}

export async function offsetCommit(
  request: Commit,
  call: KafkaCall,
): Promise<ResponseOf<typeof commitApi>> {
  const { groupId, topics } = request;
  const refusal = refusalOf(call, groupId, 'Read');
  const problems = new Map<Asked, number>();
  const wanted: Wanted[] = [];
  const check = async (each: Wanted): Promise<void> => {
    const problem = await positionProblem(each, groupId, call);
    if (problem === KAFKA_ERROR.NONE) wanted.push(each);
    else problems.set(each.asked, problem);
  };
  if (refusal === KAFKA_ERROR.NONE) {
    await Promise.all(topics.flatMap((topic) => wantedOf(topic).map(check)));
  }
  // As in Kafka, an error about the member takes precedence over one about a value.
  const { featureLevel } = call.services.router.metadata;
  const valid = wanted.filter(
    ({ asked }) => valueProblem(asked, featureLevel) === KAFKA_ERROR.NONE,
  );
  const outcome = wanted.length === 0 ? refusal : await commit(request, valid, call);
  return {
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((asked) => ({
        partitionIndex: asked.partitionIndex,
        errorCode:
          problems.get(asked) ??
          (outcome === KAFKA_ERROR.NONE ? valueProblem(asked, featureLevel) : outcome),
      })),
    })),
  };
}

function wantedOf({ name: topic, partitions }: Commit['topics'][number]): readonly Wanted[] {
  return partitions.map((asked) => ({
    asked,
    position: {
      topic,
      partition: asked.partitionIndex,
      offset: asked.committedOffset,
      leaderEpoch: asked.committedLeaderEpoch,
      text: asked.committedMetadata ?? '',
    },
  }));
}

async function positionProblem(
  { asked, position }: Wanted,
  group: string,
  call: KafkaCall,
): Promise<number> {
  const { topic, partition } = position;
  const named = { topic, partition, offset: asked.committedOffset as Offset };
  const request = { group, positions: [named] };
  const refusal = call.guard.refusal({ name: 'CommitPositions', request });
  if (refusal !== null) return groupFailureOf(call, refusal);
  try {
    await call.services.router.findPartition(named);
    return KAFKA_ERROR.NONE;
  } catch (error) {
    return groupFailureOf(call, error);
  }
}

function valueProblem({ committedOffset, committedMetadata }: Asked, featureLevel: number): number {
  if (!Number.isSafeInteger(committedOffset)) return KAFKA_ERROR.OFFSET_OUT_OF_RANGE;
  const isTooLarge = (committedMetadata?.length ?? 0) > maxOffsetMetadataAt(featureLevel);
  return isTooLarge ? KAFKA_ERROR.OFFSET_METADATA_TOO_LARGE : KAFKA_ERROR.NONE;
}

async function commit(
  { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: generation }: Commit,
  wanted: readonly Wanted[],
  call: KafkaCall,
): Promise<number> {
  const claim = { memberId, instanceId: groupInstanceId, generation };
  const positions = wanted.map(({ position }) => position);
  try {
    return numberOf(await call.services.coordinator.commit(groupId, claim, positions));
  } catch (error) {
    if (isWalrusError(error, 'TOO_LARGE')) return KAFKA_ERROR.INVALID_COMMIT_OFFSET_SIZE;
    return groupFailureOf(call, error);
  }
}

type Fetch = RequestOf<typeof fetchApi>;
type FetchedGroup = NonNullable<ResponseOf<typeof fetchApi>['groups']>[number];
type WantedTopics = readonly {
  readonly name: string;
  readonly partitionIndexes: readonly number[];
}[];

const NO_POSITION = -1;
/** From this version on, a request may be about several groups. */
const FIRST_WITH_GROUPS = 8;

/** Any node knows the positions. */
export async function offsetFetch(
  { groupId, topics, groups }: Fetch,
  call: KafkaCall,
): Promise<ResponseOf<typeof fetchApi>> {
  if (call.version < FIRST_WITH_GROUPS) return await fetchGroup(groupId, topics, call);
  const answers = groups.map((group) => fetchGroup(group.groupId, group.topics, call));
  return { groups: await Promise.all(answers) };
}

async function fetchGroup(
  groupId: string,
  wanted: WantedTopics | null,
  call: KafkaCall,
): Promise<FetchedGroup> {
  const refusal = refusalOf(call, groupId, 'Describe');
  if (refusal !== KAFKA_ERROR.NONE) return failedGroup(groupId, wanted, refusal);
  try {
    return { groupId, topics: await positionsOf(groupId, wanted, call) };
  } catch (error) {
    return failedGroup(groupId, wanted, groupFailureOf(call, error));
  }
}

/** Version 1 has room for the number beside each partition only. */
function failedGroup(
  groupId: string,
  wanted: WantedTopics | null,
  errorCode: number,
): FetchedGroup {
  const topics = (wanted ?? []).map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({
      ...{ partitionIndex, committedOffset: NO_POSITION, errorCode },
    })),
  }));
  return { groupId, topics, errorCode };
}

async function positionsOf(group: string, wanted: WantedTopics | null, { services }: KafkaCall) {
  await services.router.barrier();
  const committed = services.router.metadata.groups.get(group);
  const topics =
    wanted ??
    [...(committed ?? [])].map(([name, all]) => ({ name, partitionIndexes: [...all.keys()] }));
  return topics.map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => {
      const found = committed?.get(name)?.get(partitionIndex);
      return {
        partitionIndex,
        committedOffset: found?.rawOffset ?? NO_POSITION,
        committedLeaderEpoch: found?.leaderEpoch ?? -1,
        metadata: found?.text ?? '',
      };
    }),
  }));
}
