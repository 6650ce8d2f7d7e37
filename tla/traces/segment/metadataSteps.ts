/**
 * The steps that one command makes of a segment's metadata, from the record before and after it.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Command } from '../../../node/state/commands.ts';
import type { Metadata, ReplicaPlace } from '../../../node/state/types.ts';
import type { SegmentTrace } from './segmentTrace.ts';

export const REPLICAS_WANTED = 3;

export function followCommand(trace: SegmentTrace, command: Command, metadata: Metadata): void {
  const before = trace.current;
  for (const [diskId, { name }] of trace.replicas)
    if (metadata.disks.get(diskId)?.state === 'LOST')
      trace.emitOnce({ action: 'DiskIsLost', disk: name });
  const after = metadata.segments.get(before.segmentId) ?? { ...before, state: 'DELETED' };
  if (after === before || before.state === 'DELETED') return;
  trace.current = after;
  if (after.epoch !== before.epoch) trace.emit('RecoveryStarts', { begun: after.epoch });
  if (after.state === 'DELETED') trace.emit('Tombstone');
  else if (before.state === 'SEALED') followCopies(trace, before, metadata);
  else if (after.state === 'SEALED') followSeal(trace, command, metadata);
}

type Places = Pick<SegmentTrace['current'], 'ensemble' | 'partialPlaces' | 'formerPlaces'>;

function namesOf(trace: SegmentTrace, places: readonly ReplicaPlace[]): string[] {
  return places.map(({ diskId }) => trace.on(diskId).name);
}

function followSeal(trace: SegmentTrace, command: Command, metadata: Metadata): void {
  const { current, opened } = trace;
  // The code plans a spare before a recovery writes to it. Until it has bytes, that is a later
  // step.
  const partialPlaces = current.partialPlaces.filter(
    ({ diskId }) =>
      trace.on(diskId).log.length > 0 || opened.ensemble.some((each) => each.diskId === diskId),
  );
  const values = {
    end: trace.relative(
      assertDefined(current.endOffset ?? undefined, 'A sealed segment has an end'),
    ),
    replicas: namesOf(trace, current.ensemble),
    planned: namesOf(trace, partialPlaces),
  };
  if (command.type === 'SealAndOpen' && command.expected.state === 'RECOVERING')
    trace.emit('RecoverySeals', { epoch: command.expected.epoch, ...values });
  else trace.emit('CloseApplies', values);
  followCopies(trace, { ...current, partialPlaces }, metadata);
}

function followCopies(trace: SegmentTrace, before: Places, { disks }: Metadata): void {
  const after = trace.current;
  const present = (places: readonly ReplicaPlace[]): string[] =>
    namesOf(
      trace,
      places.filter(({ diskId }) => disks.get(diskId)?.state !== 'LOST'),
    );
  const added = (from: Places, to: Places, list: keyof Places): string[] =>
    present(to[list]).filter((name) => !present(from[list]).includes(name));
  const offered = added(before, after, 'ensemble');
  // A replica leaves only for an offered one. Any other way is recorded as a drop, and rejected.
  const left =
    offered.length > 0
      ? []
      : [...added(after, before, 'partialPlaces'), ...added(after, before, 'ensemble')];
  const planning = present(after.ensemble).length < REPLICAS_WANTED ? 'CopyPlanned' : 'MovePlanned';
  const steps = [
    ...offered.map((disk) => ({ action: 'OfferApplied', disk })),
    ...left.map((disk) => ({ action: 'CopyDropped', disk })),
    ...added(before, after, 'partialPlaces').map((disk) => ({ action: planning, disk })),
    ...added(after, before, 'formerPlaces').map((disk) => ({ action: 'DeletionConfirmed', disk })),
  ];
  const result = {
    replicas: namesOf(trace, after.ensemble),
    planned: present(after.partialPlaces),
    former: present(after.formerPlaces),
  };
  for (const step of steps)
    trace.emit(step.action, step === steps.at(-1) ? { ...step, ...result } : step);
}
