/**
 * CreateMirror, AlterMirrors and UpdateMirrors. Reports arrive every few seconds, so they do not
 * count as changes of their topics, which would wake every client that watches one.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { NAME_LENGTH_MAX } from '../../../base/cluster/limits.ts';
import {
  MIRROR_NOTES_MAX,
  MIRROR_OFFSET_MAX,
  MIRROR_TEXT_LENGTH_MAX,
  isMirrored,
  isSameSource,
  storedText,
} from '../../../base/cluster/mirrors.ts';
import type { ChangeOf, MirrorChange, TopicMirror } from '../../../base/cluster/mirrors.ts';
import { DEFAULT_OFFSET_GAP, OFFSET_GAP } from '../../../base/cluster/offsetGap.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { createConfiguredTopic } from '../handlers/createTopic.ts';
import { findTopic } from '../handlers/findTopic.ts';
import type { MutableMetadata, MutableTopic } from '../mutableMetadata.ts';
import { unsealedSegment } from '../queries.ts';
import { DEFAULT_FACTOR } from '../replicationFactor.ts';
import { accept, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { copyOffsets, dropOffsets } from './copiedOffsets.ts';
import { NEW_PARTITION_MIRROR } from './fields.ts';
import { adoptImported } from './importQueue.ts';
import { followSourceStart } from './seals.ts';

type TopicChange = Exclude<MirrorChange, ChangeOf<'Uncopied' | 'Recopy'>>;
type OffsetsChange = ChangeOf<'Offsets' | 'DropOffsets' | 'FenceOffsets'>;

interface Subject {
  readonly state: MutableMetadata;
  readonly topic: MutableTopic;
  readonly mirror: TopicMirror;
  readonly nowMs: number;
}

type Outcome = TopicMirror | Refusal;

/** Creates a topic whose segments take only mirrored batches; the value is the topic. */
export function createMirror(
  state: MutableMetadata,
  command: CommandOf<'CreateMirror'>,
): ApplyResult {
  const { source, nowMs } = command;
  if (source.clusterId.length + source.topicId.length > MIRROR_TEXT_LENGTH_MAX) {
    return refuse('MALFORMED', 'Cannot create a mirror: the ids of its source are too long');
  }
  const deleted = state.missingMirrors.deleted.get(command.name);
  if (deleted !== undefined && isSameSource(deleted.source, source)) {
    const why = 'it was deleted here after its cutover; see `walrus mirror recopy`';
    return refuse('INVALID_CONFIG', `Cannot mirror topic ${command.name}: ${why}`);
  }
  const result = createConfiguredTopic(state, {
    ...command,
    type: 'CreateTopicWithFactor',
    requestedFactor: DEFAULT_FACTOR,
  });
  if (!result.ok) return result;
  const topic = assertDefined(state.topics.get(command.name), 'The topic was just created');
  state.missingMirrors.forget(topic.name);
  topic.mirror = {
    source,
    state: 'Mirroring',
    reason: '',
    losses: [],
    problems: [],
    mirror: '',
    lagRecords: 0,
    lagMs: 0,
    sourceEndMax: 0,
    groupConflicts: [],
    reportedAtMs: nowMs,
    offsetsReadAt: 0,
  };
  for (const partition of topic.partitions) partition.mirror = NEW_PARTITION_MIRROR;
  return result;
}

/** Applies each change that it can; the value lists the others. */
export function alterMirrors(
  state: MutableMetadata,
  { changes, nowMs }: CommandOf<'AlterMirrors' | 'UpdateMirrors'>,
): ApplyResult {
  const rejected = changes.flatMap((each, change) => {
    const refusal = alter(state, each, nowMs);
    return refusal === null ? [] : { change, code: refusal.code, message: refusal.message };
  });
  return accept({ type: 'Mirrors', index: state.lastApplied, rejected });
}

function alter(state: MutableMetadata, change: MirrorChange, nowMs: number): Refusal | null {
  if (!('topicId' in change)) return alterMissing(state, change, nowMs);
  const topic = findTopic(state, { name: change.topic, topicId: change.topicId });
  if ('ok' in topic) return topic;
  const { mirror } = topic;
  if (mirror === undefined) return refuse('INVALID_CONFIG', `Topic ${topic.name} is not a mirror`);
  if ('partition' in change && change.partition >= topic.partitions.length) {
    return refuse(
      'PARTITION_NOT_FOUND',
      `Topic ${topic.name} has no partition ${change.partition}`,
    );
  }
  const outcome = outcomeOf({ state, topic, mirror, nowMs }, change);
  if ('ok' in outcome) return outcome;
  topic.mirror = outcome;
  return null;
}

