/**
 * What each request of a client needs: the only place that says it, for all protocols. A new
 * request without an entry does not compile. An empty list is for everybody. What creates, deletes,
 * alters or operates something is a change, which the audit log names.
 */
import { showPattern } from '../../base/access.ts';
import type { Access, AccessRule, Operation, Resource } from '../../base/access.ts';
import { quoted } from '../../base/quoting.ts';
import type { ApiName } from '../../protocol/client/apis.ts';
import type { AnyRequest } from '../../protocol/client/frames.ts';
import type { TextCommand } from '../../protocol/text.ts';

export type Needs = readonly Access[];

type RequestOf<Name extends ApiName> = Extract<AnyRequest, { readonly name: Name }>['request'];

const NOTHING: Needs = [];
const CHANGES: ReadonlySet<Operation> = new Set<Operation>([
  'Create',
  'Delete',
  'Alter',
  'Operate',
]);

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
  Authenticate: () => NOTHING,
  // Without names, the answer has what the caller may describe (guard.ts).
  Metadata: ({ topics: names = [] }) => names.map((name) => on('topic', 'Describe', name)),
  ListGroups: () => NOTHING,
  // An id alone allows nothing.
  InitProducer: () => NOTHING,

  CreateTopic: ({ name }) => [on('topic', 'Create', name)],
  DeleteTopic: ({ name }) => [on('topic', 'Delete', name)],
  AlterTopic: ({ name }) => (name === undefined ? ALTER_CLUSTER : [on('topic', 'Alter', name)]),
  DescribeTopic: ({ topic }) => [on('topic', 'Describe', topic)],
  DescribeSettings: ({ topic }) =>
    topic === undefined ? NOTHING : [on('topic', 'Describe', topic)],
  AwaitTopic: ({ topic }) => [on('topic', 'Describe', topic)],
  ListOffsets: ({ topic }) => [on('topic', 'Describe', topic)],
  Produce: ({ topic }) => [on('topic', 'Write', topic)],
  Fetch: ({ partitions }) => topics('Read', partitions),
  GetNext: ({ topic }) => [on('topic', 'Read', topic)],
  DeleteRecords: ({ topic }) => [on('topic', 'Delete', topic)],

  CommitPositions: ({ group, positions }) => [
    on('group', 'Read', group),
    ...topics('Read', positions),
  ],
  JoinGroup: ({ group, topics: wanted }) => [on('group', 'Read', group), ...topics('Read', wanted)],
  Heartbeat: ({ group, positions }) => [on('group', 'Read', group), ...topics('Read', positions)],
  LeaveGroup: ({ group }) => [on('group', 'Read', group)],
  FetchPositions: ({ group }) => [on('group', 'Describe', group)],
  DescribeGroup: ({ group }) => [on('group', 'Describe', group)],
  DeleteGroup: ({ group }) => [on('group', 'Delete', group)],

  DescribeCluster: () => DESCRIBE_CLUSTER,
  DescribeNodes: () => DESCRIBE_CLUSTER,
  VerifySegment: () => DESCRIBE_CLUSTER,
  ListUsers: () => DESCRIBE_CLUSTER,
  ListRules: () => DESCRIBE_CLUSTER,
  ListUserLimits: () => DESCRIBE_CLUSTER,
  // Who may do this can make anybody everything.
  PutUser: () => ALTER_CLUSTER,
  DeleteUser: () => ALTER_CLUSTER,
  AlterRules: () => ALTER_CLUSTER,
  AlterUserLimits: () => ALTER_CLUSTER,
  SealUnclean: () => OPERATE_CLUSTER,
  MarkDiskLost: () => OPERATE_CLUSTER,
  TransferLeadership: () => OPERATE_CLUSTER,
  DecommissionNode: () => OPERATE_CLUSTER,
};

/** What the change is about, where the need does not say it. */
const SUBJECTS: { readonly [Name in ApiName]?: (request: RequestOf<Name>) => string } = {
  SealUnclean: ({ segmentId }) => `segment ${segmentId}`,
  MarkDiskLost: ({ diskId }) => `disk ${diskId}`,
  TransferLeadership: ({ nodeId }) => `node ${nodeId ?? 'any'}`,
  PutUser: ({ name }) => `user ${name}`,
  DeleteUser: ({ name }) => `user ${name}`,
  AlterRules: ({ add, remove }) =>
    [
      ...remove.map((rule) => `-${showRule(rule)}`),
      ...add.map((rule) => `+${showRule(rule)}`),
    ].join(', '),
  AlterUserLimits: ({ principal, changes }) => `limits of ${principal} ${JSON.stringify(changes)}`,
  DecommissionNode: ({ nodeId, isLeaving }) => `node ${nodeId}${isLeaving ? '' : ' stays'}`,
};

function showRule(rule: AccessRule): string {
  const { principal, effect, operation, resource } = rule;
  const names = resource === 'cluster' ? '' : ` ${showPattern(rule)}`;
  return `${principal} ${effect} ${operation} ${resource}${names}`;
}

/** A request in either protocol. */
export type ClientCall = AnyRequest | TextCommand;

export function nameOf(call: ClientCall): string {
  return 'name' in call ? call.name : call.type;
}

/** What comes before it is known who sends the requests. */
const SIGN_IN: ReadonlySet<string> = new Set<ApiName | TextCommand['type']>([
  'Handshake',
  'Authenticate',
  'AUTH',
]);

export function isSigningIn(call: ClientCall): boolean {
  return SIGN_IN.has(nameOf(call));
}

/** The one topic that a request of the kinds that come often is about; null for all others. */
export function topicOf(call: ClientCall): string | null {
  if ('type' in call) return call.type === 'GET' ? call.topic : null;
  if (call.name === 'Produce' || call.name === 'GetNext') return call.request.topic;
  const [first, second] = call.name === 'Fetch' ? call.request.partitions : [];
  return first === undefined || second !== undefined ? null : first.topic;
}

/** What somebody must be allowed to do for a request. */
export function needsOf(call: ClientCall): Needs {
  if ('type' in call) return needsOfText(call);
  return (REQUESTS[call.name] as (request: unknown) => Needs)(call.request);
}

/** What a request changes, for the audit log; null if it changes nothing but records. */
export function changeOf(call: ClientCall): string | null {
  const change = needsOf(call).find(({ operation }) => CHANGES.has(operation));
  if (change === undefined) return null;
  if (change.resource !== 'cluster') return `${change.resource} ${quoted(change.name)}`;
  const subject = 'name' in call ? SUBJECTS[call.name] : undefined;
  return subject === undefined
    ? 'the cluster'
    : (subject as (request: unknown) => string)((call as AnyRequest).request);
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
