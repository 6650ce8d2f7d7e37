import { describe, expect, test } from '@jest/globals';
import { desired } from '../../desired/desired.ts';
import type { ClaimView, Observed, ClaimVolume } from '../../observe/types.ts';
import { plan } from '../plan.ts';
import { situationOf } from '../situation.ts';
import { noteOf } from '../../api/replacedVolume.ts';
import { forgetDisk, replaceVolumes } from './newVolumes.ts';
import { ModelCluster } from '../testing/model.ts';
import { settle } from '../testing/randomRuns.ts';
import type { Plan, Write } from '../types.ts';
import { changeVolumes, refusedVolumes, remount } from './volumes.ts';

const MINUTE_MS = 60_000;
const DEFAULTS = { imageRepository: 'walrus', version: '1.0.0' };

interface Case {
  readonly what: string;
  /** What the StatefulSet gives to new nodes is always 10Gi of the default class. */
  readonly size: string;
  readonly storageClassName?: string;
  /** `capacity` or `capacity<requested`, from node 1. */
  readonly volumes: readonly string[];
  readonly expandable?: boolean;
  /** What was told before. */
  readonly said?: string;
  readonly wanted: readonly string[];
}

const CASES: readonly Case[] = [
  { what: 'as wanted', size: '10Gi', volumes: ['10Gi', '10Gi', '10Gi'], wanted: [] },
  { what: 'written otherwise', size: '10240Mi', volumes: ['10Gi', '10Gi', '10Gi'], wanted: [] },
  { what: 'larger by hand', size: '10Gi', volumes: ['50Gi', '10Gi', '10Gi'], wanted: [] },
  {
    what: 'raised',
    size: '20Gi',
    volumes: ['10Gi', '10Gi', '10Gi'],
    wanted: ['GrowClaim 1 20Gi', 'growing the volume of node 1 from 10Gi to 20Gi'],
  },
  {
    what: 'one that grows is waited for',
    size: '20Gi',
    volumes: ['10Gi', '10Gi<20Gi', '10Gi'],
    wanted: ['growing the volume of node 2 from 10Gi to 20Gi'],
  },
  {
    what: 'raised twice: the one that grows gets the newest size first',
    size: '30Gi',
    volumes: ['20Gi', '10Gi<20Gi', '10Gi'],
    wanted: ['GrowClaim 2 30Gi', 'growing the volume of node 2 from 10Gi to 30Gi'],
  },
  {
    what: 'a size that no driver has is lowered',
    size: '20Gi',
    volumes: ['10Gi<900Ti', '10Gi', '10Gi'],
    wanted: ['GrowClaim 1 20Gi', 'growing the volume of node 1 from 10Gi to 20Gi'],
  },
  { what: 'set back half-way', size: '10Gi', volumes: ['20Gi', '10Gi<20Gi', '10Gi'], wanted: [] },
  {
    what: 'all have grown: new nodes follow',
    size: '20Gi',
    volumes: ['20Gi', '20Gi', '25Gi'],
    wanted: ['ReplaceSet', 'replacing the StatefulSet, so that new nodes get the new volumes'],
  },
  {
    what: 'smaller than the volumes',
    size: '5Gi',
    volumes: ['10Gi', '10Gi', '10Gi'],
    wanted: ['VolumesCannotShrink'],
  },
  {
    what: 'a class that cannot grow volumes: new nodes follow at once',
    size: '20Gi',
    volumes: ['10Gi', '10Gi', '10Gi'],
    expandable: false,
    wanted: ['ReplaceSet', 'replacing the StatefulSet, so that new nodes get the new volumes'],
  },
  {
    what: 'the API server refused it before: new nodes follow, and it is tried again',
    size: '20Gi',
    volumes: ['10Gi', '10Gi', '10Gi'],
    said: 'VolumesCannotGrow',
    wanted: [
      'GrowClaim 1 20Gi',
      'growing the volume of node 1 from 10Gi to 20Gi',
      'ReplaceSet',
      'replacing the StatefulSet, so that new nodes get the new volumes',
    ],
  },
  {
    what: 'another class',
    size: '10Gi',
    storageClassName: 'fast',
    volumes: ['10Gi', '10Gi', '10Gi'],
    wanted: ['ReplaceSet', 'replacing the StatefulSet, so that new nodes get the new volumes'],
  },
];

