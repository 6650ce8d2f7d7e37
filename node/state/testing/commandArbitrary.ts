/** Any command that its type allows, for codec properties; most make no sense to `apply`. */
import * as fc from 'fast-check';
import { OPERATIONS, RESOURCES } from '../../../base/access/access.ts';
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import { logIndex, nodeId, offset, segmentId } from '../../../base/units.ts';
import { NUMERIC_CONFIG_NAMES } from '../../../base/configs/storedConfigs.ts';
import { QUOTA_NAMES } from '../../../base/access/quotas.ts';
import type { Command, CommandType } from '../commands.ts';
import { SHARE_ARBITRARIES } from './shareCommands.ts';
import { TIERING_ARBITRARIES, aJobSlice } from './tieringArbitrary.ts';
import { aLevel5Change, aMirrorChange, aSource } from '../../../base/testing/mirrorArbitraries.ts';
import { aSubjectChange } from './schemaCommands.ts';

const HEX_DIGITS = Array.from({ length: 16 }, (_, digit) => digit.toString(16));
const hex = (digits: number) =>
  fc.string({ unit: fc.constantFrom(...HEX_DIGITS), minLength: digits, maxLength: digits });
const id = hex(32);
const u64 = fc.maxSafeNat();
const u32 = fc.nat(2 ** 32 - 1);
const text = fc.string({ unit: 'grapheme', maxLength: 20 });
const anOffset = u64.map(offset);
const anIndex = u64.map(logIndex);
const aNode = fc.integer({ min: 1, max: 2 ** 32 - 1 }).map(nodeId);
const aSegment = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }).map(segmentId);
const aPlace = fc.record({ nodeId: aNode, diskId: id });
const manyPlaces = fc.array(aPlace, { maxLength: 5 });
const config = fc.record({
  metadataVoters: u64,
  maxSegmentEntries: u64,
  maxSegmentBytes: u64,
  maxSegmentAgeMs: u64,
});
const node = fc.record({
  nodeId: aNode,
  diskId: id,
  peerAddress: text,
  clientAddress: text,
  httpAddress: text,
  zone: text,
  version: text,
});
const aPlan = fc.record({ token: id, leader: aPlace, leaderBootEpoch: u64, ensemble: manyPlaces });
const expected = fc.oneof(
  fc.record({ state: fc.constant('OPEN' as const), token: id }),
  fc.record({ state: fc.constant('RECOVERING' as const), epoch: u64 }),
);
const position = fc.record(
  {
    topic: text,
    topicId: u64,
    partition: u32,
    offset: anOffset,
  },
  { requiredKeys: ['topic', 'partition', 'offset'] },
);

const coordinatorOffset = fc.record(
  { topic: text, topicId: u64, partition: u32, offset: fc.option(anOffset, { nil: null }), text },
  { requiredKeys: ['topic', 'partition', 'offset', 'text'] },
);

const committedOffset = fc.record({
  topic: text,
  partition: u32,
  offset: fc.option(fc.maxSafeInteger()),
  text,
  leaderEpoch: fc.integer(),
});

function configsOf(
  value: fc.Arbitrary<number | null>,
  names: readonly string[] = NUMERIC_CONFIG_NAMES,
): fc.Arbitrary<never> {
  const all = Object.fromEntries(names.map((name) => [name, value]));
  return fc.record(all, { requiredKeys: [] }) as fc.Arbitrary<never>;
}

