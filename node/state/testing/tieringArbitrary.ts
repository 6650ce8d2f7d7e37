/** Any command of tiered storage, for commandArbitrary.ts. */
import * as fc from 'fast-check';
import { toHex } from '../../../base/binary/bytes.ts';
import { logIndex, nodeId, offset, segmentId } from '../../../base/units.ts';
import type { TieringCommand } from '../tiering/fields.ts';
import { JOB_ARBITRARIES } from './shareCommands.ts';

const hexOf = (length: number) =>
  fc.uint8Array({ minLength: length, maxLength: length }).map((bytes) => toHex(bytes));
const large = fc.maxSafeNat();
const small = fc.nat(2 ** 32 - 1);
const objectId = hexOf(8);
const from = large.map(offset);
const to = large.map(offset);
const index = large.map(logIndex);
const aSegment = fc.integer({ min: 1 }).map(segmentId);
const at = { topic: fc.string(), topicId: large, partition: small };
const name = { lineage: fc.nat(65_535), from, objectId, partCount: small };
const attempt = fc.record({ ...name, nodeId: fc.integer({ min: 1 }).map(nodeId) });
const damage = fc.record({ from, to, objectId, key: fc.string(), position: small });

export const anExtent = fc.record({
  ...name,
  to,
  level: fc.nat(255),
  indexAt: small,
  indexBytes: small,
  indexCrc: small,
  sizeBytes: large,
  segmentCount: large,
  maxTimestampMs: fc.maxSafeInteger(),
  openedAtMs: large,
  sealedAtMs: large,
  originId: aSegment,
  digest: hexOf(8),
  isCompacted: fc.boolean(),
});

const place = fc.record({ nodeId: fc.integer({ min: 1 }).map(nodeId), diskId: hexOf(16) });
const few = <T>(each: fc.Arbitrary<T>) => fc.array(each, { maxLength: 2 });
const words = fc.string();
const flag = fc.boolean();
const staged = fc.record({
  logStartOffset: from,
  end: to,
  nextOffset: to,
  extents: few(anExtent),
  holes: few(fc.record({ from, to })),
  groups: few(fc.record({ group: words, offset: from, text: words, isQueue: flag })),
});
const restore = {
  name: words,
  source: words,
  point: words,
  pointAtMs: large,
  prefix: hexOf(5),
  partitionCount: small,
  sizeBytes: large,
  withGroups: flag,
  holdsRetention: flag,
};
const deliveryCount = fc.nat(65_535);
const state = fc.constantFrom('Waiting', 'Locked', 'Dead');
const queueSlice = fc.record({
  group: words,
  partition: small,
  nextOffset: large,
  failedCount: large,
  configs: few(fc.record({ name: words, value: words })),
  pending: few(
    fc.record({ from, count: small, state, deliveryCount, label: words, retryAtMs: large }),
  ),
  kept: few(fc.record({ offset: large, deliveryCount, failedAtMs: large, reason: words })),
});

export const aJobSlice = fc
  .tuple(queueSlice, fc.record(JOB_ARBITRARIES))
  .map(([a, b]) => ({ ...a, ...b }));

const typed = <Type extends TieringCommand['type']>(type: Type) => ({ type: fc.constant(type) });

