/** `walrus group ...`. */
import { redrivenQueueOf } from '../../base/cluster/letterMarks.ts';
import { redriveGroupEffect } from '../../base/cluster/sideEffects.ts';
import { quoted } from '../../base/text/quoting.ts';
import type {
  Admin,
  GroupLag,
  GroupMember,
  OffsetReset,
  CommittedOffset,
} from '../../client/index.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { ageText } from '../../base/text/ageText.ts';
import { argumentOf, isGiven, textOf } from '../command.ts';
import { YES_FLAG, confirmEffects } from '../destructive/confirm.ts';
import { memberRows } from '../output/groupMembers.ts';
import { UsageError } from '../parsing/usageError.ts';
import { POSITIONS, startPosition, withDateHint } from '../parsing/values.ts';

/** How many partitions without an offset are named. */
const NAMED_MAX = 10;

const NAME = { name: 'GROUP', description: 'the group' };

export const groupList: CommandBody = {
  args: [],
  flags: {},
  async run(context) {
    const groups = await (await context.client()).admin.listGroups();
    context.output.result(groups, groups.map(quoted));
    return undefined;
  },
};

export const groupDescribe: CommandBody = {
  args: [NAME],
  flags: {
    members: { kind: 'switch', description: 'Shows only the members.' },
  },
  notes: [
    'Members include Kafka clients. With `--json`, each offset has the `memberId` of its consumer, and `--members` returns the members.',
    'OFFSET is the committed offset, END the high watermark, LAG the number of unread records, and BEHIND how long the oldest has been in the log. `-` means that no leader responded.',
    '`walrus get` commits to the group `$text`; single-quote the name in a shell.',
  ],
  async run(context) {
    const { admin } = await context.client();
    const { offsets, members = [] } = await admin.describeConsumerGroup(argumentOf(context, 0));
    if (isGiven(context, 'members')) {
      context.output.table(members, memberRows(members));
      return undefined;
    }
    const unread = unreadPartitions(await admin.listTopics(), offsets);
    showLag(context, withReaders(offsets, members), unread);
    if (members.length > 0 && !context.output.isJson) {
      context.output.result(null, '');
      context.output.table(members, memberRows(members));
    }
    return undefined;
  },
};

/** The offsets, each with the member that reads the partition. */
function withReaders(
  offsets: readonly GroupLag[],
  members: readonly GroupMember[],
): readonly GroupLag[] {
  const readers = new Map(
    members.flatMap(({ memberId, reads }) =>
      reads.map(({ topic, partition }) => [`${topic}/${partition}`, memberId]),
    ),
  );
  return offsets.map((position) => {
    const memberId = readers.get(`${position.topic}/${position.partition}`);
    return memberId === undefined ? position : { ...position, memberId };
  });
}

/** `TOPIC/PARTITION` of the partitions without an offset, in topics where others have one. */
function unreadPartitions(
  topics: Awaited<ReturnType<Admin['listTopics']>>,
  offsets: readonly GroupLag[],
): readonly string[] {
  const read = new Set(offsets.map(({ topic, partition }) => `${topic}/${partition}`));
  const names = new Set(offsets.map(({ topic }) => topic));
  return topics
    .filter(({ name }) => names.has(name))
    .flatMap(({ name, partitions }) => partitions.map(({ partition }) => `${name}/${partition}`))
    .filter((place) => !read.has(place));
}

function showLag(
  { output }: CommandContext,
  offsets: readonly GroupLag[],
  unread: readonly string[],
): void {
  const rows = offsets.map((position) => [
    position.topic,
    String(position.partition),
    String(position.offset),
    String(position.endOffset ?? '-'),
    String(position.lag ?? '-'),
    ageText(position.behindMs),
    noteOf(position),
  ]);
  const total = offsets.reduce((sum, { lag = 0 }) => sum + lag, 0);
  const ages = offsets.flatMap(({ behindMs }) => behindMs ?? []);
  const oldest = ages.length === 0 ? undefined : ages.reduce((a, b) => Math.max(a, b));
  if (rows.length > 1) rows.push(['(total)', '', '', '', String(total), ageText(oldest), '']);
  const hasNote = offsets.some((position) => noteOf(position) !== '');
  const head = ['TOPIC', 'PARTITION', 'OFFSET', 'END', 'LAG', 'BEHIND', hasNote ? 'NOTE' : ''];
  output.table(offsets, [head, ...rows]);
  const unknown = offsets.filter(({ lag }) => lag === undefined).length;
  if (unknown > 0) output.note(`The lag of ${unknown} partitions is unknown: no leader responds`);
  if (unread.length > 0) {
    const more = unread.length > NAMED_MAX ? ` and ${unread.length - NAMED_MAX} more` : '';
    const named = unread.slice(0, NAMED_MAX).join(', ');
    output.note(
      `The group has no committed offset for ${named}${more}: the lag excludes these partitions`,
    );
  }
}

