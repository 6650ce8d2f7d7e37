/**
 * The sections of a metadata snapshot, in the order in which they are written. Table:
 * docs/internals/metadata-format.md.
 */
import {
  USER_FIELDS,
  restrictionSince,
  aclWithHostSince,
} from '../../../base/access/accessFields.ts';
import { ByteWriter } from '../../../base/binary/bytes.ts';
import type { ByteReader } from '../../../base/binary/bytes.ts';
import {
  added,
  bool,
  choice,
  list,
  nullable,
  optional,
  since,
  struct,
  text,
  u32,
  u64,
  u8,
} from '../../../base/binary/fields.ts';
import type { Field, ValueOf } from '../../../base/binary/fields.ts';
import { quotaEntityOf, quotaKey } from '../../../base/access/quotaEntities.ts';
import { CONFIGS } from '../../../base/configs/configFields.ts';
import { QUOTA_VALUES } from '../../../base/access/quotaFields.ts';
import type { Quotas } from '../../../base/access/quotas.ts';
import { logIndex } from '../../../base/units.ts';
import type { SegmentId } from '../../../base/units.ts';
import { sortedInSlices } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import { sortedAcls } from '../aclSet.ts';
import type { MutableMetadata, MutableTopic } from '../mutableMetadata.ts';
import { type GroupConfigRecord, type ShareProgress, shareKey } from '../shares.ts';
import { GARBAGE, REMOTE_LOG } from '../tiering/fields.ts';
import type { Garbage } from '../tiering/fields.ts';
import type { TransactionalId } from '../transactions.ts';
import type {
  CopyMove,
  DiskRecord,
  GroupCoordinator,
  OffsetsByTopic,
  GroupRecord,
  ReplicaPlace,
  SegmentRecord,
  StoredUser,
} from '../types.ts';
import {
  COMPACTION_FIELDS,
  I32,
  I64,
  IDENTIFIER,
  LOG_INDEX,
  NODE,
  NODE_ID,
  OFFSET,
  PLACE,
  REPLICATION,
  SEGMENT_ID,
} from './fields.ts';
import { readCluster, sortedBy, writeCluster } from './clusterSection.ts';
import { readKnownPlace, readSegment, writeSegment } from './segmentCodec.ts';
import type { Layout } from './segmentCodec.ts';
import { GROUP_CONFIG_RECORD, SHARE_PROGRESS } from './shareFields.ts';
import {
  LEVEL_2_VERSION,
  LEVEL_3_VERSION,
  LEVEL_4_VERSION,
  LEVEL_5_VERSION,
  LEVEL_6_VERSION,
  LEVEL_9_VERSION,
  LEVEL_10_VERSION,
  LEVEL_11_VERSION,
} from './snapshotVersions.ts';
import { TRANSACTIONAL_ID } from './transactionFields.ts';
import { topicMirrorField } from '../../../base/cluster/mirrors.ts';
import { PARTITION_MIRROR } from '../mirrors/fields.ts';
import { STORED_SCHEMA, SUBJECT } from '../schemas/fields.ts';
import type { StoredSchema, Subject } from '../schemas/fields.ts';

const DISK: Field<DiskRecord> = struct({
  diskId: IDENTIFIER,
  nodeId: NODE_ID,
  bootEpoch: u64,
  bootNonce: IDENTIFIER,
  sessionTimeoutMs: u32,
  state: choice({ REGISTERED: 0, LOST: 1 }, 'a disk state'),
});

const TOPIC: Field<MutableTopic> = struct({
  name: text,
  topicId: u64,
  replication: REPLICATION,
  createdAtMs: u64,
  configs: since(LEVEL_2_VERSION, CONFIGS, {}),
  partitions: list(
    struct({
      logStartOffset: OFFSET,
      gapStart: added(LEVEL_4_VERSION, OFFSET),
      segments: list(SEGMENT_ID) as Field<SegmentId[]>, // a list that was read is nobody else's
      compaction: since(
        LEVEL_4_VERSION,
        optional(struct({ ...COMPACTION_FIELDS, changedAt: LOG_INDEX })),
        undefined,
      ),
      remote: added(LEVEL_4_VERSION, REMOTE_LOG),
      mirror: added(LEVEL_5_VERSION, PARTITION_MIRROR),
    }),
  ),
  requestedFactor: added(LEVEL_4_VERSION, u8),
  mirror: added(LEVEL_5_VERSION, topicMirrorField(LEVEL_6_VERSION)),
});