const producer = { producerId: u64, producerEpoch: fc.nat(2 ** 16 - 1) };
const claim = { transactionalId: text, ...producer, number: fc.option(u32) };
const numbered = { transactionalId: text, producerId: u64, number: u32 };
const where = { topic: text, topicId: u64, partition: u32 };
const partitions = fc.array(fc.record(where), { maxLength: 3 });
const staged = fc.record({
  ...where,
  offset: fc.maxSafeInteger(),
  leaderEpoch: fc.integer(),
  text,
});
const named = <T extends string>(type: T) => ({ type: fc.constant(type) });
const aStep = fc.oneof(
  fc.record({
    ...named('Init'),
    transactionalId: text,
    expectedAt: anIndex,
    producer: fc.option(fc.record(producer)),
    timeoutMs: u32,
  }),
  fc.record({ ...named('Add'), ...claim, partitions }),
  fc.record({
    ...named('Stage'),
    ...claim,
    group: text,
    offsets: fc.array(staged, { maxLength: 3 }),
    unchangedSince: anIndex,
    isByMember: fc.boolean(),
  }),
  fc.record({ ...named('End'), ...claim, isCommitted: fc.boolean() }),
  fc.record({ ...named('Done'), ...numbered, partitions }),
  fc.record({ ...named('Abort'), ...numbered }),
  fc.record({ ...named('Expire'), transactionalId: text, usedAtMs: u64 }),
  fc.record({
    ...named('Commit'),
    ...claim,
    partitions: fc.array(fc.record({ topic: text, partition: u32, firstOffset: u64 }), {
      maxLength: 3,
    }),
  }),
);

const aTopic = fc.record({ name: text, topicId: u64 });
const manyPlans = fc.array(aPlan, { maxLength: 3 });

const someBytes = fc.uint8Array({ maxLength: 64 });
const verifier = fc.record({
  salt: someBytes,
  iterations: u32,
  storedKey: someBytes,
  serverKey: someBytes,
});
const manyAcls = fc.array(
  fc.record({
    principal: text,
    resource: fc.constantFrom(...RESOURCES),
    pattern: fc.constantFrom('literal' as const, 'prefix' as const),
    name: text,
    operation: fc.constantFrom(...OPERATIONS),
    effect: fc.constantFrom('allow' as const, 'deny' as const),
  }),
  { maxLength: 3 },
);

function typed<T extends CommandType>(type: T): { type: fc.Arbitrary<T> } {
  return { type: fc.constant(type) };
}

