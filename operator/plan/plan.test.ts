import { describe, expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { BOOTSTRAP_DISK_ANNOTATION, CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import { desired } from '../desired/desired.ts';
import { plan } from './plan.ts';
import { ModelCluster } from './testing/model.ts';
import { transitions } from './transitions.ts';
import type { Plan } from './types.ts';
import { checkPlans, conditionOf, settle } from './testing/randomRuns.ts';
import {
  checkCutOff,
  checkFewer,
  checkForgotten,
  checkHanging,
  checkHostWanted,
  checkMadeAgain,
  checkRefused,
  checkStartingAgain,
} from './testing/scripted.ts';

/** @returns the last plan. */
function pass(cluster: ModelCluster, times: number): Plan {
  let last = cluster.pass();
  for (let i = 1; i < times; i++) {
    cluster.tick();
    last = cluster.pass();
  }
  return last;
}

function uids(cluster: ModelCluster): readonly string[] {
  return cluster.observe().pods.map(({ uid }) => uid);
}

describe('a plan', () => {
  test.each([1, 3, 5])('brings %i nodes up, and then does nothing more', (replicas) => {
    const cluster = new ModelCluster(replicas);
    const last = settle(cluster);
    expect(cluster.violations).toEqual([]);
    expect(conditionOf(last, 'Ready')).toBe('True AllNodesServe');
    expect(conditionOf(last, 'Progressing')).toBe('False Stable');
    expect(last.requeueAfterMs).toBeNull();
    const { annotations } = cluster.observe().cluster.metadata;
    expect(annotations?.[CLUSTER_ID_ANNOTATION]).toMatch(/^[0-9]{32}$/);
    expect(annotations?.[BOOTSTRAP_DISK_ANNOTATION]).toMatch(/^disk-/);
  });

  test('is safe at every step under random faults, and converges once they end', async () => {
    await checkPlans({ numRuns: effort(100, 1000) });
  });

  test('a new revision that does not run stops at one pod, and reverting it heals', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.badImages.add('bad');
    cluster.change({ image: 'bad' });
    let last = cluster.pass();
    for (let i = 0; i < 50; i++) {
      cluster.tick();
      last = cluster.pass();
    }
    const { pods } = cluster.observe();
    expect(pods.filter(({ trouble }) => trouble !== null)).toHaveLength(1);
    expect(conditionOf(last, 'UpgradeBlocked')).toBe('True NewRevisionFails');
    expect(conditionOf(last, 'Available')).toBe('True QuorumServes');
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test.each(['Rolling', 'Paused'] as const)(
    'while a rollout is stopped, a restarted container keeps its revision (%s)',
    (strategy) => checkStartingAgain(strategy),
  );

  test('a revision that hangs does not spread to pods that merely restart', checkHanging);

  test('a revision that fails on one node still reaches pods that have long been broken', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.badImages.add('bad').add('worse');
    cluster.change({ image: 'bad' });
    pass(cluster, 20);
    const before = uids(cluster);
    cluster.change({ image: 'worse' });
    cluster.losePod(1);
    pass(cluster, 20);
    cluster.wait();
    pass(cluster, 20);
    expect(uids(cluster).filter((uid) => before.includes(uid))).toHaveLength(1);
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });

  test('a pod of the new revision whose host is drained does not count as failed', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    const moved = (): number | undefined =>
      cluster.observe().pods.find(({ revision, isReady }) => revision === '2' && isReady)?.ordinal;
    for (let i = 0; i < 20 && moved() === undefined; i++) pass(cluster, 2);
    cluster.deletePod(moved() ?? 0);
    const said = new Set<string>();
    for (let i = 0; i < 10; i++) {
      said.add(conditionOf(cluster.pass(), 'UpgradeBlocked'));
      cluster.tick();
    }
    expect([...said]).toEqual(['False NotBlocked']);
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('a failure stays reported while the pod that failed is being deleted', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.badImages.add('bad');
    cluster.change({ image: 'bad' });
    expect(conditionOf(pass(cluster, 20), 'UpgradeBlocked')).toBe('True NewRevisionFails');
    cluster.deletePod(3);
    expect(conditionOf(cluster.pass(), 'UpgradeBlocked')).toBe('True NewRevisionFails');
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });

  test('more nodes and more voters in one change: nodes first, then voters; and back to fewer voters', () => {
    const cluster = new ModelCluster(3);
    cluster.change({ metadataVoters: 3 });
    settle(cluster);
    cluster.change({ replicas: 5, metadataVoters: 5 });
    const done: string[] = [];
    for (let i = 0; i < 60; i++) {
      const { risky, conditions } = cluster.pass();
      if (risky !== null) done.push(risky.type);
      // Nobody is told that it is done before as many vote.
      const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
      expect(isReady).toBe(isReady && cluster.nodes.voterCount === 5);
      cluster.tick();
    }
    expect(done).toEqual(['Scale', 'Scale', 'SetVoters']);
    cluster.change({ metadataVoters: 1 });
    expect(conditionOf(cluster.pass(), 'Progressing')).toBe('True ChangingVoters');
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.voterCount).toBe(1);
    cluster.change({ metadataVoters: 5 });
    cluster.losePod(2);
    expect(cluster.pass().risky).toBeNull();
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.voterCount).toBe(5);
    expect(cluster.violations).toEqual([]);
  });

  test('changing the voters does not change the pods', () => {
    const cluster = new ModelCluster(5);
    settle(cluster);
    const before = uids(cluster);
    cluster.change({ metadataVoters: 3 });
    settle(cluster);
    expect(uids(cluster)).toEqual(before);
  });

  test.each([
    ['a new cluster', null, 5],
    ['a cluster of an earlier release', 3, 3],
    ['a cluster with one voter', 1, 3],
  ])('without a number in the spec, %s ends up with its default', (_, stored, expected) => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    if (stored !== null) cluster.nodes.setVoters(stored, cluster.observe().admin.cluster!.epoch);
    cluster.change({ replicas: 5 });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.nodes.voterCount).toBe(expected);
  });

  test('the only voter of three nodes is restarted without a leadership transfer', () => {
    const cluster = new ModelCluster(3);
    cluster.change({ metadataVoters: 1 });
    settle(cluster);
    cluster.change({ image: 'better' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('no pod is restarted if a never-scheduled pod could take its host', checkHostWanted);

  test('a new revision that crashes is reported once, whatever its container does between two crashes', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.badImages.add('bad');
    cluster.isFlickering = true;
    cluster.change({ image: 'bad' });
    pass(cluster, 10);
    const said = Array.from({ length: 6 }, () => {
      const { conditions } = pass(cluster, 2);
      return conditions.find(({ type }) => type === 'UpgradeBlocked');
    });
    expect(said[0]).toMatchObject({ status: 'True', reason: 'NewRevisionFails' });
    expect(new Set(said.map((condition) => JSON.stringify(condition))).size).toBe(1);
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });

  test('a failure stays reported during another operation, and while paused', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.badImages.add('bad');
    cluster.isFlickering = true;
    cluster.change({ image: 'bad' });
    pass(cluster, 10);
    for (const change of [{ replicas: 5 }, { paused: true }, { paused: false }]) {
      cluster.change(change);
      const said = Array.from({ length: 8 }, () => {
        cluster.tick();
        return conditionOf(cluster.pass(), 'UpgradeBlocked');
      });
      expect(new Set(said)).toEqual(new Set(['True NewRevisionFails']));
    }
    expect(pass(cluster, 2).operation).toMatchObject({
      kind: 'Roll',
      step: 'the rolling restart is stopped',
    });
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('a failure of the only node, the last of its rollout, is reported', () => {
    const cluster = new ModelCluster(1);
    settle(cluster);
    cluster.badImages.add('bad');
    cluster.change({ image: 'bad' });
    expect(conditionOf(pass(cluster, 20), 'UpgradeBlocked')).toBe('True NewRevisionFails');
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });

  test('the catch-up timeout also applies to the last node of a rollout', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    for (let i = 0; i < 60; i++) {
      cluster.pass();
      cluster.tick();
      const { pods, statefulSet } = cluster.observe();
      const old = pods.filter(({ revision }) => revision !== statefulSet?.updateRevision);
      if (statefulSet?.updateRevision === '2' && old.length === 0) break;
    }
    cluster.nodes.isSlow = true;
    pass(cluster, 5);
    cluster.wait();
    expect(conditionOf(pass(cluster, 2), 'UpgradeBlocked')).toBe('True CatchUpTimedOut');
    cluster.nodes.isSlow = false;
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });

  test('a rollout waits for an unschedulable member, without blaming the revision', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.hostless.add(2);
    cluster.losePod(2);
    pass(cluster, 5);
    cluster.change({ image: 'better' });
    const last = pass(cluster, 20);
    expect(conditionOf(last, 'UpgradeBlocked')).toBe('False NotBlocked');
    const why =
      'sea-2 cannot be scheduled (Unschedulable); see kubectl describe pod sea-2 -n ocean';
    const blockedBy = expect.stringContaining(why);
    expect(last.operation).toMatchObject({ kind: 'Roll', ordinal: 2, blockedBy });
    cluster.wait();
    expect(conditionOf(pass(cluster, 2), 'UpgradeBlocked')).toBe('True CatchUpTimedOut');
    cluster.hostless.clear();
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('a rollout does not wait for a terminating pod that never joined', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.nodes.isClosed = true;
    cluster.change({ replicas: 4 });
    pass(cluster, 6);
    cluster.terminating.add(4);
    cluster.change({ image: 'better' });
    pass(cluster, 60);
    const revisions = new Map(cluster.observe().pods.map((pod) => [pod.ordinal, pod.revision]));
    expect([1, 2, 3, 4].map((ordinal) => revisions.get(ordinal))).toEqual(['2', '2', '2', '1']);
    expect(cluster.violations).toEqual([]);
  });

  test('the catch-up timeout counts from when the wait began, not from the restart', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    pass(cluster, 12);
    cluster.nodes.isRefusing = true;
    pass(cluster, 10);
    cluster.wait();
    const current = cluster.observe().pods.find(({ revision }) => revision === '2')?.ordinal ?? 0;
    cluster.nodes.isSlow = true;
    cluster.nodes.lag(current);
    expect(conditionOf(pass(cluster, 5), 'UpgradeBlocked')).toBe('False NotBlocked');
    cluster.wait();
    expect(conditionOf(pass(cluster, 5), 'UpgradeBlocked')).toBe('True CatchUpTimedOut');
    Object.assign(cluster.nodes, { isSlow: false, isRefusing: false });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
  });

  test('a cluster without any responding node is not reported as scaling out', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.isCutOff = true;
    expect(pass(cluster, 2).operation).toMatchObject({ kind: 'Recover', ordinal: null });
    cluster.change({ replicas: 4 });
    const last = pass(cluster, 3);
    expect(last.operation).toMatchObject({ step: 'waiting for the nodes to respond' });
    expect(conditionOf(last, 'Progressing')).toBe('True Recovering');
  });

  test('a bootstrap reports only itself and joins, not scaling or nodes that are down', () => {
    const cluster = new ModelCluster(1);
    pass(cluster, 1);
    cluster.change({ replicas: 3 });
    const told: string[] = [];
    for (let i = 0; i < 40; i += 1) {
      const before = cluster.observe().cluster.status;
      const { operation, events, eventsOfRisky } = cluster.pass();
      const { status } = cluster.observe().cluster;
      const changes = status === undefined ? [] : transitions(before, status);
      const all = [...events, ...eventsOfRisky, ...changes];
      told.push(operation?.kind ?? '-', ...all.map(({ reason }) => reason));
      cluster.tick();
    }
    expect(new Set(told)).toEqual(new Set(['-', 'Bootstrap', 'Bootstrapping', 'NodeJoined']));
  });

  test('a lost member is reported while a new one waits for a host', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.hostless.add(4);
    cluster.change({ replicas: 4 });
    expect(pass(cluster, 8).operation).toMatchObject({ kind: 'ScaleOut', ordinal: 4 });
    cluster.hostless.add(2);
    cluster.losePod(2);
    const before = cluster.observe().cluster.status;
    const { operation } = pass(cluster, 1);
    expect(operation).toMatchObject({ kind: 'Recover', ordinal: 2 });
    const { status } = cluster.observe().cluster;
    if (status === undefined) throw new Error('no status');
    expect(transitions(before, status).map(({ reason }) => reason)).toEqual(['NodesDown']);
  });

  test('an unschedulable node stays down, even if stale statuses show it as alive', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.hostless.add(2);
    cluster.losePod(2);
    expect(conditionOf(pass(cluster, 2), 'Degraded')).toBe('True NodesDown');
    cluster.nodes.hasStaleStatus = true;
    expect(conditionOf(pass(cluster, 2), 'Degraded')).toBe('True NodesDown');
    cluster.hostless.clear();
    expect(conditionOf(settle(cluster), 'Degraded')).toBe('False AsWanted');
  });

  test('paused: a pending change to any object keeps the cluster from being Ready', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ paused: true, monitoring: { podMonitor: true, prometheusRule: false } });
    expect(conditionOf(pass(cluster, 2), 'Ready')).toBe('False Paused');
    cluster.change({ monitoring: { podMonitor: false, prometheusRule: false } });
    expect(conditionOf(pass(cluster, 2), 'Ready')).toBe('True AllNodesServe');
    const fresh = new ModelCluster(3);
    fresh.change({ paused: true });
    expect(conditionOf(pass(fresh, 2), 'Ready')).toBe('False Paused');
  });

  test('a drained node is the first that a change restarts, which ends the drain', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.nodes.drain(2);
    cluster.change({ image: 'better' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('a change that is only written is not Ready, and a second one does not end the rollout', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    expect(conditionOf(cluster.pass(), 'Ready')).toBe('False InProgress');
    expect(conditionOf(cluster.pass(), 'Ready')).toBe('False InProgress');
    cluster.tick();
    expect(cluster.pass().operation?.kind).toBe('Roll');
    cluster.change({ image: 'best' });
    expect(cluster.pass().operation?.kind).toBe('Roll');
    expect(cluster.pass().operation?.kind).toBe('Roll');
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    cluster.change({ paused: true, image: 'better' });
    expect(conditionOf(cluster.pass(), 'Ready')).toBe('False Paused');
    expect(cluster.violations).toEqual([]);
  });

  test('no node is restarted while the nodes refuse it, and the rollout continues once they do not', () => {
    expect(conditionOf(checkRefused(), 'UpgradeBlocked')).toBe('True RestartRefused');
  });

  test(
    'scale-in removes never-scheduled pods directly, and decommissions all others first',
    checkFewer,
  );

  test(
    'nodes that serve are not restarted for being unready, however many are cut off',
    checkCutOff,
  );

  test('a node that serves but is unready is restarted first, when the nodes allow it', () => {
    const cluster = new ModelCluster(3);
    cluster.unreadyImages.add('sick');
    settle(cluster);
    cluster.change({ image: 'sick' });
    for (let i = 0; i < 20; i++) {
      cluster.tick();
      cluster.pass();
    }
    const sick = cluster.observe().pods.filter(({ isReady }) => !isReady);
    expect(sick).toHaveLength(1);
    cluster.change({ image: 'good' });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('no node is added until all existing ones have caught up', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.losePod(2);
    cluster.nodes.isSlow = true;
    cluster.change({ replicas: 5 });
    for (let i = 0; i < 10; i++) {
      cluster.tick();
      expect(cluster.pass().risky).toBeNull();
    }
    cluster.nodes.isSlow = false;
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('a cluster recreated on its volumes is adopted, not bootstrapped', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    const id = cluster.observe().cluster.metadata.annotations?.[CLUSTER_ID_ANNOTATION];
    cluster.recreate();
    const last = settle(cluster);
    expect(conditionOf(last, 'Ready')).toBe('True AllNodesServe');
    expect(cluster.observe().cluster.metadata.annotations?.[CLUSTER_ID_ANNOTATION]).toBe(id);
    expect(cluster.violations).toEqual([]);
  });

  test('volumes that are being deleted are waited for, and a new cluster begins without them', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    const id = cluster.observe().cluster.metadata.annotations?.[CLUSTER_ID_ANNOTATION];
    cluster.isDroppingVolumes = true;
    cluster.recreate();
    for (let i = 0; i < 5; i++) {
      cluster.tick();
      const last = cluster.pass();
      expect([last.writes, last.risky]).toEqual([[], null]);
      expect(conditionOf(last, 'Progressing')).toBe('True Waiting');
    }
    cluster.dropVolumes();
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.observe().cluster.metadata.annotations?.[CLUSTER_ID_ANNOTATION]).not.toBe(id);
    expect(cluster.violations).toEqual([]);
  });

  test('a cluster recreated on its claims bootstraps only if it never has', checkMadeAgain);

  test('a lost record of the bootstrap disk is written again', checkForgotten);

  test('a cluster whose volumes are all new is not bootstrapped again, and says so', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.wipe();
    cluster.recreate();
    const last = pass(cluster, 10);
    expect(conditionOf(last, 'ConfigurationValid')).toBe('False BootstrapDiskLost');
    expect(cluster.violations).toEqual([]);
  });

  test('no second bootstrap happens if the bootstrap disk is lost before any node joins', () => {
    const cluster = new ModelCluster(1);
    settle(cluster);
    cluster.loseDisk(1);
    let last = cluster.pass();
    for (let i = 0; i < 10; i++) {
      cluster.tick();
      last = cluster.pass();
    }
    expect(conditionOf(last, 'ConfigurationValid')).toBe('False BootstrapDiskLost');
    expect(cluster.violations).toEqual([]);
  });

  test('a deletion is reported, and nothing is done', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.delete();
    cluster.losePod(2);
    const last = pass(cluster, 1);
    expect([last.writes, last.risky, last.requeueAfterMs]).toEqual([[], null, null]);
    expect(last.operation).toMatchObject({ kind: 'Delete' });
    expect(conditionOf(last, 'Progressing')).toBe('True Deleting');
    expect(conditionOf(last, 'Ready')).toBe('False Deleting');
  });

  test('a rejection blocks the next restart, and its message is truncated to fit the status', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    let observed = cluster.observe();
    for (let i = 0; i < 5 && cluster.pass().risky === null; i++) {
      cluster.tick();
      observed = cluster.observe();
    }
    const defaults = { imageRepository: 'walrus', version: '1.0.0' };
    const refused = plan({
      desired: desired(observed.cluster, { defaults }),
      observed,
      newClusterId: '',
      refusals: [
        { type: 'ConfigurationValid', reason: 'Refused', message: 'no'.repeat(1000) },
        { type: 'UpgradeBlocked', reason: 'RestartRefused', message: 'no'.repeat(1000) },
      ],
    });
    expect(refused.risky).toBeNull();
    expect(refused.operation).toMatchObject({
      kind: 'Roll',
      blockedBy: 'see ConfigurationValid (Refused)',
    });
    const lengths = refused.conditions.map(({ message }) => Buffer.byteLength(message));
    expect(Math.max(...lengths)).toBe(1024);
  });

  test('paused: observes, and changes nothing', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ paused: true, image: 'better', replicas: 5 });
    const last = cluster.pass();
    expect([last.writes, last.risky]).toEqual([[], null]);
    expect(conditionOf(last, 'Paused')).toBe('True SpecPaused');
  });

  test('a paused upgrade changes the template and restarts no pod', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better', upgrade: { strategy: 'Paused', catchUpTimeout: '10m' } });
    const last = pass(cluster, 3);
    expect(last.risky).toBeNull();
    expect(conditionOf(last, 'UpgradeBlocked')).toBe('True StrategyPaused');
  });
});
