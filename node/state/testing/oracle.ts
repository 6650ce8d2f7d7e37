/**
 * What must hold over the whole history of accepted commands, kept apart from the code under test:
 * it looks at the commands and at the records before and after, and remembers what was promised.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { Command, CommandOf, OpenPlan } from '../commands.ts';
import type { IndexedMetadata } from '../mutableMetadata.ts';
import type { DiskRecord, Metadata, SegmentRecord } from '../types.ts';
import { AccessOracle } from './accessOracle.ts';

interface SealedEnd {
  readonly key: string;
  readonly base: number;
  readonly end: number;
  readonly digest: string;
}

/** The parts of a state that a command may change, copied before it. */
export interface Before {
  readonly segments: ReadonlyMap<SegmentId, SegmentRecord>;
  readonly disks: ReadonlyMap<string, DiskRecord>;
}

export class Oracle {
  readonly #sealed = new Map<SegmentId, SealedEnd>();
  /** Ends of the sealed segments by topic id and partition: where the next one has to begin. */
  readonly #handedOut = new Map<string, number>();
  readonly #everOn = new Map<SegmentId, Set<string>>();
  readonly #confirmed = new Map<SegmentId, Set<string>>();
  readonly #tokens = new Map<string, SegmentId>();
  /** When each disk was last told to delete its copy of a segment. */
  readonly #dropped = new Map<string, number>();
  readonly #access = new AccessOracle();
  /** When each group got its last coordinator. */
  readonly #coordinators = new Map<string, number>();
  #producerIds = 1;
  #featureLevel = 1;
  #clusterId = '';

  /** Looks at one applied command. */
  check(before: Before, command: Command, result: ApplyResult, after: IndexedMetadata): void {
    if (result.ok) this.#checkAccepted(before, command, result, after);
    if (result.ok) this.#access.note(command, after.lastApplied);
    this.#access.check(after);
    if (result.ok && command.type === 'OfferCopy') this.#checkOffer(before, command, after);
    this.#noteDropped(before, after);
    for (const segment of after.segments.values()) {
      if (before.segments.get(segment.segmentId) !== segment) this.#checkSegment(segment);
    }
    for (const segment of before.segments.values()) {
      if (!after.segments.has(segment.segmentId)) this.#checkRemoved(segment, after);
    }
    for (const disk of before.disks.values()) {
      const now = assertDefined(after.disks.get(disk.diskId), 'A disk must never be forgotten');
      assert(now.nodeId === disk.nodeId, 'A disk must stay with its node');
      assert(now.bootEpoch >= disk.bootEpoch, 'A boot epoch must never fall');
      const isSameBoot = now.bootEpoch === disk.bootEpoch;
      assert(!isSameBoot || now.bootNonce === disk.bootNonce, 'A boot must keep its nonce');
      assert(disk.state !== 'LOST' || now.state === 'LOST', 'A lost disk must stay lost');
    }
  }

  #checkAccepted(before: Before, command: Command, result: ApplyResult, after: Metadata): void {
    if (command.type === 'Bootstrap') {
      assert(this.#clusterId === '', 'A cluster must be bootstrapped once');
      this.#clusterId = command.clusterId;
    }
    if (command.type === 'RegisterNode') checkRegistration(before, command);
    if (command.type === 'BeginRecovery') checkRecovery(before, command);
    if (command.type === 'SealAndOpen') checkSeal(before, command, result, after);
    checkCreation(before, command);
    if (command.type === 'AddPartitions') checkAddition(command, after);
    if (command.type === 'RaiseFeatureLevel') this.#checkLevel(before, command);
    if (command.type === 'ReplaceReplicas') checkReplacement(before, command);
    if (command.type === 'ConfirmDeleted') this.#noteConfirmed(before, command);
    checkDeletions(before, command, after);
    this.#checkProducerIds(result);
    this.#checkCoordinators(command, result, after);
  }

