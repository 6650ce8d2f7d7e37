/** Runs scenarios against Kafka and Walrus, and reports where their results differ. */
import fs from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../base/errors.ts';
import type { Outcome, Run } from '../outcome.ts';
import { startKafka, startWalrus } from '../servers.ts';
import { Wire } from '../wire.ts';
import { compare, excuses } from './compare.ts';
import type { Mismatch, Observation } from './compare.ts';
import { DELIBERATE } from './deliberate.ts';
import type { Scenario, Target, Versions } from './scenario.ts';

/** Every second or third batch of a random sequence causes a rollover. */
const SEGMENT_RECORDS = 5;
const CONCURRENT_SCENARIOS = 4;

interface Side extends Omit<Target, 'logFile' | 'observe'> {
  readonly name: string;
  readonly directory: string;
}

export async function runDifferential(run: Run, scenarios: readonly Scenario[]): Promise<void> {
  const { directory, installed } = run;
  const cluster = await startWalrus(directory, SEGMENT_RECORDS);
  run.onEnd(() => cluster.end());
  const [node = ''] = cluster.addresses;
  const { address, saslAddress } = await startKafka(directory, installed.java);
  const versions = await commonVersions(address, node);
  const kafka = {
    name: 'Kafka',
    addresses: [address],
    saslAddress,
    versions,
    installed,
    directory,
  };
  const walrus = { ...kafka, name: 'Walrus', addresses: cluster.addresses, saslAddress: node };
  const queue = scenarios.values();
  const work = async (): Promise<void> => {
    for (const scenario of queue) run.report(await runOnBoth(scenario, kafka, walrus));
  };
  await Promise.all(Array.from({ length: CONCURRENT_SCENARIOS }, work));
  run.report({ name: 'nodes', problems: cluster.failures });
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
