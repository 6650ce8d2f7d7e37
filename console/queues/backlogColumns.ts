/** The columns that queues and their partitions have in common. */
import type { HttpQueue } from '../../protocol/http/queues.ts';
import { age } from '../lib/format.ts';

type Backlog = Omit<HttpQueue['partitions'][number], 'topic' | 'partition' | 'startOffset'>;

export const BACKLOG_COLUMNS = [
  { title: 'Backlog', number: (each: Backlog): number | null => each.backlog },
  { title: 'Locked', number: (each: Backlog): number | null => each.locked },
  { title: 'Retrying', number: (each: Backlog): number | null => each.retrying },
  { title: 'Waiting', number: (each: Backlog): number | null => each.waiting },
  { title: 'Failed', number: (each: Backlog): number | null => each.redrivable },
  { title: 'Ever failed', number: (each: Backlog): number | null => each.failed },
  {
    title: 'Oldest',
    number: (each: Backlog): number | null => (each.backlog === 0 ? null : each.oldestAgeMs),
    format: age,
  },
];
