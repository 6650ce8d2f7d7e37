/**
 * A run of its own (`--focus shiftingLoad`): nothing fails, while the load on six nodes in three
 * zones is light, periodic, spiking, even, and then hot in changing partitions (ADR 0460, 0500).
 */
import { assertDefined } from '../../../base/assert.ts';
import { between } from '../../../base/system/random.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { Violation } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';
import { machineOf, metadataLeader, shuffled } from '../stage.ts';
import { Actors } from './actors.ts';
import { SteadyWriters } from './steadyWriters.ts';

const ZONE_COUNT = 3;
const PARTITION_COUNT = 18;
const HOT_COUNT = 3;
/** Requests per second and partition, on the slow CPUs of this run. */
const RATES = { light: 0.4, even: 1, job: 2, hot: 5, dominant: 10 };
/** Each gives its leader a tenth of a core of counted load, and keeps it a third busy. */
const JOB_COUNT = 2;
const SPIKE_MS_MAX = 20_000;
const APART_MS_MAX = 120_000;
/** Longer than it takes to notice a load, and than a moved partition rests. */
const WATCHED_MS = 70_000;

/** Runs on a cluster that has not started. @throws {Violation} */
export async function runShiftingLoad(world: BankWorld): Promise<void> {
  const { cluster, random } = world;
  for (const [at, machine] of shuffled(random, cluster.machines).entries())
    machine.location.zone = `zone-${at % ZONE_COUNT}`;
  await cluster.startAll();
  await cluster.run(3000);
  const writers = new SteadyWriters(new Actors(world), PARTITION_COUNT);
  await writers.start();
  writers.simulateEventLoops();
  watchSpread(cluster);
  const chooseHot = (except: readonly number[]): number[] =>
    writers
      .findSharingLeader(shuffled(random, writers.partitions).filter((at) => !except.includes(at)))
      .slice(0, HOT_COUNT);
  const load = (some: readonly number[], rate: number, otherRate = 0): void => {
    writers.getRate = (partition) => (some.includes(partition) ? rate : otherRate);
  };
  load(chooseHot([]), RATES.light);
  await checkCalm(cluster, WATCHED_MS, 'a light load');
  for (let job = 0, busy: number[] = []; job < JOB_COUNT; job += 1) {
    busy = chooseHot(busy);
    load(busy, RATES.job);
    await checkCalm(cluster, WATCHED_MS, 'a periodic job');
  }
  load(chooseHot([]), RATES.hot);
  await checkCalm(cluster, between(random, SPIKE_MS_MAX / 2, SPIKE_MS_MAX), 'a spike');
  load([], 0);
  await checkCalm(cluster, WATCHED_MS, 'a spike');
  load(writers.partitions, RATES.even);
  await checkCalm(cluster, WATCHED_MS, 'an even load');
  let hot: number[] = [];
  for (let shift = 0; shift < 2; shift += 1) {
    hot = chooseHot(hot);
    load(hot, RATES.hot);
    await cluster.run(APART_MS_MAX);
    const sharing = writers.findSharingLeader(hot);
    if (sharing.length > 1)
      throw new Violation('LoadSpread', `the hot partitions ${sharing.join()} share a leader`);
  }
  load(hot.slice(0, 1), RATES.dominant);
  await cluster.run(WATCHED_MS / 2);
  await checkCalm(cluster, WATCHED_MS, 'a single hot partition');
  const [problem] = writers.problems;
  if (problem !== undefined) throw new Violation('HandoverUnnoticed', problem);
}

async function checkCalm(cluster: SimCluster, forMs: number, what: string): Promise<void> {
  const { controller } = assertDefined(metadataLeader(cluster)?.parts, 'Nothing fails');
  const findLast = () => controller.balancer.describe().moves.find((one) => one.reason === 'Load');
  const before = findLast();
  await cluster.run(forMs);
  const move = findLast();
  if (move === undefined || move === before) return;
  throw new Violation('BalancingCalm', `${what} moves partition ${move.partition}: ${move.detail}`);
}

function watchSpread(cluster: SimCluster): void {
  const { metadata } = assertDefined(metadataLeader(cluster)?.parts, 'Nothing fails');
  metadata.onApplied(({ segments }) => {
    for (const id of segments) {
      const segment = metadata.state.segments.get(id);
      if (segment?.state !== 'OPEN') continue;
      const zones = segment.ensemble.map(({ nodeId }) => machineOf(cluster, nodeId)?.location.zone);
      if (new Set(zones).size < ZONE_COUNT)
        cluster.bugs.push(new Violation('SpreadKept', `segment ${id} opens in ${zones.join()}`));
    }
  });
}
