/**
 * F1, F2, F6, F7: a forced recovery keeps what the survivors held, and reuses no id and no offset.
 */
import { assertDefined } from '../../../base/assert.ts';
import { MIB, offset } from '../../../base/units.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { Metadata } from '../../state/types.ts';
import { Violation } from '../history.ts';
import type { AppendOperation, FinalLog, History } from '../history.ts';
import { recordsFrom } from '../serverPort.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { LETTERS } from '../workloads/jobQueue.ts';

const COUNTERS = ['nextSegmentId', 'nextTopicId', 'nextProducerId', 'lastApplied'] as const;
type Counters = ReadonlyMap<(typeof COUNTERS)[number], number>;

/** A record that was durable on the survivor. */
export interface HeldRecord {
  readonly segmentId: SegmentId;
  readonly offset: number;
  readonly value: string;
}

/** Reads the durable records of a running machine. */
export function recordsOn(machine: Machine): HeldRecord[] {
  const { storage, metadata } = assertDefined(machine.parts, 'The survivor runs');
  const held: HeldRecord[] = [];
  for (const replica of storage.replicas()) {
    const { segmentId, durableTail } = replica;
    const sealedEnd = metadata.state.segments.get(segmentId)?.endOffset ?? Infinity;
    const end = offset(Math.min(durableTail, sealedEnd));
    for (let at = replica.baseOffset; at < end;) {
      const { bytes, nextOffset } = machine.disk.inBackground(() => replica.read(at, end, MIB));
      held.push(...recordsFrom(bytes, at).map((record) => ({ ...record, segmentId })));
      at = nextOffset;
    }
  }
  return held;
}

/** Returns the records that their producers were told are stored. */
export function onlyAcknowledged(held: readonly HeldRecord[], history: History): HeldRecord[] {
  const known = new Set(history.acknowledged().map((each) => `${each.offset ?? ''} ${each.value}`));
  return held.filter((each) => known.has(`${each.offset} ${each.value}`));
}

/** Such a topic gets the records of others, at any time. */
function isWrittenByNodes(topic: string): boolean {
  return topic.startsWith('lost-and-found') || topic.startsWith(LETTERS);
}

/** Compares two reads with no write in between. @throws {Violation} NoneSkipped */
export function checkNoneSkipped(early: readonly FinalLog[], later: readonly FinalLog[]): void {
  for (const { topic, records } of early) {
    const read = new Set(records.map((record) => record.offset));
    const all = later.find((log) => log.topic === topic)?.records ?? [];
    const skipped = all.find((record) => !read.has(record.offset));
    if (skipped !== undefined && !isWrittenByNodes(topic)) {
      throw new Violation('NoneSkipped', `a reader passed ${skipped.value} before it was restored`);
    }
  }
}

/** Returns how far any node has counted. */
export function highestIds({ machines }: SimCluster): Counters {
  const states = machines.flatMap(({ parts }) => parts?.metadata.state ?? []);
  return new Map(COUNTERS.map((name) => [name, Math.max(...states.map((state) => state[name]))]));
}

/** @throws {Violation} IdNeverReused */
export function checkIdsUnused(used: Counters, recovered: Metadata): void {
  for (const [name, value] of used) {
    if (recovered[name] >= value) continue;
    throw new Violation('IdNeverReused', `${name} fell from ${value} to ${recovered[name]}`);
  }
}

/** Each partition must continue above what was acknowledged. @throws {Violation} */
export function checkOffsetsUnused(history: History, recovered: Metadata): void {
  const next = new Map<string, number>();
  for (const { topic, partition, baseOffset, state } of recovered.segments.values()) {
    if (state === 'RECOVERING') next.set(`${topic}-${partition}`, baseOffset);
  }
  const reused = history
    .acknowledged()
    .find((each) => (each.offset ?? 0) >= (next.get(each.topic) ?? Infinity));
  if (reused === undefined) return;
  throw new Violation('OffsetNeverReused', `the offset of ${reused.value} will be used again`);
}

interface Expected {
  readonly held: readonly HeldRecord[];
  /** The appends before and after the recovery. */
  readonly before: readonly AppendOperation[];
  readonly after: readonly AppendOperation[];
}

/** Checks all logs of one node. @throws {Violation} */
export function checkKept({ held, before, after }: Expected, logs: readonly FinalLog[]): void {
  const read = new Set<string>();
  for (const { topic, records } of logs) {
    for (const { offset: at, value } of records) {
      if (value.startsWith(`${topic}/`) || isWrittenByNodes(topic)) read.add(`${at} ${value}`);
      else throw new Violation('SameBytes', `${value} is in ${topic}`);
    }
  }
  const isMissing = (each: HeldRecord | AppendOperation): boolean =>
    !read.has(`${each.offset ?? ''} ${each.value}`);
  const dropped = held.find(isMissing);
  if (dropped !== undefined) {
    throw new Violation('SurvivorKept', `${dropped.value} at ${dropped.offset} was dropped`);
  }
  const lost = after.find(isMissing);
  if (lost !== undefined) throw new Violation('AcknowledgedNotLost', `${lost.value} is missing`);
  const used = new Set(before.map((each) => `${each.topic} ${each.offset ?? ''}`));
  const reused = after.find((each) => used.has(`${each.topic} ${each.offset ?? ''}`));
  if (reused !== undefined) {
    throw new Violation('OffsetNeverReused', `${reused.value} has the offset of a lost record`);
  }
}