  #checkCoordinators(command: Command, result: ApplyResult, after: Metadata): void {
    if (command.type === 'NameCoordinator') {
      this.#coordinators.set(command.group, after.lastApplied);
    }
    if (command.type === 'StoreMembers') {
      const isPresent = this.#coordinators.get(command.group) === command.epoch;
      assert(isPresent, 'A coordinator that was replaced must not store members');
    }
    if (command.type !== 'CommitAsCoordinator' && command.type !== 'CommitOffsets') return;
    assert(result.ok && result.value.type === 'Positions', 'A commit says what it refused');
    const refused = new Set(result.value.refused.map(({ index }) => index));
    for (const [index, { group, epoch }] of command.commits.entries()) {
      const isPresent =
        epoch > 0 ? this.#coordinators.get(group) === epoch : !after.coordinators.has(group);
      assert(refused.has(index) || isPresent, 'A coordinator that was replaced must not commit');
    }
  }

  #checkProducerIds(result: ApplyResult): void {
    if (!result.ok || result.value.type !== 'ProducerIds') return;
    assert(result.value.first >= this.#producerIds, 'A producer id must be given once');
    this.#producerIds = result.value.first + result.value.count;
  }

  #checkLevel(before: Before, { level, boots }: CommandOf<'RaiseFeatureLevel'>): void {
    const registered = [...before.disks.values()].filter((disk) => disk.state === 'REGISTERED');
    const isAsked = ({ diskId, bootEpoch }: DiskRecord): boolean =>
      boots.some((boot) => boot.diskId === diskId && boot.bootEpoch === bootEpoch);
    const isNew = level > this.#featureLevel;
    assert(!isNew || registered.every(isAsked), 'Every registered boot must know the level');
    this.#featureLevel = Math.max(this.#featureLevel, level);
  }

  #noteDropped(before: Before, after: Metadata): void {
    for (const segment of after.segments.values()) {
      const earlier = before.segments.get(segment.segmentId);
      if (earlier === segment) continue;
      for (const { diskId } of segment.formerPlaces) {
        if (earlier?.formerPlaces.some((place) => place.diskId === diskId) === true) continue;
        this.#dropped.set(`${segment.segmentId}/${diskId}`, after.lastApplied);
      }
    }
  }

  /**
   * S2, S6: what a disk has verified is still there, and no segment has fewer replicas after it.
   */
  #checkOffer(before: Before, command: CommandOf<'OfferCopy'>, after: Metadata): void {
    const { segmentId, place, seenAt } = command;
    const isReplica = (segment: SegmentRecord | undefined): boolean =>
      segment?.ensemble.some(({ diskId }) => diskId === place.diskId) === true;
    const earlier = before.segments.get(segmentId);
    const now = after.segments.get(segmentId);
    const count = (segment: SegmentRecord | undefined): number =>
      segment?.ensemble.filter(({ diskId }) => isRegistered(before, diskId)).length ?? 0;
    assert(count(now) >= count(earlier), 'A copy must not cost a segment one of its replicas');
    if (isReplica(earlier) || !isReplica(now)) return;
    const droppedAt = this.#dropped.get(`${segmentId}/${place.diskId}`) ?? 0;
    assert(droppedAt <= seenAt, 'A copy that was deleted since it was verified must not count');
  }

  #noteConfirmed(before: Before, command: CommandOf<'ConfirmDeleted'>): void {
    for (const id of command.segmentIds) {
      const former = before.segments.get(id)?.formerPlaces ?? [];
      if (!former.some((place) => place.diskId === command.diskId)) continue;
      const confirmed = this.#confirmed.get(id) ?? new Set();
      this.#confirmed.set(id, confirmed.add(command.diskId));
    }
  }

  #checkSegment(segment: SegmentRecord): void {
    const id = segment.segmentId;
    const user = this.#tokens.getOrInsert(segment.token, id);
    assert(user === id, 'A token must be used once');
    if (segment.state !== 'DELETED') this.#noteHeld(segment);
    if (segment.endOffset === null) return;
    const key = `${segment.topicId}/${segment.partition}`;
    const { baseOffset: base, endOffset: end } = segment;
    const digest = assertDefined(segment.digest, 'A sealed segment must have a digest');
    const promised = this.#sealed.get(id);
    if (promised === undefined) {
      if (segment.originId === id) this.#handOut(key, segment, end);
      this.#sealed.set(id, { key, base, end, digest });
    } else {
      const isSame = promised.end === end && promised.digest === digest && promised.base === base;
      assert(isSame && promised.key === key, 'A sealed end must never change');
    }
  }

  #handOut(key: string, { baseOffset, lossy }: SegmentRecord, end: number): void {
    const next = this.#handedOut.get(key) ?? 0;
    assert(baseOffset === next, 'Offsets must neither overlap nor leave gaps');
    assert(end >= baseOffset, 'A segment must not end before it begins');
    this.#handedOut.set(key, lossy?.to ?? end);
  }

  /** A disk that is named again after it confirmed holds bytes again. */
  #noteHeld(segment: SegmentRecord): void {
    const id = segment.segmentId;
    const on = this.#everOn.getOrInsertComputed(id, () => new Set());
    for (const place of [...segment.ensemble, ...segment.partialPlaces]) {
      on.add(place.diskId);
      this.#confirmed.get(id)?.delete(place.diskId);
    }
  }

  /** S3: the record goes only when no disk may hold bytes of it. */
  #checkRemoved(segment: SegmentRecord, after: Metadata): void {
    for (const diskId of this.#everOn.get(segment.segmentId) ?? []) {
      const isLost = after.disks.get(diskId)?.state === 'LOST';
      const hasConfirmed = this.#confirmed.get(segment.segmentId)?.has(diskId) === true;
      assert(isLost || hasConfirmed, `Segment ${segment.segmentId} is forgotten by ${diskId}`);
    }
    this.#everOn.delete(segment.segmentId);
    // A command that waited may still have it; a real token is random, and drawn once.
    this.#tokens.delete(segment.token);
    this.#confirmed.delete(segment.segmentId);
  }
}