function observed({ size, storageClassName, volumes, expandable, said }: Case): Observed {
  const cluster = settled();
  const found = cluster.observe();
  const { status, spec } = found.cluster;
  const conditions = said === undefined ? [] : [{ reason: said }];
  const storage = { size, ...(storageClassName === undefined ? {} : { storageClassName }) };
  return {
    ...found,
    cluster: {
      ...found.cluster,
      spec: { ...spec, storage },
      status: { ...status, conditions } as never,
    },
    expandable: new Map(expandable === undefined ? [] : [['disk', expandable]]),
    claims: found.claims.map((claim) => withVolume(claim, volumeOf(volumes[claim.ordinal - 1]))),
  };
}

function settled(): ModelCluster {
  const cluster = new ModelCluster(3);
  cluster.change({ storage: { size: '10Gi' } });
  settle(cluster);
  return cluster;
}

function volumeOf(text = ''): Partial<ClaimVolume> {
  const [capacity = null, requested = capacity] = text.split('<');
  return { capacity, requested };
}

function withVolume(claim: ClaimView, volume: Partial<ClaimVolume>): ClaimView {
  return { ...claim, volume: { ...claim.volume, ...volume } };
}

function textOf(write: Write): string {
  if (write.type !== 'GrowClaim') return write.type;
  return `GrowClaim ${write.name.slice(-1)} ${write.size}`;
}

test.each(CASES)('volumes: $what', (given) => {
  const steps = changeVolumes(situationOf(observed(given)));
  const told = steps.flatMap(({ writes = [], operation, findings = [] }) => [
    ...writes.map(textOf),
    ...(operation === undefined ? [] : [operation.step]),
    ...findings.map(({ reason }) => reason),
  ]);
  expect(told).toEqual(given.wanted);
  expect(steps.filter(({ isLast, risky }) => isLast || risky !== undefined)).toEqual([]);
});

test('an expansion that was rejected in this reconcile starts no operation', () => {
  const situation = situationOf(
    observed({ what: '', size: '20Gi', volumes: ['10Gi', '10Gi', '10Gi'], wanted: [] }),
  );
  const write = { type: 'GrowClaim', name: 'data-sea-1', uid: 'u', size: '20Gi' } as const;
  const refusal = refusedVolumes(write, 'no');
  expect(refusal.message).toContain('does not let the volume of data-sea-1 grow: no. ');
  expect(changeVolumes(situation, { remarks: [refusal], isQuiet: true })).toEqual([]);
});

test('volumes that cannot change are reported with the remedy', () => {
  const cluster = new ModelCluster(3);
  cluster.change({ storage: { size: '20Gi', storageClassName: 'fast' } });
  settle(cluster);
  const found = cluster.observe();
  const claims = found.claims.map((claim) =>
    withVolume(claim, claim.ordinal === 3 ? { storageClass: 'fast' } : { capacity: '10Gi' }),
  );
  const expandable = new Map([['disk', false]]);
  const messageOf = (observation: Observed): string | undefined =>
    changeVolumes(situationOf(observation))[0]?.findings?.[0]?.message;
  const how =
    'To replace them one node at a time, set spec.storage.replaceVolumes to true. With a host to spare, the annotation walrus.io/move does so without ever missing a replica';
  expect(messageOf({ ...found, claims, expandable })).toBe(
    `Not of the StorageClass fast: the volumes of nodes 1, 2. Kubernetes cannot move a volume to another class. ${how}`,
  );
  const ofClass = claims.map((claim) => withVolume(claim, { storageClass: 'fast' }));
  expect(messageOf({ ...found, claims: ofClass, expandable: new Map([['fast', false]]) })).toBe(
    `Smaller than 20Gi: the volumes of nodes 1, 2. The StorageClass fast does not let volumes grow (allowVolumeExpansion). ${how}`,
  );
});

test('a pod restarts once if its file system cannot be expanded online', () => {
  const cluster = settled();
  cluster.wait();
  settle(cluster);
  const found = cluster.observe();
  const pending = (agoMs: number): Observed => ({
    ...found,
    claims: found.claims.map((claim) =>
      claim.ordinal === 2
        ? withVolume(claim, { fileSystemPendingSinceMs: found.nowMs - agoMs })
        : claim,
    ),
  });
  expect(remount(situationOf(found))).toBeNull();
  expect(remount(situationOf(pending(MINUTE_MS)))).toBeNull();
  const { risky } = remount(situationOf(pending(10 * MINUTE_MS))) ?? {};
  expect(risky).toMatchObject({ type: 'RestartPod', ordinal: 2, isGated: true });
  const restarted = pending(10 * MINUTE_MS);
  const pods = restarted.pods.map((pod) => ({ ...pod, createdAtMs: restarted.nowMs }));
  expect(remount(situationOf({ ...restarted, pods }))).toBeNull();
});

