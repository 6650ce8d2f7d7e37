/** FindCoordinator, ListGroups and DescribeGroups. */
import { parseAddress } from '../../../base/address.ts';
import { sleep } from '../../../base/clock.ts';
import { messageOf } from '../../../base/errors.ts';
import { SHARED_GROUP } from '../../../base/groupId.ts';
import { quoted } from '../../../base/quoting.ts';
import type { ListGroupsResponse } from '../../../protocol/client/listGroups.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeGroups as describeApi } from '../../../protocol/kafka/messages/describeGroups.ts';
import type { findCoordinator as findApi } from '../../../protocol/kafka/messages/findCoordinator.ts';
import type { listGroups as listApi } from '../../../protocol/kafka/messages/listGroups.ts';
import { checkLevel } from '../../state/featureLevel.ts';
import { groupRecordOf, hasGroup } from '../../state/groupQueries.ts';
import { checkGroupLevel } from '../../coordinators/groups/groupLevel.ts';
import { decodeMembers } from '../../coordinators/groups/classic/storedMembers.ts';
import type { DescribedMember, GroupDescription } from '../../coordinators/groups/types.ts';
import { authorizedOperations } from './aclOperations.ts';
import type { KafkaCall } from './call.ts';
import { groupFailureOf, refusalOf } from './groupCall.ts';

const K = KAFKA_ERROR;
const NOBODY = { nodeId: -1, host: '', port: -1 };
/** From this version on, a request may be about several groups. */
const FIRST_WITH_KEYS = 4;
/** What a key names: a group, not a transaction. */
const GROUP = 0;
const GROUP_TYPE = 'classic';
/** How many groups are listed without a pause for other work. */
const SLICE_COUNT = 5000;

type Found = NonNullable<ResponseOf<typeof findApi>['coordinators']>[number];

export function findCoordinator(
  { key, keyType, coordinatorKeys }: RequestOf<typeof findApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof findApi>> {
  const find = (name: string): Found => ({ key: name, ...coordinatorOf(name, keyType, call) });
  if (call.version < FIRST_WITH_KEYS) return Promise.resolve(find(key));
  return Promise.resolve({ coordinators: coordinatorKeys.map(find) });
}

function coordinatorOf(name: string, keyType: number, call: KafkaCall): Found {
  if (keyType !== GROUP) {
    const errorMessage = 'Nodes have no transactions';
    return { ...NOBODY, errorCode: K.UNSUPPORTED_VERSION, errorMessage };
  }
  const refusal = refusalOf(call, name, 'Describe');
  if (refusal !== K.NONE) return { ...NOBODY, errorCode: refusal };
  const { metadata } = call.services.router;
  try {
    checkLevel('NameCoordinator', metadata.featureLevel);
    checkGroupLevel(metadata, name);
  } catch (error) {
    return { ...NOBODY, errorCode: groupFailureOf(call, error), errorMessage: messageOf(error) };
  }
  const nodeId = call.services.coordinator.nodeOf(name);
  const node = metadata.nodes.get(nodeId);
  const address = node && parseAddress(call.services.describe.addressOf(node));
  if (address === undefined) return { ...NOBODY, errorCode: K.COORDINATOR_NOT_AVAILABLE };
  return { nodeId, ...address };
}

/** Clients ask all nodes: each names the groups that it coordinates. */
export async function listGroups(
  { statesFilter, typesFilter }: RequestOf<typeof listApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof listApi>> {
  const { context, router } = call.services;
  const isWanted = (filter: readonly string[], value: string): boolean =>
    filter.length === 0 || filter.some((each) => each.toLowerCase() === value.toLowerCase());
  try {
    await router.barrier();
  } catch (error) {
    return { errorCode: groupFailureOf(call, error) };
  }
  if (!isWanted(typesFilter, GROUP_TYPE)) return {};
  const { groups, coordinators, groupMembers } = router.metadata;
  const names = [...new Set([...groups.keys(), ...coordinators.keys(), ...groupMembers.keys()])];
  const listed = [];
  for (let at = 0; at < names.length; at += SLICE_COUNT) {
    if (at > 0) await sleep(context.clock, 0);
    const slice = listedHere(names.slice(at, at + SLICE_COUNT), call);
    listed.push(...slice.filter(({ groupState }) => isWanted(statesFilter, groupState)));
  }
  return { groups: listed };
}

function listedHere(names: readonly string[], call: KafkaCall) {
  const { context, coordinator, router } = call.services;
  const nodeOf = coordinator.placement();
  const own = names.filter(
    (name) => name !== SHARED_GROUP && nodeOf(name) === context.parts.self.nodeId,
  );
  const { groups } = call.guard.visible('ListGroups', { groups: own }) as ListGroupsResponse;
  return groups.map((groupId) => {
    const { state, protocolType } =
      coordinator.describe(groupId) ??
      decodeMembers(router.metadata.groupMembers.get(groupId)) ??
      emptyGroup(groupId, call);
    return { groupId, protocolType, groupState: state, groupType: GROUP_TYPE };
  });
}

function emptyGroup(group: string, { services }: KafkaCall): GroupDescription {
  const { protocolType } = groupRecordOf(services.router.metadata, group);
  return { state: 'Empty', protocolType, protocol: '', members: [] };
}

type Described = NonNullable<ResponseOf<typeof describeApi>['groups']>[number];
/** From this version on, a missing group is an error. */
const FIRST_WITH_NOT_FOUND = 6;

export async function describeGroups(
  { groups, includeAuthorizedOperations }: RequestOf<typeof describeApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof describeApi>> {
  const described = groups.map(async (groupId) => {
    const group = await describe(groupId, call);
    if (!includeAuthorizedOperations || group.errorCode !== undefined) return group;
    return { ...group, authorizedOperations: authorizedOperations(call, 'group', groupId) };
  });
  return { groups: await Promise.all(described) };
}

async function describe(groupId: string, call: KafkaCall): Promise<Described> {
  const { coordinator, router } = call.services;
  const refusal = refusalOf(call, groupId, 'Describe');
  if (refusal !== K.NONE) return { groupId, errorCode: refusal };
  if (!(await coordinator.load(groupId))) return { groupId, errorCode: K.NOT_COORDINATOR };
  if (!hasGroup(router.metadata, groupId)) {
    if (call.version < FIRST_WITH_NOT_FOUND) return { groupId, groupState: 'Dead' };
    const errorMessage = `There is no group ${quoted(groupId)}`;
    return { groupId, groupState: 'Dead', errorCode: K.GROUP_ID_NOT_FOUND, errorMessage };
  }
  const { state, protocolType, protocol, members } =
    coordinator.describe(groupId) ?? emptyGroup(groupId, call);
  const isStable = state === 'Stable'; // during a rebalance, the protocol is undecided
  return {
    groupId,
    groupState: state,
    protocolType,
    protocolData: isStable ? protocol : '',
    members: members.map((member) => ({
      ...identityOf(member),
      memberMetadata: isStable ? member.metadata : new Uint8Array(0),
      memberAssignment: member.assignment,
    })),
  };
}

/** Kafka shows a host as Java prints it: after a slash, and without the port. */
function identityOf({ memberId, instanceId, clientId, clientAddress }: DescribedMember) {
  const clientHost = `/${parseAddress(clientAddress)?.host ?? clientAddress}`;
  return { memberId, groupInstanceId: instanceId, clientId, clientHost };
}
