import { expect, test } from '@jest/globals';
import type { StoreFailure, TieringStatus } from '../../protocol/admin/tiering.ts';
import type { Observed } from '../observe/types.ts';
import { objectStoreReady, restored, storeStatusOf } from './objectStore.ts';
import { situationOf } from './situation.ts';
import { ModelCluster } from './testing/model.ts';
import { blockedByFullDisks } from './volumes/disks.ts';

const BASE = new ModelCluster(3).observe();
const STORE = { objectStore: { location: 's3://b', secretName: 'keys' } };
const ORIGIN = { clusterId: 'a'.repeat(32), backupAtMs: 5000, missingRecords: 7 };
const WELL: TieringStatus = {
  isEnabled: true,
  location: 's3://b',
  failures: [],
  damagedCount: 0,
  damaged: [],
  localBytes: 1,
  remoteBytes: 2,
  remoteSegments: 1,
  pendingBytes: 3,
  oldestPendingMs: 3500,
  lastBackupAtMs: 1000,
  restoredFrom: null,
  hasLostMarker: false,
  excludedTopicCount: 0,
  backup: {
    restorableAtMs: 1,
    restorableAgeMs: 1,
    intervalMs: 5000,
    incompletePartitions: 0,
    check: null,
    standing: 'Owner',
    successors: [],
    predecessors: [],
    inheritedFrom: ['s3://old'],
    inheritedBytes: 0,
    inheritedRemainingMs: null,
    adoptionObstacle: null,
    heldTopicCount: 0,
  },
};

/** @param reported - null: no node knows the cluster. */
function seen(
  reported: Partial<TieringStatus> | null,
  spec: object = STORE,
  status = {},
): Observed {
  const cluster = reported && {
    nodes: [],
    segments: { full: 1 },
    tiering: { ...WELL, ...reported },
  };
  // Only what these judgements read.
  return {
    ...BASE,
    cluster: { ...BASE.cluster, spec: { ...BASE.cluster.spec, ...spec }, status },
    admin: { ...BASE.admin, cluster },
  } as unknown as Observed;
}

function failing(problem: StoreFailure['problem'], ageMs: number): Partial<TieringStatus> {
  return {
    failures: [3, 1].map((nodeId) => ({ nodeId, problem, ageMs, scope: 'Own', message: 'why' })),
  };
}

function restoring(fields: object = {}): object {
  return { ...STORE, restore: { from: 's3://b', ...fields } };
}

test('figures change with a backup or once a minute, never while idle, and outlast the nodes', () => {
  const first = storeStatusOf({ ...seen({ restoredFrom: ORIGIN }), nowMs: 0 });
  expect(first).toMatchObject({
    objectStore: {
      localBytes: 1,
      remoteBytes: 2,
      oldestPendingSeconds: 4,
      lastBackupTime: '1970-01-01T00:00:01.000Z',
    },
    restoredFrom: { backupTime: '1970-01-01T00:00:05.000Z', missingRecords: 7 },
  });
  const at = (nowMs: number, reported: Partial<TieringStatus> | null) =>
    storeStatusOf({ ...seen(reported, STORE, first), nowMs });
  expect([at(59_999, { remoteBytes: 9 }), at(1e9, {}), at(1e9, null)]).toEqual([
    first,
    first,
    first,
  ]);
  expect(at(60_000, { remoteBytes: 9 }).objectStore?.remoteBytes).toBe(9);
  expect(at(1, { remoteBytes: 9, lastBackupAtMs: 2000 }).objectStore?.remoteBytes).toBe(9);
  expect(storeStatusOf(seen({ isEnabled: false, remoteBytes: 0 }))).toStrictEqual({});
  expect(storeStatusOf(seen(null, {}))).toStrictEqual({});
});

test('nobody is told to delete records from full disks that wait for uploads', () => {
  expect(blockedByFullDisks(situationOf(seen({})))).toContain('waiting for their upload');
  expect(blockedByFullDisks(situationOf(seen({ pendingBytes: 0 })))).toContain('delete records');
});

