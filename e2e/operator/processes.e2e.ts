/**
 * Operators as processes of this machine against a real API server, under the chart's role and
 * nothing else: two of them, twenty clusters, kill -9. Pods are not needed: they are never
 * scheduled.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { waitFor } from '../../scripts/tools/wait.ts';
import { suiteCluster } from '../kube/cluster.ts';
import type { KubeCluster } from '../kube/cluster.ts';
import { isDefinitionOurs, removeDefinition } from '../kube/definition.ts';
import type { KubeObject } from '../kube/manifests.ts';
import { OperatorProcess, renderChart, writeKubeconfig } from '../launcher/operatorProcess.ts';
import type { Installation } from '../launcher/operatorProcess.ts';

const NAMESPACE = 'operators-e2e';
const SYSTEM = 'operators-e2e-system';
const CLUSTERS = Array.from({ length: 20 }, (_, index) => `sea-${index + 1}`);
const NODES = 3;
/** A ServiceAccount, three Services, a PodDisruptionBudget and a StatefulSet. */
const CHILDREN = { serviceaccounts: 1, services: 3, poddisruptionbudgets: 1, statefulsets: 1 };
const MS_MAX = 120_000;
const MEMORY_BYTES_MAX = 250 * 1024 * 1024;
/**
 * In a pod V8 goes by its limit, 256 MiB; here by the whole machine, where what is young alone may
 * take 100 MB and more.
 */
const NODE_OPTIONS = '--max-semi-space-size=1';
/** Leases of two operators: each asks every two seconds, and one of them writes. */
const IDLE_S = 20;
const IDLE_REQUESTS_MAX = 2 * IDLE_S;
/** The certificate, its CA and the admin token. The operator may not watch Secrets. */
const SECRETS_PER_PASS = 3;
/** One for each worker. They are counted only when they end. */
const RUNNING_PASSES_MAX = 4;

interface Item extends KubeObject {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: { readonly replicas?: number; readonly holderIdentity?: string };
}

interface WithStatus {
  readonly status: {
    readonly nodes: readonly unknown[];
    readonly conditions: readonly { readonly reason: string; readonly message: string }[];
  };
}

