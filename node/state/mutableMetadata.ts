/**
 * The metadata in the form that `apply` changes, with indexes, so that look-ups need not scan all
 * segments.
 *
 * Records of segments, nodes and disks are immutable and replaced as a whole. A partition's segment
 * list is changed in place, because it may be long. Every change uses a method of this class, which
 * updates the indexes and records what has changed. Indexes are derived: they are neither in
 * snapshots nor in the digest of the state. Invariants are in invariants.ts.
 */
import { assert } from '../../base/assert.ts';
import type { Acl, UserRecord } from '../../base/access/access.ts';
import { supports } from '../../base/cluster/features.ts';
import type { Team } from '../../base/cluster/teams.ts';
import type { ListenerAddress } from '../../base/net/listeners.ts';
import { segmentId, logIndex } from '../../base/units.ts';
import type { StoredConfigs } from '../../base/configs/storedConfigs.ts';
import type { Quotas } from '../../base/access/quotas.ts';
import type { LogIndex, NodeId, Offset, SegmentId } from '../../base/units.ts';
import { hadFeature } from './earlierLevels.ts';
import { AclSet } from './aclSet.ts';
import { ALL_STAYING } from './availability.ts';
import { MutableMissingMirrors } from './mirrors/missingTopics.ts';
import { type GroupConfigRecord, ShareTable } from './shares.ts';
import { NO_TIERING } from './tiering/fields.ts';
import type { Garbage, RemoteLog } from './tiering/fields.ts';
import { assertTransition } from './transitions.ts';
import { ChangeRecorder } from './change.ts';
import type { MetadataChange } from './change.ts';
import { GroupOffsets } from './groupOffsets.ts';
import type { OffsetKey, OffsetValue } from './groupOffsets.ts';
import { groupRecordOf, hasGroup } from './groupQueries.ts';
import { SegmentIndexes } from './segmentIndexes.ts';
import { TransactionTable } from './transactions.ts';
import type { TransactionalId } from './transactions.ts';
import type {
  ClusterConfig,
  Compaction,
  CopyMove,
  DiskRecord,
  GroupCoordinator,
  GroupRecord,
  LeavingNode,
  Metadata,
  NodeRecord,
  PartitionRecord,
  ReplicaPlace,
  SegmentRecord,
  StoredUser,
  TopicRecord,
} from './types.ts';
import type { TopicMirror } from '../../base/cluster/mirrors.ts';
import type { PartitionMirror } from './mirrors/fields.ts';
import { StorageQuotaTable } from './storageQuotas.ts';
import { SchemaTable } from './schemas/schemaTable.ts';

export interface MutablePartition extends PartitionRecord {
  logStartOffset: Offset;
  gapStart?: Offset | undefined;
  readonly segments: SegmentId[];
  compaction?: Compaction | undefined;
  remote?: RemoteLog | undefined;
  mirror?: PartitionMirror | undefined;
}

export interface MutableTopic extends TopicRecord {
  readonly partitions: readonly MutablePartition[];
  mirror?: TopicMirror | undefined;
}

/** The metadata with its indexes, read-only. What `queries.ts` takes. */
export interface IndexedMetadata extends Metadata {
  /** Every segment of which a disk has data, may have data, or must delete data. */
  readonly segmentsByDisk: ReadonlyMap<string, ReadonlySet<SegmentId>>;
  /** Segments of which a disk must delete its copy and confirm it. */
  readonly formerByDisk: ReadonlyMap<string, ReadonlySet<SegmentId>>;
  /** OPEN and RECOVERING segments by their leader's node. */
  readonly unsealedByLeader: ReadonlyMap<NodeId, ReadonlySet<SegmentId>>;
  /** The same by the node of their first member, the partition's preferred leader (O5). */
  readonly unsealedByPreferred: ReadonlyMap<NodeId, ReadonlySet<SegmentId>>;
  readonly segmentByToken: ReadonlyMap<string, SegmentId>;
  /** SEALED segments with a hole after them, by `partitionKey`. */
  readonly holesByPartition: ReadonlyMap<string, ReadonlySet<SegmentId>>;
  readonly recovering: ReadonlySet<SegmentId>;
  readonly staged: ReadonlySet<SegmentId>;
  /** SEALED segments whose size is not recorded yet. */
  readonly unsized: ReadonlySet<SegmentId>;
  /** Segments in partitions with fewer members on REGISTERED disks than their topic's R. */
  readonly underReplicated: ReadonlySet<SegmentId>;
  /** Segments in partitions with more members than that, since the factor was lowered. */
  readonly overReplicated: ReadonlySet<SegmentId>;
  readonly acls: Omit<AclSet, 'add' | 'remove'>;
  readonly transactions: Omit<TransactionTable, 'set'>;
  /** What users may do is the same while this is. Each node counts for itself. */
  readonly accessVersion: number;
}

