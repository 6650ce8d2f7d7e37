/** A standby takes over, as in docs/mirroring.md. Both clusters require TLS and enforce ACLs. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { messageOf } from '../../base/errors.ts';
import type { WalrusMirror } from '../../operator/api/walrusMirror.ts';
import { TestedCluster } from './testedCluster.ts';

const WAIT_MS_MAX = 240_000;
const TEST_MS_MAX = 900_000;
const SECURITY = { tls: { clients: 'Required' }, accessControl: 'Enforced' };
const READER_RULES = [
  { resource: 'Topic', name: '*', operations: ['Read', 'DescribeConfigs'] },
  { resource: 'Group', name: '*', operations: ['Describe'] },
];

let east: TestedCluster;
let west: TestedCluster;

beforeAll(async () => {
  east = await TestedCluster.open('source-e2e', 'east');
  west = await TestedCluster.open('standby-e2e', 'west');
  for (const each of [east, west]) await each.helmInstall();
  await east.apply({ replicas: 1, drainTimeout: '5s', security: SECURITY });
  await west.apply({
    drainTimeout: '5s',
    networkPolicy: true,
    security: { ...SECURITY, clientNamespaces: ['shop'] },
  });
  for (const each of [east, west]) await each.ready();
}, TEST_MS_MAX);

afterAll(async () => {
  await east.removeNamespace();
  await west.remove();
});

async function declare(where: TestedCluster, object: string, spec: object): Promise<void> {
  const [kind = '', name = ''] = object.split('/');
  const metadata = { name, namespace: where.namespace };
  await where.kube.apply([
    { apiVersion: 'walrus.io/v1alpha1', kind, metadata, spec: { cluster: where.name, ...spec } },
  ]);
}

function walrus(where: TestedCluster, line: string, input = ''): Promise<string> {
  return where.kubectl(
    ['exec', '-i', `${where.name}-1`, '-c', 'node', '--', 'walrus', ...line.split(' ')],
    input,
  );
}

function numbers(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, index) => String(from + index)).sort();
}

async function consume(where: TestedCluster, args: string): Promise<string[]> {
  return (await walrus(where, `consume ${args}`)).trim().split('\n').sort();
}

async function until(what: string, isDone: () => Promise<boolean>): Promise<void> {
  try {
    await west.until(what, WAIT_MS_MAX, async () => (await west.asked(isDone)) === true);
  } catch (error) {
    const state = await west.kubectl(['get', 'wmirror,pods']);
    const log = await west.asked(() => west.kubectl(['logs', 'east-mirror-0', '--tail=20']));
    throw new Error(`${messageOf(error)}\n${state}\n${log}`, { cause: error });
  }
}

function becomes(reason: string, mirroredTopics: number): Promise<void> {
  return until(`the mirror is ${reason} with ${mirroredTopics} topics`, async () => {
    const { status } = (await west.kube.get([
      'wmirror',
      'east',
      '-n',
      west.namespace,
    ])) as WalrusMirror;
    return status?.conditions[0]?.reason === reason && status.mirroredTopics === mirroredTopics;
  });
}

function cutOver(cutovers: object): Promise<string> {
  return west.kubectl([
    'patch',
    'wmirror',
    'east',
    '--type=merge',
    '-p',
    JSON.stringify({ spec: { cutovers } }),
  ]);
}

async function readerField(key: string): Promise<string> {
  return atob(
    await east.kubectl(['get', 'secret/east-user-standby', '-o', `jsonpath={.data.${key}}`]),
  );
}

async function writeSecret(password: string): Promise<void> {
  const properties = [
    'security.protocol=SASL_SSL',
    'ssl.truststore.type=PEM',
    'ssl.truststore.location=ca.crt',
    'sasl.mechanism=SCRAM-SHA-512',
    `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="standby" password="${password}";`,
  ];
  const stringData = {
    'client.properties': properties.join('\n'),
    'ca.crt': await readerField(String.raw`ca\.crt`),
  };
  const metadata = { name: 'east-client', namespace: west.namespace };
  await west.kube.apply([{ apiVersion: 'v1', kind: 'Secret', metadata, stringData }]);
}

async function startMirror(): Promise<void> {
  await writeSecret('wrong');
  const source = { bootstrapServers: [await readerField('address')], secretName: 'east-client' };
  await declare(west, 'WalrusMirror/east', {
    source,
    topics: ['orders', 'pri*'],
    workers: 2,
    bytesPerSecond: '10MiB',
    resources: { requests: { cpu: '50m', memory: '128Mi' } },
  });
  await until('a worker reports the wrong password', async () =>
    /authenticat/i.test(await west.kubectl(['logs', 'east-mirror-0'])),
  );
  await writeSecret(await readerField('password'));
  await becomes('Mirroring', 2);
}

test(
  "a standby takes over after its source's namespace is deleted, and a group resumes",
  async () => {
    await declare(east, 'WalrusTopic/orders', { partitions: 4 });
    await declare(east, 'WalrusTopic/prices', {});
    await declare(east, 'WalrusUser/standby', { rules: READER_RULES });
    await east.kubectl([
      'wait',
      '--for=condition=Ready',
      'wtopic,wuser',
      '--all',
      '--timeout=100s',
    ]);
    const produce = (where: TestedCluster, from: number): Promise<string> =>
      walrus(
        where,
        'produce orders --key-separator :',
        numbers(from, from + 100)
          .map((each) => `${each}:${each}\n`)
          .join(''),
      );
    await produce(east, 0);
    await walrus(east, 'put prices old');
    expect(await consume(east, 'orders --group billing')).toEqual(numbers(0, 100));

    await startMirror();
    // The mirror selects this name, but the source has no such topic.
    await declare(west, 'WalrusTopic/private', {});
    await produce(east, 100);
    await until(
      'all records are copied',
      async () => (await consume(west, 'orders')).length === 200,
    );
    await expect(walrus(west, 'put orders early')).rejects.toThrow(/mirror/);

    await until('the local topic is created', async () =>
      (await walrus(west, 'topic list')).includes('private'),
    );

    await cutOver({ prices: 'Promote' });
    await becomes('Mirroring', 1);
    await walrus(west, 'put prices new');
    expect(await consume(west, 'prices')).toEqual(['new', 'old']);

    await until(
      'the offsets of all partitions are copied',
      async () => (await walrus(west, 'group describe billing')).match(/^orders /gm)?.length === 4,
    );
    await east.removeNamespace();
    await becomes('Silent', 1);
    await cutOver({ orders: 'Failover' });
    await becomes('CutOver', 0);
    await expect(cutOver({ orders: null })).rejects.toThrow(/irreversible/);
    await produce(west, 200);
    expect(await consume(west, 'orders --group billing')).toEqual(numbers(100, 300));

    await west.kubectl(['delete', 'wmirror', 'east']);
    await until(
      "the workers' user is deleted",
      async () => !(await walrus(west, 'user list')).includes('walrus-mirror-east'),
    );
  },
  TEST_MS_MAX,
);
