import { expect, test } from '@jest/globals';
import type { KubeRequest } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { ZoneKeeper } from './zoneKeeper.ts';

test("a cluster is told each host's zone once, also a late one, and after a rejection", async () => {
  const zones = new Map([
    ['host-1', 'a'],
    ['host-2', 'b'],
  ]);
  const told: string[] = [];
  let isRefused = true;
  const keeper = new ZoneKeeper({
    api: {
      request({ query }: KubeRequest) {
        const name = query!['fieldSelector']!.replace('metadata.name=', '');
        const labels = zones.has(name) ? { zone: zones.get(name)! } : {};
        return Promise.resolve({ items: [{ metadata: { name, labels } }] });
      },
    },
    applier: {
      tellZone(_, nodeId, zone) {
        if (nodeId === 2 && isRefused) throw new AdminRefusal('Refused', 'not at this level');
        told.push(`${nodeId}${zone}`);
        return Promise.resolve();
      },
    },
  });
  const seen = new ModelCluster(3).observe();
  const nodes = [
    { nodeId: 1, zone: '' },
    { nodeId: 2, zone: '' },
    { nodeId: 3, zone: '' },
  ];
  const pods = nodes.map(({ nodeId }) => ({
    ordinal: nodeId,
    uid: `${nodeId}`,
    isReady: true,
    nodeName: `host-${nodeId}`,
  }));
  const at = (nowMs: number) =>
    ({
      ...seen,
      nowMs,
      pods,
      admin: { cluster: { leader: { isFresh: true }, nodes } },
    }) as unknown as Observed;
  await keeper.keep(at(0));
  isRefused = false;
  zones.set('host-3', 'c');
  await keeper.keep(at(1000));
  expect(told).toEqual(['1a']);
  await keeper.keep(at(60_000));
  await keeper.keep(at(600_000));
  expect(told).toEqual(['1a', '2b', '3c']);
});
