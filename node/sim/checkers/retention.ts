/**
 * Retention (S5, S3): it deletes nothing that is younger than the topic's setting, nothing else is
 * lost, and the copies of deleted segments leave the disks.
 */
import type { SegmentId } from '../../../base/units.ts';
import { Violation } from '../history.ts';
import type { AppendOperation, FinalLog } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';

/** The metadata leader learns the time from answers that may have been under way for so long. */
const CLOCK_ERROR_MS_MAX = 1000;

/** Where a log began from some time on. */
export interface LogStart {
  readonly offset: number;
  readonly atMs: number;
}

export interface ShortLog {
  readonly appends: readonly AppendOperation[];
  /** Read from the last start on. */
  readonly finalLogs: readonly FinalLog[];
  readonly starts: readonly LogStart[];
}

/** @throws {Violation} Retention */
export function checkRetention(
  { appends, finalLogs, starts }: ShortLog,
  retentionMs: number,
): void {
  for (const { offset, value, invokedMs } of appends) {
    if (offset === null) continue;
    const deletion = starts.find((start) => start.offset > offset);
    const ageMs = (deletion?.atMs ?? Infinity) - invokedMs;
    if (ageMs < retentionMs - CLOCK_ERROR_MS_MAX) {
      const what = `${value}, at ${offset}, was deleted after ${ageMs.toFixed(0)} ms`;
      throw new Violation('Retention', `${what}, not ${retentionMs}`);
    }
    if (deletion !== undefined) continue;
    for (const { nodeId, records } of finalLogs) {
      const found = records.find((record) => record.offset === offset)?.value;
      if (found === value) continue;
      const what = `${value}, at ${offset}, was not deleted, but node ${nodeId}`;
      throw new Violation('Retention', `${what} has ${found ?? 'nothing'} there`);
    }
  }
}

/** A copy of a segment that the metadata do not have any more; null when there is none. */
export function unknownCopy({ machines }: SimCluster): string | null {
  for (const { nodeId, parts } of machines) {
    if (parts === null) return `node ${nodeId} is down`;
    const { segments } = parts.metadata.state;
    const isKept = (id: SegmentId): boolean => (segments.get(id)?.state ?? 'DELETED') !== 'DELETED';
    const unknown = parts.host.segmentIds().find((id) => !isKept(id));
    if (unknown !== undefined)
      return `node ${nodeId} still has segment ${unknown}, which is deleted`;
  }
  return null;
}
