/** The requests of the binary protocol, and the services that handle them. */
import type { GetNextResponse } from '../../../protocol/client/getNext.ts';
import { spokenVersions } from '../../../protocol/client/apis.ts';
import type { HandshakeResponse } from '../../../protocol/client/handshake.ts';
import { batchRoom } from '../../../protocol/client/recordRoom.ts';
import { EMPTY } from '../../../protocol/client/codec.ts';
import type { AnyRequest } from '../../../protocol/client/frames.ts';
import type { AccessAdmin } from '../../services/admin/accessAdmin.ts';
import type { ClusterAdmin } from '../../services/admin/clusterAdmin.ts';
import type { ReplicaVerification } from '../../services/admin/replicaVerification.ts';
import type { DescribeService } from '../../services/admin/describeService.ts';
import type { Fetcher } from '../../log/read/fetcher.ts';
import type { GroupLag } from '../../coordinators/lag/groupLag.ts';
import type { CommittedOffsets } from '../../coordinators/groups/committedOffsets.ts';
import type { Membership } from '../../coordinators/groups/membership.ts';
import type { NodesAdmin } from '../../services/admin/nodesAdmin.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { ProducerIds } from '../../log/append/producerIds.ts';
import type { Appender } from '../../log/append/appender.ts';
import type { RecordDeletion } from '../../services/admin/recordDeletion.ts';
import type { Router } from '../../log/router.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { Handed } from '../../coordinators/cursors/handed.ts';
import type { SharedCursors } from '../../coordinators/cursors/sharedCursors.ts';
import type { TopicAdmin } from '../../services/admin/topicAdmin.ts';
import type { TopicWatch } from '../../services/admin/topicWatch.ts';

export interface DispatchServices {
  readonly context: ServerContext;
  readonly router: Router;
  readonly produce: Appender;
  readonly fetch: Fetcher;
  readonly offsets: OffsetLookup;
  readonly groups: CommittedOffsets;
  readonly membership: Membership;
  readonly lag: GroupLag;
  readonly describe: DescribeService;
  readonly watch: TopicWatch;
  readonly topics: TopicAdmin;
  readonly producerIds: ProducerIds;
  readonly cursors: SharedCursors;
  readonly deletion: RecordDeletion;
  readonly cluster: ClusterAdmin;
  readonly verification: ReplicaVerification;
  readonly nodes: NodesAdmin;
  readonly access: AccessAdmin;
}

/**
 * A response, and the record of a shared cursor in it, which is settled once the response is
 * written.
 */
export interface Dispatched {
  readonly response: unknown;
  readonly handed: Handed | null;
}

/** What the services serve. A session signs in by itself. */
export type ServedRequest = Exclude<AnyRequest, { readonly name: 'Authenticate' }>;

/**
 * Serves a request. Byte fields of the request are valid until the first await only.
 * @param reservation - Room for the response, from the connection that the request came from.
 * @param address - Where that connection comes from.
 * @throws {WalrusError} The error for the client.
 */
export async function dispatch(
  services: DispatchServices,
  call: ServedRequest,
  reservation: Reservation,
  address: string,
): Promise<Dispatched> {
  if (call.name === 'JoinGroup') {
    return { response: await services.membership.join(call.request, address), handed: null };
  }
  if (call.name === 'Heartbeat') {
    return { response: await services.membership.heartbeat(call.request, address), handed: null };
  }
  if (call.name === 'GetNext') {
    return await getNext(services, call.request.topic, () => reservation.isOpen);
  }
  return { response: await serve(services, call, reservation), handed: null };
}

type OtherRequest = Exclude<
  ServedRequest,
  { readonly name: 'GetNext' | 'JoinGroup' | 'Heartbeat' }
>;

async function serve(
  services: DispatchServices,
  call: OtherRequest,
  reservation: Reservation,
): Promise<unknown> {
  switch (call.name) {
    case 'Produce':
      return await services.produce.produce(call.request);
    case 'Fetch':
      return await services.fetch.fetch(call.request, reservation);
    case 'Handshake':
      return handshake(services.context);
    case 'Metadata':
      return await services.describe.metadata(call.request);
    case 'AwaitTopic':
      await services.watch.changed(call.request, reservation);
      return EMPTY;
    case 'ListOffsets':
      return await services.offsets.list(call.request);
    case 'InitProducer':
      return await services.producerIds.take();
    default:
      return await serveAdmin(services, call);
  }
}

type AdminRequest = Exclude<
  OtherRequest,
  {
    readonly name:
      | 'Produce'
      | 'Fetch'
      | 'Handshake'
      | 'Metadata'
      | 'AwaitTopic'
      | 'ListOffsets'
      | 'InitProducer';
  }
