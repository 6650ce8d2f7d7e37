/** Conditions raise no alarm about what is merely unknown. */
import { expect, test } from '@jest/globals';
import type { AdminView, Observed } from '../observe/types.ts';
import { conditionsOf } from './conditions.ts';
import { situationOf } from './situation.ts';
import { ModelCluster } from './testing/model.ts';
import { settle } from './testing/randomRuns.ts';
import type { Operation } from './types.ts';

function settled(): Observed {
  const cluster = new ModelCluster(3);
  settle(cluster);
  return cluster.observe();
}

function said(
  observed: Observed,
  admin: Partial<AdminView>,
  operation: Operation | null = null,
): readonly string[] {
  const situation = situationOf({ ...observed, admin: { ...observed.admin, ...admin } });
  return conditionsOf(situation, operation, []).map(
    ({ type, status, reason }) => `${type} ${status} ${reason}`,
  );
}

test('a joining node that has sent no heartbeat has no read-only disk', () => {
  const observed = settled();
  const status = observed.admin.cluster!;
  const nodes = status.nodes.map((node) =>
    node.nodeId === 3 ? { ...node, isAlive: false, isDiskWritable: false } : node,
  );
  const cluster = { ...observed.cluster, status: { ...observed.cluster.status!, nodes: [] } };
  const joining = { kind: 'ScaleOut', ordinal: 3, step: '', blockedBy: null } as const;
  expect(said({ ...observed, cluster }, { cluster: { ...status, nodes } }, joining)).toContain(
    'Degraded False AsWanted',
  );
});

test('Ready outlasts an election, but not a lasting lack of a leader', () => {
  const observed = settled();
  const { cluster, admin, nowMs } = observed;
  const nodes = admin.cluster!.nodes.map((node) => ({ ...node, isCaughtUp: false }));
  const electing = {
    cluster: { ...admin.cluster!, nodes, leader: { nodeId: null, isFresh: false } },
  };
  expect(said(observed, electing)).toContain('Ready True AllNodesServe');
  const conditions = cluster.status!.conditions.map((each) =>
    each.type === 'Available' ? { ...each, status: 'False' as const } : each,
  );
  const later = {
    ...observed,
    nowMs: nowMs + 11_000,
    cluster: { ...cluster, status: { ...cluster.status!, conditions } },
  };
  expect(said(later, electing)).toContain('Ready False NodesNotReady');
});

test('Ready is Unknown if all pods are ready, and only the operator cannot reach them', () => {
  const silent = { nodes: new Map(), cluster: null, problem: 'No response' };
  expect(said(settled(), silent)).toContain('Ready Unknown NodesUnreachable');
});
