/** CreatePartitions and DeleteRecords. */
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import { TOPIC_PARTITIONS_MAX } from '../../../base/cluster/limits.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import type { createPartitions as createApi } from '../../../protocol/kafka/messages/createPartitions.ts';
import type { deleteRecords as deleteApi } from '../../../protocol/kafka/messages/deleteRecords.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';
import { eachOnce } from './eachOnce.ts';
import { checkAssignments, invalidAssignment } from './replicaAssignments.ts';

type CreateRequest = RequestOf<typeof createApi>;
type Created = NonNullable<ResponseOf<typeof createApi>['results']>[number];
type DeleteRequest = RequestOf<typeof deleteApi>;
type Topic = NonNullable<ResponseOf<typeof deleteApi>['topics']>[number];
type Deleted = NonNullable<Topic['partitions']>[number];

/** Everything that is committed now. */
const TO_THE_END = -1;

export async function createPartitions(
  { topics, validateOnly }: CreateRequest,
  call: KafkaCall,
): Promise<ResponseOf<typeof createApi>> {
  const { services, principal } = call;
  const results = await eachOnce(topics, call, {
    keyOf: ({ name }) => name,
    async serve({ name, count, assignments }): Promise<Created> {
      const editor = services.topics.partitionEditor(principal, name);
      const { partitions, replication } = assertDefined(await editor.current(), 'It is a topic');
      checkPartitions(name, count, partitions.length);
      if (assignments !== null && assignments.length !== count - partitions.length) {
        throw invalidAssignment('it must have one entry for each new partition');
      }
      checkAssignments(services.node.metadata, assignments ?? [], replication.replicas);
      await editor.alter({ partitions: count }, { isOnlyChecked: validateOnly });
      return { name };
    },
    failed: ({ name }, failure) => ({ name, ...failure }),
  });
  return { results };
}

/**
 * Checks how many partitions a topic is to have.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function checkPartitions(topic: string, wanted: number, present: number): void {
  if (wanted > present && wanted <= TOPIC_PARTITIONS_MAX) return;
  const range = `it must be more than ${present}, and at most ${TOPIC_PARTITIONS_MAX}`;
  const message = `Topic ${topic} cannot have ${wanted} partitions: ${range}`;
  throw new WalrusError('INVALID_CONFIG', message, { details: { problem: 'PARTITIONS' } });
}

export async function deleteRecords(
  { topics }: DeleteRequest,
  call: KafkaCall,
): Promise<ResponseOf<typeof deleteApi>> {
  return {
    topics: await Promise.all(
      topics.map(async ({ name, partitions }) => ({
        name,
        partitions: await Promise.all(
          partitions.map(async ({ partitionIndex: partition, offset }) => ({
            partitionIndex: partition,
            ...(await deleteBefore({ topic: name, partition }, offset, call)),
          })),
        ),
      })),
    ),
  };
}

async function deleteBefore(
  name: { readonly topic: string; readonly partition: number },
  wanted: number,
  call: KafkaCall,
): Promise<Deleted> {
  const { services, principal } = call;
  const before = wanted === TO_THE_END ? 'latest' : Math.min(wanted, Number.MAX_SAFE_INTEGER);
  try {
    const { logStartOffset } = await services.topics.deleteRecords(principal, name, before, {
      sparesCompacted: true,
    });
    return { lowWatermark: logStartOffset };
  } catch (error) {
    return { lowWatermark: -1, errorCode: failureOf(call, error).errorCode };
  }
}
