/**
 * What is checked once more before a node that serves gives up its volume: the others have all
 * copies. Nothing can be taken back after that.
 */
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';

export interface GivenUp {
  readonly ordinal: number;
  readonly diskId: string;
}

/** @param leader - The address of the metadata leader. @throws {AdminRefusal} */
export async function checkCopies(
  admin: AdminClient,
  leader: string,
  { ordinal, diskId }: GivenUp,
): Promise<void> {
  const status = await admin.cluster(leader);
  if (status?.leader.isFresh !== true) {
    throw new AdminRefusal('NoAnswer', 'the metadata leader no longer responds');
  }
  const { underReplicated } = status.segments;
  if (underReplicated > 0) {
    const message = `re-replication must finish first (under-replicated segments: ${underReplicated})`;
    throw new AdminRefusal('CopiesMissing', message);
  }
  const { blocked } = await admin.markDiskLost(leader, diskId, false);
  if (blocked === 0) return;
  const message =
    `node ${ordinal} has replicas of ${blocked} segments that the other disks cannot replace: topics with one ` +
    'replica (`walrus topic list`). Add a node (spec.replicas), and they move to the others first';
  throw new AdminRefusal('LastCopies', message);
}