const UNSET_CONFIG: ClusterConfig = {
  metadataVoters: 1,
  maxSegmentEntries: 1,
  maxSegmentBytes: 1,
  maxSegmentAgeMs: 1,
};

/** Whether a segment is part of its partition's log. */
export function isListed({ state }: SegmentRecord): boolean {
  return state !== 'DELETED' && state !== 'STAGED';
}

export class MutableMetadata extends SegmentIndexes implements IndexedMetadata {
  clusterId = '';
  config = UNSET_CONFIG;
  featureLevel = 1;
  heapBytes = 0;
  leaseExtensionMs = 0;
  topicDefaults: StoredConfigs = {};
  lastApplied = logIndex(0);
  nodes = new Map<NodeId, NodeRecord>();
  leavingNodes = new Map<NodeId, LeavingNode>();
  listenerAddresses = new Map<NodeId, readonly ListenerAddress[]>();
  hosts = new Map<NodeId, string>();
  awaitedNodes = new Set<NodeId>();
  /** The nodes whose zone comes from SetZone. */
  assignedZones = new Set<NodeId>();
  missingMirrors = new MutableMissingMirrors();
  policies = new Map<NodeId, ReadonlyMap<string, number>>();
  disks = new Map<string, DiskRecord>();
  topics = new Map<string, MutableTopic>();
  segments = new Map<SegmentId, SegmentRecord>();
  moves = new Map<SegmentId, CopyMove>();
  tiering = NO_TIERING;
  garbage: Garbage[] = [];
  offsets = new GroupOffsets();
  groups = this.offsets.byGroup;
  offsetsRemovedAt = logIndex(0);
  coordinators = new Map<string, GroupCoordinator>();
  groupRecords = new Map<string, GroupRecord>();
  groupMembers = new Map<string, Uint8Array>();
  membersBytes = 0;
  shares = new ShareTable();
  groupConfigs = new Map<string, GroupConfigRecord>();
  users = new Map<string, StoredUser>();
  acls = new AclSet();
  accessRemovedAt = logIndex(0);
  userQuotas = new Map<string, Quotas>();
  accessMode = 0;
  teams: readonly Team[] = [];
  storageQuotas = new StorageQuotaTable();
  schemas = new SchemaTable();
  transactions = new TransactionTable();
  availability = ALL_STAYING;
  leadersChangedId: SegmentId | undefined = undefined;
  nextSegmentId = segmentId(1);
  nextTopicId = 1;
  nextProducerId = 1;

  accessVersion = 0;

  /** One object per disk, shared by all segments. */
  #places = new Map<string, ReplicaPlace>();
  #recorder = new ChangeRecorder();

  get isBootstrapped(): boolean {
    return this.clusterId !== '';
  }

  setCluster(clusterId: string, config: ClusterConfig): void {
    this.clusterId = clusterId;
    this.config = config;
    this.#recorder.isConfigChanged = true;
  }

  raiseFeatureLevel(level: number): void {
    this.featureLevel = level;
    this.acls.isAnonymousInAny = !hadFeature(this, 'explicitAnonymousAcls');
    this.#recorder.isConfigChanged = true;
  }

  setCapacity(heapBytes: number): void {
    this.heapBytes = heapBytes;
  }

  setTopicDefaults(configs: StoredConfigs): void {
    this.topicDefaults = configs;
    this.#recorder.isConfigChanged = true;
  }

  putLeaving(node: LeavingNode): void {
    this.leavingNodes.set(node.nodeId, node);
    this.#recorder.nodes.add(node.nodeId);
  }

  removeLeaving(id: NodeId): void {
    this.leavingNodes.delete(id);
    this.#recorder.nodes.add(id);
  }

  /** In order of their names, so that the same addresses give the same snapshot. */
  setListenerAddresses(id: NodeId, addresses: readonly ListenerAddress[]): void {
    const sorted = addresses.toSorted((a, b) => (a.listener < b.listener ? -1 : 1));
    if (sorted.length === 0) this.listenerAddresses.delete(id);
    else this.listenerAddresses.set(id, sorted);
    this.#recorder.nodes.add(id);
  }

  setHost(id: NodeId, host: string): void {
    if (host === '') this.hosts.delete(id);
    else this.hosts.set(id, host);
    this.#recorder.nodes.add(id);
  }

