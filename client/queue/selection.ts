/** Which of a queue's jobs a call is about. */
import { OBJECT, type OptionsOf, STRING, checkOptions, listOf } from '../../base/arguments.ts';
import { type RecordPlace, checkPlace } from './requeue.ts';

export interface JobFilter {
  /** Only the jobs with exactly this key, as UTF-8. */
  readonly key?: string | undefined;
}

/** Without either option, all jobs. With both, those that match both. */
export interface JobSelection extends JobFilter {
  /** Only these jobs. An empty list selects none. */
  readonly jobs?: readonly RecordPlace[] | undefined;
}

export const SELECTION_KINDS = { key: STRING, jobs: listOf('objects', OBJECT) };

/** @throws {WalrusError} INVALID_CONFIG */
export function checkFilter(call: string, filter: JobFilter): JobFilter {
  return checkOptions<JobFilter>({ call, main: 'key', kinds: { key: STRING } }, filter);
}

/** @throws {WalrusError} INVALID_CONFIG */
export function checkSelection<Options extends JobSelection>(
  of: Omit<OptionsOf<Options>, 'main'>,
  options: Options,
): Options {
  const checked = checkOptions<Options>({ ...of, main: 'key' }, options);
  for (const job of checked.jobs ?? []) checkPlace(of.call, job);
  return checked;
}
