/**
 * `walrus queue failed`, `letters`, `discard` and `redrive`. With `--json`: `{ total, records }`,
 * the letters, `{ discarded }` or `{ redriven, appended, skipped }`.
 */
import { counted } from '../../base/text/counted.ts';
import { quoted } from '../../base/text/quoting.ts';
import type { DeadLetter, JobSelection } from '../../client/index.ts';
import {
  type CommandBody,
  type Given,
  argumentOf,
  integerOf,
  isGiven,
  textOf,
} from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { DRY_RUN, HINTS, KEY_FLAG, NAME, ON_QUEUE } from './queue.ts';

const JOB = /^([\w.-]+)\/(\d{1,9}):(\d{1,15})$/;
const IF_GONE = ['append', 'force', 'skip'] as const;
const HEADINGS = ['TOPIC', 'PARTITION', 'OFFSET', 'DELIVERIES', 'FAILED', 'KEY', 'REASON'];

const SELECTION = {
  ...KEY_FLAG,
  job: {
    kind: 'list',
    value: 'TOPIC/PARTITION:OFFSET',
    description: 'Only this job. Can be repeated.',
  },
} as const;

function selectionIn(given: Given): JobSelection {
  const jobs = given.flags.get('job')?.map((text) => {
    const [, topic, partition, offset] = JOB.exec(text) ?? [];
    if (topic === undefined)
      throw new UsageError(`--job must be like mails/0:1234, not ${JSON.stringify(text)}`);
    return { topic, partition: Number(partition), offset: Number(offset) };
  });
  return { key: textOf(given, 'key'), jobs };
}

/** Old failed records have lost their time and reason. */
function rowOf({ topic, partition, offset, key, ...each }: DeadLetter): string[] {
  const isKnown = each.failedAtMs > 0;
  return [
    ...[topic, partition, offset].map(String),
    isKnown ? String(each.deliveryCount) : '-',
    isKnown ? new Date(each.failedAtMs).toISOString() : '-',
    key === null ? '-' : quoted(key),
    isKnown ? quoted(each.reason) : '-',
  ];
}

export const queueFailed: CommandBody = {
  ...ON_QUEUE,
  flags: {
    skip: { kind: 'integer', value: 'N', min: 0, description: 'Leaves out the latest N records.' },
    ...KEY_FLAG,
  },
  notes: [
    'It lists up to 1,000 records, the latest first. `walrus queue redrive` tries them again.',
  ],
  async run(context) {
    const { admin } = await context.client();
    const skip = integerOf(context, 'skip') ?? 0;
    const key = textOf(context, 'key');
    const found = await admin.listFailed(argumentOf(context, 0), skip, { key });
    context.output.table(found, [HEADINGS, ...found.records.map(rowOf)]);
    if (found.total === 0)
      context.output.note('If the queue has a dead-letter topic, see `walrus queue letters`.');
    const next = skip + found.records.length;
    if (next < found.total) context.output.note(`${found.total - next} more: add --skip ${next}`);
    return undefined;
  },
};

export const queueLetters: CommandBody = {
  ...ON_QUEUE,
  flags: KEY_FLAG,
  notes: [
    'It lists the first 1,000 that no redrive or discard has handled, with the places of their jobs.',
  ],
  async run(context) {
    const client = await context.client();
    const key = textOf(context, 'key');
    const letters = await client.listDeadLetters(argumentOf(context, 0), { key });
    context.output.table(letters, [HEADINGS, ...letters.map(rowOf)]);
    return undefined;
  },
};

export const queueDiscard: CommandBody = {
  ...ON_QUEUE,
  flags: {
    ...SELECTION,
    'dead-letters': {
      kind: 'switch',
      description: 'Also discards all dead letters. --key and --job choose among them anyway.',
    },
  },
  notes: ['The records stay in their topic, and dead letters in theirs.'],
  async run(context) {
    const group = argumentOf(context, 0);
    const selection = selectionIn(context);
    const client = await context.client();
    const takesLetters = ['dead-letters', 'key', 'job'].some((flag) => isGiven(context, flag));
    const { discarded } = takesLetters
      ? await client.discard(group, selection)
      : await client.admin.discardFailed(group);
    context.output.result({ discarded }, `discarded ${counted(discarded, 'record')}`);
    if (!takesLetters && discarded === 0)
      context.output.note('Dead letters are discarded only with --dead-letters, --key or --job.');
    return undefined;
  },
};

export const queueRedrive: CommandBody = {
  args: [NAME],
  flags: {
    'if-gone': {
      kind: 'text',
      value: 'ACTION',
      choices: IF_GONE,
      description:
        "For a record that its topic no longer has: `append` the letter's copy, which other groups see too, or `skip` it. A scheduled job with a key and a time needs `force` instead of `append`, because its cancellation may be gone too. Default: the letter stays, and the command fails after it has taken all others.",
    },
    ...SELECTION,
    ...DRY_RUN,
  },
  hints: {
    ...HINTS,
    OFFSET_OUT_OF_RANGE:
      'continue with `--if-gone append`, which writes the copy to the topic for all its groups; with `--if-gone force`, which also does so for a job that may have been cancelled; or with `--if-gone skip`',
  },
  notes: [
    'Only this queue gets the records again. The consumer group `QUEUE.redrive` remembers which letters are done.',
  ],
  async run(context) {
    const dryRun = isGiven(context, 'dry-run');
    const ifGone = IF_GONE.find((each) => each === textOf(context, 'if-gone'));
    const result = await (
      await context.client()
    ).redrive(argumentOf(context, 0), {
      ...selectionIn(context),
      dryRun,
      ifGone,
    });
    context.output.result(
      result,
      `${dryRun ? 'would redrive' : 'redrove'} ${counted(result.redriven, 'record')}`,
    );
    if (result.appended > 0) context.output.note(`${result.appended} of them by appending a copy`);
    if (result.skipped > 0)
      context.output.warn(
        `skipped ${counted(result.skipped, 'letter')} whose record or topic is gone`,
      );
    return undefined;
  },
};
