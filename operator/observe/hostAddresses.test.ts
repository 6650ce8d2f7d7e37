import { expect, test } from '@jest/globals';
import { KubeError } from '../kube/api.ts';
import type { Json, KubeRequest } from '../kube/api.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { hostAddresses } from './hostAddresses.ts';

const EXTERNAL = { name: 'external', type: 'NodePort', port: 9094 } as const;
const ADDRESSES: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  a: [
    ['InternalIP', '10.0.0.1'],
    ['Hostname', 'a'],
    ['ExternalIP', '203.0.113.1'],
  ],
  b: [
    ['Hostname', 'b'],
    ['InternalIP', '10.0.0.2'],
  ],
  c: [],
};

class Hosts {
  readonly asked: string[] = [];
  isForbidden = false;

  request({ query }: KubeRequest): Promise<Json> {
    const name = query?.['fieldSelector']?.replace('metadata.name=', '') ?? '';
    this.asked.push(name);
    if (this.isForbidden) return Promise.reject(new KubeError(403, 'Forbidden', 'no'));
    const addresses = ADDRESSES[name]?.map(([type, address]) => ({ type, address }));
    return Promise.resolve({ items: [{ metadata: { name }, status: { addresses } }] });
  }
}

async function addressesOf(hosts: Hosts, external: object): Promise<readonly unknown[]> {
  const { cluster, pods } = new ModelCluster(3).observe();
  const spec = { ...cluster.spec, listeners: { external: [{ ...EXTERNAL, ...external }] } };
  const [pod] = pods;
  const placed = ['a', 'b', 'c', 'a'].map((nodeName) => ({ ...pod!, nodeName }));
  const found = await hostAddresses(hosts, { ...cluster, spec }, placed);
  return [...found];
}

test('prefers the address most likely to be reachable externally, and reads each host once', async () => {
  const hosts = new Hosts();
  expect(await addressesOf(hosts, {})).toEqual([
    ['a', '203.0.113.1'],
    ['b', '10.0.0.2'],
  ]);
  expect(hosts.asked).toEqual(['a', 'b', 'c']);
});

test('hosts are read only where they are needed, and permitted', async () => {
  const hosts = new Hosts();
  expect(await addressesOf(hosts, { type: 'LoadBalancer' })).toEqual([]);
  expect(await addressesOf(hosts, { advertisedHostTemplate: 'a.example.com' })).toEqual([]);
  expect(hosts.asked).toEqual([]);
  hosts.isForbidden = true;
  expect(await addressesOf(hosts, {})).toEqual([]);
  expect(hosts.asked).toEqual(['a']);
});
