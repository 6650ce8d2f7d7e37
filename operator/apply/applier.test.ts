import { beforeEach, describe, expect, test } from '@jest/globals';
import { SILENT } from '../../base/system/log.ts';
import type { Verdict } from '../../protocol/admin/types.ts';
import { Scheduler } from '../../node/sim/scheduler.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import { API_VERSION, KIND } from '../api/walrusCluster.ts';
import type { WalrusCluster, WalrusClusterStatus } from '../api/walrusCluster.ts';
import type { KubernetesObject } from '../desired/types.ts';
import { KubeError } from '../kube/api.ts';
import type { StatusDetails } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { Deposed } from '../kube/lease.ts';
import { FakeApiServer } from '../kube/testing/fakeApiServer.ts';
import { FakeClient } from '../kube/testing/fakeClient.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import type { RiskyAction, Write } from '../plan/types.ts';
import { Applier } from './applier.ts';
import { EventRecorder } from './events.ts';

const NAMESPACE = 'ocean';
const ALLOWED: Verdict = { isAllowed: true, epoch: 1, message: '' };

let scheduler: Scheduler;
let server: FakeApiServer;
let client: FakeClient;
let term: { isHeld: boolean; signal: AbortSignal };
let verdict: Verdict | null;
/** Pods as the watch has told of them. */
let seen: { ordinal: number; uid: string; resourceVersion: string }[];
/** What nodes were asked to do, or about. */
let asked: string[];

const admin: AdminClient = {
  node: () => Promise.resolve(null),
  cluster: () => Promise.resolve(null),
  canRestart: (host, nodeId) => {
    asked.push(`canRestart ${nodeId} of ${host}`);
    return Promise.resolve(verdict);
  },
  bootstrap: () => Promise.resolve(void asked.push('bootstrap')),
  transferLeadership: () => Promise.resolve(void asked.push('transferLeadership')),
  recover: () => Promise.resolve(void asked.push('recover')),
  setVoters: () => Promise.resolve(void asked.push('setVoters')),
  nodes: () => Promise.resolve(null),
  setLeaving: () => Promise.resolve(void asked.push('setLeaving')),
  evacuate: () => Promise.resolve(void asked.push('evacuate')),
  setZone: () => Promise.resolve(void asked.push('setZone')),
  setTeams: () => Promise.resolve(void asked.push('setTeams')),
  passwordOrigin: () => Promise.resolve(null),
  setPasswordOrigin: () => Promise.reject(new Error('no test does this')),
  setListeners: () => Promise.resolve(void asked.push('setListeners')),
  putUser: () => Promise.resolve(void asked.push('putUser')),
  markDiskLost: () => Promise.reject(new Error('no test does this')),
};

beforeEach(() => {
  scheduler = new Scheduler();
  server = new FakeApiServer(() => scheduler.nowMs);
  client = new FakeClient({ server, scheduler, process: new SimProcess(), user: 'a' });
  term = { isHeld: true, signal: new AbortController().signal };
  verdict = ALLOWED;
  asked = [];
  seen = [];
});

function cluster(): WalrusCluster {
  const metadata = { namespace: NAMESPACE, name: 'sea' };
  const found = server.find(KIND, NAMESPACE, 'sea');
  return (found ??
    server.put({
      apiVersion: API_VERSION,
      kind: KIND,
      metadata,
      spec: {},
    })) as unknown as WalrusCluster;
}

function statefulSet(image: string): KubernetesObject {
  const metadata = { namespace: NAMESPACE, name: 'sea' };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { image } };
}

function specOf(kind: string): unknown {
  return server.find(kind, NAMESPACE, 'sea')?.['spec'];
}

/** What comes of it: 'done', or the error. */
async function outcome(action: (applier: Applier) => Promise<unknown>): Promise<unknown> {
  const applier = new Applier({ api: client, admin, logger: SILENT, term });
  const ended = action(applier).then(
    () => 'done',
    (error: unknown) => error,
  );
  await scheduler.run(scheduler.nowMs + 100);
  return ended;
}

function write(given: Write): Promise<unknown> {
  return outcome((applier) => applier.write(cluster(), given));
}

function act(action: RiskyAction): Promise<unknown> {
  const pods = [{ ordinal: 1, ip: '10.0.0.1' }, ...seen];
  const observed = { cluster: cluster(), pods, admin: { cluster: { leader: { nodeId: 1 } } } };
  return outcome((applier) =>
    applier.act(observed as unknown as Observed, action, () => Promise.resolve()),
  );
}

function recorder(identity = 'a'): EventRecorder {
  const clock = new SimClock(scheduler, new SimProcess(), { offsetMs: 0 });
  const onIrreversible = (): void => undefined;
  return new EventRecorder({ api: client, logger: SILENT, term, identity, clock, onIrreversible });
}

