/** Applies a random set of ACLs, and observes what each kind of client may do. */
import { SeededRandom, between, pick } from '../../../base/system/random.ts';
import {
  CLUSTER_NAME,
  EFFECTS,
  OPERATION_CODES,
  PATTERNS,
  RESOURCES,
} from '../../../protocol/kafka/aclCodes.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { batchOf } from '../batches.ts';
import { errorsIn } from '../differential/normalize.ts';
import { Wire } from '../wire.ts';
import type { ApiName, Origin, Request } from '../wire.ts';
import { ALL_ACLS, MARKER, PASSWORD, TIMEOUT_MS, TOPICS, holderOf } from './sides.ts';
import type { Listener, Side } from './sides.ts';

interface Client {
  readonly name: string;
  readonly listener: Listener;
  readonly user?: string;
  readonly origin?: Origin;
}

/** With the principals that they must get. */
const SUBJECTS = {
  '/O=Acme/OU=Sales/CN=shop': 'CN=shop,OU=Sales,O=Acme',
  '/O=Acme/OU=Test/CN=shop': 'CN=shop,OU=Test,O=Acme',
  '/O=Acme, Inc./CN=Users/CN=billing': String.raw`CN=billing,CN=Users,O=Acme\, Inc.`,
  '/O=Acme/OU=Services/CN=Ann': 'ann',
  '/O=SPIRE': 'O=SPIRE',
};
const CLIENTS: readonly Client[] = [
  { name: 'anonymous', listener: 'PLAINTEXT' },
  ...['ann', 'bob'].map((user): Client => ({ name: user, listener: 'SASL_PLAINTEXT', user })),
  ...Object.keys(SUBJECTS).map((name): Client => ({
    name,
    listener: 'SSL',
    origin: holderOf(name),
  })),
];
const USERS = ['*', '*', '*', 'ANONYMOUS', 'bob', 'shop', ...Object.values(SUBJECTS)];
/** Clients connect from these. */
const SOURCES = ['127.0.0.1', '127.0.0.2', '127.0.0.4'];
const HOSTS = [
  '*',
  '*',
  '*',
  '*',
  ...SOURCES,
  '127.0.0.3/30',
  '127.0.0.4/31',
  '0.0.0.0/0',
  '::/0',
  '0:0:0:0:0:0:0:1',
];
const OPERATIONS = [
  OPERATION_CODES.All,
  ...Object.values(OPERATION_CODES).filter((code) => code !== OPERATION_CODES.Operate),
];
const DENIALS: readonly number[] = Object.entries(KAFKA_ERROR).flatMap(([name, code]) =>
  name.endsWith('AUTHORIZATION_FAILED') ? code : [],
);
const TOPIC_CONFIGS = 2;
const BROKER_CONFIGS = 4;

type Probe = { [Name in ApiName]: readonly [Name, number, Request<Name>] }[ApiName];

function probesOn(name: string): Probe[] {
  const resources = [{ resourceType: TOPIC_CONFIGS, resourceName: name }];
  const checked = { validateOnly: true, timeoutMs: TIMEOUT_MS };
  const records = batchOf([{ timestampMs: 1, value: '' }]);
  return [
    ['Metadata', 9, { topics: [{ name }], allowAutoTopicCreation: false }],
    [
      'Produce',
      9,
      { acks: 1, timeoutMs: TIMEOUT_MS, topicData: [{ name, partitionData: [{ records }] }] },
    ],
    ['Fetch', 11, { topics: [{ topic: name, partitions: [{}] }] }],
    ['DeleteRecords', 2, { timeoutMs: TIMEOUT_MS, topics: [{ name, partitions: [{}] }] }],
    [
      'CreateTopics',
      4,
      { ...checked, topics: [{ name: `${name}x`, numPartitions: 1, replicationFactor: 1 }] },
    ],
    ['CreatePartitions', 2, { ...checked, topics: [{ name, count: 2, assignments: null }] }],
    ['DescribeConfigs', 4, { resources }],
    ['IncrementalAlterConfigs', 1, { resources, validateOnly: true }],
    ['Heartbeat', 4, { groupId: name, memberId: 'none' }],
    ['DescribeGroups', 5, { groups: [name] }],
    ['DeleteGroups', 2, { groupsNames: [name] }],
    ['EndTxn', 3, { transactionalId: name }],
    ['DescribeTransactions', 0, { transactionalIds: [name] }],
  ];
}

