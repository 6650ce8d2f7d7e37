import { expect, test } from '@jest/globals';
import { assertDefined } from '../../../base/assert.ts';
import type { NodeStatus } from '../../../protocol/admin/types.ts';
import { OFFSET_GAP_ANNOTATION, RECOVER_FROM_ANNOTATION } from '../../api/walrusCluster.ts';
import { conditionsOf } from '../conditions.ts';
import { forceRecovery, recoveryAdvice } from './forcedRecovery.ts';
import { replaceDisk } from './lostDisk.ts';
import { situationOf } from '../situation.ts';
import type { Situation } from '../situation.ts';
import { ModelCluster } from '../testing/model.ts';
import { settle } from '../testing/randomRuns.ts';

const CLEARED = { writes: [{ annotations: { [RECOVER_FROM_ANNOTATION]: '' } }] };

/** Node 1 has the disk `d`. */
function situation(request: string, first: Partial<NodeStatus>, lostHosts = [2, 3]): Situation {
  const model = new ModelCluster(3);
  settle(model);
  for (const ordinal of lostHosts) model.loseHost(ordinal);
  for (let tick = 0; tick < 5; tick += 1) model.tick();
  const observed = model.observe();
  const { cluster, admin } = observed;
  const node = { ...assertDefined(admin.nodes.get(1), 'Node 1 answers'), diskId: 'd', ...first };
  const annotations = { ...cluster.metadata.annotations, [RECOVER_FROM_ANNOTATION]: request };
  return situationOf({
    ...observed,
    cluster: { ...cluster, metadata: { ...cluster.metadata, annotations } },
    admin: { ...admin, nodes: new Map([...admin.nodes, [1, node]]) },
  });
}

test('a lost quorum is recovered only with the annotation that the status names', () => {
  const unasked = situation('', { hasLostQuorum: true });
  expect(forceRecovery(unasked)).toBeNull();
  const [, request = ''] = /recover-from=(\S+)/.exec(recoveryAdvice(unasked)) ?? [];
  expect(forceRecovery(situation(request, { hasLostQuorum: true }))?.risky).toEqual({
    type: 'RecoverCluster',
    ordinal: 1,
    diskId: 'd',
    recovery: 1,
  });
});

test('the offset gap goes with the request, blocks it if invalid, and is cleared with it', () => {
  const stepOf = (gap: string, lostHosts?: number[]) => {
    const { observed } = situation('d.1', { hasLostQuorum: true }, lostHosts);
    const { metadata } = observed.cluster;
    const annotations = { ...metadata.annotations, [OFFSET_GAP_ANNOTATION]: gap };
    const cluster = { ...observed.cluster, metadata: { ...metadata, annotations } };
    return forceRecovery(situationOf({ ...observed, cluster }));
  };
  expect(stepOf('1e6')?.risky).toMatchObject({ offsetGap: 1_000_000 });
  expect(stepOf('small')?.operation?.blockedBy).toContain('offset-gap must be a whole number');
  expect(stepOf('1e6', [2])?.writes).toMatchObject([
    { annotations: { [OFFSET_GAP_ANNOTATION]: '' } },
  ]);
});

test('the conditions name the annotation also when a restarted survivor knows no members', () => {
  const { observed } = situation('', { hasLostQuorum: true, phase: 'Registering' }, []);
  const restarted = situationOf({ ...observed, admin: { ...observed.admin, cluster: null } });
  const waiting = { kind: 'Bootstrap', ordinal: null, step: 'waiting', blockedBy: null } as const;
  const advising = conditionsOf(restarted, waiting, []).filter(({ message }) =>
    message.includes('recover-from=d.1'),
  );
  expect(advising.map(({ type }) => type)).toEqual(['Ready', 'Available']);
});

test.each<[string, string, Partial<NodeStatus>]>([
  ['another disk', 'e.1', { hasLostQuorum: true }],
  ['an earlier recovery', 'd.1', { hasLostQuorum: true, recoveries: 1 }],
  ['a node that had a leader a moment ago', 'd.1', {}],
])('a request for %s recovers nothing', (_, request, node) => {
  expect(forceRecovery(situation(request, node))?.risky).toBeUndefined();
});

test('a running pod that the operator cannot reach is not treated as lost', () => {
  const { observed } = situation('d.1', { hasLostQuorum: true }, []);
  const nodes = new Map([...observed.admin.nodes].filter(([ordinal]) => ordinal === 1));
  const cutOff = situationOf({ ...observed, admin: { ...observed.admin, nodes, cluster: null } });
  const step = forceRecovery(cutOff);
  expect([step?.risky, recoveryAdvice(cutOff)]).toEqual([undefined, '']);
  expect(step?.operation?.blockedBy).toContain('does not respond to the operator');
});

test('a request is cleared when there is a quorum, and when it is done', () => {
  expect(forceRecovery(situation('d.1', { hasLostQuorum: true }, [2]))).toMatchObject(CLEARED);
  expect(forceRecovery(situation('d.1', { recoveries: 1 }, []))).toMatchObject(CLEARED);
});

test('after a recovery, pods whose hosts are gone get new disks without a further request', () => {
  const actionAfter = (request: string): unknown => {
    const found = situation(request, { recoveries: 1 });
    const places = found.places.map(({ member, ...place }) => ({
      ...place,
      member:
        member === null || place.ordinal === 1
          ? member
          : ({ ...member, role: 'None', isAlive: false } as const),
    }));
    return replaceDisk({ ...found, places, leader: 1 })?.risky;
  };
  expect(actionAfter('d.1')).toMatchObject({ type: 'ReplaceDisk', ordinal: 2 });
  expect(actionAfter('')).toBeUndefined();
});