function scale(to: number): RiskyAction {
  const { uid, resourceVersion } = server.find('StatefulSet', NAMESPACE, 'sea')?.metadata ?? {
    uid: '',
    resourceVersion: '',
  };
  return { type: 'Scale', left: null, from: 1, to, uid, resourceVersion };
}

function restart(uid: string): RiskyAction {
  const gate = { isGated: true, isWithinBudget: true, epoch: 1, why: 'a test' };
  return { type: 'RestartPod', ordinal: 2, name: 'sea-2', uid, ...gate };
}

describe('the applier', () => {
  test('sets its own fields, but not the replica count or the fields of other managers', async () => {
    expect(await write({ type: 'Apply', object: statefulSet('one') })).toBe('done');
    expect(await act(scale(5))).toBe('done');
    const metadata = { namespace: NAMESPACE, name: 'sea' };
    server.put({
      kind: 'StatefulSet',
      metadata,
      spec: { image: 'one', replicas: 5, note: 'mine' },
    });
    expect(await write({ type: 'Apply', object: statefulSet('two') })).toBe('done');
    expect(specOf('StatefulSet')).toEqual({ image: 'two', replicas: 5, note: 'mine' });
  });

  test('keeps the initial replica count when it stops setting that field', async () => {
    const { spec, ...object } = statefulSet('one');
    await write({
      type: 'Apply',
      object: { ...object, spec: { ...(spec as object), replicas: 3 } },
    });
    const old = { replicas: 2, resourceVersion: '0' };
    expect(await write({ type: 'Apply', object: statefulSet('two'), kept: old })).toMatchObject({
      status: 409,
    });
    const { resourceVersion = '' } = server.find('StatefulSet', NAMESPACE, 'sea')?.metadata ?? {};
    const kept = { replicas: 3, resourceVersion };
    expect(await write({ type: 'Apply', object: statefulSet('two'), kept })).toBe('done');
    expect(await write({ type: 'Apply', object: statefulSet('one') })).toBe('done');
    expect(specOf('StatefulSet')).toEqual({ image: 'one', replicas: 3 });
  });

  test('removes fields that it no longer sets', async () => {
    const { spec, ...object } = statefulSet('one');
    const before = { ...object, spec: { ...(spec as object), extra: { deep: true } } };
    await write({ type: 'Apply', object: before });
    await write({ type: 'Apply', object: statefulSet('one') });
    expect(specOf('StatefulSet')).toEqual({ image: 'one', replicas: 1 });
  });

  test('scales and annotates only objects that are unchanged since they were read', async () => {
    await write({ type: 'Apply', object: statefulSet('one') });
    const old = scale(3);
    await write({ type: 'Apply', object: statefulSet('two') });
    expect(await act(old)).toMatchObject({ status: 409 });
    expect(specOf('StatefulSet')).toEqual({ image: 'two', replicas: 1 });
    const note: Write = { type: 'Annotate', annotations: { a: 'b' }, resourceVersion: '1' };
    expect(await write(note)).toMatchObject({ status: 409 });
    const { resourceVersion } = cluster().metadata;
    expect(await write({ ...note, resourceVersion })).toBe('done');
    expect(cluster().metadata.annotations).toEqual({ a: 'b' });
  });

  test('deletes by UID: spares a new object of the same name, and ignores a missing one', async () => {
    const metadata = { namespace: NAMESPACE, name: 'sea-2' };
    const { uid } = server.put({ kind: 'Pod', metadata, spec: {} }).metadata;
    expect(await act(restart('another'))).toMatchObject({ status: 409 });
    expect(server.find('Pod', NAMESPACE, 'sea-2')?.metadata['deletionTimestamp']).toBeUndefined();
    expect(await act(restart(uid))).toBe('done');
    expect(server.find('Pod', NAMESPACE, 'sea-2')?.metadata['deletionTimestamp']).toBeDefined();
    server.remove('Pod', NAMESPACE, 'sea-2');
    expect(await act(restart(uid))).toBe('done');
  });

  test('deletes a pod that is not serving only if it is unchanged since it was observed', async () => {
    const metadata = { namespace: NAMESPACE, name: 'sea-2' };
    const { uid, resourceVersion } = server.put({ kind: 'Pod', metadata, spec: {} }).metadata;
    const ungated = { ...restart(uid), isGated: false, isWithinBudget: false } as RiskyAction;
    seen = [{ ordinal: 2, uid, resourceVersion }];
    server.put({ kind: 'Pod', metadata, status: { phase: 'Running' } });
    expect(await act(ungated)).toMatchObject({ status: 409 });
    const pod = (): Stored['metadata'] | undefined =>
      server.find('Pod', NAMESPACE, 'sea-2')?.metadata;
    expect(pod()?.['deletionTimestamp']).toBeUndefined();
    seen = [{ ordinal: 2, uid, resourceVersion: pod()?.resourceVersion ?? '' }];
    expect(await act(ungated)).toBe('done');
    expect(pod()?.['deletionTimestamp']).toBeDefined();
  });

  test('does not scale away a pod whose volume is bound or being provisioned', async () => {
    await write({ type: 'Apply', object: statefulSet('one') });
    await act(scale(5));
    const metadata = { namespace: NAMESPACE, name: 'data-sea-5' };
    const kind = 'PersistentVolumeClaim';
    const takenBack = (): RiskyAction => ({ ...scale(4), from: 5 }) as RiskyAction;
    const chosen = { 'volume.kubernetes.io/selected-node': 'host-1' };
    for (const [annotations, spec] of [
      [chosen, {}],
      [{}, { volumeName: 'v' }],
    ]) {
      const claimed = { ...metadata, annotations };
      server.put({ kind, metadata: claimed, spec });
      expect(await act(takenBack())).toMatchObject({ reason: 'HasVolume' });
    }
    server.put({ kind, metadata, spec: {} });
    expect(await act(takenBack())).toBe('done');
  });

  test('restarts by eviction, and respects a denial by the PodDisruptionBudget', async () => {
    const labels = { app: 'sea' };
    const status = { conditions: [{ type: 'Ready', status: 'True' }] };
    const uids = [1, 2, 3].map((ordinal) => {
      const metadata = { namespace: NAMESPACE, name: `sea-${ordinal}`, labels };
      return server.put({ kind: 'Pod', metadata, spec: {}, status }).metadata.uid;
    });
    const metadata = { namespace: NAMESPACE, name: 'sea' };
    const spec = { maxUnavailable: 1, selector: { matchLabels: labels } };
    server.put({ kind: 'PodDisruptionBudget', metadata, spec });
    server.request('user', {
      method: 'DELETE',
      path: `/api/v1/namespaces/${NAMESPACE}/pods/sea-1`,
    });
    expect(await act(restart(uids[1] ?? ''))).toMatchObject({ reason: 'DisruptionBudget' });
    server.remove('Pod', NAMESPACE, 'sea-1');
    expect(await act(restart(uids[1] ?? ''))).toBe('done');
    expect(server.asked.filter(({ verb }) => verb === 'delete')).toHaveLength(1);
    expect(server.find('Pod', NAMESPACE, 'sea-2')?.metadata['deletionTimestamp']).toBeDefined();
  });

  test.each([400, 403, 422, 500])(
    'treats status %i for an eviction as a rejection, not as a failed reconcile',
    async (status) => {
      const metadata = { namespace: NAMESPACE, name: 'sea-2' };
      const { uid } = server.put({ kind: 'Pod', metadata, spec: {} }).metadata;
      const why = 'This pod has more than one PodDisruptionBudget';
      server.onRequest = ({ resource }) => {
        if (resource === 'pods/eviction') throw new KubeError(status, '', why);
      };
      const refused = await act(restart(uid));
      expect(refused).toBeInstanceOf(AdminRefusal);
      expect(refused).toMatchObject({ reason: 'Refused', message: why });
    },
  );

  test.each<[string, StatusDetails]>([
    ['has too much to do', {}],
    [
      'computes the budget',
      { causes: [{ reason: 'DisruptionBudget', message: 'm' }], retryAfterSeconds: 10 },
    ],
  ])('does not blame the budget for a 429 while the API server %s', async (_, details) => {
    const metadata = { namespace: NAMESPACE, name: 'sea-2' };
    const { uid } = server.put({ kind: 'Pod', metadata, spec: {} }).metadata;
    server.onRequest = ({ resource }) => {
      if (resource === 'pods/eviction')
        throw new KubeError(429, 'TooManyRequests', 'm', { details });
    };
    expect(await act(restart(uid))).toMatchObject({ name: 'AdminRefusal', reason: 'Busy' });
  });

  test('checks with the leader again before a restart, and treats no response as a denial', async () => {
    const metadata = { namespace: NAMESPACE, name: 'sea-2' };
    const { uid } = server.put({ kind: 'Pod', metadata, spec: {} }).metadata;
    verdict = { isAllowed: false, epoch: 1, reason: 'SegmentQuorum', message: 'no' };
    expect(await act(restart(uid))).toEqual(new AdminRefusal('SegmentQuorum', 'no'));
    verdict = null;
    expect(await act(restart(uid))).toBeInstanceOf(AdminRefusal);
    expect(asked).toEqual(Array(2).fill('canRestart 2 of 10.0.0.1'));
    expect(server.find('Pod', NAMESPACE, 'sea-2')?.metadata['deletionTimestamp']).toBeUndefined();
  });

  test('sends nothing to the API server or the nodes once its term has ended', async () => {
    await write({ type: 'Apply', object: statefulSet('one') });
    const actions: RiskyAction[] = [
      scale(3),
      restart('uid'),
      { type: 'Bootstrap', ordinal: 1, clusterId: 'c', diskId: 'd' },
      { type: 'TransferLeadership', from: 1, epoch: 1 },
      { type: 'SetVoters', leader: 1, metadataVoters: 5, epoch: 1 },
    ];
    term.isHeld = false;
    const before = server.asked.length;
    for (const action of actions) expect(await act(action)).toBeInstanceOf(Deposed);
    expect(await write({ type: 'Apply', object: statefulSet('two') })).toBeInstanceOf(Deposed);
    const events = recorder();
    const event = { type: 'Normal' as const, reason: 'R', message: 'm' };
    await expect(events.record(cluster(), event)).rejects.toBeInstanceOf(Deposed);
    expect([server.asked.length, asked]).toEqual([before, []]);
  });
});

