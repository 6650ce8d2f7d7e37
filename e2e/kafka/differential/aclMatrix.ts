/** Sends every API as users with one ACL each, and observes what is denied and what is visible. */
import type { AclOperation } from '../../../base/access/access.ts';
import { OPERATIONS, RESOURCES, aclProblem } from '../../../base/access/access.ts';
import { bindingOf } from '../../../node/frontends/kafka/aclBindings.ts';
import type { KafkaAcl } from '../../../node/frontends/kafka/aclBindings.ts';
import { KAFKA_SAMPLES } from '../../../node/testing/kafkaSamples/index.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { batchOf } from '../batches.ts';
import { Wire } from '../wire.ts';
import type { ApiName, Request, Response } from '../wire.ts';
import { errorsIn } from './normalize.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, scripted } from './session.ts';
import type { Session } from './session.ts';
import { credentialOf } from './userScenarios.ts';

/** The names in the samples. */
const TOPIC = 'orders';
const GROUP = 'readers';
const PASSWORD = 'secret';
const BROKER_RESOURCE = 4;
const DENIALS = new Map<number, string>([
  [KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED, 'topic'],
  [KAFKA_ERROR.GROUP_AUTHORIZATION_FAILED, 'group'],
  [KAFKA_ERROR.CLUSTER_AUTHORIZATION_FAILED, 'cluster'],
  [KAFKA_ERROR.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, 'transactionalId'],
]);

type Grant = Pick<KafkaAcl, 'resource' | 'operation' | 'effect'>;

function allow(resource: KafkaAcl['resource'], operation: AclOperation): Grant {
  return { resource, operation, effect: 'allow' };
}

function ruleOf(principal: string, grant: Grant): KafkaAcl {
  return { principal, pattern: 'literal', name: '*', ...grant };
}

/** The ACLs of each user: none, each single one, and the combinations that requests need. */
const USERS: readonly (readonly Grant[])[] = [
  [],
  ...RESOURCES.filter((resource) => resource !== 'subject')
    .flatMap((resource) => OPERATIONS.map((operation) => allow(resource, operation)))
    .filter((grant) => aclProblem(ruleOf('*', grant)) === null)
    .map((grant) => [grant]),
  ...(['Describe', 'Read', 'Delete'] as const).flatMap((onGroup) =>
    (['Describe', 'Read'] as const).map((each) => [allow('group', onGroup), allow('topic', each)]),
  ),
  [allow('transactionalId', 'Write'), allow('topic', 'Write')],
  [allow('transactionalId', 'Write'), allow('group', 'Read')],
  ...(['Read', 'DescribeConfigs', 'AlterConfigs'] as const).map((operation): Grant[] => [
    allow('topic', 'All'),
    { resource: 'topic', operation, effect: 'deny' },
  ]),
];

interface Probe {
  readonly label: string;
  readonly name: ApiName;
  readonly request: object;
  /** Default: the lowest. */
  readonly version?: number | undefined;
  /** What the response reveals. */
  readonly view?: (response: never) => unknown;
}

function probe<Name extends ApiName>(
  label: string,
  [name, version]: readonly [Name, number],
  request: Request<Name>,
  view?: (response: Response<Name>) => unknown,
): Probe {
  return { label, name, version, request, ...(view && { view }) };
}

const PARTITIONS = [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }];
const BROKER = { resourceType: BROKER_RESOURCE, resourceName: '1' };

/** Those that are named after an API replace its sample. */
const PROBES: readonly Probe[] = [
  probe('Produce', ['Produce', 9], {
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData: [
      { name: TOPIC, partitionData: [{ records: batchOf([{ timestampMs: 1, value: '' }]) }] },
    ],
  }),
  // From version 4 on, the first request adds no member.
  probe('JoinGroup', ['JoinGroup', 4], { ...KAFKA_SAMPLES.JoinGroup?.request }),
  // Without a timeout, Kafka gives up before it authorizes.
  probe('DeleteTopics', ['DeleteTopics', 4], { topicNames: ['none'], timeoutMs: TIMEOUT_MS }),
  probe('OffsetDelete', ['OffsetDelete', 0], { groupId: GROUP, topics: PARTITIONS }),
  probe('FindCoordinator of an id', ['FindCoordinator', 3], { key: 'payer', keyType: 1 }),
  probe('InitProducerId of an id', ['InitProducerId', 4], { transactionalId: 'payer' }),
  probe('Metadata of all', ['Metadata', 9], { topics: null }, ({ topics }) =>
    topics.some(({ name }) => name === TOPIC),
  ),
  probe('OffsetFetch of all', ['OffsetFetch', 7], { groupId: GROUP, topics: null }, ({ topics }) =>
    topics.map(({ name }) => name),
  ),
  probe('ListGroups', ['ListGroups', 4], {}, ({ groups }) => groups.map((each) => each.groupId)),
  probe('DescribeConfigs of a broker', ['DescribeConfigs', 4], { resources: [BROKER] }),
  probe('IncrementalAlterConfigs of defaults', ['IncrementalAlterConfigs', 1], {
    resources: [{ ...BROKER, resourceName: '' }],
  }),
];

export const ACL_MATRIX: Scenario = { ...scripted('acl-matrix', aclMatrix), setup: 'secured' };

async function aclMatrix(session: Session): Promise<void> {
  await session.createTopic(TOPIC);
  await createUsers(session);
  const samples = Object.entries(KAFKA_SAMPLES)
    .filter(([name]) => !name.startsWith('Sasl') && !PROBES.some(({ label }) => label === name))
    .map(([name, sample]): Probe => ({ label: name, name: name as ApiName, ...sample }));
  for (const [index, grants] of USERS.entries()) {
    using wire = new Wire({ user: `user-${index}`, password: PASSWORD });
    for (const each of [...PROBES, ...samples]) await observe(session, wire, each, grants);
  }
}

async function createUsers(session: Session): Promise<void> {
  const upsertions = USERS.map((_, index) => credentialOf(`user-${index}`, PASSWORD));
  const creations = USERS.flatMap((grants, index) =>
    grants.map((grant) => bindingOf(ruleOf(`user-${index}`, grant))),
  ).map((binding) => ({ ...binding, resourcePatternType: binding.patternType }));
  await waitFor('all ACLs are accepted', TIMEOUT_MS, async () => {
    return errorsIn(await session.send('CreateAcls', { creations })).length === 0;
  });
  await session.observe('AlterUserScramCredentials', { upsertions }, { shown: 'all users' });
  await session.settle();
}

async function observe(
  session: Session,
  wire: Wire,
  { label, name, request, version, view }: Probe,
  grants: readonly Grant[],
): Promise<void> {
  const { target } = session;
  const { key, versions } = KAFKA_APIS[name];
  const lowest = Math.max(versions[0], target.versions.get(key)?.[0] ?? 0);
  if (/^Offset|Groups$/.test(name)) {
    // An earlier request may have deleted the group.
    await session.send('OffsetCommit', { groupId: GROUP, topics: PARTITIONS }, { group: GROUP });
  }
  const response = await wire.send(target.saslAddress, name, version ?? lowest, request);
  const denied = [...new Set(errorsIn(response).flatMap((code) => DENIALS.get(code) ?? []))];
  const acls = grants.map(
    ({ effect, operation, resource }) => `${effect} ${operation} ${resource}`,
  );
  target.observe({
    action: `${label} with [${acls.join(', ')}]`,
    result:
      denied.length > 0 ? `denied: ${denied.join()}` : (view?.(response as never) ?? 'allowed'),
  });
}
