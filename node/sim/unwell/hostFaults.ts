/** Lasting faults of hosts whose processes keep running. */
import { between } from '../../../base/system/random.ts';
import { REPORT_HEALTH } from '../../../protocol/peer/health.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { cutBoth } from '../stage.ts';
import { degradedIn } from './verdicts.ts';

export interface FaultTarget {
  readonly cluster: SimCluster;
  readonly victim: Machine;
  /** In random order. */
  readonly others: readonly Machine[];
}

export interface HostFault {
  /** Begins the fault. @returns what ends it. */
  readonly inject: (target: FaultTarget) => () => void;
  /** How long it lasts and pauses, if it comes and goes. */
  readonly rhythmMs?: readonly [bad: number, good: number];
  /** Who may be degraded for it, if not the victim. */
  readonly blames?: 'EitherEnd' | 'Nobody' | 'Anyone';
  /** Degrading cannot end it, so applications may be slow. At most one node may be tried. */
  readonly isIncurable?: true;
  readonly targetsLeader?: true;
}

function ofNetwork(impair: (target: FaultTarget) => void): HostFault['inject'] {
  return (target) => {
    impair(target);
    return () => target.cluster.network.heal();
  };
}

function slowSyncs(machines: readonly Machine[], ms: number): () => void {
  const before = new Map(machines.map(({ disk }) => [disk, disk.faults]));
  for (const [disk, faults] of before) disk.faults = { ...faults, syncMs: { min: ms, max: ms } };
  return () => before.forEach((faults, disk) => (disk.faults = faults));
}

/** Pauses each node about once a second, for the time that `pauseMs` returns. */
function starve(cluster: SimCluster, pauseMs: (machine: Machine) => number): () => void {
  let isOver = false;
  const pause = (machine: Machine): void => {
    if (isOver) return;
    machine.process?.pause();
    cluster.scheduler.schedule(pauseMs(machine), () => machine.process?.resume());
    cluster.scheduler.schedule(between(cluster.random, 800, 1200), () => pause(machine));
  };
  cluster.machines.forEach(pause);
  return () => (isOver = true);
}

/** The work is too much for any node, and moves on to the next when one is degraded. */
function overload({ cluster, victim, others }: FaultTarget): () => void {
  let queue = [victim, ...others];
  return starve(cluster, (machine) => {
    if (machine === queue[0] && degradedIn(cluster).includes(machine))
      queue = [...queue.slice(1), machine];
    return machine === queue[0] ? 400 : 0;
  });
}

/** Only the victim knows of its slow disk, so it is the only one to know of its degradation. */
function unreportedDisk({ cluster, victim }: FaultTarget): () => void {
  cluster.network.lostApiKeys.set(victim.address, REPORT_HEALTH.apiKey);
  const restoreDisk = slowSyncs([victim], 700);
  return () => {
    restoreDisk();
    cluster.network.lostApiKeys.clear();
  };
}

const isolate = ofNetwork(({ cluster, victim }) => cluster.network.isolate(victim.address));

export const HOST_FAULTS: Readonly<Record<string, HostFault>> = {
  isolated: { inject: isolate },
  flapping: { inject: isolate, rhythmMs: [3000, 4000] },
  inbound: {
    inject: ofNetwork(({ cluster, victim, others }) => {
      for (const { address } of others) cluster.network.cut(address, victim.address);
    }),
  },
  outbound: {
    inject: ofNetwork(({ cluster, victim, others }) => {
      for (const { address } of others) cluster.network.cut(victim.address, address);
    }),
  },
  mtu: { inject: ofNetwork(({ cluster, victim }) => cluster.network.jam(victim.address)) },
  link: {
    inject: ofNetwork(({ cluster, victim, others: [other = victim] }) =>
      cutBoth(cluster, victim, other),
    ),
    blames: 'EitherEnd',
  },
  throttled: {
    inject: ({ victim: { process } }) => {
      process?.pause();
      return () => process?.resume();
    },
    rhythmMs: [490, 10],
  },
  syncSpikes: { inject: ({ victim }) => slowSyncs([victim], 1500), rhythmMs: [1500, 3000] },
  allSlow: {
    inject: ({ cluster }) => slowSyncs(cluster.machines, 450),
    blames: 'Nobody',
    isIncurable: true,
  },
  crowdedHost: {
    inject: ({ cluster, victim }) => starve(cluster, (machine) => (machine === victim ? 400 : 190)),
    blames: 'Nobody',
    isIncurable: true,
  },
  overload: { inject: overload, blames: 'Anyone', isIncurable: true },
  lateLeader: {
    inject: ({ cluster: { network }, victim }) => {
      network.distancesMs.set(victim.address, 150);
      return () => network.distancesMs.clear();
    },
    targetsLeader: true,
  },
  unreportedDisk: { inject: unreportedDisk, targetsLeader: true, isIncurable: true },
};
