/**
 * What each command consists of in the log, after the version and type bytes;
 * docs/internals/metadata-format.md shows the same. The fields of a command never change once
 * released; a changed command gets a new type number.
 */
import { HOST_ACL, ACL, USER } from '../../../base/access/accessFields.ts';
import {
  bool,
  bytes,
  field,
  list,
  nullable,
  omissible,
  struct,
  text,
  u32,
  u64,
  u8,
} from '../../../base/binary/fields.ts';
import type { Field } from '../../../base/binary/fields.ts';
import { TEAMS } from '../../../base/cluster/teams.ts';
import { CONFIGS, CONFIG_CHANGES } from '../../../base/configs/configFields.ts';
import { QUOTA_CHANGES } from '../../../base/access/quotaFields.ts';
import type { CommandOf, CommandType, SealExpectation } from '../commands.ts';
import { TIERING_COMMAND_FIELDS } from '../tiering/fields.ts';
import {
  AVAILABILITY_FIELDS,
  COMPACTION_FIELDS,
  CONFIG,
  DIGEST,
  I32,
  I64,
  IDENTIFIER,
  LISTENER_ADDRESSES,
  LOG_INDEX,
  LOSSY,
  NODE,
  NODE_ID,
  OFFSET,
  PLACE,
  PLAN,
  PLACES,
  REPLICATION,
  SEGMENT_ID,
} from './fields.ts';
import { QUEUE_PART } from '../mirrors/queueParts.ts';
import { SHARE_COMMAND_FIELDS } from './shareFields.ts';
import { STEP } from './transactionFields.ts';
import { LEVEL_5_CHANGE, MIRROR_CHANGE, MIRROR_SOURCE } from '../../../base/cluster/mirrors.ts';
import { QUOTA_COMMAND_FIELDS } from '../storageQuotas.ts';
import { SCHEMA_COMMAND_FIELDS } from '../schemas/fields.ts';

const SEAL_FROM_OPEN = 1;
const SEAL_FROM_RECOVERING = 2;

const EXPECTATION = field<SealExpectation>(
  'u8 (1 OPEN, then 16 bytes token; 2 RECOVERING, then u64 epoch)',
  (writer, expected) => {
    if (expected.state === 'OPEN') IDENTIFIER.write(writer.u8(SEAL_FROM_OPEN), expected.token);
    else writer.u8(SEAL_FROM_RECOVERING).u64(expected.epoch);
  },
  (reader) => {
    const kind = reader.u8();
    if (kind === SEAL_FROM_OPEN) return { state: 'OPEN', token: IDENTIFIER.read(reader) };
    if (kind === SEAL_FROM_RECOVERING) return { state: 'RECOVERING', epoch: reader.u64() };
    return reader.fail(`a seal expects state ${kind}`);
  },
);

const REPLICA_OFFER = struct({
  token: IDENTIFIER,
  origin: nullable(
    struct({
      segmentId: SEGMENT_ID,
      originId: SEGMENT_ID,
      isCompacted: bool,
      topic: text,
      topicId: u64,
      partition: u32,
      openedAtMs: u64,
      sealedAtMs: nullable(u64),
    }),
  ),
  from: OFFSET,
  to: OFFSET,
  digest: DIGEST,
});

const OFFSET_PLACE = { topic: text, topicId: omissible(u64), partition: u32 };
const STANDALONE_OFFSET = struct({ ...OFFSET_PLACE, offset: OFFSET });
const COORDINATOR_OFFSET = struct({ ...OFFSET_PLACE, offset: nullable(OFFSET), text });

const COMMITTED_OFFSET = struct({
  ...OFFSET_PLACE,
  offset: nullable(I64),
  text,
  leaderEpoch: I32,
});
const AS_COORDINATOR = { group: text, epoch: LOG_INDEX, unchangedSince: LOG_INDEX };

