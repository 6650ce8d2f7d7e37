/** The requests of the binary protocol, and the services that handle them. */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import type { GetNextResponse } from '../../../protocol/client/getNext.ts';
import { spokenVersions } from '../../../protocol/client/apis.ts';
import type { HandshakeResponse } from '../../../protocol/client/handshake.ts';
import { largestBatchBytes } from '../../../protocol/client/sizeLimits.ts';
import { EMPTY } from '../../../protocol/client/codec.ts';
import type { AnyRequest } from '../../../protocol/client/frames.ts';
import type { Claim } from '../../../protocol/client/transactions.ts';
import { OAUTHBEARER, readBearerMessage } from '../../../protocol/oauthBearer.ts';
import type { TransactionClaim } from '../../coordinators/transactions/transactions.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { CursorRecord } from '../../coordinators/cursors/cursorRecord.ts';
import type { Principal } from '../../security/principal.ts';
import type { Services } from '../../services/services.ts';
import { serveRegistryRequest } from '../registry/registryApi.ts';
import { withCurrentOffsets, withOffsetTopicIds, withTopicIds } from './recreatedTopics.ts';

/**
 * A response, and the record of a shared cursor in it, which is settled once the response is
 * written.
 */
export interface Dispatched {
  readonly response: unknown;
  readonly handed: CursorRecord | null;
}

/** What a handler gets besides the request. */
interface Call {
  readonly services: Services;
  readonly principal: Principal;
  /** Memory for the response. */
  readonly reservation: Reservation;
}

/** The session appends batches itself, to keep them in order. */
export type ServedRequest = Exclude<
  AnyRequest,
  { readonly name: 'Produce' | 'ProduceInTransaction' }
>;

type Handler<Request> = (request: Request, call: Call) => unknown;
type Handlers = {
  readonly [Each in ServedRequest as Exclude<Each['name'], 'GetNext'>]: Handler<Each['request']>;
};

