import { describe, expect, jest, test } from '@jest/globals';
import { ModelCluster } from '../testing/model.ts';
import { checkSmaller } from '../testing/removals.ts';
import { conditionOf, settle } from '../testing/randomRuns.ts';
import type { Plan } from '../types.ts';

/** Five nodes that serve, of which some are wanted. */
function wanting(replicas: number): ModelCluster {
  const cluster = new ModelCluster(5);
  settle(cluster);
  cluster.change({ replicas });
  return cluster;
}

function passes(cluster: ModelCluster, count: number): Plan {
  let last = cluster.pass();
  for (let i = 1; i < count; i += 1) {
    cluster.tick();
    last = cluster.pass();
  }
  expect(cluster.violations).toEqual([]);
  return last;
}

describe('scaling in', () => {
  test('the last nodes leave one at a time, and their ordinals can be reused', checkSmaller);

  test('the last one leaves, then the next one, with their volumes', () => {
    const cluster = wanting(3);
    expect(passes(cluster, 3).operation).toMatchObject({
      kind: 'ScaleIn',
      ordinal: 5,
      step: expect.stringMatching(/^decommissioning node 5: \d replicas left$/) as unknown,
    });
    expect([...cluster.nodes.leaving.keys()]).toEqual([5]);
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.members).toEqual([1, 2, 3]);
    expect(cluster.observe().claims.map(({ ordinal }) => ordinal)).toEqual([1, 2, 3]);
    expect(cluster.violations).toEqual([]);
  });

  test('a condition says why a decommission waits', () => {
    const cluster = wanting(4);
    passes(cluster, 3);
    const observed = cluster.observe();
    const problem = 'the cluster is at its limit of 1000000 segments';
    const leaving = new Map([[5, { ...observed.admin.leaving.get(5)!, problem }]]);
    jest
      .spyOn(cluster, 'observe')
      .mockReturnValue({ ...observed, admin: { ...observed.admin, leaving } });
    const { conditions } = cluster.pass();
    expect(conditions.find(({ type }) => type === 'Progressing')?.message).toContain(problem);
  });

  test('a node stays if the scale-in is reverted halfway', () => {
    const cluster = wanting(4);
    passes(cluster, 3);
    cluster.change({ replicas: 5 });
    passes(cluster, 2);
    expect(cluster.nodes.leaving.size).toBe(0);
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.members).toHaveLength(5);
  });

  test('scaling out again reuses the ordinal with a new disk', () => {
    const cluster = wanting(4);
    settle(cluster);
    const before = cluster.nodes.disks.size;
    cluster.change({ replicas: 5 });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.disks.size).toBe(before + 1);
    expect(cluster.violations).toEqual([]);
  });

  test('while the cluster refuses, it says why, and a change is still rolled out', () => {
    const cluster = wanting(3);
    cluster.nodes.departureRefusal = 'NoRoom';
    cluster.change({ image: 'better' });
    const last = passes(cluster, 60);
    expect(conditionOf(last, 'ConfigurationValid')).toBe('False ScaleInRefused');
    expect(conditionOf(last, 'Ready')).toBe('False ConfigurationInvalid');
    expect(last.operation).toMatchObject({ kind: 'ScaleIn', ordinal: 5 });
    const revisions = new Set(cluster.observe().pods.map(({ revision }) => revision));
    expect([...revisions]).toEqual(['2']);
    cluster.nodes.departureRefusal = null;
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.members).toHaveLength(3);
  });

  test('a node that is down leaves as well', () => {
    const cluster = wanting(4);
    cluster.hostless.add(5);
    cluster.losePod(5);
    passes(cluster, 3);
    expect([...cluster.nodes.leaving.keys()]).toEqual([5]);
  });

  test('an unschedulable node that never joined waits for the user to delete its claim', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.nodes.isClosed = true;
    cluster.change({ replicas: 4 });
    passes(cluster, 10);
    cluster.hostless.add(4);
    cluster.losePod(4);
    cluster.change({ replicas: 3 });
    const { operation } = passes(cluster, 5);
    expect(operation?.blockedBy).toMatch(/kubectl delete pvc data-sea-4 -n ocean$/);
    cluster.loseDisk(4);
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });
});