describe('operators on a real API server', () => {
  let cluster: KubeCluster;
  let isOurs = false;
  let installation: Installation;
  const operators: OperatorProcess[] = [];

  beforeAll(async () => {
    cluster = await suiteCluster();
    isOurs = await isDefinitionOurs(cluster);
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-operators-'));
    installation = { cluster, namespace: SYSTEM, folder };
    await cluster.apply(
      [NAMESPACE, SYSTEM].map((name) => ({
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name },
      })),
    );
    const objects = await renderChart(installation, [`--set=operator.watchNamespace=${NAMESPACE}`]);
    await cluster.apply(
      objects.filter(({ kind }) => isOurs || kind !== 'CustomResourceDefinition'),
    );
    await cluster.kubectl(['wait', '--for=condition=Established', 'crd/walrusclusters.walrus.io']);
    await writeKubeconfig(installation);
    // The first start of a checkout compiles it, which takes memory that no later one takes.
    await (await start('zero')).terminate();
    operators.push(await start('one'), await start('two'));
  });

  afterAll(async () => {
    for (const operator of operators) await operator.stop('SIGKILL');
    fs.rmSync(installation.folder, { recursive: true });
    for (const namespace of [NAMESPACE, SYSTEM])
      await cluster.kubectl(['delete', 'namespace', namespace, '--wait', '--timeout=180s']);
    if (isOurs) await removeDefinition(cluster);
  });

  async function start(name: string): Promise<OperatorProcess> {
    const env = { NODE_OPTIONS, POD_NAME: name };
    const args = ['--namespace', NAMESPACE];
    const operator = new OperatorProcess(installation, { name, args, env });
    await operator.waitUntilListening();
    return operator;
  }

  async function list(kind: string, namespace = NAMESPACE): Promise<readonly Item[]> {
    return ((await cluster.get([kind, '-n', namespace])) as { items: readonly Item[] }).items;
  }

  async function holder(): Promise<string> {
    const [lease] = await list('leases', SYSTEM);
    return lease?.spec.holderIdentity ?? '';
  }

  function walrusCluster(name: string, drainTimeout = '30s'): KubeObject {
    return {
      apiVersion: 'walrus.io/v1alpha1',
      kind: 'WalrusCluster',
      metadata: { name, namespace: NAMESPACE },
      spec: {
        replicas: NODES,
        drainTimeout,
        storage: { size: '1Gi' },
        placement: { nodeSelector: { 'walrus.io/nowhere': 'true' } },
      },
    };
  }

  async function metric({ port }: OperatorProcess, name: string): Promise<number> {
    const response = await fetch(`http://127.0.0.1:${port}/metrics`);
    const lines = (await response.text()).split('\n').filter((line) => line.startsWith(name));
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  }

  function residentBytes({ pid }: OperatorProcess): number {
    const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
    return 1024 * Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]);
  }

  /** Grace periods, by which a changed spec is seen to have arrived. */
  async function graces(): Promise<ReadonlySet<number>> {
    const sets = await list('statefulsets');
    return new Set(
      sets.map(({ spec }) => {
        const { template } = spec as unknown as {
          template: { spec: { terminationGracePeriodSeconds: number } };
        };
        return template.spec.terminationGracePeriodSeconds;
      }),
    );
  }

  test('one of two leads, and twenty clusters have all their children', async () => {
    await cluster.apply(CLUSTERS.map((name) => walrusCluster(name)));
    await waitFor('all children are there', MS_MAX, async () => {
      for (const [kind, count] of Object.entries(CHILDREN)) {
        const made = (await list(kind)).filter(({ metadata }) => metadata.name.startsWith('sea-'));
        if (made.length !== count * CLUSTERS.length) return false;
      }
      return (await list('statefulsets')).every(({ spec }) => spec.replicas === NODES);
    });
    const ids = (await list('walrusclusters')).map(
      ({ metadata }) => metadata.annotations?.['walrus.io/cluster-id'],
    );
    expect(new Set(ids).size).toBe(CLUSTERS.length);
    expect(await holder()).toMatch(/^(one|two)_/);
  });

  test('idle operators request only the lease and Secrets, and use little memory', async () => {
    const settled = async (): Promise<string> =>
      (await list('walrusclusters')).map(({ metadata }) => metadata.resourceVersion).join();
    let last = '';
    await waitFor('nothing happens any more', MS_MAX, async () => {
      const before = last;
      last = await settled();
      return last === before;
    });
    const total = async (name: string): Promise<number> => {
      const counts = operators.map((operator) => metric(operator, name));
      return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
    };
    const requests = (): Promise<number> => total('walrus_operator_api_requests_total');
    const passes = (): Promise<number> => total('walrus_operator_pass_seconds_count');
    const renewed = (await list('leases', SYSTEM))[0]?.metadata.resourceVersion;
    const passesBefore = await passes();
    const before = await requests();
    const startedMs = performance.now();
    let renewals = 0;
    let seen = renewed;
    await waitFor('the lease is renewed', MS_MAX, async () => {
      const now = (await list('leases', SYSTEM))[0]?.metadata.resourceVersion;
      if (now !== seen) renewals += 1;
      seen = now;
      return renewals >= IDLE_S / 2;
    });
    const passedS = (performance.now() - startedMs) / 1000;
    const asked = (await requests()) - before;
    const secretReads = SECRETS_PER_PASS * ((await passes()) - passesBefore + RUNNING_PASSES_MAX);
    expect(asked - secretReads).toBeLessThanOrEqual(
      Math.ceil(IDLE_REQUESTS_MAX * Math.max(1, passedS / IDLE_S)),
    );
    expect(await settled()).toBe(last);
    for (const operator of operators) {
      expect(residentBytes(operator)).toBeLessThan(MEMORY_BYTES_MAX);
    }
  });

  test('the standby takes over from a killed leader, which returns as standby', async () => {
    const leader = (await holder()).split('_')[0] ?? '';
    const index = operators.findIndex(({ name }) => name === leader);
    const other = operators[1 - index];
    const [before] = await graces();
    await cluster.apply(CLUSTERS.map((name) => walrusCluster(name, '60s')));
    await operators[index]?.stop('SIGKILL');
    await waitFor('the other one leads', MS_MAX, async () =>
      (await holder()).startsWith(`${other?.name}_`),
    );
    await waitFor('all are changed', MS_MAX, async () => {
      const now = await graces();
      return now.size === 1 && !now.has(before ?? 0);
    });
    operators[index] = await start(leader);
    expect(await metric(operators[index], 'walrus_operator_leading')).toBe(0);
    expect(await holder()).toMatch(new RegExp(`^${other?.name}_`));
  });

  test('the leader releases the lease on SIGTERM', async () => {
    const leader = (await holder()).split('_')[0] ?? '';
    const index = operators.findIndex(({ name }) => name === leader);
    const stopped = operators[index];
    expect(await stopped?.terminate()).toMatchObject({ code: 0 });
    await waitFor('the other one leads', 10_000, async () => {
      const now = await holder();
      return now !== '' && !now.startsWith(`${leader}_`);
    });
    operators[index] = await start(leader);
  });

  test('a deleted StatefulSet that cannot be re-created is reported, and re-created later', async () => {
    const [name = ''] = CLUSTERS;
    const quota = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name, namespace: NAMESPACE },
    };
    await cluster.apply([{ ...quota, spec: { hard: { 'count/statefulsets.apps': '0' } } }]);
    await cluster.kubectl(['delete', 'statefulset', name, '-n', NAMESPACE]);
    await waitFor('the quota is named', MS_MAX, async () => {
      const { status } = (await cluster.get(['wc', name, '-n', NAMESPACE])) as WithStatus;
      const refused = status.conditions.find(({ reason }) => reason === 'Refused');
      return status.nodes.length === 0 && refused?.message.includes('exceeded quota') === true;
    });
    await cluster.kubectl(['delete', 'resourcequota', name, '-n', NAMESPACE]);
    await waitFor('it is there again', MS_MAX, async () => {
      const { status } = (await cluster.get(['wc', name, '-n', NAMESPACE])) as WithStatus;
      return status.nodes.length === NODES;
    });
  });

  /** Whether the operator's account may do it, by the API server's word. */
  async function mayDo(verb: string, resource: string, namespace = NAMESPACE): Promise<boolean> {
    const [path = '', group = ''] = resource.split(' of ');
    const [name, subresource = ''] = path.split('/');
    const resourceAttributes = { namespace, verb, group, resource: name, subresource };
    const user = `system:serviceaccount:${SYSTEM}:walrus-operator`;
    const review = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: { user, resourceAttributes },
    };
    const answer = await cluster.kubectl(
      ['create', '-f', '-', '-o', 'json'],
      JSON.stringify(review),
    );
    return (JSON.parse(answer) as { status: { allowed: boolean } }).status.allowed;
  }

  test('its account may do what it needs, and nothing in another namespace', async () => {
    for (const [verb, resource] of [
      ['get', 'walrusclusters of walrus.io'],
      ['list', 'walrusclusters of walrus.io'],
      ['create', 'services'],
      ['get', 'secrets'], // of certificates, of its own user, and of passwords that people give
      ['delete', 'pods'],
      ['delete', 'statefulsets of apps'], // its pods stay: a new one has larger volumes
      ['delete', 'persistentvolumeclaims'], // of lost disks, and of nodes that have left
    ] as const) {
      expect([verb, resource, await mayDo(verb, resource)]).toEqual([verb, resource, true]);
      expect([verb, resource, await mayDo(verb, resource, 'default')]).toEqual([
        verb,
        resource,
        false,
      ]);
    }
  });

  test.each([
    ['list', 'secrets'],
    ['delete', 'secrets'],
    ['list', 'configmaps'],
    ['create', 'pods'],
    ['get', 'pods/log'],
    ['create', 'pods/exec'],
    ['create', 'walrusclusters of walrus.io'],
    ['delete', 'walrusclusters of walrus.io'],
    ['list', 'nodes'],
    ['update', 'services'],
    ['deletecollection', 'services'],
    ['create', 'rolebindings of rbac.authorization.k8s.io'],
    ['impersonate', 'users'],
  ])('its account may not %s %s', async (verb, resource) => {
    expect(await mayDo(verb, resource)).toBe(false);
  });
});