  putNode(node: NodeRecord): void {
    this.nodes.set(node.nodeId, node);
    this.#recorder.nodes.add(node.nodeId);
  }

  removeNode(id: NodeId): void {
    this.nodes.delete(id);
    this.hosts.delete(id);
    this.awaitedNodes.delete(id);
    this.assignedZones.delete(id);
    this.policies.delete(id);
    this.leavingNodes.delete(id);
    this.listenerAddresses.delete(id);
    for (const [group, { nodeId }] of this.coordinators) {
      if (nodeId === id) this.setCoordinator(group, null);
    }
    this.#recorder.nodes.add(id);
  }

  putDisk(disk: DiskRecord): void {
    this.disks.set(disk.diskId, disk);
    this.#recorder.disks.add(disk.diskId);
    this.#recorder.nodes.add(disk.nodeId);
  }

  isRegistered(place: ReplicaPlace): boolean {
    const disk = this.disks.get(place.diskId);
    return disk?.state === 'REGISTERED' && disk.nodeId === place.nodeId;
  }

  /** How many of these places are on disks that are not LOST. */
  registeredCount(places: readonly ReplicaPlace[]): number {
    let count = 0;
    for (const place of places) if (this.isRegistered(place)) count += 1;
    return count;
  }

  putTopic(topic: MutableTopic): void {
    this.topics.set(topic.name, topic);
    this.#recorder.topics.add(topic.name);
  }

  removeTopic(name: string): void {
    this.topics.delete(name);
    this.#recorder.topics.add(name);
  }

  touchTopic(name: string): void {
    this.#recorder.topics.add(name);
  }

  touchSegment(id: SegmentId): void {
    this.#recorder.segments.add(id);
  }

  /** The partition of a segment that is not DELETED. */
  partitionOf(segment: SegmentRecord): MutablePartition {
    const partition = this.topics.get(segment.topic)?.partitions[segment.partition];
    assert(partition !== undefined, 'A segment that is not DELETED must have a partition');
    return partition;
  }

  /** Assigns the id of the next segment. */
  takeSegmentId(): SegmentId {
    const id = this.nextSegmentId;
    this.nextSegmentId = segmentId(id + 1);
    return id;
  }

  /** Gives every partition a new leader epoch, because an advertised leader may have changed. */
  beginLeaderEpoch(): void {
    if (hadFeature(this, 'recordedAvailability')) this.leadersChangedId = this.takeSegmentId();
  }

  /** Adds a segment or replaces its record. Its topic must be there unless it is DELETED. */
  putSegment(segment: SegmentRecord): void {
    const before = this.segments.get(segment.segmentId);
    if (before !== undefined) {
      assertTransition(before, segment);
      this.unindex(before);
    }
    const record = this.#withSharedPlaces(segment);
    this.segments.set(record.segmentId, record);
    this.#endMoveOf(record);
    this.index(record);
    if (isListed(record)) this.#indexReplicas(record);
    this.#recorder.segments.add(record.segmentId);
  }

  removeSegment(id: SegmentId): void {
    const segment = this.segments.get(id);
    assert(segment !== undefined, `Segment ${id} must be there to be removed`);
    this.unindex(segment);
    this.segments.delete(id);
    this.moves.delete(id);
    this.#recorder.segments.add(id);
  }

  putMove(move: CopyMove): void {
    this.moves.set(move.segmentId, move);
  }

