/**
 * `npm run e2e:kafka`: real Kafka clients against real nodes (docs/internals/testing.md). It
 * fetches Kafka and the clients itself, and fails if one is unavailable.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { ServerProcess } from '../launcher/serverProcess.ts';
import { runSerializers } from '../schemas/serializers.ts';
import { CORPORA, runDescriptors } from '../schemas/descriptors.ts';
import { applicationsOf } from './acceptance/applications.ts';
import { runAcceptance } from './acceptance/run.ts';
import { runAccess } from './access/run.ts';
import { ClientProcess } from './clientProcess.ts';
import { SENDERS, runCloses } from './closes.ts';
import { ACL_MATRIX } from './differential/aclMatrix.ts';
import { BROKER_DOWN } from './differential/brokerDown.ts';
import { CLIENT_SCENARIOS } from './differential/clientScenarios.ts';
import { COMPACTION_SCENARIOS } from './differential/compactionScenarios.ts';
import { CONSUMER_SCENARIOS } from './differential/consumerScenarios.ts';
import { GUARD_SCENARIOS } from './differential/guardScenarios.ts';
import { randomSequence } from './differential/randomSequence.ts';
import { runDifferential } from './differential/run.ts';
import { SHARE_SCENARIOS } from './differential/shareScenarios.ts';
import { TIMING_SCENARIOS } from './differential/timingScenarios.ts';
import { TRANSACTION_SCENARIOS } from './differential/transactionScenarios.ts';
import { USER_SCENARIOS } from './differential/userScenarios.ts';
import { VERSION_SCENARIOS } from './differential/versionScenarios.ts';
import { wireScenarios } from './differential/wireScenarios.ts';
import { runFailover } from './failover.ts';
import { TRIALS, runFrameworks } from './frameworks/run.ts';
import { clientsOf } from './groupClients.ts';
import { installAll } from './install.ts';
import { runMirror } from './mirror/run.ts';
import { runOauth } from './oauth.ts';
import type { Outcome, Run } from './outcome.ts';
import { runQueues, workerKindsOf } from './queues.ts';
import { LIBRARIES, runScale } from './scale/run.ts';
import { READERS, runShapes } from './shapes.ts';
import { runStockTools } from './stockTools.ts';
import { CLIENT_VERSIONS } from './versions/clients.ts';
import { RUNNABLE_SIDES } from './versions/results.ts';
import { runVersions } from './versions/run.ts';
import type { KafkaSuite } from '../../scripts/ci/kafkaSuites.ts';

const SHORT = {
  sequences: 12,
  accessSeeds: 8,
  producers: 1200,
  groups: 200,
  rollovers: 100,
  rollingRestarts: 1,
  jobs: 20_000,
  takesTurns: true,
};
const FULL = {
  sequences: 200,
  accessSeeds: 40,
  producers: 5000,
  groups: 10_100,
  rollovers: 300,
  rollingRestarts: 3,
  jobs: 100_000,
  takesTurns: false,
};
const PROBLEMS_SHOWN_MAX = 40;
const USAGE = `npm run e2e:kafka -- [SUITE...] [options]: real Kafka clients against real nodes

Suites, by default all:
  differential        compares the results of the same scenarios on Kafka and on Walrus
  access              the same for random ACLs, quotas, certificates and mapping rules
  acceptance          default clients through rollovers and a rolling restart
  tools               Kafka's cluster tools work, or print why they do not apply; OAUTHBEARER
  failover            clients in groups while nodes are killed
  closes              eight producers are sent away at each step of connecting and logging in
  queues              jobs, of which 1 % fail, while workers and nodes are killed
  scale               default clients, transactions and queues from three nodes to six and back
  versions            old and new versions of eight clients through restarts, a kill and moves
  shapes              ten clients read compacted logs, a large aborted transaction and holes
  mirror              a migration from Kafka while a worker, a node and the broker are killed
  frameworks          Streams, Connect, Debezium, Flink and MirrorMaker while nodes are killed
  serializers         five clients of the schema registry read each other's records during kills
  descriptors         the schema registry compiles thousands of .proto files like protoc

  --short             the short form, as in CI
  --only NAME[,NAME]  only these clients (kcat, java, confluent, kafkajs, walrus) or scenarios (seed, wire,
                      timing, acl, down, guard, version, compaction, transactions, consumer, share, oauth) or frameworks (streams, first, quick,
                      debezium, flink, mirror, franz, user-secret, schema-registry)
  --seed N            the seed of the first random sequence, default: 1
  --count N           random sequences, default: ${FULL.sequences}, or ${SHORT.sequences} with --short
  --side NAME         what \`versions\` runs against: ${RUNNABLE_SIDES.join(', ')}; default: walrus
  --cache DIR         where the clients are fetched to, default: ~/.cache/walrus/kafka
  --keep              keeps data, logs and transcripts also after a success
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    only: { type: 'string' },
    seed: { type: 'string', default: '1' },
    count: { type: 'string' },
    side: { type: 'string', default: 'walrus' },
    cache: { type: 'string', default: path.join(cacheRoot(process.env), 'kafka') },
    keep: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

const extent = values.short ? SHORT : FULL;

type Suite = (run: Run) => Promise<void>;

const SUITES: Readonly<Record<string, Suite>> = {
  differential: (run) => {
    const seed = integer('--seed', values.seed);
    const length = integer('--count', values.count ?? extent.sequences);
    const sequences = Array.from({ length }, (_, index) => randomSequence(seed + index));
    const scenarios = [
      ...USER_SCENARIOS,
      ...CLIENT_SCENARIOS,
      ...wireScenarios(extent),
      ...COMPACTION_SCENARIOS,
      ...GUARD_SCENARIOS,
      ...VERSION_SCENARIOS,
      ...TRANSACTION_SCENARIOS,
      ...CONSUMER_SCENARIOS,
      ...SHARE_SCENARIOS,
      ...TIMING_SCENARIOS,
      ...sequences,
      ACL_MATRIX,
      BROKER_DOWN,
    ];
    return withSelected(scenarios, (all) => runDifferential(run, all));
  },
  access: (run) => {
    const seed = integer('--seed', values.seed);
    const length = integer('--count', values.count ?? extent.accessSeeds);
    const seeds = Array.from({ length }, (_, index) => seed + index);
    return withSelected([{ name: 'access' }], () => runAccess(run, seeds));
  },
  acceptance: (run) =>
    withSelected(applicationsOf(run.installed), (all) => runAcceptance(run, all, extent)),
  tools: async (run) => {
    await withSelected([{ name: 'oauth' }], () => runOauth(run));
    await withSelected([{ name: 'tools' }], () => runStockTools(run));
  },
  failover: (run) => withSelected(clientsOf(run.installed), (all) => runFailover(run, all)),
  closes: (run) => withSelected(SENDERS, (all) => runCloses(run, all)),
  queues: (run) =>
    withSelected(workerKindsOf(run.installed), (all) => runQueues(run, all, extent.jobs)),
  scale: (run) => withSelected(LIBRARIES, (all) => runScale(run, all)),
  versions: (run) => {
    const side = RUNNABLE_SIDES.find((each) => each === values.side);
    if (side === undefined) throw new Error(`--side must be one of ${RUNNABLE_SIDES.join(', ')}`);
    return withSelected(CLIENT_VERSIONS, (all) => runVersions(run, all, side));
  },
  shapes: (run) => withSelected(READERS, (all) => runShapes(run, all)),
  mirror: (run) => withSelected([{ name: 'mirror' }], () => runMirror(run)),
  frameworks: (run) => withSelected(TRIALS, (all) => runFrameworks(run, all)),
  serializers: (run) => withSelected([{ name: 'serializers' }], () => runSerializers(run)),
  descriptors: (run) => withSelected(CORPORA, (all) => runDescriptors(run, all, values.short)),
} satisfies Record<KafkaSuite, Suite>;

const cleanups: (() => Promise<void> | void)[] = [];

async function cleanUp(): Promise<void> {
  await ClientProcess.killAll();
  try {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  } finally {
    await ServerProcess.killAll();
  }
}

function integer(flag: string, value: string | number): number {
  if (!/^\d+$/.test(String(value))) throw new Error(`${flag} needs an integer, not "${value}"`);
  return Number(value);
}

/** Applies `--only`, which matches a name or its part before a hyphen. */
async function withSelected<Item extends { readonly name: string }>(
  items: readonly Item[],
  use: (selected: Item[]) => Promise<void>,
): Promise<void> {
  const selected = items.filter(
    ({ name }) => values.only?.split(',').some((only) => `${name}-`.startsWith(`${only}-`)) ?? true,
  );
  if (selected.length > 0) await use(selected);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function sayOutcome(suite: string, { name, note, problems }: Outcome): void {
  const verdict = problems.length === 0 ? 'ok    ' : 'FAILED';
  say(`${verdict} ${suite} ${name}${note === undefined ? '' : `: ${note}`}`);
  for (const each of problems.slice(0, PROBLEMS_SHOWN_MAX)) say(each.replace(/^/gm, '       '));
}

async function runSuite(suite: string, installed: Run['installed']): Promise<Outcome[]> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), `walrus-${suite}-`));
  const outcomes: Outcome[] = [];
  const report = (outcome: Outcome): void => {
    outcomes.push(outcome);
    sayOutcome(suite, outcome);
  };
  try {
    await SUITES[suite]?.({
      directory,
      installed,
      cache: values.cache,
      report,
      onEnd: (each) => cleanups.push(each),
    });
  } catch (error) {
    report({ name: 'run', problems: [messageOf(error)] });
  }
  await cleanUp();
  // CI shows only the end of a log.
  const failures = outcomes.filter(hasFailed);
  if (failures.length > 0) say('\nFailures:');
  for (const each of failures) sayOutcome(suite, each);
  if (values.keep || failures.length > 0) say(`data and logs are kept in ${directory}`);
  else fs.rmSync(directory, { recursive: true });
  return outcomes;
}

function hasFailed({ problems }: Outcome): boolean {
  return problems.length > 0;
}

async function main(suites: readonly string[]): Promise<boolean> {
  const unknown = suites.find((suite) => !Object.hasOwn(SUITES, suite));
  if (unknown !== undefined) throw new Error(`there is no suite "${unknown}"\n\n${USAGE}`);
  const installed = installAll(values.cache);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => void cleanUp().then(() => process.exit(1)));
  }
  const outcomes: Outcome[] = [];
  for (const suite of suites) outcomes.push(...(await runSuite(suite, installed)));
  if (outcomes.length === 0) throw new Error('--only matches no client and no scenario');
  return !outcomes.some(hasFailed);
}

if (values.help) {
  process.stdout.write(USAGE);
} else {
  try {
    const hasPassed = await main(positionals.length > 0 ? positionals : Object.keys(SUITES));
    process.exitCode = hasPassed ? 0 : 1;
  } catch (error) {
    process.stderr.write(`kafka: ${messageOf(error)}\n`);
    process.exitCode = 1;
  }
}
