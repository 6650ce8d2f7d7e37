/** The record of one run of a recurring job. */
import { RUN_AT_HEADER } from '../../../protocol/jobTime.ts';
import type { ConsumedRecord } from '../../consumer/consumedBatch.ts';
import type { ProducerRecord } from '../../producer/producerRecord.ts';

/** Marks such a record. Its value is the queue, because several may read the topic. */
const QUEUE_HEADER = 'walrus-recurring';

/** Which run of which recurring job a job is. */
export interface Recurrence {
  readonly name: string;
  /** The time of this run on the schedule, in ms since 1970. Its retries have the same. */
  readonly runAtMs: number;
}

export interface Occurrence extends Recurrence {
  readonly group: string;
}

/** Each run has its own key, so a repeated record replaces the first, and no other run. */
export function recordOf({ group, name, runAtMs }: Occurrence): ProducerRecord {
  const key = `${group}/${name}@${new Date(runAtMs).toISOString()}`;
  return { key, value: name, runAtMs, headers: { [QUEUE_HEADER]: group } };
}

/** @returns null for an ordinary job. */
export function occurrenceOf({ headers, value }: ConsumedRecord): Occurrence | null {
  const group = headers.find(({ key }) => key === QUEUE_HEADER)?.value?.toString();
  if (group === undefined) return null;
  const runAt = headers.findLast(({ key }) => key === RUN_AT_HEADER)?.value?.toString();
  return { group, name: value?.toString() ?? '', runAtMs: Number(runAt ?? 0) };
}
