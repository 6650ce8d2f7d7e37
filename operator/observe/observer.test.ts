import { afterEach, describe, expect, test } from '@jest/globals';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ClusterStatus, NodeStatus, Verdict } from '../../protocol/admin/types.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import { Scheduler } from '../../node/sim/scheduler.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import { CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { Desired } from '../desired/types.ts';
import { KubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { AdminRefusal, HttpAdminClient } from './adminClient.ts';
import { ClusterAccess } from './clusterAccess.ts';
import type { AdminClient } from './adminClient.ts';
import { Observer } from './observer.ts';
import type { Store, Stores } from './observer.ts';
import type { Observed } from './types.ts';

const ID = 'c'.repeat(32);
const HANG_MS = 2000;
const declaredIn = (): never => {
  throw new Error('nothing is paused');
};

const CLUSTER = {
  metadata: {
    name: 'sea',
    namespace: 'ocean',
    uid: 'u',
    annotations: { [CLUSTER_ID_ANNOTATION]: ID },
  },
  spec: { storage: { size: '1Gi' }, placement: {} },
} as unknown as WalrusCluster;

function storeOf(objects: readonly object[]): Store {
  return {
    absence: null,
    objects: new Map(
      (objects as Stored[]).map((object) => [`ocean/${object.metadata.name}`, object]),
    ),
  };
}

function pod(ordinal: number, revision: string): object {
  const labels = { 'controller-revision-hash': revision };
  const metadata = { namespace: 'ocean', name: `sea-${ordinal}`, uid: `p${ordinal}`, labels };
  return { metadata, spec: {}, status: { phase: 'Running', podIP: `10.0.0.${ordinal}` } };
}

function statefulSet(): object {
  const owner = [{ uid: 'u', controller: true }];
  const metadata = { namespace: 'ocean', name: 'sea', uid: 's', ownerReferences: owner };
  return { metadata, spec: { replicas: 3 }, status: { updateRevision: 'new' } };
}

/** Nodes that answer after a millisecond, but for those that hang. */
class Nodes implements AdminClient {
  readonly scheduler = new Scheduler();
  readonly hung = new Set<string>();
  readonly verdictsOf: number[] = [];
  readonly failures = new Map<string, AdminRefusal>();
  clusterId = ID;
  atOnce = 0;
  mostAtOnce = 0;

  async node(host: string, onFailure?: (why: AdminRefusal) => void): Promise<NodeStatus | null> {
    const failure = this.failures.get(host);
    if (failure !== undefined) {
      onFailure?.(failure);
      return null;
    }
    const nodeId = Number(host.split('.').at(-1));
    const answer = { nodeId, clusterId: this.clusterId, phase: 'Serving' };
    this.atOnce += 1;
    this.mostAtOnce = Math.max(this.mostAtOnce, this.atOnce);
    const found = await this.#answer(host, answer as unknown as NodeStatus);
    this.atOnce -= 1;
    return found;
  }

  cluster(host: string): Promise<ClusterStatus | null> {
    const leader = { nodeId: 1, isFresh: true };
    const answer = { clusterId: this.clusterId, epoch: 1, leader, nodes: [] };
    return this.#answer(host, answer as unknown as ClusterStatus);
  }

  canRestart(host: string, nodeId: number): Promise<Verdict | null> {
    this.verdictsOf.push(nodeId);
    return this.#answer(host, { isAllowed: true, epoch: 1, message: '' });
  }

  bootstrap(): Promise<void> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  transferLeadership(): Promise<void> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  recover(): Promise<void> {
    throw new Error('An observer changes nothing');
  }

  setVoters(): Promise<void> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  putUser(): Promise<void> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  passwordOrigin(): Promise<null> {
    return Promise.resolve(null);
  }

  setPasswordOrigin(): Promise<void> {
    return this.evacuate();
  }

  setTeams(): Promise<void> {
    return this.evacuate();
  }

  evacuate(): Promise<void> {
    throw new Error('Observing changes nothing');
  }

  setZone(): Promise<void> {
    throw new Error('Observing changes nothing');
  }

  setListeners(): Promise<void> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  setLeaving(): Promise<void> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  markDiskLost(): Promise<never> {
    return Promise.reject(new Error('an observer does nothing'));
  }

  nodes(host: string): Promise<DescribeNodesResponse | null> {
    return this.#answer(host, { nodes: [], movingCopies: 0 });
  }

  async #answer<T>(host: string, answer: T): Promise<T | null> {
    const isHung = this.hung.has(host);
    await new Promise<void>((resolve) => this.scheduler.schedule(isHung ? HANG_MS : 1, resolve));
    return isHung ? null : answer;
  }
}

const NOTHING: KubeApi = {
  request: () => Promise.reject(new KubeError(404, 'NotFound', 'no')),
  watch: () => {
    throw new Error('an observer does not watch');
  },
};

async function observe(
  nodes: Nodes,
  pods: readonly object[],
  claims: readonly object[] = [],
): Promise<Observed> {
  const stores: Stores = {
    statefulSets: storeOf([statefulSet()]),
    pods: storeOf(pods),
    claims: storeOf(claims),
    others: new Map(),
  };
  const clock = new SimClock(nodes.scheduler, new SimProcess(), { offsetMs: 0 });
  const access = new ClusterAccess();
  const observer = new Observer({ api: NOTHING, clock, stores, admin: nodes, access, declaredIn });
  const seen = observer.observe(CLUSTER, { others: [] } as unknown as Desired);
  let isDone = false;
  void seen.finally(() => {
    isDone = true;
  });
  await nodes.scheduler.run(60_000, () => isDone);
  return seen;
}

function pods(count: number, revision = 'new'): readonly object[] {
  return Array.from({ length: count }, (_, index) => pod(index + 1, revision));
}

describe('the observer', () => {
  test('queries many nodes with bounded concurrency', async () => {
    const nodes = new Nodes();
    const { admin } = await observe(nodes, pods(99));
    expect(admin.nodes.size).toBe(99);
    expect(nodes.mostAtOnce).toBe(32);
  });

  test('hung nodes delay the reconcile until their timeout, and count as unknown', async () => {
    const nodes = new Nodes();
    for (const ordinal of [2, 5, 77]) nodes.hung.add(`10.0.0.${ordinal}`);
    const { admin } = await observe(nodes, pods(99));
    expect(nodes.scheduler.nowMs).toBeLessThan(HANG_MS + 100);
    expect(admin.nodes.size).toBe(96);
    expect(admin.cluster?.leader.nodeId).toBe(1);
  });

  test.each([
    ['NoAnswer', 'silence', false],
    ['TlsFailed', 'expired', true],
  ])('quotes why no node responds: %s', async (reason, quoted, isReached) => {
    const nodes = new Nodes();
    nodes.failures.set('10.0.0.1', new AdminRefusal('NoAnswer', 'silence'));
    nodes.failures.set('10.0.0.2', new AdminRefusal(reason, quoted));
    const problem = `The operator cannot reach the admin API of any node (${quoted})`;
    expect((await observe(nodes, pods(2))).admin).toMatchObject({ problem, isReached });
  });

  test('checks can-restart only for outdated pods', async () => {
    const nodes = new Nodes();
    await observe(nodes, [pod(1, 'new'), pod(2, 'old'), pod(3, 'new')]);
    expect(nodes.verdictsOf).toEqual([2]);
  });

  test("ignores responses from another cluster's pod that has reused the address", async () => {
    const nodes = new Nodes();
    nodes.clusterId = 'd'.repeat(32);
    const { admin } = await observe(nodes, pods(3, 'old'));
    expect([admin.nodes.size, admin.cluster, admin.canRestart.size]).toEqual([0, null, 0]);
  });
});

describe('a child that is not cached', () => {
  const down: KubeApi = {
    ...NOTHING,
    request: (request) =>
      request.path.includes('/secrets/')
        ? NOTHING.request(request)
        : Promise.reject(new KubeError(500, '', 'the conversion webhook failed')),
  };

  function observeOne(kind: string): Promise<Observed> {
    const others = [{ kind, metadata: { namespace: 'ocean', name: 'sea' } }];
    const none = storeOf([]);
    const stores = { statefulSets: storeOf([statefulSet()]), pods: none, claims: none };
    const clock = new SimClock(new Scheduler(), new SimProcess(), { offsetMs: 0 });
    const options = {
      api: down,
      clock,
      admin: new Nodes(),
      access: new ClusterAccess(),
      declaredIn,
    };
    const observer = new Observer({ ...options, stores: { ...stores, others: new Map() } });
    return observer.observe(CLUSTER, { others } as unknown as Desired);
  }

  test('fails the reconcile when it cannot be read', async () => {
    await expect(observeOne('Service')).rejects.toThrow('the conversion webhook failed');
  });

  test('is reported as unavailable instead if it is only for monitoring', async () => {
    const { unserved, children } = await observeOne('PodMonitor');
    expect([...unserved]).toEqual([['PodMonitor', 'the conversion webhook failed']]);
    expect(children.size).toBe(0);
  });
});

describe('a volume claim', () => {
  const owner = { kind: 'StatefulSet', name: 'sea', uid: 's' };

  test.each([
    ['belongs to nobody', [], false],
    ['belongs to the StatefulSet', [owner], false],
    ['belongs to one that is gone', [{ ...owner, uid: 'earlier' }], true],
    ['belongs to somebody else as well', [{ ...owner, uid: 'earlier' }, { uid: 'x' }], false],
  ])('%s: is it about to be deleted?', async (_, ownerReferences, isDeleting) => {
    const metadata = { namespace: 'ocean', name: 'data-sea-1', uid: 'c1', ownerReferences };
    const { claims } = await observe(new Nodes(), [], [{ metadata, spec: {} }]);
    expect(claims).toMatchObject([{ ordinal: 1, isDeleting }]);
  });
});

describe('the admin client', () => {
  let server: http.Server | null = null;

  afterEach(() => {
    server?.closeAllConnections();
    server?.close();
  });

  async function listen(answer: http.RequestListener): Promise<number> {
    server = http.createServer(answer);
    await new Promise<void>((resolve) => server?.listen(0, '127.0.0.1', resolve));
    return (server.address() as AddressInfo).port;
  }

  test('a node that accepts the request and never responds is unknown after the timeout', async () => {
    const port = await listen(() => undefined);
    const client = new HttpAdminClient({ port, askTimeoutMs: 50 });
    expect(await client.node('127.0.0.1')).toBeNull();
  });

  test('a node that never completes its response is unknown after the timeout', async () => {
    const port = await listen((_request, response) => void response.write('{'));
    const client = new HttpAdminClient({ port, askTimeoutMs: 50 });
    expect(await client.cluster('127.0.0.1')).toBeNull();
  });

  test('a TLS failure is reported as such', async () => {
    const port = await listen(() => undefined);
    const accessOf = () => ({ tls: { ca: '', serverName: 'sea' }, token: '' });
    const failures: AdminRefusal[] = [];
    const client = new HttpAdminClient({ port, accessOf });
    expect(await client.node('127.0.0.1', (failure) => failures.push(failure))).toBeNull();
    expect(failures.map(({ reason, message }) => `${reason} ${message}`)).toEqual([
      expect.stringMatching(
        /^TlsFailed no secure connection with 127.0.0.1: it does not speak TLS/,
      ),
    ]);
  });

  test('a rejected action has its reason', async () => {
    const port = await listen((_request, response) => {
      response.statusCode = 409;
      response.end(JSON.stringify({ code: 'UNSAFE', reason: 'OtherDisk', message: 'no' }));
    });
    const client = new HttpAdminClient({ port });
    const begun = client.bootstrap('127.0.0.1', { clusterId: ID, diskId: 'd' });
    await expect(begun).rejects.toMatchObject({ reason: 'OtherDisk' });
  });
});
