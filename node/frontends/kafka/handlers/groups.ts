/** Kafka's requests about consumer groups. */
import { describeGroups, findCoordinator, listGroups } from '../groupAdmin.ts';
import { deleteGroups, offsetDelete } from '../groupDeletion.ts';
import { heartbeat, joinGroup, leaveGroup, syncGroup } from '../groupMembers.ts';
import { offsetCommit, offsetFetch } from '../groupOffsets.ts';
import type { Handlers } from './types.ts';

export const GROUP_HANDLERS: Handlers = {
  OffsetCommit: { versions: [2, 9], serve: offsetCommit },
  OffsetFetch: { versions: [1, 9], serve: offsetFetch },
  FindCoordinator: { versions: [0, 5], serve: findCoordinator },
  JoinGroup: { versions: [0, 9], serve: joinGroup },
  Heartbeat: { versions: [0, 4], serve: heartbeat },
  LeaveGroup: { versions: [0, 5], serve: leaveGroup },
  SyncGroup: { versions: [0, 5], serve: syncGroup },
  DescribeGroups: { versions: [0, 6], serve: describeGroups },
  ListGroups: { versions: [0, 5], serve: listGroups },
  DeleteGroups: { versions: [0, 2], serve: deleteGroups },
  OffsetDelete: { versions: [0, 0], serve: offsetDelete },
};