export const TIERING_ARBITRARIES = {
  EnableTiering: fc.record({ ...typed('EnableTiering') }),
  BeginUpload: fc.record({ ...typed('BeginUpload'), ...at, attemptCount: large, attempt }),
  FinishUpload: fc.record({
    ...typed('FinishUpload'),
    ...at,
    segmentId: aSegment,
    extent: anExtent,
  }),
  FoldExtents: fc.record({
    ...typed('FoldExtents'),
    ...at,
    objectIds: fc.array(objectId),
    extent: anExtent,
  }),
  UnfoldPage: fc.record({
    ...typed('UnfoldPage'),
    ...at,
    objectId,
    extents: fc.array(anExtent, { maxLength: 2 }),
  }),
  NoteRemoteDamage: fc.record({
    ...typed('NoteRemoteDamage'),
    ...at,
    damage,
    isDamaged: fc.boolean(),
  }),
  EvictSegments: fc.record({ ...typed('EvictSegments'), ...at, to }),
  RecallSegment: fc.record({ ...typed('RecallSegment'), ...at, objectId, token: hexOf(16) }),
  DropRemoteLog: fc.record({ ...typed('DropRemoteLog'), ...at }),
  BeginBackup: fc.record({ ...typed('BeginBackup'), nowMs: large }),
  FinishBackup: fc.record({ ...typed('FinishBackup'), index }),
  ForgetBackup: fc.record({ ...typed('ForgetBackup'), index }),
  OpenBackup: fc.record({
    ...typed('OpenBackup'),
    nowMs: large,
    isRequested: flag,
    folders: few(objectId),
  }),
  Cut: fc.record({ ...typed('Cut'), nowMs: large }),
  SetStanding: fc.record({
    ...typed('SetStanding'),
    standing: fc.constantFrom('Owner', 'Shared', 'Copy'),
    claimedAtMs: large,
  }),
  DetachAncestor: fc.record({ ...typed('DetachAncestor'), clusterId: hexOf(16) }),
  AdoptAncestor: fc.record({ ...typed('AdoptAncestor'), clusterId: hexOf(16) }),
  ReplaceInherited: fc.record({ ...typed('ReplaceInherited'), ...at, objectId, extent: anExtent }),
  ReleaseRetention: fc.record({ ...typed('ReleaseRetention'), topicId: fc.option(large) }),
  NoteBackupCheck: fc.record({
    ...typed('NoteBackupCheck'),
    check: fc.record({
      stepAtMs: large,
      requestCount: large,
      passAtMs: large,
      next: fc.option(fc.record({ topicId: large, partition: small })),
      coveredAtMs: fc.option(large),
      failed: few(fc.record({ topicId: large, partition: small, problem: words })),
    }),
  }),
  BeginTopicRestore: fc.record({
    ...typed('BeginTopicRestore'),
    ...restore,
  }),
  PlanTopicRestore: fc.record({
    ...typed('PlanTopicRestore'),
    ...restore,
    plan: fc.record({
      offsetGap: large,
      allowsPartial: flag,
      offsets: few(fc.record({ lowestValid: from, next: to })),
    }),
  }),
  NoteTopicEnds: fc.record({
    ...typed('NoteTopicEnds'),
    topicId: large,
    ends: few(fc.record({ partition: small, end: to })),
  }),
  StageDamagedPartitions: fc.record({
    ...typed('StageDamagedPartitions'),
    topicId: large,
    first: small,
    partitions: few(staged),
    missing: fc.record({
      offsetCount: large,
      ranges: few(fc.record({ partition: small, from, to, key: words })),
    }),
  }),
  StageQueues: fc.record({
    ...typed('StageQueues'),
    topicId: large,
    first: small,
    queues: few(queueSlice),
  }),
  StageJobs: fc.record({
    ...typed('StageJobs'),
    topicId: large,
    first: small,
    queues: few(aJobSlice),
  }),
  StageSchedules: fc.record({
    ...typed('StageSchedules'),
    topicId: large,
    first: small,
    queues: few(
      fc
        .tuple(queueSlice, fc.record({ ...JOB_ARBITRARIES, untimedReplaceTo: large }))
        .map(([a, b]) => ({ ...a, ...b })),
    ),
  }),
  StagePartitions: fc.record({
    ...typed('StagePartitions'),
    topicId: large,
    first: small,
    partitions: few(staged),
  }),
  FinishTopicRestore: fc.record({
    ...typed('FinishTopicRestore'),
    topicId: large,
    nowMs: large,
    requestedFactor: fc.option(fc.nat(255)),
    replication: fc.record({ replicas: fc.nat(255), ackQuorum: fc.nat(255) }),
    configs: fc.record({ retentionMs: large }),
    plans: few(
      fc.record({ token: hexOf(16), leader: place, leaderBootEpoch: large, ensemble: few(place) }),
    ),
  }),
  FailTopicRestore: fc.record({
    ...typed('FailTopicRestore'),
    topicId: large,
    failure: words,
    isCleanedUp: flag,
  }),
};