const MOVE = struct({ segmentId: SEGMENT_ID, from: PLACE, to: PLACE });

const USER: Field<StoredUser> = struct({
  ...USER_FIELDS,
  changedAt: LOG_INDEX,
  createdAt: since(LEVEL_3_VERSION, LOG_INDEX, logIndex(0)),
  endedSessions: added(LEVEL_10_VERSION, list(u64)),
  isPasswordGenerated: added(LEVEL_11_VERSION, bool),
});
const USER_QUOTAS = struct({
  principal: text,
  clientId: restrictionSince(LEVEL_6_VERSION),
  quotas: QUOTA_VALUES,
});
const COORDINATOR = struct({ nodeId: NODE_ID, epoch: LOG_INDEX });
const GROUP_RECORD: Field<GroupRecord> = struct({
  protocolType: text,
  generation: u32,
  storedAt: LOG_INDEX,
  activeAt: LOG_INDEX,
  idleSinceMs: nullable(u64),
});
const STORED_ACL = struct({ acl: aclWithHostSince(LEVEL_6_VERSION), changedAt: LOG_INDEX });

/** The size of a slice, unless a single record is larger: one or two milliseconds of work. */
export const SLICE_BYTES = 32 * 1024;

/**
 * All sections of the state at the moment of the call, as slices that are encoded when they are
 * read. The state may change in between: records are never changed, and everything that is changed
 * in place is copied here. Those copies are flat lists of references and ids. Long lists are sorted
 * later, during slices that are empty.
 */
export function sectionSlices(state: MutableMetadata, version: number): Generator<Uint8Array> {
  const head = new ByteWriter(4096);
  writeCluster(head, state, version);
  const disks = sortedBy([...state.disks.values()], (disk) => disk.diskId);
  list(DISK).write(head, disks);
  list(NODE).write(
    head,
    sortedBy([...state.nodes.values()], (node) => node.nodeId),
  );
  const positions = new Map(disks.map((disk, position) => [disk.diskId, position]));
  return slicesOf(
    head.finish(),
    { positions, version },
    {
      topics: [...state.topics.values()].map(copyOfTopic),
      segments: [...state.segments.values()],
      garbage: state.garbage.slice(),
      groups: state.offsets.snapshot(),
      moves: sortedBy([...state.moves.values()], (move) => move.segmentId),
      users: sortedBy([...state.users.values()], (user) => user.name),
      acls: storedAcls(state),
      userQuotas: sortedBy([...state.userQuotas], ([principal]) => principal),
      coordinators: [...state.coordinators],
      groupMembers: [...state.groupMembers],
      groupRecords: [...state.groupRecords],
      shares: state.shares.all(),
      groupConfigs: [...state.groupConfigs],
      transactionalIds: [...state.transactions.byId.values()],
      schemas: [...state.schemas.schemas.values()],
      subjects: [...state.schemas.subjects.values()],
    },
  );
}

type ByGroup<T> = (readonly [string, T])[];

interface Lists {
  readonly topics: readonly MutableTopic[];
  readonly segments: readonly SegmentRecord[];
  readonly garbage: readonly Garbage[];
  readonly groups: ByGroup<OffsetsByTopic>;
  readonly moves: readonly CopyMove[];
  readonly users: readonly StoredUser[];
  readonly acls: readonly StoredAcl[];
  readonly userQuotas: readonly (readonly [string, Quotas])[];
  readonly coordinators: ByGroup<GroupCoordinator>;
  readonly groupMembers: ByGroup<Uint8Array>;
  readonly groupRecords: ByGroup<GroupRecord>;
  readonly shares: ShareProgress[];
  readonly groupConfigs: ByGroup<GroupConfigRecord>;
  readonly transactionalIds: TransactionalId[];
  readonly schemas: StoredSchema[];
  readonly subjects: Subject[];
}

