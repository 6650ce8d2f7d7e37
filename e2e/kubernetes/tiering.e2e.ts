/** A cluster with small disks and a real S3 server is filled, backed up, lost and restored. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { MIB } from '../../base/units.ts';
import { run } from '../../scripts/tools/commands.ts';
import { GROWING, GrowingDisks } from '../kube/growingDisks.ts';
import type { KubeObject } from '../kube/manifests.ts';
import { ROOT } from '../kube/root.ts';
import { addressesIn, pathsOf } from '../kube/spec.ts';
import { BUCKET, KEYS, startSeaweed } from '../tiering/seaweed.ts';
import type { Seaweed } from '../tiering/seaweed.ts';
import {
  GROUP,
  RECORD_BYTES,
  TOPIC,
  USER,
  asUser,
  readAll,
  readInGroup,
  write,
} from './bulkRecords.ts';
import { TestedCluster } from './testedCluster.ts';

const MS_MAX = 600_000;
const DISK_MIB = 256;
/** Every disk gets a replica of every record. */
const RECORD_COUNT = (5 * DISK_MIB * MIB) / RECORD_BYTES;
const COMMITTED = 100;
const LOCATION = `s3://${BUCKET}/sea`;
/** On the loopback interface of a pod. */
const STS_PORT = '9911';
const RULES = [
  { resource: 'Topic', name: TOPIC, operations: ['Read', 'Write'] },
  { resource: 'Group', name: GROUP, operations: ['Read'] },
];

let sea: TestedCluster;
let disks: GrowingDisks;
let store: Seaweed;
let folder: string;

beforeAll(async () => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-bucket-'));
  sea = await TestedCluster.open('tiering-e2e', 'sea');
  disks = await GrowingDisks.start(sea.kube);
  [store] = await Promise.all([
    startSeaweed(folder, addressesIn(sea.kube.spec).host),
    sea.helmInstall(),
  ]);
}, MS_MAX);

afterAll(async () => {
  await store.stop();
  fs.rmSync(folder, { recursive: true });
  await sea.remove();
  await disks.stop();
});

function objectOf(kind: string, name: string, fields: object = {}): KubeObject {
  const apiVersion = kind.startsWith('Walrus') ? 'walrus.io/v1alpha1' : 'v1';
  return { apiVersion, kind, metadata: { name, namespace: sea.namespace }, ...fields };
}

async function putSecrets(secret = KEYS.secretAccessKey): Promise<void> {
  const stringData = { AWS_ACCESS_KEY_ID: KEYS.accessKeyId, AWS_SECRET_ACCESS_KEY: secret };
  await sea.kube.apply([
    objectOf('Secret', 'keys', { stringData }),
    objectOf('Secret', 'ca', { stringData: { 'ca.crt': fs.readFileSync(store.caFile, 'utf8') } }),
  ]);
}

function bucket(): object {
  return { location: LOCATION, endpoint: store.tlsEndpoint, caSecretName: 'ca' };
}

async function applyCluster(spec: object = {}): Promise<void> {
  const egress = [{ cidr: `${addressesIn(sea.kube.spec).host}/32` }];
  await sea.apply({
    drainTimeout: '5s',
    storage: { size: `${DISK_MIB}Mi`, storageClassName: GROWING },
    security: { accessControl: 'Enforced', tls: { clients: 'Disabled' } },
    networkPolicy: true,
    objectStore: { ...bucket(), secretName: 'keys', egress },
    ...spec,
  });
}

async function declare(): Promise<void> {
  await sea.kube.apply([
    objectOf('WalrusTopic', TOPIC, { spec: { cluster: sea.name } }),
    objectOf('WalrusUser', USER, { spec: { cluster: sea.name, rules: RULES } }),
  ]);
}

async function declared(): Promise<void> {
  await sea.kubectl([
    'wait',
    '--for=condition=Ready',
    `wtopic/${TOPIC}`,
    `wuser/${USER}`,
    '--timeout=100s',
  ]);
}

async function field(object: string, where: string): Promise<string> {
  return await sea.kubectl(['get', object, '-o', `jsonpath={${where}}`]);
}

async function readPassword(): Promise<string> {
  return atob(await field(`secret/sea-user-${USER}`, '.data.password'));
}

async function plugin(args: readonly string[]): Promise<string> {
  const PATH = `${pathsOf(sea.kube.spec.dir).bin}:${process.env['PATH']}`;
  const env = { ...process.env, PATH, KUBECONFIG: sea.kube.kubeconfig };
  const program = path.join(ROOT, 'cli', 'kubectl-walrus.mjs');
  return await run(process.execPath, [program, ...args, '-n', sea.namespace], { env });
}

