/** What a member answers to its leader (protocol/peer/append.ts). */
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import type { Append, AppendAck, AppendStatus, Open } from '../../protocol/peer/append.ts';
import type { Replica } from '../storage/types.ts';

export type MemberAnswer = Omit<AppendAck, 'type'>;

/** Says how far a replica on this disk is. */
export function answerOf(
  diskId: string,
  { replica, highWatermark }: { readonly replica: Replica; readonly highWatermark: Offset },
  status: AppendStatus,
): MemberAnswer {
  const { segmentId, token, tail, durableTail } = replica;
  return { segmentId, token, diskId, status, tail, durableTail, highWatermark };
}

/** The answer to a message for which this disk has no replica. */
export function refusalOf(
  diskId: string,
  { segmentId, token }: Append | Open,
  status: AppendStatus,
): MemberAnswer {
  const none = offset(0);
  return { segmentId, token, diskId, status, tail: none, durableTail: none, highWatermark: none };
}