function* slicesOf(head: Uint8Array, layout: Layout, lists: Lists): Generator<Uint8Array> {
  const { groups, moves, users, acls, userQuotas } = lists;
  yield head;
  const topics = yield* emptySlices(sortedInSlices(lists.topics, (each) => each.name));
  const segments = yield* emptySlices(sortedInSlices(lists.segments, (each) => each.segmentId));
  yield* listSlices(topics, (writer, topic) => TOPIC.write(writer, topic, layout.version));
  yield* listSlices(segments, (writer, segment) => writeSegment(writer, segment, layout));
  yield* groupSlices(groups, (writer, group) => writeGroup(writer, group, layout.version));
  if (layout.version < LEVEL_2_VERSION) return;
  yield* listSlices(moves, (writer, move) => MOVE.write(writer, move));
  yield* listSlices(users, (writer, user) => USER.write(writer, user, layout.version));
  yield* listSlices(acls, (writer, acl) => STORED_ACL.write(writer, acl, layout.version));
  yield* listSlices(userQuotas, (writer, [key, quotas]) =>
    USER_QUOTAS.write(writer, { ...quotaEntityOf(key), quotas }, layout.version),
  );
  yield* groupSlices(lists.coordinators, (writer, each) => COORDINATOR.write(writer, each));
  if (layout.version < LEVEL_3_VERSION) return;
  yield* groupSlices(lists.groupMembers, (writer, members) => void writer.bytes(members));
  yield* groupSlices(lists.groupRecords, (writer, record) =>
    GROUP_RECORD.write(writer, record, layout.version),
  );
  if (layout.version < LEVEL_4_VERSION) return;
  const shares = yield* emptySlices(sortedInSlices(lists.shares, shareKey));
  yield* listSlices(shares, (writer, share) => SHARE_PROGRESS.write(writer, share, layout.version));
  yield* groupSlices(lists.groupConfigs, (writer, each) => GROUP_CONFIG_RECORD.write(writer, each));
  yield* listSlices(lists.garbage, (writer, each) => GARBAGE.write(writer, each, layout.version));
  const ids = yield* emptySlices(
    sortedInSlices(lists.transactionalIds, (each) => each.transactionalId),
  );
  yield* listSlices(ids, (writer, record) => TRANSACTIONAL_ID.write(writer, record));
  if (layout.version < LEVEL_9_VERSION) return;
  const schemas = yield* emptySlices(sortedInSlices(lists.schemas, (each) => each.id));
  yield* listSlices(schemas, (writer, schema) => STORED_SCHEMA.write(writer, schema));
  const subjects = yield* emptySlices(sortedInSlices(lists.subjects, (each) => each.name));
  yield* listSlices(subjects, (writer, subject) => SUBJECT.write(writer, subject, layout.version));
}

function* emptySlices<T>(work: Sliced<T>): Generator<Uint8Array, T> {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done === true) return next.value;
    yield new Uint8Array(0);
  }
}

/** A list of group ids, each followed by its value. */
function* groupSlices<T>(
  entries: ByGroup<T>,
  writeValue: (writer: ByteWriter, value: T) => void,
): Generator<Uint8Array> {
  const sorted = yield* emptySlices(sortedInSlices(entries, (entry) => entry[0]));
  yield* listSlices(sorted, (writer, [group, value]) => writeValue(writer.text(group), value));
}

/** As ByteWriter.list. */
function* listSlices<T>(
  items: readonly T[],
  writeItem: (writer: ByteWriter, item: T) => void,
): Generator<Uint8Array> {
  const writer = new ByteWriter(2 * SLICE_BYTES).u32(items.length);
  for (const item of items) {
    writeItem(writer, item);
    if (writer.length < SLICE_BYTES) continue;
    yield writer.finish();
    writer.clear();
  }
  yield writer.finish();
}

type StoredAcl = ValueOf<typeof STORED_ACL>;

function storedAcls({ acls }: MutableMetadata): StoredAcl[] {
  return sortedAcls(acls).map((acl) => ({
    acl,
    changedAt: acls.changedAt(acl) ?? logIndex(0),
  }));
}

function copyOfTopic(topic: MutableTopic): MutableTopic {
  const partitions = topic.partitions.map((partition) => ({
    ...partition,
    segments: partition.segments.slice(),
  }));
  return { ...topic, partitions };
}