const ON_CLUSTER: readonly Probe[] = [
  ['DescribeAcls', 3, ALL_ACLS],
  ['DeleteAcls', 3, { filters: [{ ...ALL_ACLS, principalFilter: 'User:nobody' }] }],
  ['DescribeClientQuotas', 1, {}],
  ['DescribeConfigs', 4, { resources: [{ resourceType: BROKER_CONFIGS, resourceName: '1' }] }],
  [
    'IncrementalAlterConfigs',
    1,
    { resources: [{ resourceType: BROKER_CONFIGS }], validateOnly: true },
  ],
];
const PROBES = [
  ...TOPICS.map((name) => [name, probesOn(name)] as const),
  ['the cluster', ON_CLUSTER] as const,
];

/** Creates a topic to delete by its name, and one to delete by its id. */
async function deletionProbes(side: Side, name: string): Promise<[string, Probe[]][]> {
  const timeoutMs = TIMEOUT_MS;
  const { topics: created } = await side.send('CreateTopics', 7, {
    timeoutMs,
    topics: [name, `${name}-id`].map((each) => ({
      name: each,
      numPartitions: 1,
      replicationFactor: 1,
    })),
  });
  const topics = created.flatMap((each) =>
    each.name === name ? [] : { name: null, topicId: each.topicId },
  );
  return [
    ['a name', [['DeleteTopics', 4, { topicNames: [name], timeoutMs }]]],
    ['an id', [['DeleteTopics', 6, { topics, timeoutMs }]]],
  ];
}

type Creation = NonNullable<Request<'CreateAcls'>['creations']>[number];

function randomAcl(random: SeededRandom): Creation {
  const resourceType = pick(random, [RESOURCES.topic, ...Object.values(RESOURCES)]);
  const resourceName =
    resourceType === RESOURCES.cluster ? CLUSTER_NAME : pick(random, ['*', ...TOPICS]);
  return {
    resourceType,
    resourceName,
    resourcePatternType: TOPICS.includes(resourceName)
      ? pick(random, Object.values(PATTERNS))
      : PATTERNS.literal,
    principal: `User:${pick(random, USERS)}`,
    host: pick(random, HOSTS),
    operation: pick(random, OPERATIONS),
    permissionType: pick(random, [EFFECTS.allow, EFFECTS.allow, EFFECTS.allow, EFFECTS.deny]),
  };
}

/** Names anonymous clients too: unlike in Kafka, allowing `*` does not cover them. */
function withAnonymous(acl: Creation): Creation[] {
  const isForAll = acl.principal === 'User:*' && acl.permissionType === EFFECTS.allow;
  return isForAll ? [acl, { ...acl, principal: 'User:ANONYMOUS' }] : [acl];
}

/** Returns the decision for each request. */
export async function observeAcls(side: Side, seed: number): Promise<Map<string, string>> {
  const random = new SeededRandom(seed);
  const acls = Array.from({ length: between(random, 20, 200) }, () => randomAcl(random));
  const creations = acls.flatMap(withAnonymous);
  await side.send('DeleteAcls', 3, { filters: [ALL_ACLS] });
  await side.send('CreateAcls', 3, { creations });
  const doomed = CLIENTS.map((_, at) => `${pick(random, TOPICS)}-${seed}-${at}`);
  const deletions = await Promise.all(doomed.map((name) => deletionProbes(side, name)));
  await side.settle();
  const seen = new Map([['the stored ACLs', await storedAcls(side)]]);
  for (const [at, { name, listener, user, origin }] of CLIENTS.entries()) {
    const localAddress = pick(random, SOURCES);
    const wire = new Wire(user === undefined ? null : { user, password: PASSWORD }, {
      ...origin,
      localAddress,
    });
    for (const [target, probes] of [...PROBES, ...(deletions[at] ?? [])]) {
      for (const [api, version, request] of probes) {
        const errors = errorsIn(await wire.send(side.addressOf(listener), api, version, request));
        seen.set(
          `${api} on ${target} by ${name} from ${localAddress}`,
          errors.some((code) => DENIALS.includes(code)) ? 'denied' : 'allowed',
        );
      }
    }
    wire.close();
  }
  const stranger = new Wire();
  seen.set(
    'a request before SASL',
    await stranger.send(side.addressOf('SASL_PLAINTEXT'), 'Metadata', 9, {}).then(
      () => 'allowed',
      () => 'closed',
    ),
  );
  stranger.close();
  return seen;
}

/** Terraform reads back what it has applied. */
async function storedAcls(side: Side): Promise<string> {
  const { resources } = await side.send('DescribeAcls', 3, ALL_ACLS);
  return resources
    .filter(({ resourceName }) => resourceName !== MARKER.resourceName)
    .flatMap(({ acls, ...resource }) => acls.map((acl) => JSON.stringify([resource, acl])))
    .sort()
    .join();
}
