/** How many replicas must store a batch, given its producer's `acks` and its topic's configs. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { outcomeUnknown } from '../../../base/scheduling/lastingFailure.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import type { ForwardedAcks } from '../../../protocol/peer/forwarding.ts';
import { REPLICA_END } from '../../../protocol/peer/replicaEnd.ts';
import type { AckLevel } from '../../replication/pendingAppends.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { registeredAddress, segmentContaining, topicConfigsOf } from '../../state/queries.ts';
import type { ReplicaPlace } from '../../state/types.ts';
import type { PartitionName } from '../router.ts';

type Context = ServerContext<'metadata' | 'rpc' | 'session'>;

const REPLICA_END_TIMEOUT_MS = 2000;

/** What a producer can request. A mirror's batches count as `quorum`. */
export type RequestedAcks = Exclude<ForwardedAcks, 'mirror'>;

/**
 * Counts the replicas that must store a batch: all for `all`, and for `quorum` as many as
 * `min.insync.replicas`, capped at the replication factor as in Kafka.
 * @returns 0 if the ack quorum is enough.
 */
export function replicasBeyondQuorum(
  { metadata }: Context,
  topic: string,
  acks: RequestedAcks,
): number {
  if (acks === 'leader' || acks === 'majority') return 0;
  const wanted =
    acks === 'all' ? Infinity : topicConfigsOf(metadata.state, topic)['min.insync.replicas'];
  if (wanted === undefined) return 0;
  const { replicas = 1, ackQuorum = 1 } = metadata.state.topics.get(topic)?.replication ?? {};
  const count = Math.min(Number(wanted), replicas);
  return count > ackQuorum ? count : 0;
}

/**
 * Runs on the leader: which members of the open segment must store a batch.
 * @returns an error if too few are alive. The batch would be stored, time out, and be stored again.
 */
export function ackLevelOf(
  context: Context,
  segmentId: SegmentId,
  acks: RequestedAcks,
): AckLevel | WalrusError {
  const level = acks === 'majority' ? 'quorum' : acks;
  const segment = context.metadata.state.segments.get(segmentId);
  if (segment === undefined) return level;
  const { topic, partition, ensemble } = segment;
  const needed = replicasBeyondQuorum(context, topic, acks);
  if (needed === 0) return level;
  const { aliveNodeIds } = context.session;
  const liveCount = ensemble.filter(({ nodeId }) => aliveNodeIds.has(nodeId)).length;
  if (liveCount >= needed)
    return acks === 'quorum' && needed < ensemble.length ? 'allButOne' : 'all';
  const why = `it has ${liveCount} live replicas, and ${describeNeed(acks, needed)}`;
  return new WalrusError('NOT_ENOUGH_REPLICAS', `Cannot append to ${topic}/${partition}: ${why}`);
}

function describeNeed(acks: RequestedAcks, needed: number): string {
  return `${acks === 'all' ? "acks: 'all'" : 'its min.insync.replicas'} needs ${needed}`;
}

/**
 * Checks a retried batch that an earlier segment may hold. A seal needs only a quorum, and the
 * leader of the open segment knows nothing about the other replicas, so it asks them.
 * @returns null if enough replicas have the batch, and otherwise TIMED_OUT.
 */
export async function checkDuplicate(
  context: Context,
  name: PartitionName,
  { baseOffset, acks }: { readonly baseOffset: Offset; readonly acks: RequestedAcks },
): Promise<WalrusError | null> {
  const { metadata, rpc } = context;
  const segment = segmentContaining(metadata.state, name, baseOffset);
  // Otherwise the leader has counted them, or the batch has been deleted or has left the disks.
  if (segment?.state !== 'SEALED') return null;
  const holdsBatch = async (place: ReplicaPlace): Promise<boolean> => {
    const address = registeredAddress(metadata.state, place) ?? '';
    const request = { segmentId: segment.segmentId, diskId: place.diskId };
    try {
      const { tail } = await rpc.call(address, REPLICA_END, request, REPLICA_END_TIMEOUT_MS);
      return tail > baseOffset;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return false;
    }
  };
  const count = (await Promise.all(segment.ensemble.map(holdsBatch))).filter(Boolean).length;
  const needed = replicasBeyondQuorum(context, name.topic, acks);
  if (count >= needed) return null;
  const what = `${count} replicas of ${name.topic}/${name.partition} have the batch`;
  return outcomeUnknown(
    new WalrusError('NOT_ENOUGH_REPLICAS', `${what}, and ${describeNeed(acks, needed)}`),
  );
}