test('aborts its requests to the API server when its term ends', async () => {
  const signals: (AbortSignal | undefined)[] = [];
  client.onWritten = ({ signal }) => signals.push(signal);
  await write({ type: 'Apply', object: statefulSet('one') });
  await act(scale(3));
  const { resourceVersion = '' } = server.find('StatefulSet', NAMESPACE, 'sea')?.metadata ?? {};
  const kept = { replicas: 3, resourceVersion };
  await write({ type: 'Apply', object: statefulSet('two'), kept });
  await write({
    type: 'Annotate',
    annotations: {},
    resourceVersion: cluster().metadata.resourceVersion,
  });
  await outcome((applier) => applier.writeStatus(cluster(), {} as WalrusClusterStatus));
  const events = recorder();
  void events.record(cluster(), { type: 'Normal', reason: 'R', message: 'm' });
  await scheduler.run(scheduler.nowMs + 100);
  expect(signals).toEqual(Array(7).fill(term.signal));
});

describe('the event recorder', () => {
  async function record(events: EventRecorder, message: string, subject?: string): Promise<void> {
    const about = subject === undefined ? {} : { subject };
    const told = events.record(cluster(), { type: 'Normal', reason: 'Rolled', message, ...about });
    await scheduler.run(scheduler.nowMs + 100);
    await told;
  }

  test('records a repeated event once per interval', async () => {
    const events = recorder();
    await record(events, 'one');
    await record(events, 'one');
    await record(events, 'two');
    expect(server.all('Event').map((event) => event['message'])).toEqual(['one', 'two']);
    await scheduler.run(scheduler.nowMs + 601_000);
    const metadata = { namespace: NAMESPACE, name: 'sea', labels: { a: 'b' } };
    server.put({ kind: KIND, metadata });
    await record(events, 'one');
    expect(server.all('Event')).toHaveLength(3);
  });

  test('records the same event at once for another generation or pod', async () => {
    const events = recorder();
    await record(events, 'one');
    server.put({ kind: KIND, metadata: { namespace: NAMESPACE, name: 'sea' }, spec: { a: 1 } });
    await record(events, 'one');
    await record(events, 'one', 'uid-1');
    await record(events, 'one', 'uid-1');
    await record(events, 'one', 'uid-2');
    expect(server.all('Event')).toHaveLength(4);
  });

  test('sets the timestamps by which kubectl sorts', async () => {
    await scheduler.run(5000);
    await record(recorder(), 'one');
    const time = '1970-01-01T00:00:05.000Z';
    expect(server.all('Event')).toMatchObject([
      {
        firstTimestamp: time,
        lastTimestamp: time,
        eventTime: '1970-01-01T00:00:05.000000Z',
        count: 1,
      },
    ]);
  });

  test("truncates messages to the API server's limit in bytes", async () => {
    const events = recorder('operator-'.repeat(20));
    await record(events, `${'ü'.repeat(600)} 🌊`);
    const [event] = server.all('Event');
    expect(event?.['message']).toBe(`${'ü'.repeat(510)}…`);
  });

  test('does not repeat an event that another operator recorded before a crash', async () => {
    await record(recorder(), 'one');
    await record(recorder(), 'one');
    expect(server.all('Event')).toHaveLength(1);
  });

  test('an event that cannot be written holds up nothing', async () => {
    server.onRequest = () => {
      throw new KubeError(500, 'InternalError', 'no');
    };
    const told = recorder().record(cluster(), { type: 'Normal', reason: 'R', message: 'm' });
    await scheduler.run(scheduler.nowMs + 100);
    await expect(told).resolves.toBeUndefined();
  });
});
