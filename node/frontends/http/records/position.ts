/** A position in a partition, as people write it. */
import { offset } from '../../../../base/units.ts';
import type { Offset } from '../../../../base/units.ts';
import { about, checked } from '../../../../protocol/http/schema.ts';
import type { PartitionOffsets } from '../../../services/partitionOffsets.ts';

const FORMS =
  'earliest, latest, an offset, -N for N before the end, or a time like 2026-01-31T12:00:00Z';
const OFFSET = /^-?\d{1,15}$/;
const TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/;

export const POSITION = about(
  checked((text) =>
    text === 'earliest' || text === 'latest' || OFFSET.test(text) || isTime(text)
      ? null
      : `give ${FORMS}`,
  ),
  `One of: ${FORMS}.`,
);

function isTime(text: string): boolean {
  const [, day] = TIME.exec(text) ?? [];
  // Date takes February 30 for a day in March.
  return day !== undefined && Date.parse(text) >= 0 && new Date(day).toISOString().startsWith(day);
}

/** Whether a position is an absolute offset. */
export function isOffset(position: string): boolean {
  return /^\d+$/.test(position);
}

/** Looks a valid position up. An offset outside the partition becomes its start or its end. */
export async function resolve(offsets: PartitionOffsets, position: string): Promise<Offset> {
  if (position === 'latest') return await offsets.stable();
  if (isTime(position))
    return (await offsets.at({ type: 'time', timestampMs: Date.parse(position) })).offset;
  const { offset: start } = await offsets.at({ type: 'earliest' });
  if (position === 'earliest') return start;
  const wanted = isOffset(position)
    ? Math.min(Number(position), (await offsets.at({ type: 'latest' })).offset)
    : offsets.before(await offsets.stable(), -Number(position));
  return offset(Math.max(start, wanted));
}