function alterMissing(
  { missingMirrors, topics }: MutableMetadata,
  change: ChangeOf<'Uncopied' | 'Recopy'>,
  nowMs: number,
): Refusal | null {
  const { topic } = change;
  const isMirroring = topics.get(topic)?.mirror?.state === 'Mirroring';
  if (topic.length > NAME_LENGTH_MAX) return refuse('MALFORMED', 'The topic name is too long');
  if (change.type === 'Uncopied') {
    // The report may have crossed the creation of the mirror.
    if (isMirroring && change.code !== 'NameTaken') return null;
    const mirror = storedText(change.mirror);
    const message = storedText(change.message);
    missingMirrors.noteUncopied({ topic, mirror, code: change.code, message, reportedAtMs: nowMs });
    return null;
  }
  if (topics.has(topic) && !isMirroring) {
    const remedy = 'save the records that only this cluster has, and run `walrus topic delete`';
    return refuse('TOPIC_EXISTS', `Cannot copy topic ${topic} again while it exists: ${remedy}`);
  }
  missingMirrors.forget(topic);
  return null;
}

function outcomeOf(subject: Subject, change: TopicChange): Outcome {
  const { mirror } = subject;
  if (change.type === 'Promote') return promote(subject, change);
  if (change.type === 'Failover') return failOver(subject, undefined);
  if (change.type === 'FailoverWithGap') return failOver(subject, change.offsetGap);
  if (change.type === 'Report') return report(subject, change);
  if (mirror.state === 'Stopped' && change.type === 'Stop') return mirror;
  if (mirror.state !== 'Mirroring') return wrongState(subject);
  return 'readAt' in change ? applyReading(subject, change) : whileMirroring(subject, change);
}

function whileMirroring(
  subject: Subject,
  change: Exclude<
    TopicChange,
    OffsetsChange | ChangeOf<'Promote' | 'Failover' | 'FailoverWithGap' | 'Report'>
  >,
): Outcome {
  const { mirror } = subject;
  switch (change.type) {
    case 'Advance':
      return advance(subject, change);
    case 'LogStart':
      return raiseSourceStart(subject, change);
    case 'OffsetsReport':
      return reportOffsets(subject, change);
    case 'Problem':
      return withProblem(mirror, change);
    case 'Obstacle':
      return {
        ...mirror,
        obstacle: change.message === null ? undefined : storedText(change.message),
      };
    case 'Loss':
      return withLoss(mirror, storedText(change.message));
    case 'CodedLoss':
      return withCodedLoss(mirror, change);
    case 'Stop':
      return { ...mirror, state: 'Stopped', reason: storedText(change.reason), problems: [] };
  }
}

/** M5: an older reading never replaces a newer one. */
function applyReading({ state, mirror }: Subject, change: OffsetsChange): Outcome {
  if (change.readAt < mirror.offsetsReadAt || change.readAt > state.lastApplied) {
    return refuse('CONFLICT', `Topic ${change.topic} has offsets from a later reading`);
  }
  const fenced = { ...mirror, offsetsReadAt: change.readAt };
  if (change.type === 'Offsets') return copyOffsets(state, change) ?? fenced;
  if (change.type === 'DropOffsets') return dropOffsets(state, change) ?? fenced;
  return fenced;
}

function reportOffsets({ mirror, nowMs }: Subject, change: ChangeOf<'OffsetsReport'>): Outcome {
  const { completeAtMs = null, firstReportAtMs = nowMs } = mirror.offsets ?? {};
  const times = [completeAtMs, change.completeAtMs].filter((each) => each !== null);
  const offsets = {
    // A time from a clock that was ahead would hide stale offsets.
    completeAtMs: times.length === 0 ? null : Math.min(Math.max(...times), nowMs),
    problem: storedText(change.problem),
    deniedGroups: change.deniedGroups.slice(0, MIRROR_NOTES_MAX).map(storedText),
    firstReportAtMs,
  };
  return { ...mirror, offsets };
}

function advance({ state, topic, mirror }: Subject, change: ChangeOf<'Advance'>): Outcome {
  const { partition, from, fromEpoch, to, toEpoch } = change;
  if (to < from || to > MIRROR_OFFSET_MAX) {
    return refuse('MALFORMED', `Cannot advance ${topic.name}/${partition} from ${from} to ${to}`);
  }
  const record = topic.partitions[partition];
  const baseOffset = unsealedSegment(state, topic.name, partition)?.baseOffset ?? Infinity;
  if (record?.mirror?.sourceEpoch === fromEpoch && from >= baseOffset) {
    record.mirror = { ...record.mirror, advance: { from, to, toEpoch } };
    notifyLeader(state, topic, partition);
  }
  return mirror;
}

