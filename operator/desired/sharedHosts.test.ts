import { expect, test } from '@jest/globals';
import { ModelCluster } from '../plan/testing/model.ts';
import { desired } from './desired.ts';
import { environmentOf } from './environment.ts';

const HOST = 'kubernetes.io/hostname';
const NODE_NAME = {
  name: 'K8S_NODE_NAME',
  valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } },
};

test.each([
  [false, 'zone', ['zone'], []],
  [true, 'zone', ['zone', HOST], [NODE_NAME]],
  [true, HOST, [HOST], [NODE_NAME]], // the API server rejects a duplicate key
])(
  'allowSharedHosts %s with the key %s spreads pods over %j',
  (allowSharedHosts, topologyKey, keys, variables) => {
    const { cluster: model } = new ModelCluster(3).observe();
    const cluster = {
      ...model,
      spec: { ...model.spec, placement: { allowSharedHosts, topologyKey } },
    };
    const { statefulSet } = desired(cluster, {
      defaults: { imageRepository: 'walrus', version: '0.2.0' },
    });
    const topologySpreadConstraints = keys.map((key) => ({
      topologyKey: key,
      whenUnsatisfiable: 'ScheduleAnyway',
    }));
    expect(statefulSet).toMatchObject({
      spec: { template: { spec: { topologySpreadConstraints } } },
    });
    expect(
      environmentOf(cluster).filter(({ name }) => /^(K8S_.*|WALRUS_HOST)$/.test(name)),
    ).toEqual(variables);
  },
);
