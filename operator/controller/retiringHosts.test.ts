import { expect, test } from '@jest/globals';
import { SILENT } from '../../base/system/log.ts';
import type { KubeRequest } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import { RetiringHosts } from './retiringHosts.ts';

const OF_KARPENTER = { labels: { 'karpenter.sh/nodepool': 'nvme' } };
const DELETED = { deletionTimestamp: '2026-01-01T00:00:00Z' };

/** Each host has a pod of the same name. The budget allows one eviction in each pass. */
function setUp(hosts: Record<string, object>, annotations = {}) {
  const read = [] as string[];
  const evicted = [] as string[];
  let allowed = 0;
  const keeper = new RetiringHosts({
    logger: SILENT,
    api: {
      request({ query }: KubeRequest) {
        const name = query!['fieldSelector']!.replace('metadata.name=', '');
        read.push(name);
        return Promise.resolve({ items: [{ metadata: { name, ...hosts[name] } }] });
      },
    },
    applier: {
      evict({ name }) {
        if (evicted.length === allowed) throw new AdminRefusal('DisruptionBudget', 'used up');
        evicted.push(name);
        return Promise.resolve();
      },
    },
  });
  const passAt = (nowMs: number): Promise<void> => {
    allowed = evicted.length + 1;
    const pods = Object.keys(hosts).map((name) => ({
      name,
      uid: name,
      nodeName: name,
      isDeleting: evicted.includes(name),
    }));
    const cluster = { metadata: { namespace: 'ocean' }, spec: { podTemplate: { annotations } } };
    return keeper.drain({ cluster, pods, nowMs } as unknown as Observed);
  };
  return { read, evicted, passAt };
}

test('hosts that expire together are drained as the budget allows, and others are left alone', async () => {
  const hosts = { a: OF_KARPENTER, b: OF_KARPENTER, c: OF_KARPENTER, other: DELETED };
  const { read, evicted, passAt } = setUp(hosts);
  await passAt(0);
  await passAt(1000);
  expect([read, evicted]).toEqual([['a', 'b', 'c', 'other'], []]);
  hosts.a = hosts.b = { ...OF_KARPENTER, ...DELETED };
  await passAt(60_000);
  expect(evicted).toEqual(['a']);
  await passAt(120_000);
  await passAt(180_000);
  expect([evicted, read.lastIndexOf('other')]).toEqual([['a', 'b'], 3]);
});

test('a spec that asks for no disruption gets none', async () => {
  const { evicted, passAt } = setUp(
    { a: { ...OF_KARPENTER, ...DELETED } },
    { 'karpenter.sh/do-not-disrupt': 'true' },
  );
  await passAt(0);
  expect(evicted).toEqual([]);
});
