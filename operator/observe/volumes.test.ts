import { describe, expect, test } from '@jest/globals';
import { KubeError } from '../kube/api.ts';
import type { Json, KubeRequest } from '../kube/api.ts';
import { localityOf } from './locality.ts';
import { volumeView } from './volumes.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const TOPOLVM = 'topology.topolvm.io/node';

function bound(key: string, ...values: readonly string[]): Json {
  const matchExpressions = [{ key, operator: 'In', values }];
  return { spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } } };
}

/** An API server with this volume, and these hosts. */
function serving(volume: Json | KubeError, hosts: readonly string[] = []) {
  return {
    request: ({ path, query = {} }: KubeRequest): Promise<Json> => {
      if (path === '/api/v1/persistentvolumes/v1') {
        return volume instanceof KubeError ? Promise.reject(volume) : Promise.resolve(volume);
      }
      expect([path, query['resourceVersion']]).toEqual(['/api/v1/nodes', undefined]);
      const items = hosts.filter((host) => query['labelSelector'] === `${HOSTNAME}=${host}`);
      return Promise.resolve({ items });
    },
  };
}

describe('the volume of an unschedulable pod', () => {
  test.each([
    ['its host is there', bound(HOSTNAME, 'h1'), { host: 'h1', state: 'Present' }],
    ['its host is gone', bound(HOSTNAME, 'h2'), { host: 'h2', state: 'HostGone' }],
    ['TopoLVM: its host is gone', bound(TOPOLVM, 'h2'), { host: 'h2', state: 'HostGone' }],
    [
      'TopoLVM: its host is not labelled yet',
      bound(TOPOLVM, 'h1'),
      { host: 'h1', state: 'Present' },
    ],
    ['it is in a zone without hosts', bound('zone', 'a'), { host: null, state: 'Present' }],
    ['several hosts can use it', bound(HOSTNAME, 'h2', 'h3'), { host: null, state: 'Present' }],
    ['every host can use it', { spec: {} }, { host: null, state: 'Present' }],
  ])('%s', async (_, volume, expected) => {
    expect(await volumeView(serving(volume, ['h1']), 'v1', undefined)).toEqual({
      name: 'v1',
      ...expected,
    });
  });

  test.each([
    [404, 'Missing'],
    [403, 'Forbidden'],
  ])('status %i proves nothing', async (status, state) => {
    const api = serving(new KubeError(status, '', 'no'));
    expect(await volumeView(api, 'v1', undefined)).toEqual({ name: 'v1', host: null, state });
  });

  test('without a response, nothing is known', async () => {
    const api = serving(new KubeError(0, '', 'no answer'));
    await expect(volumeView(api, 'v1', undefined)).rejects.toThrow('no answer');
  });
});

test.each([
  [undefined, 'HostUnmatched'],
  ['Local', 'HostGone'],
  ['Network', 'Present'],
] as const)('with the locality %s, a host of an unknown label is %s', async (locality, state) => {
  const api = serving(bound('openebs.io/nodeid', 'h2'), ['h1']);
  expect(await volumeView(api, 'v1', locality)).toMatchObject({ state });
});

test.each([
  ['topolvm.io', TOPOLVM, 'Local', true],
  ['zfs.csi.openebs.io', 'openebs.io/nodeid', 'Local', false],
  ['localdisk.csi.acstor.io', null, 'Local', false],
  ['hostPath', null, 'Local', false],
  ['ebs.csi.aws.com', 'topology.ebs.csi.aws.com/zone', 'Network', false],
  ['csi.hetzner.cloud', 'csi.hetzner.cloud/location', 'Network', false],
  ['awsElasticBlockStore', 'topology.kubernetes.io/zone', 'Network', false],
  ['rook-ceph.rbd.csi.ceph.com', null, 'Network', false],
  ['other.example.com', null, 'Unknown', false],
])('a volume of %s that is bound by %s is %s', (driver, key, verdict, isCertain) => {
  const source = driver.includes('.') ? { csi: { driver } } : { [driver]: {} };
  const spec = { ...(key === null ? {} : (bound(key, 'a')['spec'] as object)), ...source };
  expect(localityOf({ spec }, undefined)).toEqual({ verdict, isCertain });
  expect(localityOf({ spec }, 'Network')).toEqual({ verdict: 'Network', isCertain: false });
});
