import { describe, expect, test } from '@jest/globals';
import { transitions } from './transitions.ts';

type Status = Parameters<typeof transitions>[1];

const CALM: Status = { nodes: [], conditions: [], targetVersion: '1' };

function members(...ids: readonly number[]): Status {
  const nodes = [1, 2, 3].map((nodeId) => ({
    nodeId,
    pod: `sea-${nodeId}`,
    ready: true,
    ...(ids.includes(nodeId) ? { role: 'Voter' } : {}),
  }));
  return { ...CALM, nodes };
}

function busy(kind: string, step = 'a step'): Status {
  return { ...CALM, operation: { kind, step, startedAt: '' } };
}

function condition(type: string, status: 'True' | 'False', reason: string): Status {
  const times = { observedGeneration: 1, lastTransitionTime: '' };
  return { ...CALM, conditions: [{ type, status, reason, message: 'why', ...times }] };
}

const READY = condition('Ready', 'True', 'AllNodesServe');

function blocked(reason: string, type = 'UpgradeBlocked'): Status {
  return condition(type, type === 'UpgradeBlocked' ? 'True' : 'False', reason);
}

function reasons(last: Status | undefined, next: Status): readonly string[] {
  return transitions(last, next).map(({ type, reason }) => `${type} ${reason}`);
}

describe('transitions()', () => {
  test('reports nodes that join, but not those that become reachable again', () => {
    expect(reasons(members(1), members(1, 2, 3))).toEqual([
      'Normal NodeJoined',
      'Normal NodeJoined',
    ]);
    expect(reasons(members(), members(1, 2, 3))).toEqual([]);
    expect(reasons(members(1, 2, 3), members(1, 2, 3))).toEqual([]);
  });

  test('reports joins of nodes that were waiting, except the first node', () => {
    const { nodes, ...rest } = members();
    const waiting = { ...rest, nodes: nodes.map((node) => ({ ...node, phase: 'Joining' })) };
    expect(transitions(waiting, members(1, 2, 3)).map(({ message }) => message)).toEqual([
      'sea-2 has joined the cluster',
      'sea-3 has joined the cluster',
    ]);
  });

  test('reports the start and end of a rollout, once each', () => {
    expect(reasons(CALM, busy('Roll'))).toEqual(['Normal RollStarted']);
    expect(reasons(busy('Roll'), busy('Roll', 'another'))).toEqual([]);
    expect(reasons(busy('Roll'), READY)).toEqual(['Normal RollFinished']);
    expect(reasons(busy('Roll'), condition('Ready', 'False', 'Paused'))).toEqual([]);
  });

  test('reports nodes that go down and return, except the one that a rollout restarts', () => {
    const down = condition('Degraded', 'True', 'NodesDown');
    const whole = condition('Degraded', 'False', 'AsWanted');
    expect(reasons(whole, down)).toEqual(['Warning NodesDown']);
    expect(reasons(down, down)).toEqual([]);
    expect(reasons(down, whole)).toEqual(['Normal Recovered']);
    const rolling = { ...busy('Roll'), conditions: down.conditions };
    expect(reasons(busy('Roll'), rolling)).toEqual([]);
    const beginning = { ...busy('Bootstrap'), conditions: down.conditions };
    expect(reasons(CALM, beginning)).toEqual([]);
    expect(reasons(beginning, whole)).toEqual([]);
    const done = { ...CALM, conditions: [...whole.conditions, ...READY.conditions] };
    expect(reasons(rolling, done)).toEqual(['Normal RollFinished']);
  });

  test('reports recovery only for nodes that it reported lost, once none is down', () => {
    const down = condition('Degraded', 'True', 'NodesDown');
    const behind = condition('Degraded', 'True', 'UnderReplicated');
    const whole = condition('Degraded', 'False', 'AsWanted');
    const unknown = condition('Degraded', 'True', 'NodesUnreachable');
    const silent = {
      ...unknown,
      conditions: unknown.conditions.map((one) => ({ ...one, status: 'Unknown' as const })),
    };
    expect(reasons(down, behind)).toEqual(['Normal Recovered']);
    expect(reasons(behind, whole)).toEqual([]);
    expect(reasons(down, silent)).toEqual([]);
    expect(reasons(silent, whole)).toEqual([]);
    expect(reasons(undefined, whole)).toEqual([]);
    expect(reasons(down, CALM)).toEqual([]);
    expect(reasons(down, { ...busy('Roll'), conditions: down.conditions })).toEqual([
      'Normal RollStarted',
    ]);
  });

  test('reports each reason for a rejection once', () => {
    expect(reasons(CALM, blocked('RestartRefused'))).toEqual(['Warning RestartRefused']);
    expect(reasons(blocked('RestartRefused'), blocked('RestartRefused'))).toEqual([]);
    expect(reasons(blocked('RestartRefused'), blocked('NewRevisionFails'))).toEqual([
      'Warning NewRevisionFails',
    ]);
    const refused = blocked('ScaleInRefused', 'ConfigurationValid');
    expect(reasons(undefined, refused)).toEqual(['Warning ScaleInRefused']);
  });

  test('a paused rollout is not reported as started', () => {
    const { conditions } = blocked('StrategyPaused');
    expect(reasons(CALM, { ...busy('Roll'), conditions })).toEqual(['Warning StrategyPaused']);
  });
});
