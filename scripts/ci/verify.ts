/** `.ci/verify`: works through a list of suites, and continues where the last run stopped. */
import { recordFailedSeeds } from './explore.ts';
import { RecordFile, describeCommit } from './recordFile.ts';
import type { Result } from './results.ts';
import { runCleanup, runSuite } from './runSuite.ts';
import type { Run } from './runSuite.ts';
import type { Suite } from './suite.ts';

interface Outcome {
  readonly verdict: 'ok' | 'FAILED';
  readonly commit: string;
}

export interface SuiteStatus {
  readonly suite: Suite;
  /** Undefined while the suite is left to run. */
  readonly outcome: Outcome | undefined;
}

function openRecord(root: string): RecordFile<Outcome> {
  return new RecordFile(root, 'verified');
}

export function readStatus(root: string, suites: readonly Suite[]): SuiteStatus[] {
  const outcomes = openRecord(root).read();
  return suites.map((suite) => ({ suite, outcome: outcomes.get(suite.name) }));
}

/** Makes suites run again. */
export function forget(root: string, suites: readonly Suite[]): void {
  for (const { name } of suites) openRecord(root).remove(name);
}

/**
 * Runs the suites that are left and fit into the time, and records each result at once. A failed
 * suite is not repeated, since a lucky pass would hide the failure.
 */
export async function verify(suites: readonly Suite[], run: Run): Promise<Result[]> {
  const results: Result[] = [];
  let sharedCleanup: string | undefined;
  const cleanUp = async (): Promise<void> => {
    if (sharedCleanup !== undefined) results.push(await runCleanup(sharedCleanup, run));
    sharedCleanup = undefined;
  };
  for (const { suite, outcome } of readStatus(run.root, suites)) {
    if (outcome !== undefined || suite.minutes > run.minutesLeft() || run.signal.aborted) continue;
    if (suite.sharedCleanup !== sharedCleanup) await cleanUp();
    const result = await runAndRecord(suite, run);
    results.push(result);
    if (suite.needs !== undefined && run.lacking(suite.needs) !== null) continue;
    sharedCleanup = suite.sharedCleanup;
    // It may have left broken what the next suite would use.
    if (result.verdict !== 'ok') await cleanUp();
  }
  await cleanUp();
  return results;
}

async function runAndRecord(suite: Suite, run: Run): Promise<Result> {
  const commit = describeCommit(run.root);
  const result = await runSuite(suite, run);
  const { verdict } = result;
  if (verdict === 'ok' || verdict === 'FAILED')
    openRecord(run.root).put(suite.name, { verdict, commit });
  // The next change would give such a seed another run, and hide its fault.
  if (verdict === 'FAILED') recordFailedSeeds(suite, run);
  return result;
}

/** Formats a line of `--list`. */
export function formatStatus({ suite: { name, minutes }, outcome }: SuiteStatus): string {
  const state = outcome === undefined ? 'left' : `${outcome.verdict} on ${outcome.commit}`;
  return `${name.padEnd(38)} ${String(minutes).padStart(3)} min  ${state}`;
}

/** Says what is left to do. */
export function summarizeStatus(all: readonly SuiteStatus[]): string[] {
  const left = all.filter(({ outcome }) => outcome === undefined).map(({ suite }) => suite);
  const minutes = Math.ceil(left.reduce((sum, suite) => sum + suite.minutes, 0));
  const details = `, about ${minutes} minutes: ${left.map(({ name }) => name).join(' ')}`;
  const failed = all.filter(({ outcome }) => outcome?.verdict === 'FAILED');
  return [
    `${left.length} of ${all.length} suites are left${left.length > 0 ? details : '.'}`,
    ...failed.map(({ suite: { name } }) => `${name} failed: .ci/verify --restart --only ${name}`),
  ];
}