/** A handler without a result has an empty response. */
const HANDLERS: Handlers = {
  Handshake: ({ clientName, clientVersion }, { services, principal }) => {
    principal.setClientId(clientName);
    principal.client.setSoftware(`walrus ${clientVersion}`);
    return handshake(services);
  },
  Ping: (_, { services }) => ({ isUnwell: services.node.isUnwell }),
  Authenticate: async (request, { principal: { authenticator } }) => {
    if (request.mechanism !== OAUTHBEARER) return await authenticator.scram(request);
    const { token, actsFor } = readBearerMessage(request.message);
    const lifetimeMs = await authenticator.oidcToken(token, actsFor);
    return { message: encodeUtf8(String(lifetimeMs)), isDone: true };
  },

  InitProducer: (_, { services, principal }) => services.produce.newProducer(principal, 'strict'),
  Fetch: (request, { services, principal, reservation }) =>
    withTopicIds(services.node, request, () => services.fetch.all(principal, request, reservation)),
  ListOffsets: (request, { services, principal }) =>
    services.fetch.offsets(principal, request).at(request.at),
  StableOffset: (request, { services, principal }) =>
    services.fetch.offsets(principal, request, 'StableOffset').settled(),

  InitTransactions: (request, { services, principal }) =>
    services.transactions.init(principal, request, request.producer),
  StageOffsets: async (request, { services, principal, reservation }) => ({
    isStaged: await services.transactions.stageAll(
      principal,
      claimOf(request.claim, reservation),
      withCurrentOffsets(services.node, request),
    ),
  }),
  CommitTransaction: ({ written = [], ...claim }, { services, principal, reservation }) =>
    services.transactions.commit(principal, claimOf(claim, reservation), written),
  ListTransactions: async ({ includesIdle }, { services, principal }) => {
    const all = await services.transactions.list(principal, 'all');
    return { transactions: all.filter(({ startedAtMs }) => includesIdle || startedAtMs !== null) };
  },
  DescribeTransaction: ({ transactionalId }, { services, principal }) =>
    services.transactions.describe(principal, transactionalId),
  AbortTransaction: async ({ transactionalId }, { services, principal }) => ({
    wasOpen: await services.transactions.abort(principal, transactionalId),
  }),

  Metadata: (request, { services, principal }) => services.topics.metadata(principal, request),
  ReadReplicas: async ({ topic, zone }, { services, principal }) => ({
    nodeIds: await services.fetch.topicReplicasIn(principal, zone, topic),
  }),
  AwaitTopic: (request, { services, principal, reservation }) =>
    services.topics.awaitChange(principal, request, reservation),
  DescribeTopic: ({ topic }, { services, principal }) => services.topics.describe(principal, topic),
  DescribeSettings: (request, { services, principal }) =>
    services.topics.settings(principal, request),
  CreateTopic: (request, { services, principal }) =>
    services.topics.creator(principal, request.name).create(request),
  AlterTopic: (request, { services, principal }) => services.topics.alter(principal, request),
  DeleteTopic: ({ name }, { services, principal }) =>
    services.topics.delete(principal, name).then(() => EMPTY),
  DeleteRecords: (request, { services, principal }) =>
    services.topics.deleteRecords(principal, request, request.beforeOffset),

  CreateMirror: (request, { services, principal }) => services.mirrors.create(principal, request),
  AppendMirrored: (request, { services, principal }) => services.mirrors.append(principal, request),
  AlterMirrors: ({ changes }, { services, principal }) =>
    services.mirrors.alter(principal, changes),
  ListMirrors: (_, { services, principal }) => services.mirrors.list(principal),
  ListMirroredOffsets: (request, { services, principal }) =>
    services.mirrors.offsets(principal, request),
  ExportQueue: (request, { services, principal }) =>
    services.mirrors.exportQueue(principal, request),
  ImportQueue: (request, { services, principal }) =>
    services.mirrors.importQueue(principal, request),
  DescribeMirror: async (request, { services, principal }) => ({
    partitions: await services.mirrors.describe(principal, request),
  }),

  JoinGroup: (request, { services, principal }) => services.members.join(principal, request),
  Heartbeat: (request, { services, principal }) =>
    services.members.heartbeat(principal, withCurrentOffsets(services.node, request)),
  LeaveGroup: ({ group, memberId }, { services, principal }) =>
    services.members.leave(principal, group, memberId),
  CommitPositions: (request, { services, principal }) =>
    services.members.commit(principal, withCurrentOffsets(services.node, request)),
  FetchPositions: async (request, { services, principal }) =>
    withOffsetTopicIds(services.node, await services.groups.offsets(principal, request)),
  ListGroups: (_, { services, principal }) => services.groups.list(principal),
  DescribeGroup: ({ group }, { services, principal }) => services.groups.describe(principal, group),
  ListConsumers: (request, { services, principal }) =>
    services.clients.consumers(principal, request),
  ListClients: ({ search }, { services, principal }) => services.clients.list(principal, search),
  TopClients: (_request, { services, principal }) => services.clients.top(principal),
  DeleteGroup: ({ group }, { services, principal }) => services.groups.delete(principal, group),
  DeleteEmptyGroup: ({ group }, { services, principal }) =>
    services.groups.delete(principal, group),

  Receive: (request, { services, principal, reservation }) =>
    services.queues.receive(principal, request, reservation),
  Acknowledge: (request, { services, principal }) =>
    services.queues.acknowledge(principal, request),
  ListQueues: (_, { services, principal }) => services.queueAdmin.list(principal),
  DescribeQueue: async ({ group }, { services, principal }) => ({
    ...(await services.queueAdmin.describe(principal, group)),
    deadLetters: await services.deadLetters.count(principal, group),
  }),
  MarkLetters: (request, { services, principal }) => services.deadLetters.mark(principal, request),
  AlterGroupConfigs: (request, { services, principal }) =>
    services.queueAdmin.configure(principal, request),
  ResetQueue: (request, { services, principal }) => services.queueAdmin.reset(principal, request),
  ListFailed: (request, { services, principal }) => services.queueAdmin.failed(principal, request),
  ResolveFailed: (request, { services, principal }) =>
    services.queueAdmin.resolveFailed(principal, request),
  ListJobs: (request, { services, principal }) => services.queueAdmin.jobs(principal, request),
  FailJob: (request, { services, principal }) => services.queueAdmin.failJob(principal, request),
  DeleteQueue: ({ group }, { services, principal }) => services.queueAdmin.delete(principal, group),

  DescribeCluster: (_, { services, principal }) => services.cluster.view(principal).describe(),
  DescribeLoad: (_, { services, principal }) => services.cluster.load(principal),
  DescribeNodes: (_, { services, principal }) => services.cluster.nodes(principal),
  DescribeRemoteLogs: async ({ topic }, { services, principal }) => ({
    partitions: await services.cluster.describeRemoteLogs(principal, topic),
  }),
  VerifyRemoteLog: (request, { services, principal }) =>
    services.cluster.verifyRemoteLog(principal, request),
  VerifySegment: (request, { services, principal }) =>
    services.cluster.verifySegment(principal, request),
  SealUnclean: (request, { services, principal }) =>
    services.cluster.sealUnclean(principal, request),
  ListLostRecords: (request, { services, principal }) =>
    services.cluster.listLostRecords(principal, request),
  AcceptLoss: (request, { services, principal }) => services.cluster.acceptLoss(principal, request),
  AcceptLossWithGap: (request, { services, principal }) =>
    services.cluster.acceptLoss(principal, request),
  MarkDiskLost: (request, { services, principal }) =>
    services.cluster.markDiskLost(principal, request),
  TransferLeadership: (request, { services, principal }) =>
    services.cluster.transferLeadership(principal, request),
  DecommissionNode: (request, { services, principal }) =>
    services.cluster.decommission(principal, request),

  ListUsers: (_, { services, principal }) =>
    services.access.users(principal).then((users) => ({ users: [...users.keys()] })),
  PutUser: (request, { services, principal }) => services.access.putUser(principal, request),
  DeleteUser: ({ name }, { services, principal }) => services.access.deleteUser(principal, name),
  ListRules: (_, { services, principal }) => services.access.acls(principal),
  AlterRules: (request, { services, principal }) =>
    services.access.aclEditor(principal).alter(request),
  ListStorageQuotas: (_, { services, principal }) => services.access.storageQuotas(principal),
  SetStorageQuota: (request, { services, principal }) =>
    services.access.setStorageQuota(principal, request),
  CallSchemaRegistry: (request, { services, principal }) =>
    serveRegistryRequest(services, principal, request),
  ListUserLimits: (_, { services, principal }) => services.access.quotas(principal),
  AlterUserLimits: (request, { services, principal }) =>
    services.access.quotaEditor(principal).alter(request),
};

