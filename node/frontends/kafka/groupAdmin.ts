/** FindCoordinator, ListGroups and DescribeGroups. */
import { parseAddress } from '../../../base/net/address.ts';
import { groupIdProblem } from '../../../base/cluster/groupId.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeGroups as describeApi } from '../../../protocol/kafka/messages/describeGroups.ts';
import type { findCoordinator as findApi } from '../../../protocol/kafka/messages/findCoordinator.ts';
import type { listGroups as listApi } from '../../../protocol/kafka/messages/listGroups.ts';
import type { DescribedMember } from '../../coordinators/groups/group.ts';
import { authorizedOperations } from './aclOperations.ts';
import type { KafkaCall } from './call.ts';
import { errorMessageOf } from './call.ts';
import { groupFailureOf, inGroup } from './groupCall.ts';

const K = KAFKA_ERROR;
const NOBODY = { nodeId: -1, host: '', port: -1 };
/** From this version on, a request may be about several groups. */
const FIRST_WITH_KEYS = 4;
/** What a key names. */
const GROUP = 0;
const TRANSACTION = 1;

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
  if (keyType !== GROUP && keyType !== TRANSACTION) {
    const errorMessage = 'Only groups and transactional ids have coordinators';
    return { ...NOBODY, errorCode: K.UNSUPPORTED_VERSION, errorMessage };
  }
  const isGroup = keyType === GROUP;
  if (isGroup && groupIdProblem(name) !== null) return { ...NOBODY, errorCode: K.INVALID_GROUP_ID };
  const { services, principal } = call;
  try {
    const found = isGroup
      ? services.groups.view(principal, name).coordinator()
      : services.transactions.coordinator(principal, name);
    const address = parseAddress(found?.address ?? '');
    if (found === null || address === undefined)
      return { ...NOBODY, errorCode: K.COORDINATOR_NOT_AVAILABLE };
    return { nodeId: found.nodeId, ...address };
  } catch (error) {
    return {
      ...NOBODY,
      errorCode: groupFailureOf(call, error),
      errorMessage: errorMessageOf(error),
    };
  }
}

/** Clients query all nodes: each names the groups that it coordinates. */
export async function listGroups(
  { statesFilter, typesFilter }: RequestOf<typeof listApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof listApi>> {
  const isWanted = (filter: readonly string[], value: string): boolean =>
    filter.length === 0 || filter.some((each) => each.toLowerCase() === value.toLowerCase());
  try {
    const groups = (await call.services.groups.listCoordinated(call.principal))
      .filter(({ state, type }) => isWanted(statesFilter, state) && isWanted(typesFilter, type))
      .map(({ name, state, protocolType, type }) => ({
        groupId: name,
        protocolType,
        groupState: state,
        groupType: type,
      }));
    return { groups };
  } catch (error) {
    return { errorCode: groupFailureOf(call, error) };
  }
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
  const found = await inGroup(call, groupId, () =>
    call.services.groups.view(call.principal, groupId).members(),
  );
  if (found === null || 'assigned' in found) {
    if (call.version < FIRST_WITH_NOT_FOUND) return { groupId, groupState: 'Dead' };
    const errorMessage = notFoundMessage(groupId, found === null ? null : 'classic');
    return { groupId, groupState: 'Dead', errorCode: K.GROUP_ID_NOT_FOUND, errorMessage };
  }
  if ('errorCode' in found) return { groupId, ...found };
  const { state, protocolType, protocol, members } = found;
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

/**
 * In Kafka's words, which its tools print and scripts look for.
 * @param wantedType - null if there is no such group of any type.
 */
export function notFoundMessage(group: string, wantedType: string | null): string {
  const why = wantedType === null ? 'not found' : `is not a ${wantedType} group`;
  return `Group ${quoted(group)} ${why}.`;
}

/** Kafka shows a host as Java prints it: after a slash, and without the port. */
export function identityOf({ memberId, instanceId, clientId, clientAddress }: DescribedMember): {
  memberId: string;
  groupInstanceId: string | null;
  clientId: string;
  clientHost: string;
} {
  const clientHost = `/${parseAddress(clientAddress)?.host ?? clientAddress}`;
  return { memberId, groupInstanceId: instanceId, clientId, clientHost };
}
