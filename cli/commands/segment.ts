/** `walrus segment ...`. */
import type { SegmentDescription } from '../../client/index.ts';
import type { CommandBody } from '../command.ts';
import { argumentOf, integerOf, isGiven } from '../command.ts';
import { describeWithSizes, sizeCell } from '../output/topicSize.ts';
import { UsageError } from '../parsing/usageError.ts';

export const segmentSeal: CommandBody = {
  args: [{ name: 'SEGMENT', description: 'the segment id, see `walrus topic describe`' }],
  flags: {
    unclean: {
      kind: 'switch',
      description: 'Required: confirms that acknowledged records may be lost.',
    },
    end: {
      kind: 'integer',
      value: 'OFFSET',
      description: 'Confirms the end offset. Without it, this is a dry run.',
    },
  },
  notes: [
    'Requires a metadata leader. If most voters have lost their disks, such as two of three nodes, use `walrus cluster recover`.',
    "Seals at the end of the reachable replicas; later records are lost. Do a dry run, then pass the printed offset as `--end`. Nothing happens if the end has changed, for example because a replica returned. A damaged replica's intact part counts if no intact replica has more.",
  ],
  async run(context) {
    const id = argumentOf(context, 0);
    if (!/^[1-9]\d{0,14}$/.test(id)) throw new UsageError(`"${id}" is not a segment id`);
    if (!isGiven(context, 'unclean')) {
      throw new UsageError(
        'Segments are sealed automatically; add --unclean to force a seal and accept data loss',
      );
    }
    const confirmedEnd = integerOf(context, 'end');
    const isConfirmed = confirmedEnd !== undefined;
    const { admin } = await context.client();
    const { endOffset, lossy } = await admin.sealUnclean(Number(id), confirmedEnd);
    const range =
      lossy === undefined ? 'nothing' : `offsets ${lossy.from} to ${lossy.to} (exclusive)`;
    const text = isConfirmed
      ? `sealed segment ${id} at ${endOffset}; lost: ${range}`
      : `would seal segment ${id} at ${endOffset} and lose: ${range}; add --end ${endOffset} to do it`;
    context.output.result({ segmentId: Number(id), isConfirmed, endOffset, lossy }, text);
    return undefined;
  },
};

export const segmentList: CommandBody = {
  args: [
    {
      name: 'TOPIC',
      description: 'default: all topics',
      isOptional: true,
      isList: true,
    },
  ],
  flags: {},
  async run(context) {
    const { admin } = await context.client();
    const names =
      context.args.length > 0 ? context.args : (await admin.listTopics()).map(({ name }) => name);
    const rows: string[][] = [];
    const segments: unknown[] = [];
    for (const name of names) {
      const topic = await describeWithSizes(admin, name);
      for (const { partition, segments: found } of topic.partitions) {
        for (const segment of found) {
          segments.push({ topic: name, partition, ...segment });
          rows.push([
            String(segment.segmentId),
            `${name}/${partition}`,
            segment.state,
            `${segment.baseOffset}..${segment.endOffset ?? ''}`,
            String(segment.leader.nodeId),
            segment.ensemble.map(({ nodeId }) => nodeId).join(','),
            sizeCell(segment.sizeBytes),
            remarkOf(segment),
          ]);
        }
      }
    }
    const head = ['SEGMENT', 'PARTITION', 'STATE', 'OFFSETS', 'LEADER', 'NODES', 'SIZE', ''];
    context.output.table(segments, [head, ...rows]);
    return undefined;
  },
};

function remarkOf({ lossy, isUnderReplicated }: SegmentDescription): string {
  if (lossy !== undefined) return `lost ${lossy.from}..${lossy.to}`;
  return isUnderReplicated ? 'under-replicated' : '';
}