function checkCreation(before: Before, command: Command): void {
  if (command.type !== 'CreateTopic' && command.type !== 'CreateConfiguredTopic') return;
  for (const plan of command.plans) checkPlan(before, plan, command.replication.ackQuorum);
}

function checkAddition(command: CommandOf<'AddPartitions'>, after: Metadata): void {
  const { partitionCount, plans, topic } = command;
  const count = after.topics.get(topic.name)?.partitions.length;
  assert(count === partitionCount + plans.length, 'Partitions are only added to what was known');
}

function checkRecovery(before: Before, command: CommandOf<'BeginRecovery'>): void {
  const segment = assertDefined(before.segments.get(command.segmentId), 'It must be there');
  assert(['OPEN', 'RECOVERING'].includes(segment.state), 'Only an unsealed one is recovered');
  assert(command.epoch > segment.epoch, 'Recovery epochs must rise');
}

function checkRegistration(before: Before, command: CommandOf<'RegisterNode'>): void {
  const { node, bootEpoch, bootNonce } = command;
  const disk = before.disks.get(node.diskId);
  if (disk === undefined) {
    const others = [...before.disks.values()].filter((other) => other.nodeId === node.nodeId);
    assert(
      others.every((other) => other.state === 'LOST'),
      'A new disk must not stand in for one that may be alive',
    );
  } else {
    assert(disk.nodeId === node.nodeId, 'A disk must not move to another node');
    assert(disk.state === 'REGISTERED', 'A lost disk must not come back');
    const isRepeat = bootEpoch === disk.bootEpoch && bootNonce === disk.bootNonce;
    assert(isRepeat || bootEpoch === disk.bootEpoch + 1, 'A boot must be the next or the same');
  }
}

function isRegistered(before: Before, diskId: string): boolean {
  return before.disks.get(diskId)?.state === 'REGISTERED';
}

function checkPlan(before: Before, plan: OpenPlan, ackQuorum: number): void {
  const ids = plan.ensemble.map((place) => place.diskId);
  assert(
    ids.every((id) => isRegistered(before, id)),
    'An ensemble must have no lost disk',
  );
  const nodes = new Set(plan.ensemble.map((place) => place.nodeId));
  assert(nodes.size === ids.length && ids.length >= ackQuorum, 'W copies must be on W nodes');
  assert(ids.includes(plan.leader.diskId), 'A leader must be in its ensemble');
  assert(
    before.disks.get(plan.leader.diskId)?.bootEpoch === plan.leaderBootEpoch,
    'A leader that restarted must not lead',
  );
}

function checkSeal(
  before: Before,
  command: CommandOf<'SealAndOpen'>,
  result: ApplyResult,
  after: Metadata,
): void {
  const segment = assertDefined(before.segments.get(command.segmentId), 'It must be there');
  assert(result.ok && result.value.type === 'Segment', 'A seal gives the segments');
  const { isRepeat, nextSegmentId } = result.value;
  const next = assertDefined(after.segments.get(nextSegmentId), 'There must be a successor');
  if (isRepeat) {
    assert(segment.state === 'SEALED', 'Only a sealed segment is sealed again');
    assert(segment.endOffset === command.endOffset, 'A repeat must be at the same end');
    assert(segment.digest === command.digest, 'A repeat must have the same digest');
    return;
  }
  const { expected } = command;
  assert(segment.state === expected.state, 'A seal must find the state that it expects');
  if (expected.state === 'OPEN') assert(segment.token === expected.token, 'and the token');
  else assert(segment.epoch === expected.epoch, 'and the epoch');
  const registered = command.replicas.filter(({ diskId }) => isRegistered(before, diskId));
  const nodes = new Set(registered.map((place) => place.nodeId));
  assert(nodes.size >= segment.ackQuorum, 'A sealed segment must have W copies');
  assert(next.token === command.next.token && next.state === 'OPEN', 'The next one is the planned');
  assert(next.baseOffset >= command.endOffset, 'No offset may be handed out twice');
  checkPlan(before, command.next, next.ackQuorum);
}