const COMMIT = struct({
  group: text,
  unchangedSince: omissible(LOG_INDEX),
  offsets: list(STANDALONE_OFFSET),
});

const TOPIC = struct({ name: text, topicId: u64 });

const COPIES = struct({ segmentId: SEGMENT_ID, places: PLACES });

/** The fields of every command. */
export const COMMAND_FIELDS: {
  readonly [T in CommandType]: Field<Omit<CommandOf<T>, 'type'>>;
} = {
  Bootstrap: struct({ clusterId: IDENTIFIER, config: CONFIG }),
  RegisterNode: struct({
    node: NODE,
    bootEpoch: u64,
    bootNonce: IDENTIFIER,
    sessionTimeoutMs: u32,
  }),
  MarkDiskLost: struct({ diskId: IDENTIFIER }),
  RemoveNode: struct({ nodeId: NODE_ID }),
  CreateTopic: struct({ name: text, replication: REPLICATION, plans: list(PLAN), nowMs: u64 }),
  DeleteTopic: struct({ name: text, topicId: u64 }),
  BeginRecovery: struct({ segmentId: SEGMENT_ID, epoch: u64 }),
  SealAndOpen: struct({
    segmentId: SEGMENT_ID,
    expected: EXPECTATION,
    endOffset: OFFSET,
    digest: DIGEST,
    replicas: PLACES,
    lossy: LOSSY,
    next: PLAN,
    nowMs: u64,
  }),
  ReplaceReplicas: struct({ segmentId: SEGMENT_ID, expected: PLACES, replicas: PLACES }),
  PlanCopies: COPIES,
  DropCopies: COPIES,
  AdvanceLogStart: struct({ topic: text, topicId: u64, partition: u32, logStartOffset: OFFSET }),
  ConfirmDeleted: struct({ segmentIds: list(SEGMENT_ID), diskId: IDENTIFIER }),
  CommitPositions: struct({ commits: list(COMMIT) }),
  DeleteGroup: struct({ group: text, unchangedSince: LOG_INDEX }),
  AllocateProducerIds: struct({ count: u32 }),
  SetConfig: struct({ config: CONFIG }),
  RaiseFeatureLevel: struct({
    level: u32,
    boots: list(struct({ diskId: IDENTIFIER, bootEpoch: u64 })),
  }),
  CreateConfiguredTopic: struct({
    name: text,
    replication: REPLICATION,
    plans: list(PLAN),
    nowMs: u64,
    configs: CONFIGS,
  }),
  AlterSettings: struct({ topic: nullable(TOPIC), changes: CONFIG_CHANGES }),
  AddPartitions: struct({ topic: TOPIC, partitionCount: u32, plans: list(PLAN), nowMs: u64 }),
  NoteSizes: struct({ sizes: list(struct({ segmentId: SEGMENT_ID, sizeBytes: u64 })) }),
  SetHost: struct({ diskId: IDENTIFIER, bootEpoch: u64, host: text }),
  RestoreReplicas: struct({
    place: PLACE,
    offers: list(REPLICA_OFFER),
    firstFreeId: SEGMENT_ID,
    nowMs: u64,
  }),
  StopAwaiting: struct({ nodeIds: list(NODE_ID) }),
  DeclarePolicies: struct({ nodeId: NODE_ID, values: list(struct({ name: text, value: u64 })) }),
  AcceptLoss: struct({
    segmentId: SEGMENT_ID,
    expectedEnd: OFFSET,
    examined: PLACES,
    endOffset: OFFSET,
    digest: DIGEST,
  }),
  SetLeaving: struct({ nodeId: NODE_ID, isLeaving: bool, nowMs: u64 }),
  PlanMove: struct({ segmentId: SEGMENT_ID, from: PLACE, to: PLACE }),
  OfferCopy: struct({ segmentId: SEGMENT_ID, place: PLACE, seenAt: LOG_INDEX }),
  PutUser: struct({ user: USER, unchangedSince: LOG_INDEX }),
  DeleteUser: struct({ name: text, unchangedSince: LOG_INDEX }),
  EndSession: struct({ name: text, expiresAtMs: u64 }),
  SetPasswordOrigin: struct({ name: text, isGenerated: bool }),
  AlterRules: struct({ remove: list(ACL), add: list(ACL), unchangedSince: LOG_INDEX }),
  AlterHostRules: struct({
    remove: list(HOST_ACL),
    add: list(HOST_ACL),
    unchangedSince: LOG_INDEX,
  }),
  AlterClientLimits: struct({ principal: text, clientId: text, changes: QUOTA_CHANGES }),
  AlterUserLimits: struct({ principal: text, changes: QUOTA_CHANGES }),
  NameCoordinator: struct({ group: text, nodeId: nullable(NODE_ID), expectedEpoch: LOG_INDEX }),
  CommitAsCoordinator: struct({
    commits: list(struct({ ...AS_COORDINATOR, offsets: list(COORDINATOR_OFFSET) })),
  }),
  SetListenerAddresses: struct({ nodeId: NODE_ID, addresses: LISTENER_ADDRESSES }),
  CommitOffsets: struct({
    commits: list(struct({ ...AS_COORDINATOR, offsets: list(COMMITTED_OFFSET) })),
  }),
  StoreMembers: struct({
    ...AS_COORDINATOR,
    protocolType: text,
    generation: u32,
    members: nullable(bytes),
  }),
  ...SHARE_COMMAND_FIELDS,
  MarkIdleGroups: struct({ unchangedSince: LOG_INDEX, nowMs: u64 }),
  ExpireGroups: struct({ groups: list(text), unchangedSince: LOG_INDEX }),
  PlanRewrite: struct({ firstInput: SEGMENT_ID, plan: PLAN }),
  CommitRewrite: struct({
    segmentId: SEGMENT_ID,
    inputs: list(SEGMENT_ID),
    digest: DIGEST,
    sizeBytes: u64,
    isCompacted: bool,
  }),
  AbortRewrite: struct({ segmentId: SEGMENT_ID }),
  NoteCompaction: struct({
    topic: TOPIC,
    partition: u32,
    expectedAt: LOG_INDEX,
    progress: struct(COMPACTION_FIELDS),
  }),
  CreateTopicWithFactor: struct({
    name: text,
    replication: REPLICATION,
    plans: list(PLAN),
    nowMs: u64,
    configs: CONFIGS,
    requestedFactor: u8,
  }),
  CreateMirror: struct({
    name: text,
    replication: REPLICATION,
    plans: list(PLAN),
    nowMs: u64,
    configs: CONFIGS,
    source: MIRROR_SOURCE,
  }),
  AlterMirrors: struct({ changes: list(LEVEL_5_CHANGE), nowMs: u64 }),
  UpdateMirrors: struct({ changes: list(MIRROR_CHANGE), nowMs: u64 }),
  MarkLetters: struct({
    group: text,
    topic: text,
    partitions: list(struct({ partition: u32, spans: list(struct({ from: u64, to: u64 })) })),
  }),
  ImportQueue: struct({ topic: struct({ name: text, topicId: u64 }), part: QUEUE_PART }),
  SetReplication: struct({ topic: TOPIC, factor: u8, isAutomatic: bool }),
  ...TIERING_COMMAND_FIELDS,
  ...QUOTA_COMMAND_FIELDS,
  SetTeams: struct({ teams: TEAMS }),
  ...SCHEMA_COMMAND_FIELDS,
  SetAvailability: struct(AVAILABILITY_FIELDS),
  SetZone: struct({ nodeId: NODE_ID, zone: text }),
  SetCapacity: struct({ heapBytes: u64 }),
  SetLeaseExtension: struct({ extensionMs: u32 }),
  Transact: struct({ steps: list(STEP), nowMs: u64 }),
};