  /** A move ends with its target's place: it has become a replica, was dropped, or was lost. */
  #endMoveOf({ segmentId: id, state, partialPlaces }: SegmentRecord): void {
    const target = this.moves.get(id)?.to.diskId;
    if (target === undefined) return;
    const isOnItsWay = partialPlaces.some(({ diskId }) => diskId === target);
    if (state !== 'SEALED' || !isOnItsWay) this.moves.delete(id);
  }

  get offsetsBytes(): number {
    return this.offsets.sizeBytes;
  }

  putOffset(key: OffsetKey, value: OffsetValue): void {
    this.offsets.set(key, { ...value, firstPartitionCount: this.#firstPartitionCount(key) });
    this.#touchGroup(key.group);
  }

  #firstPartitionCount({ group, topic }: OffsetKey): number | undefined {
    if (!supports(this, 'firstPartitionCounts')) return undefined;
    const [earlier] = this.groups.get(group)?.get(topic)?.values() ?? [];
    return earlier === undefined
      ? this.topics.get(topic)?.partitions.length
      : earlier.firstPartitionCount;
  }

  /** Deletes a group's offset in one partition or, without one, in the whole topic. */
  removeOffsets(group: string, topic: string, partition?: number): void {
    if (!this.offsets.delete(group, topic, partition)) return;
    this.offsetsRemovedAt = this.lastApplied;
    this.#recorder.groups.add(group);
    if (!hasGroup(this, group)) this.groupRecords.delete(group);
  }

  /** Deletes all offsets of a group. */
  removeGroup(group: string): void {
    for (const topic of this.groups.get(group)?.keys() ?? []) this.removeOffsets(group, topic);
  }

  setCoordinator(group: string, coordinator: GroupCoordinator | null): void {
    if (coordinator === null) this.coordinators.delete(group);
    else this.coordinators.set(group, coordinator);
    this.#touchGroup(group);
  }

  /** @param members - They are copied; null for none. */
  setMembers(group: string, members: Uint8Array | null): void {
    this.membersBytes += (members?.length ?? 0) - (this.groupMembers.get(group)?.length ?? 0);
    if (members === null) this.groupMembers.delete(group);
    else this.groupMembers.set(group, new Uint8Array(members));
    this.#touchGroup(group);
  }

  updateGroup(group: string, changes: Partial<GroupRecord>): void {
    this.groupRecords.set(group, { ...groupRecordOf(this, group), ...changes });
  }

  /** Records that a group is active, or gone. */
  #touchGroup(group: string): void {
    this.#recorder.groups.add(group);
    if (!hadFeature(this, 'storedGroups')) return;
    if (!hasGroup(this, group)) this.groupRecords.delete(group);
    else if (groupRecordOf(this, group).activeAt < this.lastApplied) {
      this.updateGroup(group, { activeAt: this.lastApplied, idleSinceMs: null });
    }
  }

  putTransactionalId(record: TransactionalId): void {
    this.transactions.set(record.transactionalId, record);
    this.#recorder.transactions.add(record.transactionalId);
  }

  removeTransactionalId(id: string): void {
    this.transactions.set(id, null);
    this.#recorder.transactions.add(id);
  }

  putUser(user: UserRecord): void {
    const now = hadFeature(this, 'userCreationIndex') ? this.lastApplied : logIndex(0);
    const known = this.users.get(user.name);
    const createdAt = known?.createdAt ?? now;
    this.users.set(user.name, { ...known, ...user, changedAt: this.lastApplied, createdAt });
    this.accessVersion += 1;
  }

  removeUser(name: string): void {
    this.users.delete(name);
    this.accessRemovedAt = this.lastApplied;
    this.accessVersion += 1;
  }

  addAcl(acl: Acl): void {
    this.acls.add(acl, this.lastApplied);
    this.accessVersion += 1;
  }

  removeAcl(acl: Acl): void {
    this.acls.remove(acl, this.lastApplied);
    this.accessRemovedAt = this.lastApplied;
    this.accessVersion += 1;
  }

  /** Begins to record changes. `apply` calls it before each command. */
  beginChange(): void {
    this.#recorder = new ChangeRecorder();
  }

  /** The segments that were touched since `beginChange`. */
  get touchedSegments(): ReadonlySet<SegmentId> {
    return this.#recorder.segments;
  }

  /** What was touched since `beginChange`. */
  changeAt(index: LogIndex, isRestored = false): MetadataChange {
    return this.#recorder.finish(index, isRestored);
  }

  /**
   * Takes over the content of `other`, which must not be used after this. So everyone with a
   * reference to this object sees the new state.
   */
  adopt(other: MutableMetadata): void {
    const accessVersion = this.accessVersion + 1;
    Object.assign(this, other);
    this.accessVersion = accessVersion;
    this.#places = other.#places;
    this.#recorder = new ChangeRecorder();
  }

  #withSharedPlaces(segment: SegmentRecord): SegmentRecord {
    const leader = this.#shared(segment.leader);
    const isShared =
      leader === segment.leader && segment.ensemble.every((place) => place === this.#shared(place));
    if (isShared) return segment;
    return { ...segment, leader, ensemble: segment.ensemble.map((place) => this.#shared(place)) };
  }

  #shared(place: ReplicaPlace): ReplicaPlace {
    const known = this.#places.get(place.diskId);
    if (known?.nodeId === place.nodeId) return known;
    this.#places.set(place.diskId, place);
    return place;
  }

  #indexReplicas({ segmentId: id, topic, ensemble }: SegmentRecord): void {
    const wanted = this.topics.get(topic)?.replication.replicas;
    assert(wanted !== undefined, 'A segment that is not DELETED must have its topic');
    if (this.registeredCount(ensemble) < wanted) this.underReplicated.add(id);
    if (ensemble.length > wanted) this.overReplicated.add(id);
  }
}
