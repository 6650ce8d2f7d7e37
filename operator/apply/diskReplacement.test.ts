import { beforeEach, describe, expect, test } from '@jest/globals';
import { nodeId } from '../../base/units.ts';
import { NOT_COUNTED, NO_RECORDS } from '../../protocol/admin/replication.ts';
import { BUDGETS } from '../desired/policies.ts';
import type { Json, KubeRequest } from '../kube/api.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import type { RiskyAction } from '../plan/types.ts';
import { checkBudgetClosed, replaceDisk } from './diskReplacement.ts';

const ACTION: RiskyAction & { type: 'ReplaceDisk' } = {
  type: 'ReplaceDisk',
  ordinal: 2,
  diskId: 'd2',
  isByWord: false,
  isHostGone: true,
  name: 'sea-2',
  uid: 'p2',
  resourceVersion: '7',
  claim: { name: 'data-sea-2', uid: 'c2', volumeName: 'v2' },
};

let done: string[];
let hosts: readonly string[];
let loss: { isLost: boolean; blocked: number };
let areOthersComplete: boolean;

beforeEach(() => {
  done = [];
  hosts = [];
  loss = { isLost: false, blocked: 0 };
  areOthersComplete = true;
});

function request({ method, path, body }: KubeRequest): Promise<Json> {
  if (method === 'PATCH') done.push(JSON.stringify((body as { spec: object }).spec));
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['h2'] }];
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
  return Promise.resolve(path.endsWith('/nodes') ? { items: hosts } : { spec: { nodeAffinity } });
}

const admin = {
  cluster: () => {
    const disks = [
      { diskId: 'd2', irreplaceable: { ...NO_RECORDS, segments: loss.blocked }, areOthersComplete },
    ];
    return Promise.resolve({ leader: { isFresh: true }, replication: { ...NOT_COUNTED, disks } });
  },
  markDiskLost: (host: string, diskId: string, isConfirmed: boolean) => {
    if (isConfirmed) done.push(`${diskId} lost, by ${host}`);
    return Promise.resolve({ nodeId: nodeId(2), segments: 3, ...loss });
  },
} as unknown as AdminClient;

async function replace(action: Partial<typeof ACTION> = {}): Promise<readonly string[]> {
  const observed = {
    claims: [],
    cluster: {
      metadata: { namespace: 'ocean', name: 'sea' },
      spec: { placement: {}, storage: {} },
    },
  } as unknown as Observed;
  const remove = (path: string, { uid }: { uid: string }): Promise<void> =>
    Promise.resolve(void done.push(`delete ${path.split('/').slice(-2).join('/')} ${uid}`));
  const record = ({ reason }: { reason: string }): Promise<void> =>
    Promise.resolve(void done.push(reason));
  const tools = { api: { request }, admin, leader: '10.0.0.1', remove, record };
  await replaceDisk(tools, observed, { ...ACTION, ...action });
  return done;
}

const ALL = [
  '{"persistentVolumeReclaimPolicy":"Retain"}',
  'd2 lost, by 10.0.0.1',
  'DiskGivenUp',
  'delete persistentvolumeclaims/data-sea-2 c2',
  'ClaimDeleted',
  'delete pods/sea-2 p2',
];

describe('the disk of a node', () => {
  test('is given up in this order, and its volume is kept', async () => {
    expect(await replace()).toEqual(ALL);
  });

  test('continues after a crash halfway, when its replicas are missing', async () => {
    loss = { isLost: true, blocked: 0 };
    areOthersComplete = false;
    expect(await replace()).toEqual(ALL);
  });

  test.each([
    ['HostIsBack', () => void (hosts = ['h2'])],
    ['LastCopies', () => void (loss = { isLost: false, blocked: 1 })],
    ['CopiesMissing', () => void (areOthersComplete = false)],
  ])('is kept if there is a reason to: %s', async (reason, happen) => {
    happen();
    await expect(replace()).rejects.toMatchObject({ reason });
    expect(done).toEqual([]);
    expect(await replace({ isByWord: true })).toEqual(ALL);
  });

  test('needs only a pod deletion if the cluster has not registered it', async () => {
    expect(await replace({ diskId: null, claim: null })).toEqual(['delete pods/sea-2 p2']);
  });
});

test('checkBudgetClosed() rejects a budget that has opened since the watch saw it', async () => {
  const observed = { cluster: { metadata: { namespace: 'ocean', name: 'sea' } } } as Observed;
  const check = (spec: object): Promise<void> => {
    const budget = { metadata: { generation: 2 }, spec, status: { observedGeneration: 2 } };
    return checkBudgetClosed({ request: () => Promise.resolve(budget) }, observed);
  };
  await expect(check(BUDGETS.Open)).rejects.toMatchObject({ reason: 'BudgetOpen' });
  await expect(check(BUDGETS.Closed)).resolves.toBeUndefined();
});
