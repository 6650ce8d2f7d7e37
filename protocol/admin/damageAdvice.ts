/** What to do about records that cannot be read because an object in the store is damaged. */
import { walrusCommand } from '../../base/text/printedCommand.ts';

interface DamagedRange {
  readonly topic: string;
  readonly partition: number;
  /** The first offset after the range. */
  readonly to: number;
  readonly key: string;
}

/** Lists the remedies, beginning with those that keep the other records. */
export function damageAdvice({ topic, partition, to, key }: DamagedRange): string {
  return [
    `Put ${key} back, and run \`${walrusCommand('verify', [topic])}\``,
    `If it is gone, keep the other records: stop each group that is stuck at these offsets, and run \`${walrusCommand('group reset-offsets', ['GROUP', `${topic}/${partition}`], `--to ${to}`)}\``,
    'Removing the range with `walrus topic delete-records` also deletes all earlier records of the partition, permanently',
    'See docs/tiered-storage.md',
  ].join('. ');
}
