import { describe, expect, test } from '@jest/globals';
import { ModelCluster } from '../testing/model.ts';
import { conditionOf, settle } from '../testing/randomRuns.ts';

function passes(cluster: ModelCluster, until: () => boolean): void {
  for (let i = 0; i < 60 && !until(); i++) {
    cluster.pass();
    cluster.tick();
  }
  expect(until()).toBe(true);
}

function revisionsOf(cluster: ModelCluster): readonly string[] {
  return cluster.observe().pods.map(({ ordinal, revision }) => `${ordinal}@${revision}`);
}

describe('a pod that is replaced', () => {
  /** All start again where no image can be had, and one is the first to get a changed template. */
  function firstReplaced(): { cluster: ModelCluster; ordinal: number } {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    for (const ordinal of [1, 2, 3]) {
      cluster.unpulled.add(ordinal);
      cluster.restartContainer(ordinal);
    }
    passes(cluster, () => cluster.observe().pods.some(({ isDeleting }) => isDeleting));
    const ordinal = cluster.observe().pods.find(({ isDeleting }) => isDeleting)?.ordinal ?? 0;
    return { cluster, ordinal };
  }

  test('is back at the desired revision before the next one is deleted', () => {
    const { cluster, ordinal } = firstReplaced();
    passes(cluster, () => revisionsOf(cluster).includes(`${ordinal}@2`));
    expect(revisionsOf(cluster).filter((each) => each.endsWith('@1'))).toHaveLength(2);
    cluster.unpulled.clear();
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('does not block the rollout if it is stuck terminating on a lost host', () => {
    const { cluster, ordinal } = firstReplaced();
    cluster.terminating.add(ordinal);
    const areDeleted = (): number =>
      cluster.observe().pods.filter((pod) => pod.goneByMs !== null).length;
    for (let i = 0; i < 60; i++) {
      cluster.pass();
      cluster.tick();
    }
    expect(areDeleted()).toBe(1);
    cluster.wait();
    passes(cluster, () => areDeleted() === 2);
  });
});

describe('a pod that is re-created', () => {
  test('keeps its revision if the cluster is paused while another pod is replaced', () => {
    const cluster = new ModelCluster(3);
    settle(cluster);
    cluster.change({ image: 'better' });
    passes(
      cluster,
      () =>
        cluster.observe().pods.length === 3 &&
        cluster.observe().pods.some(({ revision }) => revision === '2'),
    );
    cluster.change({ paused: true, image: 'best' });
    passes(cluster, () => cluster.observe().statefulSet?.replacing === null);
    cluster.losePod(1);
    for (let i = 0; i < 5; i++) {
      cluster.tick();
      expect(cluster.pass().writes.filter(({ type }) => type === 'Keep')).toEqual([]);
    }
    expect(revisionsOf(cluster)).toContain('1@1');
    cluster.change({ paused: false });
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.violations).toEqual([]);
  });

  test('gets the corrected image instead of the broken first one, even before all pods are ready', () => {
    const cluster = new ModelCluster(4);
    cluster.badImages.add('bad');
    cluster.change({ image: 'bad' });
    for (let i = 0; i < 10; i++) {
      cluster.pass();
      cluster.tick();
    }
    cluster.change({ image: 'good' });
    passes(cluster, () => cluster.nodes.members.length === 3);
    cluster.nodes.isClosed = true;
    passes(cluster, () => cluster.observe().pods.filter(({ isReady }) => isReady).length === 3);
    for (let i = 0; i < 5; i++) {
      cluster.pass();
      cluster.tick();
    }
    const { statefulSet } = cluster.observe();
    expect(statefulSet?.currentRevision).not.toBe(statefulSet?.updateRevision);
    cluster.losePod(2);
    cluster.tick();
    const made = cluster.observe().pods.find(({ ordinal }) => ordinal === 2);
    expect(made?.revision).toBe(statefulSet?.updateRevision);
    cluster.nodes.isClosed = false;
    expect(conditionOf(settle(cluster), 'Ready')).toBe('True AllNodesServe');
    expect(cluster.observe().statefulSet?.replacing).toBeNull();
  });
});
