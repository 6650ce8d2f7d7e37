/** OffsetCommit and OffsetFetch. All protocols share a group's committed offsets. */
import { assertDefined } from '../../../base/assert.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { offsetCommit as commitApi } from '../../../protocol/kafka/messages/offsetCommit.ts';
import type { offsetFetch as fetchApi } from '../../../protocol/kafka/messages/offsetFetch.ts';
import type { OffsetFailure } from '../../services/memberService.ts';
import type { OffsetToCommit } from '../../state/commands.ts';
import type { KafkaCall } from './call.ts';
import { groupFailureOf, numberOf, inGroup, withCodes } from './groupCall.ts';

export async function offsetCommit(
  request: RequestOf<typeof commitApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof commitApi>> {
  const { groupId, topics, memberId, groupInstanceId: instanceId } = request;
  const claim = { memberId, instanceId, generation: request.generationIdOrMemberEpoch };
  const offsets = offsetsIn(topics);
  const outcome = await inGroup(call, groupId, () =>
    call.services.members.classic(call.principal, groupId).commit(claim, offsets),
  );
  const codes =
    'errorCode' in outcome
      ? offsets.map(() => outcome.errorCode)
      : outcome.map((failure) => codeOf(failure, call));
  return { topics: withCodes(topics, codes) };
}

/** The offsets of a commit, in order. */
export function offsetsIn(
  topics: readonly Pick<RequestOf<typeof commitApi>['topics'][number], 'name' | 'partitions'>[],
): (OffsetToCommit & { readonly offset: number })[] {
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((each) => ({
      topic,
      partition: each.partitionIndex,
      offset: each.committedOffset,
      leaderEpoch: each.committedLeaderEpoch,
      text: each.committedMetadata ?? '',
    })),
  );
}

/** The error code for one offset of a commit. */
export function codeOf(failure: OffsetFailure, call: KafkaCall): number {
  if (failure === 'OFFSET_INVALID') return KAFKA_ERROR.OFFSET_OUT_OF_RANGE;
  if (failure === 'METADATA_TOO_LARGE') return KAFKA_ERROR.OFFSET_METADATA_TOO_LARGE;
  if (!isWalrusError(failure)) return numberOf(failure);
  if (failure.code === 'TOO_LARGE') return KAFKA_ERROR.INVALID_COMMIT_OFFSET_SIZE;
  return groupFailureOf(call, failure);
}

type Fetch = RequestOf<typeof fetchApi>;
type FetchedGroup = NonNullable<ResponseOf<typeof fetchApi>['groups']>[number];
type WantedTopics = readonly {
  readonly name: string;
  readonly partitionIndexes: readonly number[];
}[];

const NO_OFFSET = -1;
/** From this version on, a request may be about several groups. */
const FIRST_WITH_GROUPS = 8;

/** Any node has the committed offsets. */
export async function offsetFetch(
  { groupId, topics, groups, requireStable }: Fetch,
  call: KafkaCall,
): Promise<ResponseOf<typeof fetchApi>> {
  if (call.version < FIRST_WITH_GROUPS)
    return await fetchGroup({ groupId, topics, requireStable }, call);
  const answers = groups.map((group) => fetchGroup({ ...group, requireStable }, call));
  return { groups: await Promise.all(answers) };
}

interface WantedGroup {
  readonly groupId: string;
  readonly topics: WantedTopics | null;
  /** Only members of consumer groups (KIP-848) name themselves. */
  readonly memberId?: string | null;
  readonly memberEpoch?: number;
  /** An offset that a transaction is about to replace will not do (T5). */
  readonly requireStable: boolean;
}

async function fetchGroup(request: WantedGroup, call: KafkaCall): Promise<FetchedGroup> {
  const { groupId, topics: wanted } = request;
  const topics = await inGroup(call, groupId, () => offsetsOf(request, call));
  return 'errorCode' in topics
    ? failedGroup(groupId, wanted, topics.errorCode)
    : { groupId, topics };
}

/** Version 1 has an error code only for each partition. */
function failedGroup(
  groupId: string,
  wanted: WantedTopics | null,
  errorCode: number,
): FetchedGroup {
  const topics = (wanted ?? []).map((each) =>
    failedTopic(each.name, each.partitionIndexes, errorCode),
  );
  return { groupId, topics, errorCode };
}

async function offsetsOf(
  { groupId: group, topics: wanted, requireStable, memberId, memberEpoch = -1 }: WantedGroup,
  call: KafkaCall,
) {
  const view = call.services.groups.view(call.principal, group);
  if (memberEpoch >= 0) {
    const claim = { memberId: memberId ?? '', instanceId: null, generation: memberEpoch };
    const problem = await view.checkReader(claim);
    if (problem !== null) return { errorCode: numberOf(problem) };
  }
  const { committed, staged } = await view.offsets(wanted?.map(({ name }) => name) ?? null);
  const unstable = new Set(
    requireStable ? staged.map(({ topic, partition }) => `${topic}/${partition}`) : [],
  );
  const topics = wanted ?? [...committed.keys()].map((name) => ({ name, partitionIndexes: null }));
  return topics.map(({ name, partitionIndexes }) => {
    const offsets = assertDefined(committed.get(name), 'Each topic has a result');
    if (isWalrusError(offsets)) {
      // Clients take an error of one partition as final.
      if (offsets.retriable) throw offsets;
      return failedTopic(name, partitionIndexes ?? [], groupFailureOf(call, offsets));
    }
    const partitions = (partitionIndexes ?? [...offsets.keys()]).map((partitionIndex) => {
      if (unstable.has(`${name}/${partitionIndex}`)) {
        return {
          partitionIndex,
          committedOffset: NO_OFFSET,
          errorCode: KAFKA_ERROR.UNSTABLE_OFFSET_COMMIT,
        };
      }
      const found = offsets.get(partitionIndex);
      return {
        partitionIndex,
        committedOffset: found?.rawOffset ?? NO_OFFSET,
        committedLeaderEpoch: found?.leaderEpoch ?? -1,
        metadata: found?.text ?? '',
      };
    });
    return { name, partitions };
  });
}

function failedTopic(name: string, partitionIndexes: readonly number[], errorCode: number) {
  const failure = { committedOffset: NO_OFFSET, errorCode };
  return {
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...failure })),
  };
}
