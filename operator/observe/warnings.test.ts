import { expect, test } from '@jest/globals';
import type { Clock } from '../../base/system/clock.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { KubeApi } from '../kube/api.ts';
import type { ClaimView, PodView } from './types.ts';
import { Warnings } from './warnings.ts';

const CLAIM = 'data-sea-1';
const CLUSTER = { metadata: { name: 'sea', namespace: 'ocean' } } as WalrusCluster;
const WAITS = { type: 'Normal', reason: 'ExternalProvisioning', message: 'waits for a volume' };
const HAS_NONE = { type: 'Warning', reason: 'ProvisioningFailed', message: 'has no volume' };
const STAYS = { type: 'Warning', reason: 'VolumeResizeFailed', message: 'cannot grow' };

interface Case {
  readonly what: string;
  readonly hasVolume: boolean;
  readonly events: readonly object[];
  readonly told: string | undefined;
}

test.each<Case>([
  { what: 'no volume yet', hasVolume: false, events: [WAITS], told: 'waits for a volume' },
  { what: 'a provisioner that fails', hasVolume: false, events: [HAS_NONE], told: 'has no volume' },
  { what: 'growing', hasVolume: true, events: [WAITS, HAS_NONE], told: undefined },
  { what: 'refused', hasVolume: true, events: [STAYS, WAITS], told: 'cannot grow' },
])(
  'Warnings reports only the warnings of a claim that still apply: $what',
  async ({ hasVolume, events, told }) => {
    const items = events.map((event) => ({ ...event, involvedObject: { name: CLAIM } }));
    const api = { request: () => Promise.resolve({ items }) } as unknown as KubeApi;
    const warnings = new Warnings(api, { monotonicMs: () => 0 } as Clock);
    const volume = { requested: '2Gi', capacity: hasVolume ? '1Gi' : null };
    const claim = { name: CLAIM, volumeName: hasVolume ? 'pv' : null, volume };
    const found = await warnings.of(CLUSTER, {
      nowMs: 0,
      statefulSet: null,
      pods: [{ ordinal: 1, isUnscheduled: !hasVolume } as PodView],
      claims: [claim as ClaimView],
    });
    expect(found.get(`PersistentVolumeClaim/${CLAIM}`)).toBe(told);
  },
);

test('Warnings prefers the cause of a failed mount to a later timeout', async () => {
  const items = ['path "/a" does not exist', 'Unable to attach or mount volumes: timed out'].map(
    (message) => ({ type: 'Warning', message, involvedObject: { name: 'sea-1' } }),
  );
  const api = { request: () => Promise.resolve({ items }) } as unknown as KubeApi;
  const pod = { name: 'sea-1', phase: 'Pending', nodeName: 'h1', createdAtMs: 0 } as PodView;
  const waiting = { nowMs: 60_000, statefulSet: null, pods: [pod], claims: [] };
  const found = await new Warnings(api, { monotonicMs: () => 0 } as Clock).of(CLUSTER, waiting);
  expect(found.get('Pod/sea-1')).toBe('path "/a" does not exist');
});