/** Reads all sections into an empty state. */
export function* readSections(reader: ByteReader, state: MutableMetadata, version: number): Sliced {
  const nextSegmentId = readCluster(reader, state, version);
  const places: ReplicaPlace[] = [];
  for (const disk of list(DISK).read(reader)) {
    state.putDisk(disk);
    places.push({ nodeId: disk.nodeId, diskId: disk.diskId });
  }
  for (const node of list(NODE).read(reader)) state.putNode(node);
  yield* readEach(reader, (r) => state.putTopic(TOPIC.read(r, version)));
  const readPlace = (r: ByteReader): ReplicaPlace => readKnownPlace(r, places);
  yield* readEach(reader, (r) => state.putSegment(readSegment(r, { readPlace, version }, state)));
  state.nextSegmentId = nextSegmentId;
  yield* readEach(reader, (r) => readGroup(r, state, version));
  if (version < LEVEL_2_VERSION) return;
  for (const move of list(MOVE).read(reader)) state.putMove(move);
  for (const user of list(USER).read(reader, version)) state.users.set(user.name, user);
  for (const { acl, changedAt } of list(STORED_ACL).read(reader, version))
    state.acls.add(acl, changedAt);
  for (const { quotas, ...entity } of list(USER_QUOTAS).read(reader, version))
    state.userQuotas.set(quotaKey(entity), quotas);
  yield* readCoordination(reader, state, version);
}

function* readCoordination(reader: ByteReader, state: MutableMetadata, version: number): Sliced {
  yield* readEach(reader, (r) => state.coordinators.set(r.text(), COORDINATOR.read(r)));
  if (version < LEVEL_3_VERSION) return;
  yield* readEach(reader, (r) => state.setMembers(r.text(), r.bytes()));
  yield* readEach(reader, (r) => state.groupRecords.set(r.text(), GROUP_RECORD.read(r, version)));
  if (version < LEVEL_4_VERSION) return;
  yield* readEach(reader, (r) => {
    const share = SHARE_PROGRESS.read(r, version);
    state.shares.set(share, share);
  });
  yield* readEach(reader, (r) => state.groupConfigs.set(r.text(), GROUP_CONFIG_RECORD.read(r)));
  yield* readEach(reader, (r) => state.garbage.push(GARBAGE.read(r, version)));
  yield* readEach(reader, (r) => state.putTransactionalId(TRANSACTIONAL_ID.read(r)));
  if (version < LEVEL_9_VERSION) return;
  yield* readEach(reader, (r) => state.schemas.addSchema(STORED_SCHEMA.read(r)));
  yield* readEach(reader, (r) => state.schemas.putSubject(SUBJECT.read(r, version)));
}

/** As ByteReader.list, without keeping the items. */
function* readEach(reader: ByteReader, readItem: (reader: ByteReader) => unknown): Sliced {
  let pauseAt = reader.remaining - SLICE_BYTES;
  for (let count = reader.u32(); count > 0; count -= 1) {
    readItem(reader);
    if (reader.remaining > pauseAt) continue;
    pauseAt = reader.remaining - SLICE_BYTES;
    yield;
  }
}

function writeGroup(writer: ByteWriter, topics: OffsetsByTopic, version: number): void {
  writer.list(
    sortedBy([...topics], ([topic]) => topic),
    (topicWriter, [topic, offsets]) => {
      topicWriter.text(topic);
      const sorted = sortedBy([...offsets], ([partition]) => partition);
      topicWriter.list(sorted, (w, [partition, committed]) => {
        I64.write(w.u32(partition), committed.rawOffset);
        w.u64(committed.changedAt);
        if (version >= LEVEL_2_VERSION) w.text(committed.text);
        if (version >= LEVEL_3_VERSION) I32.write(w, committed.leaderEpoch);
        if (version >= LEVEL_5_VERSION) bool.write(w, committed.isCopied === true);
        if (version >= LEVEL_11_VERSION) w.u32(committed.firstPartitionCount ?? 0);
      });
    },
  );
}

function readGroup(reader: ByteReader, state: MutableMetadata, version: number): void {
  const group = reader.text();
  reader.list((topicReader) => {
    const name = topicReader.text();
    const topic = state.topics.get(name)?.name ?? name;
    topicReader.list((r) => {
      const key = { group, topic, partition: r.u32() };
      state.offsets.set(key, {
        rawOffset: version >= LEVEL_3_VERSION ? I64.read(r) : OFFSET.read(r),
        changedAt: LOG_INDEX.read(r),
        text: version >= LEVEL_2_VERSION ? r.text() : '',
        leaderEpoch: version >= LEVEL_3_VERSION ? I32.read(r) : -1,
        isCopied: version >= LEVEL_5_VERSION && bool.read(r),
        firstPartitionCount: (version >= LEVEL_11_VERSION && r.u32()) || undefined,
      });
    });
  });
}
