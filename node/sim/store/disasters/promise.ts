/** PromiseKept: if `doctor` and `--verify` are content, a restore returns what they promised. */
import type { RestoreReport } from '../../../restore/restore.ts';
import { checkCut, incompleteLogs } from '../../checkers/cut.ts';
import type { OriginalEntry, Restored } from '../../checkers/cut.ts';
import { Violation } from '../../history.ts';

export interface Promised {
  /** That of `--verify`. */
  readonly report: RestoreReport;
  /** The virtual time before which the backup has everything. */
  readonly pointMs: number;
}

/** @throws {Violation} PromiseKept, and those of `checkCut`. */
export function checkPromise(
  original: readonly OriginalEntry[],
  { report, pointMs }: Promised,
  { logs, offsets }: Pick<Restored, 'logs' | 'offsets'>,
): void {
  for (const each of report.partitions) {
    const { end = -1 } = logs.get(logOf(each)) ?? {};
    const isPromised = ({ log, offset }: OriginalEntry): boolean =>
      log === logOf(each) &&
      offset < each.unknownFrom &&
      !each.lost.some(({ from, to }) => from <= offset && offset < to);
    const missed = original.find((entry) => entry.offset >= end && isPromised(entry));
    if (missed !== undefined)
      throw new Violation('PromiseKept', `${missed.log} is restored without ${missed.offset}`);
  }
  checkCut(original, { logs, pointMs, incomplete: incompleteLogs(report), offsets });
}

function logOf({ topic, partition }: RestoreReport['incomplete'][number]): string {
  return `${topic}-${partition}`;
}
