import { expect, test } from '@jest/globals';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { desired } from './desired.ts';
import type { ExternalListener } from './listeners.ts';
import { listenerNames } from './listeners.ts';

const DEFAULTS = { imageRepository: 'walrus', version: '0.1.0' };
const OUTSIDE: ExternalListener = { name: 'outside', type: 'NodePort', port: 9094 };
const GATEWAY: ExternalListener = { name: 'gateway', type: 'ClusterIP', port: 9095 };

function clusterWith(...external: readonly ExternalListener[]): WalrusCluster {
  const { cluster } = new ModelCluster(3).observe();
  const security = { accessControl: 'Disabled', clientNamespaces: ['shop'] } as const;
  const spec = { ...cluster.spec, networkPolicy: true, security, listeners: { external } };
  return { ...cluster, spec };
}

test('a cluster without further listeners keeps its pods as they are', () => {
  const { listeners, ...without } = clusterWith().spec;
  const before = desired({ ...clusterWith(), spec: without }, { defaults: DEFAULTS });
  expect(listeners).toBeDefined();
  expect(desired(clusterWith(), { defaults: DEFAULTS })).toEqual(before);
});

test('a node that has yet to leave keeps its Service', () => {
  const { others } = desired(clusterWith(OUTSIDE), { defaults: DEFAULTS, nodesCount: 4 });
  const names = others.map(({ metadata }) => metadata.name).filter((name) => /outside/.test(name));
  expect(names.map((name) => name.replace(/^.*-outside/, ''))).toEqual([
    '',
    '-1',
    '-2',
    '-3',
    '-4',
  ]);
});

test('the network policy opens external listeners to all, and a gateway to the listed peers', () => {
  const { others } = desired(clusterWith(OUTSIDE, GATEWAY), { defaults: DEFAULTS });
  const { ingress } = others.find(({ kind }) => kind === 'NetworkPolicy')?.['spec'] as {
    readonly ingress: readonly { readonly ports: readonly [{ port: number }]; from?: unknown }[];
  };
  const isLimited = ingress.map(({ ports: [{ port }], from }) => [port, from !== undefined]);
  expect(isLimited).toContainEqual([OUTSIDE.port, false]);
  expect(isLimited).toContainEqual([GATEWAY.port, true]);
});

test('certificates have the advertised names', () => {
  const named = { ...OUTSIDE, advertisedHostTemplate: 'node-{nodeId}.example.com' };
  expect(listenerNames(clusterWith(OUTSIDE))).toEqual([]);
  expect(listenerNames(clusterWith(named))).toEqual(['*.example.com']);
  const ends = ['', '-1', '-2', '-3'];
  const { name, namespace } = clusterWith().metadata;
  expect(listenerNames(clusterWith(GATEWAY))).toEqual(
    ends.map((end) => `${name}-gateway${end}.${namespace}.svc`),
  );
});