function raiseSourceStart(
  { state, topic, mirror }: Subject,
  change: ChangeOf<'LogStart'>,
): Outcome {
  const record = topic.partitions[change.partition];
  if (record?.mirror !== undefined && change.offset > record.mirror.sourceStart) {
    record.mirror = { ...record.mirror, sourceStart: change.offset };
    followSourceStart(state, topic, change.partition);
  }
  return mirror;
}

/** Keeps the first losses. */
function withLoss(mirror: TopicMirror, message: string): TopicMirror {
  return {
    ...mirror,
    losses: [...new Set([...mirror.losses, message])].slice(0, MIRROR_NOTES_MAX),
  };
}

/** The first loss of each kind is kept even if the list is full. */
function withCodedLoss(mirror: TopicMirror, { code, message }: ChangeOf<'CodedLoss'>): TopicMirror {
  const { losses, lossCodes = [] } = mirror;
  const isNewKind = !lossCodes.includes(code);
  if (!isNewKind && losses.length >= MIRROR_NOTES_MAX) return mirror;
  return {
    ...mirror,
    losses: [...new Set([...losses, storedText(message)])],
    lossCodes: isNewKind ? [...lossCodes, code] : lossCodes,
  };
}

function withProblem(mirror: TopicMirror, { partition, message }: ChangeOf<'Problem'>): Outcome {
  const problems = mirror.problems.filter((each) => each.partition !== partition);
  if (message !== null) problems.push({ partition, message: storedText(message) });
  problems.sort((a, b) => a.partition - b.partition);
  return { ...mirror, problems: problems.slice(0, MIRROR_NOTES_MAX) };
}

function report(subject: Subject, change: ChangeOf<'Report'>): Outcome {
  const { mirror, nowMs } = subject;
  // The last report before a failover says what that has lost.
  if (mirror.state === 'FailingOver' || mirror.state === 'FailedOver') return wrongState(subject);
  return {
    ...mirror,
    mirror: storedText(change.mirror),
    lagRecords: change.lagRecords,
    lagMs: change.lagMs,
    sourceEndMax: Math.min(Math.max(mirror.sourceEndMax, change.sourceEndMax), MIRROR_OFFSET_MAX),
    groupConflicts: change.groupConflicts.slice(0, MIRROR_NOTES_MAX).map(storedText),
    reportedAtMs: nowMs,
  };
}

function promote(subject: Subject, { acceptsLosses }: ChangeOf<'Promote'>): Outcome {
  const { topic, mirror } = subject;
  if (mirror.state === 'Promoting' || mirror.state === 'Promoted') return mirror;
  if (mirror.state !== 'Mirroring') return wrongState(subject);
  if (mirror.losses.length > 0 && !acceptsLosses) {
    return refuse('CONFLICT', `Cannot promote topic ${topic.name}: ${mirror.losses.join('; ')}`);
  }
  return { ...cutOver(subject), state: 'Promoting', lagRecords: 0, lagMs: 0 };
}

/** @param offsetGap - undefined for the default. */
function failOver(subject: Subject, offsetGap: number | undefined): Outcome {
  const { topic, mirror } = subject;
  if (offsetGap !== undefined && !OFFSET_GAP.accepts(offsetGap)) {
    return refuse('INVALID_CONFIG', `The offset gap must be ${OFFSET_GAP.wanted}`);
  }
  if (isMirrored(mirror)) return { ...cutOver(subject), state: 'FailingOver', offsetGap };
  if (mirror.state !== 'FailingOver' && mirror.state !== 'FailedOver') return wrongState(subject);
  const used = mirror.offsetGap ?? DEFAULT_OFFSET_GAP;
  if (offsetGap === undefined || offsetGap === used) return mirror;
  return refuse('CONFLICT', `Topic ${topic.name} has already failed over, with a gap of ${used}`);
}

function cutOver({ state, topic, mirror }: Subject): TopicMirror {
  assert(isMirrored(mirror), 'A topic is cut over only once');
  adoptImported(state, topic);
  for (const partition of topic.partitions.keys()) notifyLeader(state, topic, partition);
  return { ...mirror, problems: [], obstacle: undefined };
}

/** A leader looks at its segment whenever that is touched. */
function notifyLeader(state: MutableMetadata, topic: MutableTopic, partition: number): void {
  const open = unsealedSegment(state, topic.name, partition);
  state.touchSegment(assertDefined(open, 'A partition must have an unsealed segment').segmentId);
}

function wrongState({ topic, mirror: { state, reason } }: Subject): Refusal {
  const why = state === 'Stopped' ? `: ${reason}` : '';
  return refuse('CONFLICT', `The mirror of topic ${topic.name} is in state ${state}${why}`);
}
