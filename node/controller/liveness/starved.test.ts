/** A cluster that gets too little CPU slows down, and keeps its leaders. */
import { expect, test } from '@jest/globals';
import { SeededRandom } from '../../../base/system/random.ts';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';
import { GRACE_MS_MAX } from '../../peers/starvation.ts';
import { type Machine, SIM_TIMING } from '../../sim/simCluster.ts';
import { metadataOf, termOf } from '../../sim/stage.ts';
import { throttleAll } from '../../sim/starvation.ts';
import { reachLevel } from '../../sim/versionScenarios.ts';
import { Scenario } from '../testing/scenario.ts';
import { FIRST_WINDOW_MS, WINDOW_MS } from './leaseExtensions.ts';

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

/** A cluster in which every node has been starved for a while. */
async function startStarved(): Promise<{ scenario: Scenario; stop: () => void }> {
  const scenario = await Scenario.startSpread(9);
  const { cluster } = scenario;
  await reachLevel(cluster);
  await scenario.write(1);
  const later = (delayMs: number, callback: () => void): void =>
    void cluster.scheduler.schedule(delayMs, callback);
  const stop = throttleAll({ cluster, random: new SeededRandom(1), later });
  await cluster.run(10_000);
  return { scenario, stop };
}

test('nodes whose heartbeats take longer than a lease still have one', async () => {
  const { scenario } = await startStarved();
  for (let sample = 0; sample < 100; sample += 1) {
    await scenario.cluster.run(200);
    expect(scenario.running().map(({ parts }) => parts!.session.isFresh)).toEqual([
      true,
      true,
      true,
    ]);
  }
});

test('a starved cluster recovers the segments of a dead node, although a fence takes seconds', async () => {
  const { scenario } = await startStarved();
  const { cluster } = scenario;
  const [victim] = scenario.running().filter((one) => one !== scenario.metadataLeader());
  const led = [...metadataOf(cluster)!.segments.values()].filter(
    ({ leader }) => leader.nodeId === victim!.nodeId,
  );
  expect(led).not.toEqual([]);
  const late = { slowKind: MESSAGE_KIND.RPC_RESPONSE, slowProbability: 1, slowMs: 3000 };
  const slowTo = scenario.metadataLeader().address;
  cluster.network.faults = { ...cluster.network.faults, ...late, slowTo };
  cluster.kill(victim!);
  const recovered = () => led.map(({ segmentId }) => metadataOf(cluster)?.segments.get(segmentId));
  await cluster.runUntil(() => recovered().every((each) => each?.state === 'SEALED'), 30_000);
  expect(recovered().map((each) => each?.epoch)).toEqual(led.map(() => 1));
});

test.each(['another node', 'the metadata leader'])(
  'no successor opens while %s is cut off with an extended lease',
  async (who) => {
    const { scenario, stop } = await startStarved();
    const { cluster } = scenario;
    stop();
    await cluster.run(1000);
    const isChosen = (machine: Machine): boolean =>
      (machine === scenario.metadataLeader()) === (who === 'the metadata leader');
    const node = scenario.running().find(isChosen)!;
    const before = metadataOf(cluster)!.nextSegmentId;
    cluster.network.isolate(node.address);
    // Without the grace, only the extension keeps it from counting as dead.
    const others = scenario.running().filter((machine) => machine !== node);
    for (const { parts } of others)
      Object.defineProperty(parts!.starvation, 'graceMs', { value: 0 });
    const endGrace = (): void => {
      for (const { parts } of others) parts!.controller.sessions.endGrace(node.nodeId);
    };
    await cluster.run(SIM_TIMING.sessionTimeoutMs);
    expect(node.parts!.session.isFresh).toBe(true);
    await cluster.runUntil(() => {
      endGrace();
      return others.some(({ parts }) => parts!.metadata.state.nextSegmentId > before);
    }, 15_000);
    expect(node.parts!.session.isFresh).toBe(false);
  },
);

test('once the CPU is back, leases and failovers are as short as before', async () => {
  const { scenario, stop } = await startStarved();
  expect(metadataOf(scenario.cluster)!.leaseExtensionMs).toBeGreaterThan(0);
  stop();
  await scenario.cluster.run(FIRST_WINDOW_MS + WINDOW_MS);
  expect(metadataOf(scenario.cluster)!.leaseExtensionMs).toBe(0);
  expect(await failoverMs(scenario, 'goes silent')).toBeLessThan(2000);
});
