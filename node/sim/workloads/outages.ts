/** Faults that last for minutes, under a queue's workload. Not each of them stops it. */
import { between, pick } from '../../../base/system/random.ts';
import { CALM_MS_MAX } from '../calm.ts';
import { STALL_MS, checkRecovered, checkReported } from '../checkers/honesty.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { CRASH_ONLY } from '../simDisk.ts';
import { shuffled } from '../stage.ts';
import type { QueueUser } from './queueUser.ts';

/** A disk takes a while to use the space that it has reserved. */
const OUTAGE_MS = STALL_MS + 30_000;
const SLOW_PACE_MS = 3000;

/** What each does to a machine. */
const OUTAGES = {
  down: (machine, cluster) => cluster.crash(machine),
  isolated: ({ address }, { network }) => network.isolate(address),
  full: ({ disk }) => void (disk.faults = { ...CRASH_ONLY, capacityBytes: disk.usedBytes() }),
  hanging: ({ disk }, { random }) => disk.hangSyncs(pick(random, ['', 'raft'])),
  noDeadLetterTopic: () => undefined,
} satisfies Record<string, (machine: Machine, cluster: SimCluster) => void>;

export type OutageKind = keyof typeof OUTAGES;
export const OUTAGE_KINDS = Object.keys(OUTAGES) as OutageKind[];

/** Strikes two or more machines, asks `doctor`, and lets the workload finish. */
export async function runOutage(queue: QueueUser, kind: OutageKind): Promise<void> {
  const { actors } = queue;
  const { paceMs } = actors;
  const { cluster, random } = actors.world;
  const createLetters =
    kind === 'noDeadLetterTopic' ? await cluster.settled(queue.setUpWithoutLetters()) : null;
  const countMax = cluster.machines.length - (kind === 'down' ? 1 : 0);
  for (const machine of shuffled(random, cluster.machines).slice(0, between(random, 2, countMax))) {
    cluster.trace(machine, `nemesis: lasting outage: ${kind}`);
    OUTAGES[kind](machine, cluster);
  }
  actors.paceMs = SLOW_PACE_MS;
  const working = queue.round(OUTAGE_MS);
  await checkReported(cluster, queue.progressMs, OUTAGE_MS);
  cluster.trace(null, 'nemesis: the lasting outage ends');
  actors.paceMs = paceMs;
  cluster.network.heal();
  for (const machine of cluster.machines) {
    machine.disk.faults = CRASH_ONLY;
    machine.disk.heal();
    if (machine.parts?.storage.problem?.code === 'DISK_FAILED') cluster.kill(machine);
    if (!machine.isRunning) cluster.start(machine);
  }
  await cluster.settled(Promise.all([working, createLetters?.()]), CALM_MS_MAX);
  await checkRecovered(cluster);
}
