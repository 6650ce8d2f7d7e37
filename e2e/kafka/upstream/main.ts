/** `npm run e2e:upstream`: the tests that Apache Kafka publishes, against Walrus (README.md). */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { messageOf } from '../../../base/errors.ts';
import type { UpstreamSuite } from '../../../scripts/ci/kafkaSuites.ts';
import { lacking } from '../../../scripts/ci/machine.ts';
import { cacheRoot } from '../../../scripts/tools/cache.ts';
import { installOne } from '../install.ts';
import { startKafkaFor, startWalrusFor } from './clusters.ts';
import {
  type Expectations,
  classify,
  findMissing,
  isLeftOut,
  parseExpectations,
} from './expectations.ts';
import { buildHarness } from './harness.ts';
import { type Job, type LatestResult, dueJobs, latestResults, testName } from './results.ts';
import { readJournal, runPlan } from './run.ts';
import { SELECTIONS } from './suites.ts';

const DETAIL_CHARACTERS_MAX = 500;
const USAGE = `npm run e2e:upstream -- SUITE [options]: Kafka's own tests against Walrus

Suites: ${Object.keys(SELECTIONS).join(', ')}

  --only PATTERN   only these tests, as Class.method; in the suite streams, only these classes
  --all            also the tests that are listed as left out
  --results DIR    keeps results and logs there, and resumes the run that it holds
  --attempts N     for a test that fails unexpectedly, default: 2. It is repeated alone
  --control        then runs the tests that failed on Kafka`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    results: { type: 'string' },
    attempts: { type: 'string', default: '2' },
    all: { type: 'boolean', default: false },
    control: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

/**
 * Starts this program again in namespaces of its own, and returns only there. Some tests dial
 * wrong addresses on purpose, and must reach nothing. No process outlives the run.
 */
function enterNamespaces(): void {
  if (process.env['UPSTREAM_ISOLATED'] !== undefined) return;
  const lack = lacking('namespaces');
  if (lack !== null) throw new Error(`these tests need ${lack}`);
  const unshare = ['unshare', '--net', '--pid', '--mount-proc', '--kill-child'];
  const withLoopback = ['sh', '-c', 'ip link set lo up && exec "$@"', '-'];
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, UPSTREAM_ISOLATED: '1' };
  process.execve?.('/usr/bin/env', ['env', ...unshare, ...withLoopback, ...self], env);
}

/** A test that needs another cluster says so. */
function firstJob(id: string): Job {
  const nodes = /\.streams\.|Plaintext(Consumer|Admin)|\.TransactionsTest/.test(id) ? 3 : 1;
  // Their topic names cannot be prefixed: they are in opaque bytes, or as long as can be. The smoke
  // test needs the cluster's limit on future timestamps lifted.
  const alone = /ProtocolMigration|testLongTopicNames|SmokeTestDriver/.test(id);
  return { id, profile: { nodes, autoCreate: true, partitions: 1 }, alone };
}

/** Prints the verdict. @returns whether the suite has passed. */
function report(results: readonly LatestResult[], expected: Expectations): boolean {
  const byKind = Map.groupBy(results, (result) => classify(result, expected));
  for (const { id, attempts } of byKind.get('passed') ?? []) {
    if (attempts > 1) say(`note: ${testName(id)} passed only alone, at attempt ${attempts}`);
    if (expected.exceptions.has(testName(id))) say(`note: ${testName(id)} is listed, but passed`);
  }
  const problems = (byKind.get('unexpected') ?? []).map(
    ({ id, status, lines, detail }) =>
      `${[testName(id), ...lines].join(' ')}: ${status}: ${detail.slice(0, DETAIL_CHARACTERS_MAX)}`,
  );
  if (values.only === '') problems.push(...findMissing(results, expected));
  else if (results.length === 0) problems.push('--only matches no test');
  for (const problem of problems) say(`FAILED ${problem}`);
  say([...byKind].map(([kind, { length }]) => `${kind}: ${length}`).join(', '));
  if (!values.all) say(`left out: ${expected.leftOut.length}`);
  return problems.length === 0;
}

async function runSuite(suite: UpstreamSuite): Promise<boolean> {
  const cache = path.join(cacheRoot(process.env), 'kafka');
  const { java, roots } = await buildHarness(cache, SELECTIONS[suite]);
  const kafka = values.control ? installOne(cache, 'java') : null;
  enterNamespaces();
  const file = path.join(import.meta.dirname, `expected/${suite}.txt`);
  const expected = parseExpectations(fs.readFileSync(file, 'utf8'));
  const home = values.results ?? fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-upstream-'));
  say(`results and logs: ${home}`);
  const directory = path.resolve(home, suite);
  const isSelected = ({ id }: Job): boolean =>
    new RegExp(values.only).test(testName(id)) && (values.all || !isLeftOut(id, expected));
  const isRetried = (result: LatestResult): boolean =>
    result.attempts < Number(values.attempts) && classify(result, expected) === 'unexpected';
  await runPlan({
    directory,
    java,
    startCluster: startWalrusFor,
    due: (journal) => dueJobs(roots.map(firstJob), journal, isRetried).filter(isSelected),
  });
  const results = latestResults(readJournal(directory)).filter(isSelected);
  if (kafka !== null) {
    say('\nOn Kafka:');
    const failed = results.filter(({ status }) => status === 'failed');
    await runPlan({
      directory: `${directory}-control`,
      java,
      startCluster: (profile, data) => startKafkaFor(profile, data, kafka),
      due: (journal) => dueJobs(failed, journal, () => false).filter(isSelected),
    });
  }
  const hasPassed = report(results, expected);
  if (hasPassed && values.results === undefined) fs.rmSync(home, { recursive: true });
  return hasPassed;
}

// The first process of a namespace ignores signals that it has no handler for.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
try {
  const suite = positionals.join(' ');
  if (values.help) say(USAGE);
  else if (!Object.hasOwn(SELECTIONS, suite)) throw new Error(`name one suite\n\n${USAGE}`);
  else process.exitCode = (await runSuite(suite as UpstreamSuite)) ? 0 : 1;
} catch (error) {
  process.stderr.write(`upstream: ${messageOf(error)}\n`);
  process.exit(1);
}
