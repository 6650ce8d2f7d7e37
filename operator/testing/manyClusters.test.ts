/** Many clusters under one operator: each is brought up, and then costs only reads of Secrets. */
import { describe, expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { KubeError } from '../kube/api.ts';
import { FORBIDDEN_PAUSE_MS } from '../observe/optionalReads.ts';
import { World } from './world.ts';

const NAMES = Array.from({ length: effort(5, 20) }, (_, index) => `sea-of-${index}`);
const SETTLE_MS = 300_000;
const IDLE_MS = 300_000;
/**
 * Children, Secrets, annotations, the first user, growth, the beginning, joins and their events,
 * and a status for each step. Each of three volumes is also noted up to three times.
 */
const WRITES_MAX = 70 + 3 * 3;
const SCENARIO_MS_MAX = 60_000;

/**
 * What is asked in idle time: the lease by each of two, every two seconds, and watches that are
 * taken up again.
 */
const LEASE_REQUESTS_MAX = (2 * 2 * IDLE_MS) / 2000;
const WATCHES = 11;
const WATCH_REQUESTS_MAX = 2 * WATCHES * 2;

describe('two operators with many clusters', () => {
  test(
    'bring all of them up with few writes, and then request only the lease and Secrets',
    async () => {
      const world = new World();
      world.startOperator('a');
      world.startOperator('b');
      for (const name of NAMES) world.apply(name, { replicas: 3 });
      for (const name of NAMES) await world.settle(name, SETTLE_MS);
      await world.run(5000);
      expect(world.breaches).toEqual([]);
      expect(world.writes.length).toBeLessThanOrEqual(WRITES_MAX * NAMES.length);
      const writes = world.writes.length;
      const asked = world.server.asked.length;
      await world.run(IDLE_MS);
      expect(world.writes.slice(writes)).toEqual([]);
      const requests = world.server.asked.slice(asked);
      const ofLease = requests.filter(({ resource }) => resource === 'leases');
      expect(ofLease.length).toBeLessThanOrEqual(LEASE_REQUESTS_MAX);
      // idle.test.ts counts the reads of Secrets.
      const others = requests.filter(({ resource }) => !['leases', 'secrets'].includes(resource));
      expect(others.every(({ verb }) => verb === 'watch')).toBe(true);
      expect(others.length).toBeLessThanOrEqual(WATCH_REQUESTS_MAX);
      expect(new Set(NAMES.map((name) => world.clusterOf(name).status?.clusterId)).size).toBe(
        NAMES.length,
      );
    },
    SCENARIO_MS_MAX,
  );
});

describe('pods that find no host', () => {
  function countVolumeLists(world: World): number {
    return world.server.asked.filter(
      ({ verb, resource }) => verb === 'list' && resource === 'persistentvolumes',
    ).length;
  }

  test('cause no search for retained volumes before their cluster has started', async () => {
    const world = new World();
    for (const ordinal of [1, 2, 3]) world.kubernetes.hostless.add(`sea-${ordinal}`);
    world.startOperator('a');
    world.apply('sea', { replicas: 3 });
    // Every new cluster looks for volumes to resume from, before any pod has waited for one.
    await world.run(15_000);
    const atStart = countVolumeLists(world);
    await world.run(IDLE_MS);
    expect(world.server.all('Pod')).toHaveLength(3);
    expect(countVolumeLists(world)).toBe(atStart);
  });

  test('cause a denied search to be repeated only after a pause', async () => {
    const world = new World();
    world.startOperator('a');
    world.apply('sea', { replicas: 3 });
    await world.settle('sea', SETTLE_MS);
    let deniedCount = 0;
    world.server.onRequest = ({ verb, resource }) => {
      if (verb !== 'list' || resource !== 'persistentvolumes') return;
      deniedCount += 1;
      throw new KubeError(403, 'Forbidden', '');
    };
    world.kubernetes.hostless.add('sea-4');
    world.apply('sea', { replicas: 4 });
    await world.run(1.5 * FORBIDDEN_PAUSE_MS);
    // Twice for retained volumes, and twice for those that are kept beyond their claims.
    expect(deniedCount).toBe(2 + 2);
  });
});