>;

async function serveAdmin(services: DispatchServices, call: AdminRequest): Promise<unknown> {
  switch (call.name) {
    case 'CreateTopic':
      return await services.topics.create(call.request);
    case 'DeleteTopic':
      await services.topics.delete(call.request.name);
      return EMPTY;
    case 'AlterTopic':
      await services.topics.alter(call.request);
      return EMPTY;
    case 'DescribeTopic':
      return await services.describe.topic(call.request.topic);
    case 'DescribeSettings':
      return await services.describe.settings(call.request);
    case 'DescribeCluster':
      return services.describe.cluster();
    default:
      return await serveGroups(services, call);
  }
}

type GroupRequest = Exclude<
  AdminRequest,
  {
    readonly name:
      | 'CreateTopic'
      | 'DeleteTopic'
      | 'AlterTopic'
      | 'DescribeTopic'
      | 'DescribeSettings'
      | 'DescribeCluster';
  }
>;

async function serveGroups(services: DispatchServices, call: GroupRequest): Promise<unknown> {
  switch (call.name) {
    case 'CommitPositions':
      return await services.groups.commit(call.request);
    case 'FetchPositions':
      return await services.groups.fetch(call.request);
    case 'DeleteGroup':
      await services.groups.delete(call.request.group);
      return EMPTY;
    case 'ListGroups':
      return await services.groups.list();
    case 'LeaveGroup':
      await services.membership.leave(call.request.group, call.request.memberId);
      return EMPTY;
    case 'DescribeGroup':
      return await services.lag.describe(call.request.group);
    default:
      return await serveOperator(services, call);
  }
}

type OperatorRequest = Extract<
  AdminRequest,
  {
    readonly name:
      | 'SealUnclean'
      | 'DeleteRecords'
      | 'MarkDiskLost'
      | 'TransferLeadership'
      | 'DecommissionNode'
      | 'DescribeNodes'
      | 'VerifySegment'
      | AccessRequest['name'];
  }
>;

type AccessRequest = Extract<
  AdminRequest,
  {
    readonly name:
      | 'PutUser'
      | 'DeleteUser'
      | 'ListUsers'
      | 'AlterRules'
      | 'ListRules'
      | 'AlterUserLimits'
      | 'ListUserLimits';
  }
>;

async function serveOperator(services: DispatchServices, call: OperatorRequest): Promise<unknown> {
  switch (call.name) {
    case 'SealUnclean':
      return await services.cluster.sealUnclean(call.request);
    case 'DeleteRecords':
      return await services.deletion.delete(call.request);
    case 'MarkDiskLost':
      return await services.cluster.markDiskLost(call.request);
    case 'TransferLeadership':
      return await services.cluster.transferLeadership(call.request);
    case 'VerifySegment':
      return await services.verification.verify(call.request);
    case 'DecommissionNode':
      return await services.nodes.decommission(call.request);
    case 'DescribeNodes':
      return services.describe.nodes(await services.nodes.describe());
    default:
      return await serveAccess(services.access, call);
  }
}

async function serveAccess(access: AccessAdmin, call: AccessRequest): Promise<unknown> {
  switch (call.name) {
    case 'PutUser':
      await access.putUser(call.request);
      return EMPTY;
    case 'DeleteUser':
      await access.deleteUser(call.request.name);
      return EMPTY;
    case 'AlterRules':
      await access.alterRules(call.request);
      return EMPTY;
    case 'AlterUserLimits':
      await access.alterUserLimits(call.request);
      return EMPTY;
    case 'ListUsers':
      return await access.listUsers();
    case 'ListUserLimits':
      return await access.listUserLimits();
    case 'ListRules':
      return await access.listRules();
  }
}

/** What the node says of itself. */
export function handshake({ parts, limits, softwareVersion }: ServerContext): HandshakeResponse {
  return {
    clusterId: parts.identity.clusterId,
    nodeId: parts.self.nodeId,
    softwareVersion,
    apis: spokenVersions(),
    maxFrameBytes: limits.maxFrameBytes,
    maxBatchBytes: batchRoom(limits.maxFrameBytes),
  };
}

async function getNext(
  { router, cursors }: DispatchServices,
  name: string,
  isWanted: () => boolean,
): Promise<Dispatched> {
  const topic = await router.findTopic(name);
  return await new Promise((resolve, reject) => {
    cursors.next(topic, {
      isWanted,
      done: (error, handed) => {
        if (error !== null) reject(error);
        else resolve({ response: responseOf(handed), handed });
      },
    });
  });
}

function responseOf(handed: Handed | null): GetNextResponse {
  if (handed === null) return { record: undefined };
  const { partition, offset, value } = handed;
  return { record: { partition, offset, value } };
}