/** One arbitrary for each type: a new command does not compile until it has one. */
const BY_TYPE: { readonly [T in CommandType]: fc.Arbitrary<Command> } = {
  Bootstrap: fc.record({ ...typed('Bootstrap'), clusterId: id, config }),
  RegisterNode: fc.record({
    ...typed('RegisterNode'),
    node,
    bootEpoch: u64,
    bootNonce: id,
    sessionTimeoutMs: u32,
  }),
  MarkDiskLost: fc.record({ ...typed('MarkDiskLost'), diskId: id }),
  RemoveNode: fc.record({ ...typed('RemoveNode'), nodeId: aNode }),
  CreateTopic: fc.record({
    ...typed('CreateTopic'),
    name: text,
    replication: fc.record({ replicas: fc.nat(255), ackQuorum: fc.nat(255) }),
    plans: fc.array(aPlan, { maxLength: 3 }),
    nowMs: u64,
  }),
  DeleteTopic: fc.record({ ...typed('DeleteTopic'), name: text, topicId: u64 }),
  BeginRecovery: fc.record({ ...typed('BeginRecovery'), segmentId: aSegment, epoch: u64 }),
  SealAndOpen: fc.record({
    ...typed('SealAndOpen'),
    segmentId: aSegment,
    expected,
    endOffset: anOffset,
    digest: hex(16),
    replicas: manyPlaces,
    lossy: fc.option(fc.record({ from: anOffset, to: anOffset }), { nil: null }),
    next: aPlan,
    nowMs: u64,
  }),
  ReplaceReplicas: fc.record({
    ...typed('ReplaceReplicas'),
    segmentId: aSegment,
    expected: manyPlaces,
    replicas: manyPlaces,
  }),
  PlanCopies: fc.record({ ...typed('PlanCopies'), segmentId: aSegment, places: manyPlaces }),
  DropCopies: fc.record({ ...typed('DropCopies'), segmentId: aSegment, places: manyPlaces }),
  AdvanceLogStart: fc.record({
    ...typed('AdvanceLogStart'),
    topic: text,
    topicId: u64,
    partition: u32,
    logStartOffset: anOffset,
  }),
  ConfirmDeleted: fc.record({
    ...typed('ConfirmDeleted'),
    segmentIds: fc.array(aSegment, { maxLength: 5 }),
    diskId: id,
  }),
  CommitPositions: fc.record({
    ...typed('CommitPositions'),
    commits: fc.array(
      fc.record(
        {
          group: text,
          unchangedSince: anIndex,
          offsets: fc.array(position as fc.Arbitrary<never>, { maxLength: 3 }),
        },
        { requiredKeys: ['group', 'offsets'] },
      ) as fc.Arbitrary<never>,
      { maxLength: 5 },
    ),
  }),
  DeleteGroup: fc.record({ ...typed('DeleteGroup'), group: text, unchangedSince: anIndex }),
  AllocateProducerIds: fc.record({ ...typed('AllocateProducerIds'), count: u32 }),
  SetConfig: fc.record({ ...typed('SetConfig'), config }),
  RaiseFeatureLevel: fc.record({
    ...typed('RaiseFeatureLevel'),
    // The real levels, some of which change the command's version, would otherwise be rare.
    level: fc.oneof(fc.nat(FEATURE_LEVEL_MAX + 1), u32),
    boots: fc.array(fc.record({ diskId: id, bootEpoch: u64 }), { maxLength: 3 }),
  }),
  CreateConfiguredTopic: fc.record({
    ...typed('CreateConfiguredTopic'),
    name: text,
    replication: fc.record({ replicas: fc.nat(255), ackQuorum: fc.nat(255) }),
    plans: manyPlans,
    nowMs: u64,
    configs: configsOf(u64),
  }),
  AlterSettings: fc.record({
    ...typed('AlterSettings'),
    topic: fc.option(aTopic, { nil: null }),
    changes: configsOf(fc.option(u64, { nil: null })),
  }),
  AddPartitions: fc.record({
    ...typed('AddPartitions'),
    topic: aTopic,
    partitionCount: u32,
    plans: manyPlans,
    nowMs: u64,
  }),
  NoteSizes: fc.record({
    ...typed('NoteSizes'),
    sizes: fc.array(fc.record({ segmentId: aSegment, sizeBytes: u64 }), { maxLength: 5 }),
  }),
  SetHost: fc.record({ ...typed('SetHost'), diskId: id, bootEpoch: fc.nat(), host: text }),
  RestoreReplicas: fc.record({
    ...typed('RestoreReplicas'),
    firstFreeId: aSegment,
    place: aPlace,
    offers: fc.array(
      fc.record({
        token: id,
        origin: fc.option(
          fc.record({
            segmentId: aSegment,
            topic: text,
            topicId: u64,
            partition: u32,
            isCompacted: fc.boolean(),
            originId: aSegment,
            openedAtMs: u64,
            sealedAtMs: fc.option(u64),
          }),
        ),
        from: anOffset,
        to: anOffset,
        digest: hex(16),
      }),
      { maxLength: 3 },
    ),
    nowMs: u64,
  }),
  AcceptLoss: fc.record({
    ...typed('AcceptLoss'),
    segmentId: aSegment,
    expectedEnd: anOffset,
    examined: fc.array(aPlace, { maxLength: 3 }),
    endOffset: anOffset,
    digest: hex(16),
  }),
  StopAwaiting: fc.record({ ...typed('StopAwaiting'), nodeIds: fc.array(aNode, { maxLength: 3 }) }),
  SetLeaving: fc.record({
    ...typed('SetLeaving'),
    nodeId: aNode,
    isLeaving: fc.boolean(),
    nowMs: u64,
  }),
  PlanMove: fc.record({ ...typed('PlanMove'), segmentId: aSegment, from: aPlace, to: aPlace }),
  OfferCopy: fc.record({
    ...typed('OfferCopy'),
    segmentId: aSegment,
    place: aPlace,
    seenAt: anIndex,
  }),
  PutUser: fc.record({
    ...typed('PutUser'),
    user: fc.record({ name: text, sha256: verifier, sha512: verifier }),
    unchangedSince: anIndex,
  }),
  DeleteUser: fc.record({ ...typed('DeleteUser'), name: text, unchangedSince: anIndex }),
  EndSession: fc.record({ ...typed('EndSession'), name: text, expiresAtMs: fc.nat() }),
  SetPasswordOrigin: fc.record({
    ...typed('SetPasswordOrigin'),
    name: text,
    isGenerated: fc.boolean(),
  }),
  AlterRules: fc.record({
    ...typed('AlterRules'),
    remove: manyAcls,
    add: manyAcls,
    unchangedSince: anIndex,
  }),
  AlterHostRules: fc.record({
    ...typed('AlterHostRules'),
    remove: manyAcls,
    add: manyAcls.map((acls) => acls.map((acl) => ({ ...acl, host: acl.name }))),
    unchangedSince: anIndex,
  }),
  AlterClientLimits: fc.record({
    ...typed('AlterClientLimits'),
    principal: text,
    clientId: text,
    changes: configsOf(fc.option(u64, { nil: null }), QUOTA_NAMES),
  }),
  AlterUserLimits: fc.record({
    ...typed('AlterUserLimits'),
    principal: text,
    changes: configsOf(fc.option(u64, { nil: null }), QUOTA_NAMES),
  }),
  NameCoordinator: fc.record({
    ...typed('NameCoordinator'),
    group: text,
    nodeId: fc.option(aNode, { nil: null }),
    expectedEpoch: anIndex,
  }),
  CommitAsCoordinator: fc.record({
    ...typed('CommitAsCoordinator'),
    commits: fc.array(
      fc.record({
        group: text,
        epoch: anIndex,
        unchangedSince: anIndex,
        offsets: fc.array(coordinatorOffset as fc.Arbitrary<never>, { maxLength: 3 }),
      }),
      { maxLength: 5 },
    ),
  }),
  SetListenerAddresses: fc.record({
    ...typed('SetListenerAddresses'),
    nodeId: aNode,
    addresses: fc.array(fc.record({ listener: text, address: text }), { maxLength: 3 }),
  }),
  CommitOffsets: fc.record({
    ...typed('CommitOffsets'),
    commits: fc.array(
      fc.record({
        group: text,
        epoch: anIndex,
        unchangedSince: anIndex,
        offsets: fc.array(committedOffset, { maxLength: 3 }),
      }),
      { maxLength: 5 },
    ),
  }),
  StoreMembers: fc.record({
    ...typed('StoreMembers'),
    group: text,
    epoch: anIndex,
    unchangedSince: anIndex,
    protocolType: text,
    generation: u32,
    members: fc.option(fc.uint8Array(), { nil: null }),
  }),
  MarkIdleGroups: fc.record({ ...typed('MarkIdleGroups'), unchangedSince: anIndex, nowMs: u64 }),
  ExpireGroups: fc.record({
    ...typed('ExpireGroups'),
    groups: fc.array(text, { maxLength: 3 }),
    unchangedSince: anIndex,
  }),
  PlanRewrite: fc.record({ ...typed('PlanRewrite'), firstInput: aSegment, plan: aPlan }),
  CommitRewrite: fc.record({
    ...typed('CommitRewrite'),
    segmentId: aSegment,
    inputs: fc.array(aSegment, { maxLength: 3 }),
    digest: hex(16),
    sizeBytes: u64,
    isCompacted: fc.boolean(),
  }),
  AbortRewrite: fc.record({ ...typed('AbortRewrite'), segmentId: aSegment }),
  CreateTopicWithFactor: fc.record({
    ...typed('CreateTopicWithFactor'),
    name: text,
    replication: fc.record({ replicas: fc.nat(255), ackQuorum: fc.nat(255) }),
    plans: manyPlans,
    nowMs: u64,
    configs: configsOf(u64),
    requestedFactor: fc.nat(255),
  }),
  CreateMirror: fc.record({
    ...typed('CreateMirror'),
    name: text,
    replication: fc.record({ replicas: fc.nat(255), ackQuorum: fc.nat(255) }),
    plans: manyPlans,
    nowMs: u64,
    configs: configsOf(u64),
    source: aSource,
  }),
  AlterMirrors: fc.record({
    ...typed('AlterMirrors'),
    changes: fc.array(aLevel5Change, { maxLength: 3 }),
    nowMs: u64,
  }),
  UpdateMirrors: fc.record({
    ...typed('UpdateMirrors'),
    changes: fc.array(aMirrorChange, { maxLength: 3 }),
    nowMs: u64,
  }),
  MarkLetters: fc.record({
    ...typed('MarkLetters'),
    group: text,
    topic: text,
    partitions: fc.array(
      fc.record({ partition: fc.nat(99), spans: fc.array(fc.record({ from: u64, to: u64 })) }),
      { maxLength: 3 },
    ),
  }),
  ImportQueue: fc.record({
    ...typed('ImportQueue'),
    topic: aTopic,
    part: fc.record({
      isFirst: fc.boolean(),
      startOffset: u64,
      slice: aJobSlice,
      failedRanges: fc.array(fc.record({ from: u64, count: u64 }), { maxLength: 3 }),
    }),
  }),
  SetReplication: fc.record({
    ...typed('SetReplication'),
    topic: aTopic,
    factor: fc.nat(255),
    isAutomatic: fc.boolean(),
  }),
  ...TIERING_ARBITRARIES,
  SetAvailability: fc.record({
    ...typed('SetAvailability'),
    drainingIds: fc.array(aNode),
    downIds: fc.array(aNode),
  }),
  SetTeams: fc.record({
    ...typed('SetTeams'),
    teams: fc.array(fc.record({ name: text, prefixes: fc.array(text, { maxLength: 3 }) }), {
      maxLength: 3,
    }),
  }),
  SetStorageQuota: fc.record({
    ...typed('SetStorageQuota'),
    prefix: text,
    limitBytes: fc.option(fc.nat(), { nil: undefined }),
  }),
  NoteStorageQuotas: fc.record({
    ...typed('NoteStorageQuotas'),
    quotas: fc.array(
      fc.record({
        prefix: text,
        limitBytes: fc.nat(),
        state: fc.constantFrom('Open', 'Full', 'Exhausted'),
        ceilingBytes: fc.nat(),
      }),
    ),
  }),
  AlterSubject: fc.record({
    ...typed('AlterSubject'),
    subject: text,
    owner: text,
    readAt: anIndex,
    change: aSubjectChange,
  }),
  ReserveSchemaIds: fc.record({ ...typed('ReserveSchemaIds'), nextId: u32 }),
  MoveSchemaIds: fc.record({ ...typed('MoveSchemaIds'), fromId: u32, nextId: u32 }),
  SetZone: fc.record({ ...typed('SetZone'), nodeId: aNode, zone: text }),
  DeclarePolicies: fc.record({
    ...typed('DeclarePolicies'),
    nodeId: fc.integer({ min: 1 }).map(nodeId),
    values: fc.array(fc.record({ name: text, value: u64 })),
  }),
  SetCapacity: fc.record({ ...typed('SetCapacity'), heapBytes: u64 }),
  SetLeaseExtension: fc.record({ ...typed('SetLeaseExtension'), extensionMs: u32 }),
  ...SHARE_ARBITRARIES,
  Transact: fc.record({
    ...typed('Transact'),
    steps: fc.array(aStep, { maxLength: 3 }),
    nowMs: u64,
  }),
  NoteCompaction: fc.record({
    ...typed('NoteCompaction'),
    topic: aTopic,
    partition: u32,
    expectedAt: anIndex,
    progress: fc.record({
      cleanOffset: anOffset,
      firstTombstone: fc.option(anOffset),
      settled: fc.array(fc.record({ offset: anOffset, atMs: u64 }), { maxLength: 3 }),
    }),
  }),
};

/** The names of all commands. */
export const COMMAND_TYPES = Object.keys(BY_TYPE) as CommandType[];

/** Any command of one type. */
export function commandOf(type: CommandType): fc.Arbitrary<Command> {
  return BY_TYPE[type];
}

/** Any command. */
export const anyCommand: fc.Arbitrary<Command> = fc.oneof(...Object.values(BY_TYPE));