function checkDeletions(before: Before, command: Command, after: Metadata): void {
  if (command.type === 'CommitRewrite') checkRewrite(before, command, after);
  else if (command.type !== 'DeleteTopic') checkRetention(before, after);
}

/** A4: exactly the inputs go, and the output covers exactly their offsets. */
function checkRewrite(before: Before, command: CommandOf<'CommitRewrite'>, after: Metadata): void {
  const gone = [...before.segments.values()]
    .filter(
      ({ segmentId, state }) =>
        state === 'SEALED' && after.segments.get(segmentId)?.state !== state,
    )
    .sort((a, b) => a.originId - b.originId);
  const isRepeat = before.segments.get(command.segmentId)?.state === 'SEALED';
  const wanted = isRepeat ? [] : command.inputs;
  assert(gone.map(({ segmentId }) => segmentId).join() === wanted.join(), 'Only the inputs go');
  if (isRepeat) return;
  const output = assertDefined(after.segments.get(command.segmentId), 'It must be there');
  let next: number | null = output.baseOffset;
  for (const { baseOffset, endOffset } of gone) {
    assert(baseOffset === next, 'The inputs must adjoin');
    next = endOffset;
  }
  const isSameEnd = output.endOffset === next && output.lossy?.to === gone.at(-1)?.lossy?.to;
  assert(isSameEnd, 'The output must end where its inputs did');
}

/**
 * ADR 0111: while a topic exists, a segment goes only when a later sealed one that stays has
 * records, and so a snapshot of the producers' state. One without records and without a hole also
 * goes when a copy of a later one is known to have that snapshot: it has told its size. From level
 * 3, a size that this very command records is enough for any segment (ADR 0203).
 */
function checkRetention(before: Before, after: Metadata): void {
  for (const segment of before.segments.values()) {
    if (segment.state !== 'SEALED' || after.segments.get(segment.segmentId)?.state === 'SEALED')
      continue;
    const partition = assertDefined(
      after.topics.get(segment.topic)?.partitions[segment.partition],
      'Only a deletion of its topic removes a partition',
    );
    const next = segment.lossy?.to ?? segment.endOffset ?? Infinity;
    const isTraceless = next === segment.baseOffset && segment.lossy === null;
    const isBelowStart = next <= partition.logStartOffset;
    assert(isTraceless || isBelowStart, 'Records go only below the log start');
    const later = partition.segments.filter(
      (id) => (after.segments.get(id)?.originId ?? 0) > segment.originId,
    );
    const hasSnapshot = later.some((id) => {
      const isFresh = after.featureLevel >= 3 && before.segments.get(id)?.sizeBytes === null;
      return isSnapshotKnown(after.segments.get(id), isTraceless || isFresh);
    });
    assert(hasSnapshot, `Segment ${segment.segmentId} is deleted with the last snapshot`);
  }
}

function isSnapshotKnown(segment: SegmentRecord | undefined, isSizeEnough: boolean): boolean {
  if (segment?.state !== 'SEALED') return false;
  const hasRecords = (segment.endOffset ?? 0) > segment.baseOffset;
  return hasRecords || (isSizeEnough && segment.sizeBytes !== null);
}

function checkReplacement(before: Before, command: CommandOf<'ReplaceReplicas'>): void {
  const segment = assertDefined(before.segments.get(command.segmentId), 'It must be there');
  assert(segment.state === 'SEALED', 'An ensemble that is not sealed must not change');
  const now = segment.ensemble.map((place) => place.diskId).sort();
  const expected = command.expected.map((place) => place.diskId).sort();
  assert(now.join() === expected.join(), 'A replacement must find what it expects');
  for (const { diskId } of command.replicas) {
    assert(isRegistered(before, diskId), 'A replica must not be on a lost disk');
    const isFormer = segment.formerPlaces.some((place) => place.diskId === diskId);
    assert(!isFormer, 'A replica must not be on a disk that deletes it');
  }
}
