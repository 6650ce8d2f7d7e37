/**
 * `walrus topic delete-records`. `--json`: `{ topic, partitions: [{ partition, logStartOffset }]
 * }`. With a time, it also has `isConfirmed` and `ranges: [{ partition, from, to, end }]`.
 */
import { firstEffects } from '../../base/cluster/sideEffects.ts';
import type { Admin, StartPosition } from '../../client/index.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { argumentOf, integerOf, isGiven, textOf } from '../command.ts';
import { confirmEffects, effectsOrDoubt } from '../destructive/confirm.ts';
import { recordDeletionEffects } from '../destructive/effects.ts';
import { UsageError } from '../parsing/usageError.ts';
import { startPosition } from '../parsing/values.ts';

const LOOKUPS_AT_ONCE = 16;
const TIMES = 'a time (2026-01-31T12:00, in UTC) or an age (-7d)';

/** The new log start offsets, by partition; Infinity for the end. */
type Starts = ReadonlyMap<number, number>;

export const topicDeleteRecords: CommandBody = {
  args: [{ name: 'TOPIC', description: 'the topic' }],
  flags: {
    before: {
      kind: 'text',
      value: 'POSITION',
      description: `Required: the first offset to keep, latest to delete all records, ${TIMES}.`,
    },
    partition: {
      kind: 'integer',
      value: 'N',
      description: 'Only this partition. Required with an offset if the topic has several.',
    },
    yes: {
      kind: 'switch',
      description:
        'Confirms a deletion by time, and only warns of effects on applications, without asking on a terminal.',
    },
  },
  notes: [
    'Takes effect immediately. Disk space is freed in whole segments, within seconds.',
    'With a time or an age, it only shows what it would delete, until you add `--yes`. Each partition keeps everything from its first record with a timestamp at or after that time.',
  ],
  async run(context) {
    const topic = argumentOf(context, 0);
    const before = positionOf(textOf(context, 'before') ?? '');
    const { admin } = await context.client();
    const only = integerOf(context, 'partition');
    const count = (await admin.describeTopic(topic)).partitions.length;
    if (only === undefined && count > 1 && before.type === 'offset') {
      throw new UsageError(`Topic ${topic} has ${count} partitions: add --partition N`);
    }
    const partitions = only === undefined ? Array.from({ length: count }, (_, i) => i) : [only];
    if (before.type === 'time') {
      await deleteByTime(context, topic, partitions, before.timestampMs);
      return undefined;
    }
    const start = before.type === 'offset' ? before.offset : Infinity;
    const results = await deleteBefore(
      context,
      topic,
      new Map(partitions.map((each) => [each, start])),
    );
    const lines = results.map(
      ({ partition, logStartOffset }) => `${topic}/${partition} begins at ${logStartOffset}`,
    );
    context.output.result({ topic, partitions: results }, lines);
    return undefined;
  },
};

function positionOf(text: string): StartPosition {
  try {
    const position = startPosition(text, Date.now());
    if (position.type !== 'earliest') return position;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
  }
  throw new UsageError(`topic delete-records needs --before OFFSET, latest, ${TIMES}`);
}

async function deleteBefore(
  context: CommandContext,
  topic: string,
  starts: Starts,
): Promise<{ partition: number; logStartOffset: number }[]> {
  const { admin } = await context.client();
  await confirmEffects(context, 'Delete the records', (checker) =>
    recordDeletionEffects(checker, topic, starts),
  );
  const results = [];
  for (const [partition, start] of starts) {
    const at =
      start === Infinity ? await admin.offsetAt(topic, partition, { type: 'latest' }) : start;
    results.push({ partition, logStartOffset: await admin.deleteRecords(topic, partition, at) });
  }
  return results;
}

async function deleteByTime(
  context: CommandContext,
  topic: string,
  partitions: readonly number[],
  timestampMs: number,
): Promise<void> {
  const { output } = context;
  const { admin } = await context.client();
  const isConfirmed = isGiven(context, 'yes');
  const ranges = await mapAtOnce(partitions, LOOKUPS_AT_ONCE, (partition) =>
    rangeBefore(admin, topic, partition, timestampMs),
  );
  const starts = new Map(ranges.map(({ partition, to }) => [partition, to]));
  const results = isConfirmed
    ? await deleteBefore(context, topic, starts)
    : ranges.map(({ partition, from }) => ({ partition, logStartOffset: from }));
  const verb = isConfirmed ? 'deleted' : 'would delete';
  const lines = ranges.map(({ partition, from, to, end }) => {
    const what = from === to ? 'nothing' : `offsets ${from}-${to - 1}`;
    const rest = to === end ? 'no record stays' : `offsets ${to}-${end - 1} stay`;
    return `${topic}/${partition}: ${verb} ${what}; ${rest}`;
  });
  output.result({ topic, partitions: results, isConfirmed, ranges }, lines);
  if (isConfirmed) return;
  const effects = await effectsOrDoubt(admin, (checker) =>
    recordDeletionEffects(checker, topic, starts),
  );
  for (const effect of firstEffects(effects)) output.warn(effect);
  output.note(
    `Nothing was changed. Add --yes to delete these records from before ${new Date(timestampMs).toISOString()}.`,
  );
}

async function rangeBefore(
  admin: Admin,
  topic: string,
  partition: number,
  timestampMs: number,
): Promise<Record<'partition' | 'from' | 'to' | 'end', number>> {
  const from = await admin.offsetAt(topic, partition, { type: 'earliest' });
  // Read before the search, so that a record which arrives during it always stays.
  const end = await admin.offsetAt(topic, partition, { type: 'latest' });
  const found = await admin.offsetAt(topic, partition, { type: 'time', timestampMs });
  return { partition, from, to: Math.max(from, Math.min(found, end)), end };
}