const DAMAGE = { topic: 't', partition: 0, from: 5, to: 10, key: 'k' };

test.each([
  [/^absent$/, seen(null, {})],
  [/^Unknown Pending/, seen(null)],
  [/^Unknown Pending/, seen({ isEnabled: false })],
  [/^True Uploading/, seen(failing('Throttled', 100))],
  [/^True ReadOnly/, seen({ isEnabled: false }, { objectStore: {} })],
  [/^False Throttled/, seen(failing('Throttled', 9000))],
  [/^False AccessDenied On nodes 1.* 3: why/, seen(failing('AccessDenied', 0))],
  [/^False NoSuchBucket/, seen(failing('NoSuchBucket', 0))],
  [/^False NotConfigured/, seen(failing('NotConfigured', 0), {})],
  [
    /^False SecretUnusable gone/,
    { ...seen(failing('AccessDenied', 0)), storeSecretProblem: 'gone' },
  ],
  [/^False ObjectsDamaged .*t\/0, offsets 5-9/, seen({ damagedCount: 1, damaged: [DAMAGE] })],
])('objectStoreReady() says %s', (words, observed) => {
  expect(objectStoreReady(situationOf(observed))?.join(' ') ?? 'absent').toMatch(words);
});

const CRASHED = [
  { ordinal: 1, lastEnd: { words: 'Cannot restore from s3://b: it has no backup' } },
] as unknown as Observed['pods'];

test.each([
  [/^absent$/, seen({})],
  [/^Unknown Pending/, seen(null, restoring())],
  [/^False RestoreFailed .*no backup/, { ...seen(null, restoring()), pods: CRASHED }],
  [
    /^True FromBackup .*missing: 7/,
    { ...seen({ restoredFrom: ORIGIN }, restoring()), pods: CRASHED },
  ],
  [/^True FromBackup/, seen({ restoredFrom: ORIGIN })],
  [/^False RestoreIgnored/, seen({}, restoring())],
  [/^False RestoreIgnored/, seen({ restoredFrom: ORIGIN }, restoring({ clusterId: 'b' }))],
  [
    /^False RestoreIgnored/,
    seen({ restoredFrom: ORIGIN }, restoring({ time: '1970-01-01T00:00:04Z' })),
  ],
])('restored() says %s', (words, observed) => {
  expect(restored(situationOf(observed))?.join(' ') ?? 'absent').toMatch(words);
});

test.each([
  ['restoreFrom', 'spec.restore.from'],
  ['restoreCluster', 'spec.restore.clusterId'],
  ['restoreTime', 'spec.restore.time'],
])('restored() calls the setting %s %s', (setting, field) => {
  const lastEnd = { words: `Cannot restore from s3://b: set ${setting} to x` };
  const pods = [{ ordinal: 1, lastEnd }] as unknown as Observed['pods'];
  const [, , message] = restored(situationOf({ ...seen(null, restoring()), pods })) ?? [];
  expect(message).toBe(`Cannot restore from s3://b: set ${field} to x`);
});

test.each([
  ['True Uploading', {}],
  ['True Uploading', { restorableAgeMs: 600_000, intervalMs: 300_000 }],
  ['False BackupOverdue', { restorableAgeMs: 60_000 }],
  ['False SecondWriter', { standing: 'Copy', restorableAgeMs: 60_000 }],
  ['False SecondWriter', { standing: 'Shared' }],
  ['True Copying', { inheritedBytes: 1 }],
] as const)('the backups make the condition %s with %j', (expected, changes) => {
  const backup = { ...WELL.backup, ...changes };
  expect(
    objectStoreReady(situationOf(seen({ backup })))
      ?.slice(0, 2)
      .join(' '),
  ).toBe(expected);
});

test('credentials that expire soon are announced', () => {
  expect(objectStoreReady(situationOf(seen({ expiringAtMs: 0 })))).toEqual([
    'True',
    'CredentialsExpiring',
    expect.stringContaining('1970-01-01'),
  ]);
});
