/** `walrus topic alter`: settings and partitions of a topic that exists. */
import type { CommandBody, CommandContext } from '../command.ts';
import { integerOf, isGiven } from '../command.ts';
import { SETTING_FLAGS, SETTING_VALUES, frameRemark, settingsOf } from '../topicSettings.ts';
import { retentionRemarks } from '../retentionRemark.ts';
import { UsageError } from '../parsing/usageError.ts';

export const topicAlter: CommandBody = {
  args: [{ name: 'TOPIC', description: 'the topic; none with --defaults', isOptional: true }],
  flags: {
    partitions: {
      kind: 'integer',
      value: 'N',
      min: 1,
      description: 'The new number of partitions, up to 1000. It cannot be reduced.',
    },
    ...SETTING_FLAGS,
    defaults: {
      kind: 'switch',
      description: 'Changes the cluster-wide default configs.',
    },
  },
  notes: [
    SETTING_VALUES,
    "Takes effect immediately, and running clients discover new partitions automatically. Adding partitions remaps most keys, so consumers may see a key's new records before its older ones.",
  ],
  async run(context) {
    const topic = topicOf(context, 'alter');
    const settings = settingsOf(context);
    const partitions = integerOf(context, 'partitions');
    if (partitions === undefined && Object.keys(settings).length === 0) {
      const flags = Object.keys(SETTING_FLAGS).map((flag) => `--${flag}`);
      throw new UsageError(`Nothing to change: give --partitions, ${flags.join(', ')}`);
    }
    if (topic === null && partitions !== undefined) {
      throw new UsageError('--partitions needs a TOPIC: partitions have no default');
    }
    const { admin } = await context.client();
    if (topic === null) await admin.alterDefaultConfigs(settings);
    else
      await admin.alterTopic(
        topic,
        partitions === undefined ? { settings } : { settings, partitions },
      );
    const what = topic === null ? 'the defaults of all topics' : `topic ${topic}`;
    context.output.result({ topic, settings, partitions }, `changed ${what}`);
    await remarkOnFrames(context, topic);
    for (const remark of await retentionRemarks(admin, topic, settings))
      context.output.warn(remark);
    return undefined;
  },
};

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
  const settings =
    topic === null
      ? await admin.describeDefaultConfigs()
      : (await admin.describeTopic(topic)).settings;
  const remark = frameRemark(settings);
  if (remark !== null) context.output.warn(remark);
}
