/** A cluster that gets too little CPU slows down, and keeps its leaders. */
import { expect, test } from '@jest/globals';
import { GRACE_MS_MAX } from '../../peers/starvation.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { metadataOf, termOf } from '../../sim/stage.ts';
import { Scenario } from '../testing/scenario.ts';

/** The longest election timeout, and a round trip. */
const ELECTION_MS_MAX = 1100;

async function pause({ cluster }: Scenario, machines: readonly Machine[], forMs: number) {
  for (const { process } of machines) process!.pause();
  await cluster.run(forMs);
  for (const { process } of machines) process!.resume();
  await cluster.run(25);
}

/** As a CPU quota does. */
async function throttle(scenario: Scenario, machines: readonly Machine[]): Promise<void> {
  for (let i = 0; i < 30; i += 1) await pause(scenario, machines, i % 3 === 0 ? 275 : 75);
}

function leadersOf({ cluster }: Scenario): unknown {
  return [cluster.machines.map(termOf), metadataOf(cluster)?.nextSegmentId];
}

/** Leaves out the time between the first and the last election, since split votes are chance. */
async function failoverMs(scenario: Scenario, how: string): Promise<number> {
  const { cluster } = scenario;
  const startMs = cluster.scheduler.nowMs;
  const before = metadataOf(cluster)!.nextSegmentId;
  if (how === 'is killed') cluster.kill(scenario.leader());
  else scenario.leader().process!.pause();
  const readTerm = (): number => Math.max(...scenario.running().map(termOf));
  const firstTerm = readTerm() + 1;
  const electionsMs: number[] = [];
  await cluster.runUntil(() => {
    if (readTerm() >= firstTerm + electionsMs.length) electionsMs.push(cluster.scheduler.nowMs);
    return (metadataOf(cluster)?.nextSegmentId ?? 0) > before;
  }, 60_000);
  expect(electionsMs.length).toBeLessThanOrEqual(3);
  const splitMs = (electionsMs.at(-1) ?? 0) - (electionsMs[0] ?? 0);
  expect(splitMs).toBeLessThanOrEqual(Math.max(0, electionsMs.length - 1) * ELECTION_MS_MAX);
  return cluster.scheduler.nowMs - startMs - splitMs;
}

test.each([
  ['the leader of a segment', (scenario: Scenario) => [scenario.leader()]],
  ['the metadata leader', (scenario: Scenario) => [scenario.metadataLeader()]],
  [
    'all other voters',
    (scenario: Scenario) => scenario.running().filter((one) => one !== scenario.metadataLeader()),
  ],
])('no leader changes if a CPU quota stalls %s for seconds', async (_, choose) => {
  const scenario = await Scenario.start({});
  await scenario.write(1);
  const before = leadersOf(scenario);
  const starved = choose(scenario);
  await throttle(scenario, starved);
  await pause(scenario, starved, 2500);
  await scenario.cluster.run(2000);
  expect(await scenario.write(1)).toEqual([1]);
  expect(leadersOf(scenario)).toEqual(before);
});

test.each([
  ['is killed', 0, 2000],
  ['goes silent', 0, 2000 + GRACE_MS_MAX],
  ['goes silent', 15_000, 2000],
])(
  'a leader that %s %d ms after it was starved is replaced within %d ms',
  async (how, afterMs, withinMs) => {
    const scenario = await Scenario.start({});
    await scenario.write(1);
    await throttle(scenario, [scenario.leader()]);
    await scenario.cluster.run(afterMs);
    expect(await failoverMs(scenario, how)).toBeLessThan(withinMs);
  },
);
