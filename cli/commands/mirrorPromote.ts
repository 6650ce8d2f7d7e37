/**
 * `walrus mirror promote`. Exit codes: 1 if any topic is not promoted; 3 for a topic that is no
 * mirror. `--json`: `{topics: [{topic, isPromoted, obstacles, groups, queueLosses?, retention}]}`.
 */
import { counted } from '../../base/text/counted.ts';
import { quoted } from '../../base/text/quoting.ts';
import { promoteTopics } from '../../mirror/promote.ts';
import { readLastRecordMs } from '../../mirror/promotion/lastRecord.ts';
import { QUIET_MS } from '../../mirror/promotion/round.ts';
import { SourceSilence } from '../../mirror/promotion/silence.ts';
import type { Promotion } from '../../mirror/promotion/round.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import { isGiven, textOf } from '../command.ts';
import type { CommandBody, CommandContext, Given } from '../command.ts';
import { agrees } from '../destructive/confirm.ts';
import { withBothSides } from '../mirror/bothSides.ts';
import { DELETE_SOONER, copyRetentionOf, retentionLines } from '../mirror/copyRetention.ts';
import { checkGroupSelection } from '../mirror/groupSelection.ts';
import { SELECTION_FLAGS, SOURCE_FLAGS, SOURCE_HINTS } from '../mirror/sourceFlags.ts';
import { SOURCE_REGISTRY_FLAG } from '../mirror/sourceRegistry.ts';
import { EXIT } from '../output/output.ts';
import { flagDurationMs } from '../parsing/numberFlags.ts';
import { UsageError } from '../parsing/usageError.ts';
import { durationMs } from '../parsing/values.ts';

const WAIT = '10s';
const QUIET_PERIOD = '2m';
const TOPICS_AT_ONCE = 16;

export const mirrorPromote: CommandBody = {
  args: [{ name: 'TOPIC', description: 'The mirrored topics.', isOptional: true, isList: true }],
  flags: {
    ...SOURCE_FLAGS,
    ...SOURCE_REGISTRY_FLAG,
    all: { kind: 'switch', description: 'Promotes each topic of this source that is ready.' },
    ...SELECTION_FLAGS,
    topics: {
      ...SELECTION_FLAGS.topics,
      description: 'With --all: only these topics, in whose names * matches any text.',
    },
    'allow-active-groups': {
      kind: 'switch',
      description:
        'Promotes although groups still consume at the source. Their later commits are not copied.',
    },
    'accept-losses': {
      kind: 'switch',
      description:
        'Promotes despite the losses that `walrus mirror status` lists, and although queues would repeat or forget jobs.',
    },
    wait: {
      kind: 'text',
      value: 'DURATION',
      description: 'How long to wait for a worker to catch up, and for groups to leave.',
      default: WAIT,
    },
    'quiet-period': {
      kind: 'text',
      value: 'DURATION',
      description: `How long the source must have had no writes; at least ${QUIET_MS / 1000}s. A producer that pauses for longer looks stopped.`,
      default: QUIET_PERIOD,
    },
  },
  hints: { ...SOURCE_HINTS, TOPIC_NOT_FOUND: '`walrus mirror status` lists the mirrored topics' },
  notes: [
    "First stop the source's producers and consumers, and keep the workers running. A topic is promoted only if every record is here, and the source has had no write for the quiet period and no commit for 5 seconds. Its final configs, schemas, group offsets and queues are copied, and it then takes producers. This cannot be undone, and is safe to repeat: it then fails if the source has been used since.",
    "The quiet period counts from the timestamp of the source's last record, and the command waits for the rest of it, also beyond --wait. If a producer sets timestamps in the past, make sure yourself that it has stopped.",
    'If the workers run with --groups, --exclude-groups or --from-registry, give the same here.',
    'Example: walrus mirror promote orders --from kafka:9092',
  ],
  async run(context) {
    const isAll = isGiven(context, 'all');
    if (isAll === context.args.length > 0)
      throw new UsageError('Give either the topics to promote, or --all');
    if (!isAll && (isGiven(context, 'topics') || isGiven(context, 'exclude-topics')))
      throw new UsageError('--topics and --exclude-topics need --all');
    const options = {
      topics: isAll ? null : context.args,
      acceptsLosses: () => isGiven(context, 'accept-losses'),
      allowsActiveGroups: isGiven(context, 'allow-active-groups'),
      waitMs: durationMs(textOf(context, 'wait') ?? WAIT),
      onSilenceWait: (forMs: number) =>
        context.output.note(
          `Waiting ${Math.ceil(forMs / 1000)}s more for the source to stay without writes. If its producers have stopped, --quiet-period shortens this.`,
        ),
    };
    const silenceMs = quietPeriodMs(context);
    const outcomes = await withBothSides(context, async (sides) => {
      await checkGroupSelection(context, sides);
      const silence = new SourceSilence(sides.world.clock, {
        silenceMs,
        lastRecordMs: (topic, ends) => readLastRecordMs(sides.source, topic, ends),
      });
      const first = await promoteTopics(sides, { ...options, silence });
      const topics = await acceptedTopics(context, first);
      if (topics.length === 0) return first;
      const acceptsLosses = (): boolean => true;
      const second = await promoteTopics(sides, { ...options, silence, topics, acceptsLosses });
      return first.map((each) => second.find(({ topic }) => topic === each.topic) ?? each);
    });
    const topics = await mapAtOnce(outcomes, TOPICS_AT_ONCE, async (each) => {
      const isPromoted = each.obstacles.length === 0;
      const retention = isPromoted ? await copyRetentionOf(context, each.topic) : null;
      return { ...each, isPromoted, retention };
    });
    const lines = topics.flatMap((each) => [...linesOf(each), ...retentionLines(each.retention)]);
    context.output.result({ topics }, lines);
    if (topics.some((each) => each.isPromoted)) context.output.note(DELETE_SOONER);
    return topics.every((each) => each.isPromoted) ? EXIT.ok : EXIT.failure;
  },
};

/** On a terminal, asks about the topics that only their queues hold back. */
async function acceptedTopics(
  context: CommandContext,
  outcomes: readonly Promotion[],
): Promise<string[]> {
  const held = outcomes.filter((each) => each.obstacles.length > 0 && each.queueLosses);
  if (held.length === 0 || context.output.ask === undefined) return [];
  for (const { topic, queueLosses = [] } of held)
    for (const loss of queueLosses) context.output.warn(`${topic}: ${loss}`);
  return (await agrees(context, 'Promote')) ? held.map(({ topic }) => topic) : [];
}

function quietPeriodMs(given: Given): number {
  const periodMs = flagDurationMs('quiet-period', textOf(given, 'quiet-period') ?? QUIET_PERIOD);
  if (periodMs >= QUIET_MS) return periodMs;
  throw new UsageError(`--quiet-period must be at least ${QUIET_MS / 1000}s`);
}

function linesOf({ topic, obstacles, groups, queueLosses = [] }: Promotion): string[] {
  if (obstacles.length > 0)
    return [`Cannot promote ${topic}:`, ...obstacles.map((each) => `  ${each}`)];
  const moved =
    groups.length === 0
      ? 'no selected group has offsets in it'
      : `with the offsets of ${counted(groups.length, 'group')}: ${groups.map((each) => quoted(each)).join(', ')}`;
  return [`Promoted ${topic}`, `  ${moved}`, ...queueLosses.map((each) => `  accepted: ${each}`)];
}