describe('a WalrusCluster with a bucket', () => {
  let password: string;
  let clusterId: string;

  test('waits for a store that it cannot read, says why, and takes new keys without a restart', async () => {
    await applyCluster({ objectStore: { ...bucket(), location: 's3://typo', secretName: 'keys' } });
    await sea.says('ObjectStoreReady', /The Secret keys .* does not exist/);
    await sea.says('Ready', /s3:..typo may have a cluster to continue/);
    await applyCluster();
    await putSecrets('wrong');
    await sea.says('ObjectStoreReady', /cannot be read .*credentials are wrong.*403/);
    await putSecrets();
    await sea.ready();
    await sea.becomes('ObjectStoreReady', 'Uploading');
    const before = await sea.uids();
    await putSecrets('wrong');
    await sea.says('ObjectStoreReady', /credentials are wrong.*403/);
    await putSecrets();
    await sea.becomes('ObjectStoreReady', 'Uploading');
    expect(await sea.uids()).toEqual(before);
  });

  test(
    'takes five times what its disks hold, and serves it all',
    async () => {
      await declare();
      await declared();
      password = await readPassword();
      await asUser(sea, password, async (client) => {
        await write(client, 0, RECORD_COUNT);
        expect(await readAll(client)).toBe(RECORD_COUNT);
        expect(await readInGroup(client, COMMITTED)).toBe(0);
      });
      for (const pod of (await sea.uids()).keys()) expect(await sea.restarts(pod)).toBe(0);
    },
    MS_MAX,
  );

  test('is backed up by the plugin', async () => {
    clusterId = await field('wc/sea', '.status.clusterId');
    expect(await plugin(['backup'])).toContain(`backed up cluster ${clusterId} to ${LOCATION}`);
  });

  test('is deleted with its namespace and volumes, and says why it starts neither empty nor from a wrong backup', async () => {
    await sea.removeNamespace();
    await sea.until(
      'the volumes are gone',
      MS_MAX,
      async () => !(await sea.kubectl(['get', 'pv'])).includes(GROWING),
    );
    sea = await TestedCluster.open(sea.namespace, sea.name);
    await sea.helmInstall();
    await putSecrets();
    await applyCluster();
    await sea.says('Ready', new RegExp(`set spec.objectStore.ignoreBackupsOf to ${clusterId}`));
    await applyCluster({ restore: { from: 's3://no-such-bucket/sea' } });
    await declare();
    await sea.says('Restored', /Cannot restore from s3:\/\/no-such-bucket/);
    expect(await sea.reason('Restored')).toBe('RestoreFailed');
    await applyCluster({ restore: { from: LOCATION, clusterId: 'a'.repeat(32) } });
    await sea.says('Restored', new RegExp(`set spec.restore.clusterId to one of ${clusterId}`));
  });

  test(
    'is restored with every record, the committed offset and a new password for its user',
    async () => {
      await applyCluster({ restore: { from: LOCATION } });
      await sea.ready();
      await sea.says('Restored', new RegExp(`cluster ${clusterId} .* missing: 0`));
      await declared();
      // The generated one was lost with the namespace.
      const renewed = await readPassword();
      expect(renewed).not.toBe(password);
      await asUser(sea, renewed, async (client) => {
        expect(await readInGroup(client, 1)).toBe(COMMITTED);
        await write(client, RECORD_COUNT, RECORD_COUNT + 1);
        expect(await readAll(client)).toBe(RECORD_COUNT + 1);
      });
      await sea.becomes('ObjectStoreReady', 'Uploading');
      const remoteBytes = Number(await field('wc/sea', '.status.objectStore.remoteBytes'));
      expect(remoteBytes).toBeGreaterThan(RECORD_COUNT * RECORD_BYTES);
      expect(await plugin(['status'])).toMatch(/object store +Uploading\nrestored +FromBackup/);
      expect(JSON.parse(await plugin(['backup', '--json']))).toMatchObject({
        stage: 'Done',
        clusterId: expect.not.stringContaining(clusterId),
      });
    },
    MS_MAX,
  );
});

test("a pod exchanges its ServiceAccount's token for keys", async () => {
  const lake = await TestedCluster.open(sea.namespace, 'lake');
  const workloadIdentity = {
    serviceAccountName: 'archivist',
    roleArn: 'arn:aws:iam::000000000000:role/walrus',
    stsEndpoint: `http://127.0.0.1:${STS_PORT}`,
  };
  await putSecrets();
  await lake.kube.apply([objectOf('ServiceAccount', 'archivist')]);
  await lake.apply({
    replicas: 1,
    security: { accessControl: 'Enforced', tls: { clients: 'Disabled', http: 'Required' } }, // for the plugin
    drainTimeout: '5s',
    objectStore: { ...bucket(), workloadIdentity },
  });
  await lake.says('ObjectStoreReady', new RegExp(`ECONNREFUSED 127.0.0.1:${STS_PORT}`));
  const sts = [
    'node',
    '--input-type=module',
    '-',
    STS_PORT,
    KEYS.accessKeyId,
    KEYS.secretAccessKey,
  ];
  const program = fs.readFileSync(path.join(ROOT, 'e2e', 'kubernetes', 'mockSts.mjs'), 'utf8');
  expect(JSON.parse(await lake.kubectl(['exec', '-i', 'lake-1', '--', ...sts], program))).toEqual({
    Action: 'AssumeRoleWithWebIdentity',
    RoleArn: workloadIdentity.roleArn,
    sub: `system:serviceaccount:${lake.namespace}:archivist`,
    aud: ['sts.amazonaws.com'],
  });
  await lake.becomes('ObjectStoreReady', 'Uploading');
  expect(await plugin(['backup', 'lake'])).toContain('backed up');
  // This also needs the client port, which has no TLS.
  expect(await lake.walrusInPod(['cluster', 'backup'])).toContain('backed up');
});