describe('an unbound claim of an outdated StorageClass', () => {
  const NOT_FOUND = 'storageclass.storage.k8s.io "typo" not found';

  interface Stuck {
    readonly hasBegun: boolean;
    readonly wanted?: string;
    readonly why?: string;
    readonly isUnscheduled?: boolean;
  }

  /** Node 3 waits for a volume of the class `typo`. The StatefulSet has the wanted class. */
  function writes({ hasBegun, wanted, why = NOT_FOUND, isUnscheduled = true }: Stuck): string[] {
    const cluster = settled();
    cluster.change({
      storage: { size: '10Gi', ...(wanted === undefined ? {} : { storageClassName: wanted }) },
    });
    settle(cluster);
    const found = cluster.observe();
    const claims = found.claims.map((claim) =>
      claim.ordinal === 3
        ? { ...withVolume(claim, { storageClass: 'typo', capacity: null }), volumeName: null }
        : withVolume(claim, { storageClass: wanted ?? 'disk' }),
    );
    const pods = found.pods.map((pod) => (pod.ordinal === 3 ? { ...pod, isUnscheduled } : pod));
    const warnings = new Map([['PersistentVolumeClaim/data-sea-3', why]]);
    const situation = situationOf({ ...found, claims, pods, warnings });
    const { bootstrapDisk } = situation;
    return changeVolumes({ ...situation, bootstrapDisk: hasBegun ? bootstrapDisk : null })
      .flatMap(({ writes: planned = [] }) => planned)
      .map((write) => (write.type === 'DropClaim' ? `drop ${write.claim.name}` : write.type));
  }

  test.each([
    ['before the cluster begins', { hasBegun: false, wanted: 'fast' }],
    ['of a new node', { hasBegun: true, wanted: 'fast' }],
    ['with the default class instead', { hasBegun: false }],
  ])('is recreated %s', (_, stuck) => {
    expect(writes(stuck)).toEqual(['drop data-sea-3']);
  });

  test.each([
    ['its class is wanted', { hasBegun: false, wanted: 'typo' }],
    ['its class may be the default one', { hasBegun: false, why: 'no space' }],
    ['its pod has a host', { hasBegun: false, wanted: 'fast', isUnscheduled: false }],
  ])('stays when %s', (_, stuck) => {
    expect(writes(stuck)).toEqual([]);
  });
});

test('before the bootstrap, nodes get the current StorageClass', () => {
  const cluster = settled();
  cluster.change({ storage: { size: '10Gi', storageClassName: 'fast' } });
  const found = cluster.observe();
  const claims = found.claims.map((claim) => ({ ...claim, volumeName: null }));
  const admin = { ...found.admin, cluster: null };
  const situation = { ...situationOf({ ...found, claims, admin }), bootstrapDisk: null };
  const writes = changeVolumes(situation).flatMap(({ writes: planned = [] }) => planned);
  expect(writes.map(({ type }) => type)).toEqual(['ReplaceSet']);
});

test('the only node keeps its volume, and the condition says how to replace it', () => {
  const cluster = new ModelCluster(1);
  cluster.change({ storage: { size: '10Gi' } });
  settle(cluster);
  cluster.change({ storage: { size: '20Gi', replaceVolumes: true } });
  settle(cluster);
  const found = cluster.observe();
  const claims = found.claims.map((claim) => withVolume(claim, { capacity: '10Gi' }));
  const situation = situationOf({ ...found, claims, expandable: new Map([['disk', false]]) });
  const steps = changeVolumes(situation);
  expect(steps.flatMap(({ risky, departure }) => risky ?? departure ?? [])).toEqual([]);
  const [finding] = steps.flatMap(({ findings = [] }) => findings);
  expect(finding?.message).toMatch(
    /^Node 1 has the only replica of its records\. Set spec.replicas to 3/,
  );
});

