/** `walrus topic alter`: settings, partitions and replication factor of a topic that exists. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import type { TopicChanges } from '../../client/admin/topics.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { integerOf, isGiven, textOf } from '../command.ts';
import { CONFIG_FLAGS, CONFIG_VALUES, frameRemark, readConfigFlags } from '../topicConfigs.ts';
import { retentionRemarks } from '../retentionRemark.ts';
import { UsageError } from '../parsing/usageError.ts';
import { YES_FLAG, confirmEffects } from '../destructive/confirm.ts';
import { retentionEffects } from '../destructive/retentionEffects.ts';

export const topicAlter: CommandBody = {
  args: [{ name: 'TOPIC', description: 'the topic; none with --defaults', isOptional: true }],
  flags: {
    partitions: {
      kind: 'integer',
      value: 'N',
      min: 1,
      description: 'The new number of partitions, up to 10000. It cannot be reduced.',
    },
    force: {
      kind: 'switch',
      description:
        'Adds partitions even if deleted keys would come back, or cancelled jobs would run.',
    },
    'replication-factor': {
      kind: 'text',
      value: 'R',
      description:
        '1 to 5 (2 and 4 are rounded up), or `default` to follow the cluster. Existing records are copied in the background.',
    },
    ...CONFIG_FLAGS,
    defaults: {
      kind: 'switch',
      description: 'Changes the cluster-wide default configs.',
    },
    ...YES_FLAG,
  },
  notes: [
    CONFIG_VALUES,
    "Takes effect immediately, and running clients discover new partitions automatically. Adding partitions remaps most keys, so consumers may see a key's new records before its older ones, and a tombstone misses them. So a compacted topic with records, or one with scheduled jobs, gets more partitions only with `--force`.",
  ],
  async run(context) {
    const topic = topicOf(context, 'alter');
    const configs = readConfigFlags(context);
    const layout = layoutOf(context);
    const hasLayout = Object.keys(layout).length > 0;
    if (!hasLayout && Object.keys(configs).length === 0) {
      const flags = ['partitions', 'replication-factor', ...Object.keys(CONFIG_FLAGS)];
      throw new UsageError(
        `Nothing to change: give ${flags.map((flag) => `--${flag}`).join(', ')}`,
      );
    }
    if (topic === null && hasLayout) {
      throw new UsageError(
        layout.partitions === undefined
          ? '--replication-factor needs a TOPIC'
          : '--partitions needs a TOPIC: partitions have no default',
      );
    }
    await confirmEffects(context, 'Apply the change', (admin) =>
      retentionEffects(admin, topic, configs),
    );
    const { admin } = await context.client();
    if (topic === null) await admin.alterDefaultConfigs(configs);
    else await admin.alterTopic(topic, { configs, ...layout, force: isGiven(context, 'force') });
    const what = topic === null ? 'the defaults of all topics' : `topic ${topic}`;
    context.output.result({ topic, settings: configs, ...layout }, `changed ${what}`);
    if (layout.replicationFactor !== undefined) {
      context.output.note(
        `Its segments follow in the background: \`${walrusCommand('topic describe', [topic ?? 'TOPIC'])}\` shows the progress.`,
      );
    }
    await remarkOnFrames(context, topic);
    for (const remark of await retentionRemarks(admin, topic, configs)) context.output.warn(remark);
    return undefined;
  },
};

function layoutOf(context: CommandContext): Pick<TopicChanges, 'partitions' | 'replicationFactor'> {
  const partitions = integerOf(context, 'partitions');
  const factor = textOf(context, 'replication-factor');
  if (isGiven(context, 'force') && partitions === undefined)
    throw new UsageError('--force needs --partitions');
  if (factor !== undefined && !/^([1-5]|default)$/.test(factor)) {
    throw new UsageError('--replication-factor must be 1 to 5, or default');
  }
  return {
    ...(partitions !== undefined && { partitions }),
    ...(factor !== undefined && {
      replicationFactor: factor === 'default' ? null : Number(factor),
    }),
  };
}

/**
 * The topic, or null for the defaults of all topics.
 * @throws {UsageError} unless it is one of both.
 */
export function topicOf(context: CommandContext, command: string): string | null {
  const [topic] = context.args;
  const hasDefaults = isGiven(context, 'defaults');
  if (topic === undefined && hasDefaults) return null;
  if (topic !== undefined && !hasDefaults) return topic;
  const problem = topic === undefined ? 'needs' : 'takes either';
  throw new UsageError(`topic ${command} ${problem} a TOPIC or --defaults`);
}

/** After `--max-record-bytes`: larger records may need larger frames. */
export async function remarkOnFrames(context: CommandContext, topic: string | null): Promise<void> {
  if (!isGiven(context, 'max-record-bytes')) return;
  const { admin } = await context.client();
  const configs =
    topic === null
      ? await admin.describeDefaultConfigs()
      : (await admin.describeTopic(topic)).settings;
  const remark = frameRemark(configs);
  if (remark !== null) context.output.warn(remark);
}