/**
 * Serves a request. Its byte fields are valid only until the first await.
 * @throws {WalrusError} The error for the client.
 */
export async function dispatch({ name, request }: ServedRequest, call: Call): Promise<Dispatched> {
  if (name === 'GetNext') return await getNext(request.topic, call);
  const response = await (HANDLERS[name] as Handler<unknown>)(request, call);
  return { response: response ?? EMPTY, handed: null };
}

/** In this protocol, every transaction has an epoch of its own. */
export function claimOf(claim: Claim, reservation: Reservation): TransactionClaim {
  return { ...claim, ownsEpoch: true, isWanted: () => reservation.isOpen };
}

/** Describes the node to a new client. */
export function handshake({
  node,
  context: { limits, softwareVersion },
}: Services): HandshakeResponse {
  return {
    clusterId: node.clusterId,
    nodeId: node.nodeId,
    softwareVersion,
    apis: spokenVersions(),
    maxFrameBytes: limits.maxFrameBytes,
    maxBatchBytes: largestBatchBytes(limits.maxFrameBytes),
  };
}

function getNext(topic: string, { services, principal, reservation }: Call): Promise<Dispatched> {
  return new Promise((resolve, reject) => {
    services.fetch.next(principal, topic, {
      isWanted: () => reservation.isOpen,
      done: (error, handed) => {
        if (error !== null) reject(error);
        else resolve({ response: responseOf(handed), handed });
      },
    });
  });
}

function responseOf(handed: CursorRecord | null): GetNextResponse {
  if (handed === null) return { record: undefined };
  const { partition, offset, value } = handed;
  return { record: { partition, offset, value } };
}
