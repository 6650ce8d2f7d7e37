/**
 * `walrus cluster accept-loss`. Exits with 1 if `--yes` leaves a range as it was. `--json` prints
 * `{ isConfirmed, ranges }`, with a `LostRange` for each segment.
 */
import { counted } from '../../base/text/counted.ts';
import type { LostRange } from '../../client/index.ts';
import { rangeText } from '../../protocol/admin/replication.ts';
import { listSchemaGapAdvice } from '../../base/cluster/schemaRegistry.ts';
import type { CommandBody } from '../command.ts';
import { isGiven, textOf } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { offsetGapOf } from './offsetGapFlag.ts';

const NOTHING_LOST =
  'no records are known to be lost; a disk counts as lost only after `walrus cluster mark-disk-lost`. ' +
  'For damaged records, see "The last copy is damaged" in docs/disaster-recovery.md';
const NEXT_STEPS = [
  'Look for other copies first: see "Lost records" in docs/disaster-recovery.md.',
  'Add --yes to give them up permanently, so that consumers skip them. All other records are brought back.',
];

export const clusterAcceptLoss: CommandBody = {
  args: [],
  hints: { TOPIC_NOT_FOUND: 'see `walrus topic list`' },
  flags: {
    topic: { kind: 'text', value: 'TOPIC', description: 'Only this topic. Default: all topics.' },
    'ignore-backup': {
      kind: 'switch',
      description: 'Does not look for the records in the backups, if those cannot be read.',
    },
    'offset-gap': {
      kind: 'text',
      value: 'N',
      description:
        'How many offsets a partition skips if its open segment is lost. Choose more than it can have lost, or offsets are reused. The default, over 2^31, stalls Spark with `maxOffsetsPerTrigger`.',
    },
    yes: { kind: 'switch', description: 'Applies the change. Without it, this is a dry run.' },
  },
  notes: [
    'Keeps what any remaining disk or the object store has, and leaves a range alone while a disk that may have it is down. `--yes` then exits with 1.',
    'Open transactions in the affected partitions are aborted. See docs/disaster-recovery.md.',
  ],
  async run(context) {
    const offsetGap = offsetGapOf(context);
    const { admin } = await context.client();
    const isConfirmed = isGiven(context, 'yes');
    const ignoreBackup = isGiven(context, 'ignore-backup');
    const listed = await admin.listLostRecords({ topic: textOf(context, 'topic'), ignoreBackup });
    const ranges = isConfirmed
      ? await admin.acceptLoss(listed, { ignoreBackup, offsetGap })
      : listed;
    const lines = [
      ...ranges.map((range) => lineOf(range, isConfirmed)),
      ...(isConfirmed ? [] : NEXT_STEPS),
    ];
    context.output.result({ isConfirmed, ranges }, ranges.length === 0 ? NOTHING_LOST : lines);
    if (!isConfirmed && ranges.some(({ to }) => to === null))
      context.output.note(gapText(offsetGap));
    const lostEnds = ranges.filter(({ to, obstacle }) => to === null && obstacle === null);
    for (const advice of listSchemaGapAdvice(lostEnds)) context.output.warn(advice);
    const isIncomplete = isConfirmed && ranges.some(({ obstacle }) => obstacle !== null);
    return isIncomplete ? EXIT.failure : undefined;
  },
};

function lineOf(range: LostRange, isConfirmed: boolean): string {
  const { topic, partition, segmentId, from, to, obstacle } = range;
  const segment = `segment ${segmentId}`;
  const what =
    from === to ? `${segment} of ${topic}/${partition}` : `${rangeText(range)} (${segment})`;
  if (obstacle !== null) return `cannot give up ${what}: ${obstacle}`;
  if (from === to) return `${isConfirmed ? 'restoring' : 'would restore'} ${what}, without a loss`;
  return `${isConfirmed ? 'gave up' : 'would give up'} ${what}`;
}

function gapText(offsetGap: number | undefined): string {
  const skips = 'A partition that has lost its open segment skips';
  return offsetGap === undefined
    ? `${skips} over 2^31 offsets, so that none is reused. That stalls Spark with maxOffsetsPerTrigger: choose a smaller gap with --offset-gap N.`
    : `${skips} ${counted(offsetGap, 'offset')}. If it has lost more, offsets are reused, and a consumer can miss new records without an error.`;
}
