/**
 * One team writes more than the disks hold. The other notices nothing, and the first recovers with
 * nothing but the chart's role for teams.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { setTimeout as sleep } from 'node:timers/promises';
import { isWalrusError } from '../../base/errors.ts';
import { GIB, KIB } from '../../base/units.ts';
import type { Client } from '../../client/client.ts';
import { connected } from './bulkRecords.ts';
import { TestedCluster } from './testedCluster.ts';

const MS_MAX = 180_000;
const NAMESPACE = 'flood-e2e';
/** Not those of the teams suite, whose namespaces may still be terminating. */
const FLOODER = 'games';
const BYSTANDER = 'payroll';
const TEAMS = [FLOODER, BYSTANDER];
const QUOTA = '256Mi';
/** Of each node. */
const DISK_BYTES = GIB;
const VALUE = new Uint8Array(256 * KIB);
/** Far above a write's usual time, and far below that of a full disk or a failover. */
const NOTICED_MS = 5000;
let sea: TestedCluster;

/** Runs kubectl as a member of a team. */
function asTeam(team: string, args: readonly string[], input?: string): Promise<string> {
  return sea.kube.kubectl(['-n', team, '--as', `${team}-developer`, ...args], input);
}

async function declare(team: string, kind: string, name: string, own: object): Promise<void> {
  const spec = { cluster: 'sea', clusterNamespace: NAMESPACE, ...own };
  const object = { apiVersion: 'walrus.io/v1alpha1', kind, metadata: { name }, spec };
  await asTeam(team, ['apply', '-f', '-'], JSON.stringify(object));
  await asTeam(team, ['wait', '--for=condition=Ready', `${kind}/${name}`, '--timeout=120s']);
}

async function asApplication<T>(team: string, use: (client: Client) => Promise<T>): Promise<T> {
  const secret = ['get', 'secret', `sea-user-${team}-api`, '-o', 'jsonpath={.data.password}'];
  const password = atob(await sea.kube.kubectl(['-n', team, ...secret]));
  return await connected(sea, { user: `${team}-api`, password }, use);
}

async function awaitQuota(isFull: boolean): Promise<void> {
  const condition = `--for=jsonpath={.status.storageQuota.full}=${isFull}`;
  await asTeam(FLOODER, ['wait', condition, `wtopic/${FLOODER}-events`, '--timeout=120s']);
}

/** Writes until it is rejected. @returns the error, and how many records were acknowledged. */
async function flood(client: Client): Promise<{ error: unknown; count: number }> {
  const producer = await client.producer({ topic: `${FLOODER}-events` });
  let count = 0;
  while (count * VALUE.length < DISK_BYTES) {
    const sent = Array.from({ length: 16 }, () => producer.deliver({ value: VALUE }));
    const results = await Promise.allSettled(sent);
    count += results.filter(({ status }) => status === 'fulfilled').length;
    const failure = results.find((result) => result.status === 'rejected');
    if (failure !== undefined) return { error: failure.reason, count };
  }
  return { error: null, count };
}

/** Writes steadily until the signal. @returns the time of each write; any failure rejects. */
async function keepWriting(client: Client, signal: AbortSignal): Promise<number[]> {
  const producer = await client.producer({ topic: `${BYSTANDER}-events` });
  const timesMs: number[] = [];
  while (!signal.aborted) {
    const startMs = performance.now();
    await producer.deliver({ value: String(timesMs.length) });
    timesMs.push(performance.now() - startMs);
    await sleep(50);
  }
  return timesMs;
}

async function countRecords(client: Client, team: string): Promise<number> {
  const offsets: number[] = [];
  const consumer = await client.consumer({ topic: `${team}-events`, until: 'latest' });
  for await (const { offset } of consumer) offsets.push(offset);
  return offsets.length;
}

beforeAll(async () => {
  sea = await TestedCluster.open(NAMESPACE, 'sea');
  await sea.kube.apply(
    TEAMS.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
  );
  await sea.helmInstall(['--set', `operator.teamNamespaces={${TEAMS.join()}}`]);
  const grants = TEAMS.map((namespace) => ({
    namespace,
    prefixes: [`${namespace}-`],
    storageQuota: QUOTA,
    minReplicas: 3,
    maxRetention: '7d',
  }));
  await sea.apply({
    security: { accessControl: 'Enforced', tls: { clients: 'Disabled' } },
    grants,
  });
  await sea.ready();
  for (const team of TEAMS) {
    const roles = await sea.kube.kubectl(['-n', team, 'get', 'role', '-o', 'name']);
    const [, role = ''] = /\/(\S+-team)$/m.exec(roles) ?? [];
    const binding = ['developers', '--role', role, '--user', `${team}-developer`];
    await sea.kube.kubectl(['-n', team, 'create', 'rolebinding', ...binding]);
    const rules = [{ resource: 'Topic', name: `${team}-*`, operations: ['Read', 'Write'] }];
    const settings = { retention: '7d' };
    await declare(team, 'WalrusTopic', `${team}-events`, { partitions: 3, settings });
    await declare(team, 'WalrusUser', `${team}-api`, { rules });
  }
  await awaitQuota(false);
}, 3 * MS_MAX);

afterAll(async () => {
  await sea.kube.kubectl(['delete', 'namespace', ...TEAMS, '--wait=false']);
  await sea.remove();
});

async function floodAndRecover(client: Client): Promise<void> {
  const { error, count } = await flood(client);
  expect(isWalrusError(error, 'STORAGE_QUOTA_EXCEEDED') && error.message).toContain('"games-"');
  await awaitQuota(true);
  expect(await countRecords(client, FLOODER)).toBeGreaterThanOrEqual(count);
  const settings = { retention: '10s' };
  await declare(FLOODER, 'WalrusTopic', `${FLOODER}-events`, { partitions: 3, settings });
  await awaitQuota(false);
  const producer = await client.producer({ topic: `${FLOODER}-events` });
  await producer.deliver({ value: 'back again' });
}

test(
  'a flood stops only its own team, which recovers without an administrator',
  async () => {
    await asApplication(BYSTANDER, async (bystander) => {
      const abort = new AbortController();
      const [timesMs] = await Promise.all([
        keepWriting(bystander, abort.signal),
        asApplication(FLOODER, floodAndRecover).finally(() => abort.abort()),
      ]);
      expect(Math.max(...timesMs)).toBeLessThan(NOTICED_MS);
      expect(await countRecords(bystander, BYSTANDER)).toBe(timesMs.length);
    });
    await sea.ready();
  },
  3 * MS_MAX,
);

test('a team cannot change its grant', async () => {
  const patch = ['patch', 'wc/sea', '--type=merge', '-p', '{"spec":{"grants":[]}}'];
  await expect(sea.kubectl(['--as', `${FLOODER}-developer`, ...patch])).rejects.toThrow('orbidden');
});