test('a volume is kept without a metadata leader, a known disk or permission to restart', () => {
  const found = settled().observe();
  const claim = found.claims.find(({ ordinal }) => ordinal === 3)!;
  const { diskId } = found.admin.cluster!.nodes.find(({ nodeId }) => nodeId === 3)!;
  const { metadata } = found.cluster;
  const annotations = {
    ...metadata.annotations,
    ...noteOf({ diskId, volumeName: claim.volumeName! }),
  };
  const refusal = { isAllowed: false, epoch: 1, reason: 'NoLeader', message: 'not now' } as const;
  const situation = situationOf({
    ...found,
    cluster: { ...found.cluster, metadata: { ...metadata, annotations } },
    admin: {
      ...found.admin,
      cluster: { ...found.admin.cluster!, replicasMax: 3 },
      canRestart: new Map([[3, refusal]]),
    },
  });
  const steps = [
    ...replaceVolumes({ ...situation, leader: null }, [claim], true),
    ...replaceVolumes(situation, [{ ...claim, volumeName: null }], true),
    ...replaceVolumes(situation, [claim], true),
  ];
  expect(steps.filter((step) => 'risky' in step || 'writes' in step)).toEqual([]);
  expect(steps.map(({ operation }) => JSON.stringify(operation))).toEqual(
    ['no leader', 'disk is unknown', 'not now'].map((why) => expect.stringContaining(why)),
  );
});

describe('the former disk of a node that got a new volume', () => {
  /** Node 3 is down, and its disk was on the volume `old`. */
  function risky(volumeName: string | null): unknown {
    const cluster = settled();
    const found = cluster.observe();
    const status = found.admin.cluster;
    if (status === null) throw new Error('it serves');
    const nodes = status.nodes.map((node) =>
      node.nodeId === 3 ? { ...node, isAlive: false, diskId: 'd3' } : node,
    );
    const claims = found.claims.map((claim) =>
      claim.ordinal === 3 ? { ...claim, volumeName } : claim,
    );
    const { metadata } = found.cluster;
    const annotations = { ...metadata.annotations, ...noteOf({ diskId: 'd3', volumeName: 'old' }) };
    const noted = { ...found.cluster, metadata: { ...metadata, annotations } };
    const admin = { ...found.admin, cluster: { ...status, nodes } };
    return forgetDisk(situationOf({ ...found, cluster: noted, claims, admin }))?.risky;
  }

  test.each([
    ['is given up', 'new', { type: 'ForgetDisk', ordinal: 3, diskId: 'd3' }],
    ['is not given up before the node has another volume', null, undefined],
    ['is not given up when its volume was brought back', 'old', undefined],
  ])('%s', (_, volumeName, wanted) => {
    expect(risky(volumeName)).toEqual(wanted);
  });
});

describe('a node that lacks the space to catch up, and whose volume is expanded', () => {
  /** Node 2 waits for room. @param volumes - As in the table above. */
  function stuck(volumes: readonly string[], pendingMs: number | null = null): Observed {
    const cluster = settled();
    cluster.change({ storage: { size: '20Gi' } });
    cluster.wait();
    settle(cluster);
    cluster.nodes.diskTroubles.set(2, 'Full');
    cluster.nodes.lag(2);
    const found = cluster.observe();
    const claims = found.claims.map((claim) =>
      withVolume(claim, {
        ...volumeOf(volumes[claim.ordinal - 1]),
        fileSystemPendingSinceMs:
          claim.ordinal === 2 && pendingMs !== null ? found.nowMs - pendingMs : null,
      }),
    );
    return { ...found, claims };
  }

  function planned(found: Observed): Plan {
    const wanted = desired(found.cluster, { defaults: DEFAULTS });
    return plan({ desired: wanted, observed: found, newClusterId: '0'.repeat(32) });
  }

  test('is expanded first, as the status reports', () => {
    const { writes, operation } = planned(stuck(['10Gi', '10Gi', '10Gi']));
    expect(writes[0]).toMatchObject({ object: { spec: { maxUnavailable: 0 } } });
    expect(writes.slice(1).map(textOf)).toEqual(['GrowClaim 2 20Gi']);
    expect(operation?.step).toBe('growing the volume of node 2 from 10Gi to 20Gi');
  });

  test('restarts first if its file system can only be expanded offline', () => {
    const { operation } = planned(stuck(['10Gi', '10Gi<20Gi', '10Gi'], 10 * MINUTE_MS));
    expect(operation?.step).toMatch(/^restarting sea-2, because its file system only grows /);
  });
});
