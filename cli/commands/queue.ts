/**
 * `walrus queue ...`. With `--json`: the names, `{ configs, partitions }`, the new offsets
 * or `{ group, isDeleted }`.
 */
import { flagDurationMs } from '../parsing/numberFlags.ts';
import { ageText } from '../../base/text/ageText.ts';
import { counted } from '../../base/text/counted.ts';
import { GROUP_CONFIGS, QUEUE_MODES } from '../../base/configs/groupConfigs.ts';
import { quoted } from '../../base/text/quoting.ts';
import type { QueueConfigs } from '../../client/queue/queueOptions.ts';
import {
  type CommandBody,
  type CommandContext,
  type Given,
  argumentOf,
  integerOf,
  isGiven,
  textOf,
} from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { POSITIONS, startPosition } from '../parsing/values.ts';
import { placeOf } from './group.ts';
import { YES_FLAG, confirmEffects } from '../destructive/confirm.ts';
import { queueDeletionEffects } from '../destructive/effects.ts';
import { queueProgressEffects } from '../../base/cluster/sideEffects.ts';

export const NAME = { name: 'QUEUE', description: "the queue's group" };
export const HINTS = { GROUP_NOT_FOUND: 'see `walrus queue list`' };
/** What the commands on an existing queue have in common. */
export const ON_QUEUE = { args: [NAME], hints: HINTS };
export const KEY_FLAG = {
  key: { kind: 'text', value: 'KEY', description: 'Only the jobs with exactly this key.' },
} as const;
export const DRY_RUN = { 'dry-run': { kind: 'switch', description: 'Changes nothing.' } } as const;

/** The flags that take a time, and their configs. */
const TIMES = {
  'lock-duration': 'share.record.lock.duration.ms',
  backoff: 'share.retry.backoff.ms',
  delay: 'share.delivery.delay.ms',
} as const;

export const queueList: CommandBody = {
  args: [],
  flags: {},
  async run(context) {
    const groups = await (await context.client()).admin.listQueues();
    context.output.result(groups, groups.map(quoted));
    return undefined;
  },
};

export const queueDescribe: CommandBody = {
  ...ON_QUEUE,
  flags: {},
  notes: [
    'BACKLOG counts the unfinished records. It includes those that are LOCKED by a worker, RETRYING, FAILED and not yet in the dead-letter topic, or WAITING for their time or for an earlier job of their key.',
  ],
  run: describe,
};

async function describe(context: CommandContext): Promise<undefined> {
  const found = await (await context.client()).admin.describeQueue(argumentOf(context, 0));
  const rows = found.partitions.map((each) => [
    each.topic,
    ...[
      each.partition,
      each.startOffset,
      each.backlog ?? '-',
      each.locked,
      each.retrying,
      each.awaitingDeadLetter,
      each.waiting,
    ].map(String),
    ageText(each.oldestAgeMs ?? undefined),
  ]);
  context.output.table(found, [
    ['TOPIC', 'PARTITION', 'START', 'BACKLOG', 'LOCKED', 'RETRYING', 'FAILED', 'WAITING', 'OLDEST'],
    ...rows,
  ]);
  if (context.output.isJson) return;
  const { deadLetters = 0 } = found;
  const configs = found.configs
    .filter(({ isDefault }) => !isDefault)
    .map(({ name, value }) => `${name}=${value}`);
  const sum = (name: 'failed' | 'redrivable' | 'blockedKeys'): number =>
    found.partitions.reduce((total, each) => total + each[name], 0);
  const failed = sum('failed');
  const redrivable = sum('redrivable');
  const blockedKeys = sum('blockedKeys');
  const kept = redrivable === 0 ? '' : `; \`walrus queue failed\` lists ${redrivable}`;
  if (failed > 0)
    context.output.result(null, ['', `gave up on ${counted(failed, 'record')} so far${kept}`]);
  if (blockedKeys > 0)
    context.output.result(null, `failed jobs hold up ${counted(blockedKeys, 'key')}`);
  if (deadLetters > 0)
    context.output.result(
      null,
      `\`walrus queue letters\` lists up to ${counted(deadLetters, 'dead letter')}`,
    );
  if (configs.length > 0) context.output.result(null, ['', ...configs]);
}

