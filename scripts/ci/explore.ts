/** `.ci/explore`: gives new seeds to every randomized search, and keeps a list of the failures. */
import { createHash } from 'node:crypto';
import { RecordFile, describeCommit } from './recordFile.ts';
import type { Result } from './results.ts';
import { readLog, runSuite } from './runSuite.ts';
import type { Run } from './runSuite.ts';
import { commandLine } from './suite.ts';
import type { Suite } from './suite.ts';

/** Stands for the seed in a search's command. */
export const SEED = '{seed}';

const ID_DIGITS = 6;
/** What the simulator prints for a run that fails without a planted bug. */
const SIM_REPLAY = /(?<=replay with: )npm run sim -- --seed \d+( --focus \w+)?(?= --trace$)/gm;

interface Failure {
  readonly commit: string;
  /** A Bash command that fails on that commit. */
  readonly replay: string;
}

/** By a short id. */
function openFailureRecord(root: string): RecordFile<Failure> {
  return new RecordFile(root, 'failures');
}

/** How often each search has run. */
function openSearchRecord(root: string): RecordFile<number> {
  return new RecordFile(root, 'explored');
}

/** Sorts searches by their last turns. Those that have had none come first, in the given order. */
function inTurn(root: string, searches: readonly Suite[]): Suite[] {
  const names = [...openSearchRecord(root).read().keys()];
  return searches.toSorted((a, b) => names.indexOf(a.name) - names.indexOf(b.name));
}

/** Runs the searches in turn until the time is up, starting where the last run stopped. */
export async function explore(
  searches: readonly Suite[],
  run: Run,
  drawSeed: () => number,
): Promise<Result[]> {
  const record = openSearchRecord(run.root);
  const queue = inTurn(run.root, searches);
  const results: Result[] = [];
  for (let search = queue.shift(); search !== undefined; search = queue.shift()) {
    if (run.signal.aborted || search.minutes > run.minutesLeft()) continue;
    const { name } = search;
    const suite = { ...search, command: search.command.replaceAll(SEED, String(drawSeed())) };
    const result = await runSuite(suite, run);
    results.push(result);
    if (result.verdict === 'skipped' || result.verdict === 'stopped') continue;
    // A search that has failed sits out, so that one fault does not fill the list.
    if (result.verdict === 'ok') queue.push(search);
    else if (suite.tests !== undefined || recordFailedSeeds(suite, run) === 0)
      recordFailure(commandLine(suite), run);
    record.put(name, (record.read().get(name) ?? 0) + 1);
  }
  return results;
}

/** Lists the simulator's failures from a suite's log. @returns How many there were. */
export function recordFailedSeeds(suite: Suite, run: Run): number {
  const replays = new Set(readLog(suite, run).match(SIM_REPLAY));
  for (const replay of replays) recordFailure(replay, run);
  return replays.size;
}

function recordFailure(replay: string, { root }: Run): void {
  const id = createHash('sha256').update(replay).digest('hex').slice(0, ID_DIGITS);
  openFailureRecord(root).put(id, { commit: describeCommit(root), replay });
}

/** Returns a line for each failure that has not been closed. */
export function listOpenFailures(root: string): string[] {
  return [...openFailureRecord(root).read()].map(
    ([id, { commit, replay }]) => `Open failure ${id}, on ${commit}: ${replay}`,
  );
}

/** Returns a line for each search, in the order of their next turns. */
export function listSearches(root: string, searches: readonly Suite[]): string[] {
  const runs = openSearchRecord(root).read();
  return inTurn(root, searches).map(
    ({ name }) => `${String(runs.get(name) ?? 0).padStart(5)} runs  ${name}`,
  );
}

/** Removes a failure from the list. @throws {Error} if there is no such failure. */
export function closeFailure(root: string, id: string): void {
  if (!openFailureRecord(root).remove(id))
    throw new Error(`There is no open failure ${id}: see .ci/explore --list`);
}
