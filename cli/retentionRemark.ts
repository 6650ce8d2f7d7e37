/** Warns when retention by size cannot shrink a partition to its new limit (ADR 0203). */
import { walrusCommand } from '../base/text/printedCommand.ts';
import { isWalrusError } from '../base/errors.ts';
import { sizeText } from '../base/units.ts';
import type { Admin } from '../client/admin/admin.ts';
import { describeWithSizes } from './output/topicSize.ts';

/** Segments roll over at the limit by default, so up to twice as much normally remains. */
const USUAL_FACTOR_MAX = 2;
const NAMED_PARTITIONS_MAX = 10;

interface Partition {
  readonly partition: number;
  readonly segments: readonly {
    readonly endOffset: number | undefined;
    readonly sizeBytes: number | null;
  }[];
}

/** Returns the warnings for a topic whose configs were just changed. */
export async function retentionRemarks(
  admin: Admin,
  topic: string | null,
  changes: { readonly retentionBytes?: unknown; readonly 'retention.bytes'?: unknown },
): Promise<string[]> {
  const limitBytes = Number(changes.retentionBytes ?? changes['retention.bytes']);
  if (topic === null || !Number.isFinite(limitBytes) || limitBytes <= 0) return [];
  try {
    const { partitions } = await describeWithSizes(admin, topic);
    const remarks = partitions.flatMap((each) => partitionRemark(topic, each, limitBytes) ?? []);
    const rest = remarks.splice(NAMED_PARTITIONS_MAX);
    return rest.length === 0
      ? remarks
      : [
          ...remarks,
          `and ${rest.length} more: see \`${walrusCommand('topic describe', [topic])}\``,
        ];
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return [`the limit is set, but the space that it frees is unknown: ${error.message}`];
  }
}

/** Returns a warning if a partition is over the limit and loses nothing, or stays far over it. */
export function partitionRemark(
  topic: string,
  { partition, segments }: Partition,
  limitBytes: number,
): string | null {
  const totalBytes = segments.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), 0);
  let keptBytes = 0;
  for (const { endOffset, sizeBytes } of segments.toReversed()) {
    keptBytes += sizeBytes ?? 0;
    if (keptBytes < limitBytes) continue;
    if (keptBytes <= limitBytes * (keptBytes < totalBytes ? USUAL_FACTOR_MAX : 1)) return null;
    return (
      `${topic}/${partition} keeps ${sizeText(keptBytes)} until more is written, because retention deletes only whole segments. ` +
      `To free space now, permanently deleting records within the newest ${sizeText(limitBytes)} too: ` +
      walrusCommand(
        'topic delete-records',
        [topic],
        `--partition ${partition}`,
        `--before ${endOffset ?? 'latest'}`,
      )
    );
  }
  return null;
}
