import { describe, expect, test } from '@jest/globals';
import { KIND } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { Stored } from '../kube/listWatch.ts';
import { childView, podView } from './views.ts';

const CLUSTER = {
  kind: KIND,
  metadata: { name: 'sea', namespace: 'ocean', uid: 'now' },
} as unknown as WalrusCluster;
const MADE_FOR_IT = {
  'app.kubernetes.io/managed-by': 'walrus-operator',
  'walrus.io/cluster': 'sea',
};

function controller(kind: string, name: string, uid: string): object {
  return { ownerReferences: [{ kind, name, uid, controller: true }] };
}

describe('a child', () => {
  test.each([
    ['controlled by the cluster', controller(KIND, 'sea', 'now'), 'Own'],
    ['left behind with --cascade=orphan', { labels: MADE_FOR_IT }, 'Own'],
    ['of the cluster that had the name before', controller(KIND, 'sea', 'before'), 'Former'],
    ['of another cluster', controller(KIND, 'lake', 'other'), 'Foreign'],
    ['of a Deployment of that name', controller('Deployment', 'sea', 'other'), 'Foreign'],
    ['made by hand', {}, 'Foreign'],
    [
      'left behind by another cluster',
      { labels: { ...MADE_FOR_IT, 'walrus.io/cluster': 'lake' } },
      'Foreign',
    ],
  ])('has the right owner: %s', (_, metadata, ownership) => {
    const object = { metadata: { name: 'sea', ...metadata } } as unknown as Stored;
    expect(childView('Service', object, CLUSTER).ownership).toBe(ownership);
  });
});

describe('a pod', () => {
  const running = { state: { running: {} }, restartCount: 0 };

  function pod(status: object): Stored {
    return { metadata: { name: 'sea-1' }, spec: {}, status } as unknown as Stored;
  }

  test('injected containers do not affect the state of the node', () => {
    const crashing = { state: { waiting: { reason: 'CrashLoopBackOff' } }, restartCount: 7 };
    const containerStatuses = [
      { name: 'proxy', ...crashing },
      { name: 'node', ...running, restartCount: 2 },
    ];
    const view = podView(pod({ containerStatuses }), CLUSTER);
    expect(view).toMatchObject({ trouble: null, restarts: 2 });
  });

  test('a failing init container keeps the node from starting', () => {
    const initContainerStatuses = [
      { name: 'init', state: { waiting: { reason: 'ImagePullBackOff' } } },
    ];
    const containerStatuses = [{ name: 'node', state: { waiting: { reason: 'PodInitializing' } } }];
    const view = podView(pod({ initContainerStatuses, containerStatuses }), CLUSTER);
    expect(view).toMatchObject({ trouble: 'ImagePullBackOff' });
  });

  test('is unscheduled while the scheduler says so, for any reason', () => {
    const condition = { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' };
    const held = pod({ phase: 'Pending', conditions: [condition] });
    const spec = { schedulingGates: [{ name: 'example.com/quota' }] };
    expect(podView({ ...held, spec }, CLUSTER)).toMatchObject({
      trouble: 'SchedulingGated',
      isUnscheduled: true,
      schedulingGates: ['example.com/quota'],
    });
    const placed = pod({ conditions: [{ ...condition, status: 'True' }] });
    expect(podView(placed, CLUSTER)).toMatchObject({ trouble: null, isUnscheduled: false });
  });

  test("that the kubelet has terminated reports that reason, not its container's exit", () => {
    const terminated = { name: 'node', state: { terminated: { reason: 'Error' } } };
    const status = { phase: 'Failed', reason: 'Evicted', containerStatuses: [terminated] };
    expect(podView(pod(status), CLUSTER)).toMatchObject({ trouble: 'Evicted' });
  });
});