export const queueAlter: CommandBody = {
  args: [NAME],
  flags: {
    mode: {
      kind: 'text',
      value: 'MODE',
      description: GROUP_CONFIGS['share.delivery.mode'].help,
      choices: QUEUE_MODES,
    },
    'dead-letter-topic': {
      kind: 'text',
      value: 'TOPIC',
      description: 'Where failed records are copied. It is created if needed.',
    },
    'max-deliveries': {
      kind: 'integer',
      value: 'N',
      min: 1,
      description: GROUP_CONFIGS['share.delivery.count.limit'].help,
    },
    ...Object.fromEntries(
      Object.entries(TIMES).map(([flag, name]) => [
        flag,
        { kind: 'text', value: 'TIME', description: GROUP_CONFIGS[name].help },
      ]),
    ),
    config: {
      kind: 'list',
      value: 'NAME=VALUE',
      description: 'Sets a config by its name, or resets it with `default`. Can be repeated.',
    },
  },
  notes: ['The queue need not exist yet. A TIME has a unit, as in `30s` or `5m`.'],
  async run(context) {
    const configs = configsIn(context);
    const deadLetterTopic = textOf(context, 'dead-letter-topic');
    if (deadLetterTopic === undefined && Object.keys(configs).length === 0)
      throw new UsageError('queue alter needs something to change');
    const group = argumentOf(context, 0);
    const { admin } = await context.client();
    await admin.alterQueue(group, {
      configs,
      ...(deadLetterTopic !== undefined && { deadLetterTopic }),
    });
    context.output.result({ group, isAltered: true }, `altered queue ${quoted(group)}`);
    // Only a hint, and the user may lack the permission.
    const found = await admin.describeQueue(group).catch(() => null);
    if (found?.partitions.length === 0)
      context.output.note('No worker has used this queue yet: check its name.');
    return undefined;
  },
};

function configsIn(given: Given): QueueConfigs {
  const configs: Record<string, string | number | null> = {};
  for (const pair of given.flags.get('config') ?? []) {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
    if (name === undefined)
      throw new UsageError(`--config must be NAME=VALUE, not ${JSON.stringify(pair)}`);
    configs[name] = value === 'default' ? null : value;
  }
  for (const [flag, name] of Object.entries(TIMES)) {
    const text = textOf(given, flag);
    if (text !== undefined) configs[name] = flagDurationMs(flag, text);
  }
  const mode = textOf(given, 'mode');
  if (mode !== undefined) configs['share.delivery.mode'] = mode;
  const limit = integerOf(given, 'max-deliveries');
  return limit === undefined ? configs : { ...configs, 'share.delivery.count.limit': limit };
}

export const queueReset: CommandBody = {
  args: [NAME, { name: 'TOPIC[/PARTITION]', description: 'the topic, or one partition of it' }],
  flags: {
    to: { kind: 'text', value: 'POSITION', description: `Required: ${POSITIONS}.` },
    ...DRY_RUN,
    ...YES_FLAG,
  },
  notes: [
    'Stop the workers first. `--to latest` purges the queue, and `--to earliest` delivers everything again. Failed records are forgotten. A queue that does not exist is created.',
  ],
  async run(context) {
    const to = textOf(context, 'to');
    const dryRun = isGiven(context, 'dry-run');
    if (to === undefined)
      throw new UsageError('queue reset needs --to earliest, latest, an offset or a time');
    const reset = { ...placeOf(argumentOf(context, 1)), to: startPosition(to, Date.now()), dryRun };
    if (!dryRun) {
      await confirmEffects(context, 'Reset the queue', async (admin) => {
        const { partitions } = await admin.describeQueue(argumentOf(context, 0));
        const affected = partitions.filter(
          ({ topic, partition }) =>
            topic === reset.topic && partition === (reset.partition ?? partition),
        );
        return queueProgressEffects(affected);
      });
    }
    const starts = await (await context.client()).admin.resetQueue(argumentOf(context, 0), reset);
    context.output.table(starts, [
      ['TOPIC', 'PARTITION', 'START'],
      ...starts.map(({ topic, partition, offset }) => [topic, partition, offset].map(String)),
    ]);
    if (dryRun) context.output.note('Dry run: nothing was changed');
    return undefined;
  },
};

export const queueDelete: CommandBody = {
  ...ON_QUEUE,
  flags: YES_FLAG,
  notes: [
    'Its topics stay. A worker that starts afterwards creates the queue again. With the library, it then processes all their records; with a Kafka client, only new ones.',
  ],
  async run(context) {
    const group = argumentOf(context, 0);
    await confirmEffects(context, 'Delete the queue', (admin) =>
      queueDeletionEffects(admin, group),
    );
    await (await context.client()).admin.deleteQueue(group);
    context.output.result({ group, isDeleted: true }, `deleted queue ${quoted(group)}`);
    return undefined;
  },
};
