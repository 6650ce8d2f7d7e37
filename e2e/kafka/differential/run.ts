/** Runs scenarios against Kafka and Walrus, and reports where their results differ. */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../../base/assert.ts';
import { messageOf } from '../../../base/errors.ts';
import type { Outcome, Run } from '../outcome.ts';
import { startKafka, startWalrus } from '../servers.ts';
import type { Variant } from '../servers.ts';
import { Wire } from '../wire.ts';
import { compare, excuses } from './compare.ts';
import type { Mismatch, Observation } from './compare.ts';
import { DELIBERATE } from './deliberate.ts';
import type { Scenario, Setup, Target, Versions } from './scenario.ts';

/** Every second or third batch of a random sequence causes a rollover. */
const SEGMENT_RECORDS = 5;
const CONCURRENT_SCENARIOS = 4;

interface Side extends Omit<Target, 'logFile' | 'observe'> {
  readonly name: string;
  readonly directory: string;
}

const SETUPS: Readonly<Record<Setup, { readonly kafka: Variant; readonly walrus: Variant }>> = {
  usual: { kafka: {}, walrus: { settings: ['--max-timestamp-ahead', '1h'] } },
  secured: {
    kafka: {
      settings: [
        'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users=User:ANONYMOUS',
      ],
    },
    walrus: { count: 1, settings: ['--access-control', 'on', '--super-users', 'anonymous'] },
  },
  three: { kafka: { count: 3 }, walrus: { count: 3 } },
};

export async function runDifferential(run: Run, scenarios: readonly Scenario[]): Promise<void> {
  for (const [setup, own] of Map.groupBy(scenarios, (each) => each.setup ?? 'usual')) {
    await runIn(setup, run, own);
  }
}

async function runIn(setup: Setup, run: Run, scenarios: readonly Scenario[]): Promise<void> {
  const { installed } = run;
  const directory = path.join(run.directory, setup);
  const variant = SETUPS[setup].walrus;
  // Raw fetches go to every node in turn, and must not depend on when the balancer has run.
  const settings = [...(variant.settings ?? []), '--redirect-kafka-clients=false'];
  const cluster = await startWalrus(directory, SEGMENT_RECORDS, { ...variant, settings });
  run.onEnd(() => cluster.end());
  const brokers = await startKafka(directory, installed.java, SETUPS[setup].kafka);
  const [node = ''] = cluster.addresses;
  const { address, saslAddress } = assertDefined(brokers[0], 'There is a broker');
  const shared = { versions: await commonVersions(address, node), installed, directory };
  const kafka: Side = {
    ...shared,
    name: 'Kafka',
    saslAddress,
    addresses: brokers.map((broker) => broker.address),
    kill: async (nodeId) => {
      await brokers[nodeId - 1]?.process.stop('SIGKILL');
    },
  };
  const walrus: Side = {
    ...shared,
    name: 'Walrus',
    saslAddress: node,
    addresses: cluster.addresses,
    kill: async (nodeId) => {
      await cluster.nodes[nodeId - 1]?.kill();
    },
  };
  const queue = scenarios.values();
  const work = async (): Promise<void> => {
    for (const scenario of queue) run.report(await runOnBoth(scenario, kafka, walrus));
  };
  await Promise.all(Array.from({ length: CONCURRENT_SCENARIOS }, work));
  run.report({ name: `nodes (${setup})`, problems: cluster.failures });
  await Promise.all([cluster.end(), ...brokers.map(({ process }) => process.stop('SIGKILL'))]);
}

async function commonVersions(kafka: string, walrus: string): Promise<Versions> {
  const wire = new Wire();
  const theirs = await wire.send(kafka, 'ApiVersions', 0, {});
  const ours = await wire.send(walrus, 'ApiVersions', 0, {});
  wire.close();
  const versions = new Map<number, [number, number]>();
  for (const { apiKey, minVersion, maxVersion } of ours.apiKeys) {
    const other = theirs.apiKeys.find((each) => each.apiKey === apiKey);
    if (other === undefined) continue;
    const lowest = Math.max(minVersion, other.minVersion);
    versions.set(apiKey, [lowest, Math.min(maxVersion, other.maxVersion)]);
  }
  return versions;
}

async function runOnBoth(scenario: Scenario, kafka: Side, walrus: Side): Promise<Outcome> {
  const problems: string[] = [];
  const runOn = async (side: Side): Promise<Observation[]> => {
    const seen: Observation[] = [];
    const file = path.join(side.directory, 'logs', `${scenario.name}.${side.name}`);
    try {
      await scenario.run({ ...side, logFile: `${file}.log`, observe: (each) => seen.push(each) });
      if (seen.length === 0) throw new Error('the scenario observed nothing');
    } catch (error) {
      problems.push(`on ${side.name}: ${messageOf(error)}`);
    }
    const lines = seen.map(({ action, result }) => `${action} -> ${JSON.stringify(result)}\n`);
    fs.writeFileSync(`${file}.txt`, lines.join(''));
    return seen;
  };
  const [expected, actual] = await Promise.all([runOn(kafka), runOn(walrus)]);
  const mismatches = compare(expected, actual);
  const faults = mismatches.filter((each) => !DELIBERATE.some((entry) => excuses(entry, each)));
  return {
    name: scenario.name,
    note: `${expected.length} results, ${mismatches.length - faults.length} differ deliberately`,
    problems: [...problems, ...faults.map(describe)],
  };
}

function describe({ step, action, kafka, walrus }: Mismatch): string {
  return `step ${step}: ${action}\n  Kafka:  ${kafka}\n  Walrus: ${walrus}`;
}
