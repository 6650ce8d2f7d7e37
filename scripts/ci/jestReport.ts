/** Reads jest's `--json` output. Pure. */
import { usesRealTime } from '../testKinds.ts';
import type { Counts } from './results.ts';

export interface FileReport {
  /** The file's path from the root. */
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly {
    readonly status: string;
    readonly failureMessages: readonly string[];
  }[];
}

const FAILURES_SHOWN_MAX = 5;
const FAILURE_CHARACTERS_MAX = 300;
const JEST_TIMEOUT = /^(Error: )?thrown: "Exceeded timeout of/;
/** From `Cluster.start`, if no node has crashed. */
const START_TIMEOUT = /^Error: The cluster did not start: not within \d+ ms: node \d+ serves\n/;

export function hasFailed({ status }: { readonly status: string }): boolean {
  return status === 'failed';
}

/** Counts the tests. A file that fails outside its tests counts as one failure. */
export function countTests(files: readonly FileReport[]): Counts {
  const tests = files.flatMap((file) => file.assertionResults);
  const passed = tests.filter(({ status }) => status === 'passed').length;
  const failed = tests.filter(hasFailed).length;
  const broken = files.filter((file) => hasFailed(file) && !file.assertionResults.some(hasFailed));
  return { passed, failed: failed + broken.length, skipped: tests.length - passed - failed };
}

/**
 * Tells whether a file failed only by timeouts that cannot hide a fault. With real processes, a
 * lost record can look like a timeout, so only the start of an empty cluster counts. Other tests
 * are deterministic, and would lose the record again.
 */
export function mayRepeat({ name, assertionResults }: FileReport): boolean {
  const harmless = usesRealTime(name) ? START_TIMEOUT : JEST_TIMEOUT;
  const messages = assertionResults.flatMap((test) => test.failureMessages);
  return messages.length > 0 && messages.every((message) => harmless.test(message));
}

/** Names the first failed files with the start of their messages, since logs get cut off. */
export function describeFailures(files: readonly FileReport[]): string[] {
  return files
    .filter(hasFailed)
    .slice(0, FAILURES_SHOWN_MAX)
    .map(({ name, message }) => {
      return `${name}: ${message.trim().replaceAll(/\s+/g, ' ').slice(0, FAILURE_CHARACTERS_MAX)}`;
    });
}

/** Names the files that match a regular expression and have skipped a test; null if none has. */
export function describeSkips(files: readonly FileReport[], pattern: string): string | null {
  const names = files
    .filter((file) => new RegExp(pattern).test(file.name) && countTests([file]).skipped > 0)
    .map(({ name }) => name);
  return names.length === 0 ? null : `no test may be skipped in ${names.join(', ')}`;
}
