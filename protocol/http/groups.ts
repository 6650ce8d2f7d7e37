/** Consumer groups in the HTTP API. */
import { about, boolean, count, list, nullable, object, optional, string } from './schema.ts';
import type { ValueOf } from './schema.ts';

const PARTITION = { topic: string, partition: count };
const LAG = about(nullable(count), 'Records after the committed offsets; null while unknown.');
const REDRIVES = optional(
  string,
  "The queue whose handled dead letters this group records. It has no consumers, and its lag is the queue's letters.",
);

export const GROUPS = object({
  total: about(count, 'How many groups match.'),
  groups: list(
    object({
      name: string,
      lag: LAG,
      memberCount: nullable(count),
      topics: list(string),
      redrives: REDRIVES,
    }),
  ),
});
export type Groups = ValueOf<typeof GROUPS>;

export const GROUP = object({
  name: string,
  redrives: REDRIVES,
  lag: LAG,
  members: about(
    nullable(
      list(
        object({
          memberId: string,
          clientName: string,
          address: string,
          assignment: list(object(PARTITION)),
        }),
      ),
    ),
    'null while the coordinator does not respond.',
  ),
  offsets: list(
    object({
      ...PARTITION,
      offset: about(count, 'The next record to read.'),
      highWatermark: nullable(count),
      lag: LAG,
      behindMs: about(nullable(count), 'The age of the oldest unread record.'),
      unmovedMs: about(nullable(count), 'The time since the committed offset changed.'),
      isBelowStart: about(boolean, 'Unread records have been deleted.'),
      isAbandoned: optional(boolean, 'No consumer of the group has read the topic for a day.'),
    }),
  ),
  uncommitted: optional(
    list(object({ ...PARTITION, recordCount: count })),
    'Partitions of its topics that have records but no committed offset, and so no lag. Up to 200 are checked.',
  ),
});
export type Group = ValueOf<typeof GROUP>;

export const RESET = object({
  offsets: list(
    object({ ...PARTITION, previous: nullable(count), offset: count, highWatermark: count }),
  ),
});
export type Reset = ValueOf<typeof RESET>;
