/** The lasting faults of one host, and how `doctor` must describe them. */
import { pause } from '../../../scripts/tools/wait.ts';
import { PORTS } from './hosts.ts';
import type { Host } from './hosts.ts';

export interface Target {
  readonly victim: Host;
  /** The first is a follower in the metadata. */
  readonly others: readonly Host[];
}

export interface FaultKind {
  /** Begins the fault. @returns what ends it. */
  readonly inject: (target: Target) => (() => void)[];
  /** How long it lasts and pauses, if it comes and goes. */
  readonly rhythmMs?: readonly [bad: number, good: number];
  /** A pattern for a finding, with # for the victim; null if the fault is too mild for one. */
  readonly finding: string | null;
  /** Clients cannot reach the victim either. */
  readonly isSilent?: true;
}

export interface Fault extends FaultKind {
  /** As on the command line. */
  readonly name: string;
  readonly hitsLeader: boolean;
}

const LINK = 'The link between nodes (# and \\d|\\d and #) stalls';
const NETWORK = `Node # is degraded: its connections? to|${LINK}`;
const CUT_OFF = `Node # is down.*check the network between the nodes|${NETWORK}`;

/** Drops at the receivers, since a sender would learn of the loss at once. */
function cut({ victim, others }: Target, match = ''): (() => void)[] {
  return [
    victim.drop(`ip saddr { ${others.map(({ ip }) => ip).join()} } ${match}`),
    ...others.map((other) => other.drop(`ip saddr ${victim.ip} ${match}`)),
  ];
}

function lose(percent: number): FaultKind['inject'] {
  return (target) => cut(target, `numgen random mod 100 < ${percent}`);
}

const FAULT_KINDS: Readonly<Record<string, FaultKind>> = {
  link: {
    inject: ({ victim, others }) => cut({ victim, others: others.slice(0, 1) }),
    finding: LINK,
  },
  isolated: { inject: cut, finding: CUT_OFF },
  inbound: { inject: ({ victim }) => [victim.drop(`tcp dport ${PORTS.peer}`)], finding: CUT_OFF },
  mtu: { inject: (target) => cut(target, 'ip length > 1400'), finding: NETWORK },
  'loss-5': { inject: lose(5), finding: null },
  'loss-20': { inject: lose(20), finding: CUT_OFF },
  flapping: { inject: cut, rhythmMs: [3000, 4000], finding: CUT_OFF },
  throttled: {
    inject: ({ victim }) => [victim.freeze()],
    rhythmMs: [490, 10],
    finding: 'Node # is degraded: .*its process (often does not run|does not respond)',
  },
  'sync-spikes': {
    inject: ({ victim }) => [victim.delaySyncs()],
    rhythmMs: [1500, 3000],
    finding: 'Node # is degraded: its disk syncs stall',
  },
  power: {
    inject: ({ victim }) => [victim.drop('iif eth0'), victim.drop('oif eth0', 'output')],
    finding: 'Node # is down.*unreachable from here',
    isSilent: true,
  },
};

export const FAULT_NAMES: readonly string[] = Object.keys(FAULT_KINDS);

/** Reads `KIND`, `KIND:follower` or `KIND:leader`; undefined if it is none of them. */
export function faultOf(name: string): Fault | undefined {
  const kind = name.replace(/:(leader|follower)$/, '');
  const fault = FAULT_NAMES.includes(kind) ? FAULT_KINDS[kind] : undefined;
  return fault && { ...fault, name, hitsLeader: name.endsWith(':leader') };
}

/** Holds a fault, and heals it. */
export async function holdFault(target: Target, fault: FaultKind, forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  const leftMs = (): number => Math.max(0, Math.floor(endMs - performance.now()));
  const [badMs, goodMs] = fault.rhythmMs ?? [forMs, forMs];
  while (leftMs() > 0) {
    const undos = fault.inject(target);
    await pause(Math.min(badMs, leftMs()));
    for (const undo of undos) undo();
    await pause(Math.min(goodMs, leftMs()));
  }
}
