/** Keeps a mirror that has lost records on this cluster's disks from passing as complete (M8). */
import { flagWith, walrusCommand } from '../../../base/text/printedCommand.ts';
import { MIRROR_NOTES_MAX } from '../../../base/cluster/mirrors.ts';
import type { Level5Change, MirrorChange } from '../../../base/cluster/mirrors.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { rangeText } from '../../../protocol/admin/replication.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { hasLostMember } from '../../state/loss.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { callLeader, isLeaderless } from './leaderRequests.ts';

type Context = ServerContext<'metadata' | 'rpc'>;

const LEADER_CALL = { timeoutMs: 6000, isRetried: isLeaderless };
/** Without offsets, so that any number of segments take one place among the losses. */
const GIVEN_UP =
  'Copied records were lost with their disks here, and `walrus cluster accept-loss` has given them up. `walrus mirror verify` shows whether the source still has them';

/**
 * On the metadata leader, before it gives up a sealed segment's records: a crash between the two
 * commands then hides nothing. The unclean seal of an open segment stops the mirror anyway.
 */
export async function noteMirrorLoss(
  { metadata, clock }: Context,
  { topic, topicId }: SegmentRecord,
): Promise<void> {
  const mirror = metadata.state.topics.get(topic)?.mirror;
  if (mirror?.state !== 'Mirroring' || mirror.losses.includes(GIVEN_UP)) return;
  // A full list would drop the loss, and --accept-losses would accept it unseen.
  const change: Level5Change =
    mirror.losses.length < MIRROR_NOTES_MAX
      ? { type: 'Loss', topic, topicId, message: GIVEN_UP }
      : { type: 'Stop', topic, topicId, reason: GIVEN_UP };
  const nowMs = Math.floor(clock.wallMs());
  await metadata.asLeader()({ type: 'AlterMirrors', changes: [change], nowMs });
}

/** Rejects the promotion of a topic with lost records that nobody has given up yet. */
export async function lossRejection(
  context: Context,
  change: MirrorChange,
): Promise<WalrusError | null> {
  const { topic } = change;
  if (change.type !== 'Promote' || !mayHaveLostRecords(context.metadata.state, topic)) return null;
  try {
    const call = { api: APIS.ListLostRecords, request: { topic, ignoreBackup: false } };
    const { ranges } = await callLeader(context, call, LEADER_CALL);
    const lost = ranges.find(({ from, to }) => from !== to);
    if (lost === undefined) return null;
    return new WalrusError(
      'CONFLICT',
      `Copied records were lost with their disks here: ${rangeText(lost)}. See \`${walrusCommand('cluster accept-loss', [], flagWith('--topic', topic))}\` and docs/mirroring.md#losses`,
    );
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return error;
  }
}

/** Spares a healthy mirror the census. */
function mayHaveLostRecords(metadata: IndexedMetadata, name: string): boolean {
  const topic = metadata.topics.get(name);
  if (topic?.mirror?.state !== 'Mirroring') return false;
  return topic.partitions
    .flatMap(({ segments }) => segments.flatMap((id) => metadata.segments.get(id) ?? []))
    .some(
      (segment) =>
        hasLostMember(metadata, segment) || metadata.underReplicated.has(segment.segmentId),
    );
}
