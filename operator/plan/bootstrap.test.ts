/** What the status advises once the disk on which a cluster started is gone. */
import { expect, test } from '@jest/globals';
import { ModelCluster } from './testing/model.ts';
import { settle } from './testing/randomRuns.ts';

function adviceOf(cluster: ModelCluster): string {
  for (let i = 0; i < 10; i++) {
    cluster.pass();
    cluster.tick();
  }
  const { conditions } = cluster.pass();
  return conditions.find(({ reason }) => reason === 'BootstrapDiskLost')?.message ?? '';
}

test('no deletion is advised while the node of a surviving volume cannot run', () => {
  const cluster = new ModelCluster(3);
  settle(cluster);
  for (const ordinal of [1, 2]) cluster.loseDisk(ordinal);
  cluster.hostless.add(3);
  cluster.losePod(3);
  const advice = adviceOf(cluster);
  expect(advice).toMatch(/Keep data-\w+-3, which may have the last copy.*-3 cannot be scheduled/);
  expect(advice).not.toMatch(/delete the WalrusCluster/);
});

test('a new start is advised once all volumes are known to be empty', () => {
  const cluster = new ModelCluster(3);
  settle(cluster);
  cluster.wipe();
  expect(adviceOf(cluster)).toMatch(/delete the WalrusCluster and its volume claims/);
});
