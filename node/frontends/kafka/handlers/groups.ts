/** Kafka's requests about consumer groups. */
import { describeAssigned } from '../describeAssigned.ts';
import { describeGroups, findCoordinator, listGroups } from '../groupAdmin.ts';
import { deleteGroups, offsetDelete } from '../groupDeletion.ts';
import { heartbeat, joinGroup, leaveGroup, syncGroup } from '../groupMembers.ts';
import { offsetCommit, offsetFetch } from '../groupOffsets.ts';
import { consumerGroupHeartbeat, shareGroupHeartbeat } from '../groupHeartbeats.ts';
import { shareAcknowledge, shareFetch } from '../shareFetch.ts';
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroupOffsets,
} from '../shareOffsets.ts';
import type { Handlers } from './types.ts';

export const GROUP_HANDLERS: Handlers = {
  OffsetCommit: { versions: [2, 9], serve: offsetCommit },
  OffsetFetch: { versions: [1, 9], serve: offsetFetch },
  FindCoordinator: { versions: [0, 6], serve: findCoordinator },
  JoinGroup: { versions: [0, 9], serve: joinGroup },
  Heartbeat: { versions: [0, 4], serve: heartbeat },
  LeaveGroup: { versions: [0, 5], serve: leaveGroup },
  SyncGroup: { versions: [0, 5], serve: syncGroup },
  DescribeGroups: { versions: [0, 6], serve: describeGroups },
  ListGroups: { versions: [0, 5], serve: listGroups },
  DeleteGroups: { versions: [0, 2], serve: deleteGroups },
  OffsetDelete: { versions: [0, 0], serve: offsetDelete },
  ConsumerGroupHeartbeat: { versions: [0, 1], serve: consumerGroupHeartbeat },
  ConsumerGroupDescribe: { versions: [0, 1], serve: describeAssigned },
  ShareGroupHeartbeat: { versions: [1, 1], serve: shareGroupHeartbeat },
  ShareGroupDescribe: { versions: [1, 1], serve: describeAssigned },
  ShareFetch: { versions: [1, 2], serve: shareFetch },
  ShareAcknowledge: { versions: [1, 2], serve: shareAcknowledge },
  DescribeShareGroupOffsets: { versions: [0, 1], serve: describeShareGroupOffsets },
  AlterShareGroupOffsets: { versions: [0, 0], serve: alterShareGroupOffsets },
  DeleteShareGroupOffsets: { versions: [0, 0], serve: deleteShareGroupOffsets },
};
