/**
 * The ACLs that each binary request and text command must require. Tests hold the services to this
 * table, and a new request without an entry does not compile.
 */
import type { Access, Operation, Resource } from '../../base/access/access.ts';
import type { ApiName } from '../../protocol/client/apis.ts';
import type { AnyRequest } from '../../protocol/client/frames.ts';
import type { TextCommand } from '../../protocol/text.ts';
import type { Needs } from '../security/authorizer.ts';
import { onTopic } from '../security/guard.ts';

type RequestOf<Name extends ApiName> = Extract<AnyRequest, { readonly name: Name }>['request'];

const NOTHING: Needs = [];

function on(resource: Exclude<Resource, 'cluster'>, operation: Operation, name: string): Access {
  return { operation, resource, name };
}

function cluster(operation: Operation): Needs {
  return [{ operation, resource: 'cluster', name: '' }];
}

const DESCRIBE_CLUSTER = cluster('Describe');
const ALTER_CLUSTER = cluster('Alter');
const OPERATE_CLUSTER = cluster('Operate');

/** One need for each topic of a list of partitions. */
function topics(operation: Operation, named: readonly { readonly topic: string }[]): Needs {
  const names = new Set(named.map(({ topic }) => topic));
  return [...names].map((name) => on('topic', operation, name));
}