function noteOf({ isBelowStart, isAbandoned, logStartOffset }: GroupLag): string {
  const notes = [
    isAbandoned === true && 'abandoned',
    isBelowStart && `deleted before ${logStartOffset}`,
  ];
  return notes.filter(Boolean).join(', ');
}

function showOffsets(context: CommandContext, offsets: readonly CommittedOffset[]): void {
  const rows = offsets.map(({ topic, partition, offset }) => [
    topic,
    String(partition),
    String(offset ?? '-'),
  ]);
  context.output.table(offsets, [['TOPIC', 'PARTITION', 'OFFSET'], ...rows]);
}

const MOVE_NOTE =
  'Unlike `kafka-consumer-groups`, this applies immediately unless you pass `--dry-run`. It fails while the group has members.';
const MOVE_FLAGS = {
  'dry-run': { kind: 'switch', description: 'Shows the new offsets without committing them.' },
} as const;

export const groupSet: CommandBody = {
  args: [
    NAME,
    { name: 'TOPIC[/PARTITION]', description: 'the topic, or one partition of it' },
    { name: 'POSITION', description: POSITIONS },
  ],
  flags: MOVE_FLAGS,
  notes: [
    MOVE_NOTE,
    'A numeric offset needs a partition if the topic has several. To skip unreadable records: `walrus group set-offsets billing orders/0 1200`.',
  ],
  async run(context) {
    await move(context, placeOf(argumentOf(context, 1)), argumentOf(context, 2));
    return undefined;
  },
};

export const groupReset: CommandBody = {
  args: [
    NAME,
    {
      name: 'TOPIC[/PARTITION]',
      description: 'one topic or partition; default: all topics of the group',
      isOptional: true,
    },
  ],
  flags: {
    to: {
      kind: 'text',
      value: 'POSITION',
      description: `Required: ${POSITIONS}.`,
    },
    ...MOVE_FLAGS,
  },
  notes: [MOVE_NOTE],
  async run(context) {
    const [, place] = context.args;
    const to = textOf(context, 'to');
    if (to === undefined)
      throw new UsageError('group reset-offsets needs --to earliest, latest, an offset or a time');
    await move(context, place === undefined ? {} : placeOf(place), to);
    return undefined;
  },
};

/** Reads `TOPIC[/PARTITION]`. */
export function placeOf(text: string): { topic: string; partition?: number } {
  const [, topic, partition] = /^([^/]+)(?:\/(\d{1,9}))?$/.exec(text) ?? [];
  if (topic === undefined)
    throw new UsageError(`"${text}" is not a topic: give TOPIC or TOPIC/PARTITION`);
  return partition === undefined ? { topic } : { topic, partition: Number(partition) };
}

async function move(
  context: CommandContext,
  place: Omit<OffsetReset, 'to'>,
  position: string,
): Promise<undefined> {
  const dryRun = isGiven(context, 'dry-run');
  const to = startPosition(position, Date.now());
  const group = argumentOf(context, 0);
  const { admin } = await context.client();
  try {
    showOffsets(context, await admin.resetGroupOffsets(group, { ...place, to, dryRun }));
    if (dryRun) context.output.note('Dry run: nothing was committed');
  } catch (error) {
    throw withDateHint(error, position);
  }
}

export const groupDelete: CommandBody = {
  args: [NAME],
  flags: YES_FLAG,
  notes: [
    'Fails if the group has members or is a queue, and while its coordinator is unavailable.',
    'A consumer that assigns partitions itself is not a member, so nothing detects it.',
  ],
  async run(context) {
    const group = argumentOf(context, 0);
    const client = await context.client();
    const queue = redrivenQueueOf(group);
    if (queue !== null)
      await confirmEffects(context, 'Delete the group', async (admin) => {
        await admin.describeQueue(queue);
        return [redriveGroupEffect(queue)];
      });
    await client.admin.deleteGroup(group);
    context.output.result({ group, isDeleted: true }, `deleted group ${quoted(group)}`);
    return undefined;
  },
};