const REQUESTS: { readonly [Name in ApiName]: (request: RequestOf<Name>) => Needs } = {
  Handshake: () => NOTHING,
  Ping: () => NOTHING,
  Authenticate: () => NOTHING,
  // Without names, the response has what the caller may describe.
  Metadata: ({ topics: names = [] }) => names.map((name) => on('topic', 'Describe', name)),
  ListGroups: () => NOTHING,
  // An id alone allows nothing.
  InitProducer: () => NOTHING,

  CreateTopic: ({ name }) => [on('topic', 'Create', name)],
  DeleteTopic: ({ name }) => [on('topic', 'Delete', name)],
  AlterTopic: ({ name, partitions }) => {
    const operation = partitions === undefined ? 'AlterConfigs' : 'Alter';
    return name === undefined ? cluster(operation) : [on('topic', operation, name)];
  },
  DescribeTopic: ({ topic }) => [on('topic', 'Describe', topic)],
  DescribeSettings: ({ topic }) =>
    topic === undefined ? NOTHING : [on('topic', 'DescribeConfigs', topic)],
  ReadReplicas: ({ topic }) => [on('topic', 'Read', topic)],
  AwaitTopic: ({ topic }) => [on('topic', 'Describe', topic)],
  ListOffsets: ({ topic }) => [on('topic', 'Describe', topic)],
  Produce: ({ topic }) => [on('topic', 'Write', topic)],
  Fetch: ({ partitions }) => topics('Read', partitions),
  GetNext: ({ topic }) => [on('topic', 'Read', topic)],
  DeleteRecords: ({ topic }) => [on('topic', 'Delete', topic)],

  CommitPositions: ({ group, offsets }) => [on('group', 'Read', group), ...topics('Read', offsets)],
  JoinGroup: ({ group, topics: wanted }) => [on('group', 'Read', group), ...topics('Read', wanted)],
  Heartbeat: ({ group, offsets }) => [on('group', 'Read', group), ...topics('Read', offsets)],
  LeaveGroup: ({ group }) => [on('group', 'Read', group)],
  FetchPositions: ({ group, partitions = [] }) => [
    on('group', 'Describe', group),
    ...topics('Describe', partitions),
  ],
  DescribeGroup: ({ group }) => [on('group', 'Describe', group)],
  DeleteGroup: ({ group }) => [on('group', 'Delete', group)],
  DeleteEmptyGroup: ({ group }) => [on('group', 'Delete', group)],

  StableOffset: ({ topic }) => [on('topic', 'Describe', topic)],
  InitTransactions: ({ transactionalId }) => [on('transactionalId', 'Write', transactionalId)],
  ProduceInTransaction: ({ claim, topic }) => [
    on('transactionalId', 'Write', claim.transactionalId),
    on('topic', 'Write', topic),
  ],
  StageOffsets: ({ claim, group, offsets }) => [
    on('transactionalId', 'Write', claim.transactionalId),
    on('group', 'Read', group),
    ...topics('Read', offsets),
  ],
  CommitTransaction: ({ transactionalId, written = [] }) => [
    on('transactionalId', 'Write', transactionalId),
    ...topics('Write', written),
  ],
  AbortTransaction: ({ transactionalId }) => [on('transactionalId', 'Write', transactionalId)],
  DescribeTransaction: ({ transactionalId }) => [
    on('transactionalId', 'Describe', transactionalId),
  ],
  ListTransactions: () => NOTHING,

  Receive: ({ group, topic }) => [on('group', 'Read', group), on('topic', 'Read', topic)],
  Acknowledge: ({ group, topic }) => [on('group', 'Read', group), on('topic', 'Read', topic)],
  ResetQueue: ({ group, topic }) => [on('group', 'Read', group), on('topic', 'Read', topic)],
  ListQueues: () => NOTHING,
  DescribeQueue: ({ group }) => [on('group', 'Describe', group)],
  AlterGroupConfigs: ({ group }) => [on('group', 'AlterConfigs', group)],
  ListFailed: ({ group }) => [on('group', 'Describe', group)],
  ResolveFailed: ({ group }) => [on('group', 'Read', group)],
  ListJobs: ({ group }) => [on('group', 'Describe', group)],
  FailJob: ({ group, topic }) => [on('group', 'Read', group), on('topic', 'Read', topic)],
  MarkLetters: ({ group, topic, partitions }) => {
    const operation = partitions.length === 0 ? 'Describe' : 'Read';
    return [on('group', operation, `${group}.redrive`), on('topic', operation, topic)];
  },
  DeleteQueue: ({ group }) => [on('group', 'Delete', group)],

  DescribeCluster: () => DESCRIBE_CLUSTER,
  DescribeLoad: () => DESCRIBE_CLUSTER,
  DescribeNodes: () => DESCRIBE_CLUSTER,
  DescribeRemoteLogs: ({ topic }) => [onTopic('Describe', topic)],
  VerifyRemoteLog: ({ topic }) => [...DESCRIBE_CLUSTER, onTopic('Describe', topic)],
  VerifySegment: () => DESCRIBE_CLUSTER,
  ListUsers: () => DESCRIBE_CLUSTER,
  ListRules: () => DESCRIBE_CLUSTER,
  ListClients: () => cluster('Describe'),
  TopClients: () => cluster('Describe'),
  ListConsumers: ({ topic }) => [on('topic', 'Describe', topic)],
  CreateMirror: ({ name }) => [on('topic', 'Create', name), on('topic', 'Alter', name)],
  AppendMirrored: ({ topic }) => [on('topic', 'Write', topic), on('topic', 'Alter', topic)],
  AlterMirrors: () => cluster('Describe'),
  ListMirrors: () => [],
  ListMirroredOffsets: () => [],
  ExportQueue: ({ group, topic }) => [
    on('group', 'DescribeConfigs', group),
    on('topic', 'Read', topic),
  ],
  ImportQueue: ({ group, topic }) => [
    on('topic', 'Alter', topic),
    on('group', 'Read', group),
    on('group', 'AlterConfigs', group),
  ],
  DescribeMirror: ({ topic }) => [on('topic', 'Describe', topic)],
  ListUserLimits: () => cluster('DescribeConfigs'),
  // Who may do this can make anybody everything.
  PutUser: () => ALTER_CLUSTER,
  DeleteUser: () => ALTER_CLUSTER,
  AlterRules: () => ALTER_CLUSTER,
  AlterUserLimits: () => cluster('AlterConfigs'),
  // Each of its routes has its own (node/frontends/registry/access.test.ts).
  CallSchemaRegistry: () => NOTHING,
  SetStorageQuota: () => cluster('AlterConfigs'),
  ListStorageQuotas: () => cluster('DescribeConfigs'),
  SealUnclean: () => OPERATE_CLUSTER,
  ListLostRecords: () => OPERATE_CLUSTER,
  AcceptLoss: () => OPERATE_CLUSTER,
  AcceptLossWithGap: () => OPERATE_CLUSTER,
  MarkDiskLost: () => OPERATE_CLUSTER,
  TransferLeadership: () => OPERATE_CLUSTER,
  DecommissionNode: () => OPERATE_CLUSTER,
};

/** A request in either protocol. */
export type ClientCall = AnyRequest | TextCommand;

/** What somebody must be allowed to do for a request. */
export function needsOf(call: ClientCall): Needs {
  if ('type' in call) return needsOfText(call);
  return (REQUESTS[call.name] as (request: unknown) => Needs)(call.request);
}

function needsOfText(command: TextCommand): Needs {
  switch (command.type) {
    case 'INVALID':
    case 'AUTH':
      return NOTHING;
    case 'METRICS':
      return DESCRIBE_CLUSTER;
    case 'REGISTER':
      return [on('topic', 'Create', command.topic)];
    case 'PUT':
      return [on('topic', 'Write', command.topic)];
    case 'GET':
      return [on('topic', 'Read', command.topic)];
    case 'STATE':
      return [on('topic', 'Describe', command.topic)];
  }
}
