/** What scenarios work with: the cluster and its state, and the machines that take part. */
import { between, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { nodeOfServer } from '../raft/types.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import type { SimDisk } from './simDisk.ts';

const STATE_POLL_MS = 3;

/** The machines to which the text clients send their commands. */
export type TextRoute = Readonly<Record<'put' | 'get', Machine>>;

/** What a scenario can use. */
export interface Stage {
  readonly cluster: SimCluster;
  readonly random: Random;
  /** The run has no faults other than those of its scenarios. */
  readonly isUndisturbed: boolean;
  /** Runs after some time, unless the scenario has ended by then. */
  later(delayMs: number, callback: () => void): void;
  /** Runs at the next acknowledgement, or after some time. */
  atAcknowledgement(withinMs: number, callback: () => void): void;
  /** The text clients use these machines from their next command until the scenario ends. */
  routeTextClients(route: TextRoute): void;
  /**
   * Empties a disk and replaces it after some time. Returns false if the run has already lost one.
   */
  tryLoseDisk(machine: Machine, replacedAfterMs: number): boolean;
  /**
   * Removes something from a disk on which its promises depend, starts the node on it again and
   * again, and replaces the disk after some time. Returns false if the run has already lost a disk.
   */
  tryRuinDisk(machine: Machine, replacedAfterMs: number, ruin: (disk: SimDisk) => void): boolean;
  /**
   * Uses the one disk that a run may lose for damage on this one. Returns false if it has already
   * lost one.
   */
  tryRot(machine: Machine): boolean;
  /** The same for damage that its node may refuse the disk for, which is then replaced. */
  tryDamageFile(machine: Machine): boolean;
}

/** The machine of a node. */
export function machineOf(cluster: SimCluster, nodeId: number): Machine | undefined {
  return cluster.machines[nodeId - 1];
}

/** The machine that leads the metadata, as far as it knows. */
export function metadataLeader(cluster: SimCluster): Machine | undefined {
  return cluster.machines
    .filter((machine) => machine.parts?.raft.status().role === 'Leader')
    .sort((a, b) => termOf(b) - termOf(a))[0];
}

/** The metadata term that a machine is in. */
export function termOf(machine: Machine): number {
  return machine.parts?.raft.status().currentTerm ?? 0;
}

/** The metadata of the metadata leader. */
export function metadataOf(cluster: SimCluster): Metadata | undefined {
  return metadataLeader(cluster)?.parts?.metadata.state;
}

/** Whether the metadata has a majority while some machines are away. */
export function keepsMajority(cluster: SimCluster, away: readonly Machine[]): boolean {
  const voters = metadataLeader(cluster)?.parts?.raft.status().configuration.voters ?? [];
  const left = voters.filter(({ id }) => {
    const machine = machineOf(cluster, nodeOfServer(id));
    return machine?.isServing === true && !away.includes(machine);
  });
  return left.length > voters.length / 2;
}

/** The same items in random order. */
export function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const left = [...items];
  const result: T[] = [];
  while (left.length > 0) result.push(...left.splice(between(random, 0, left.length - 1), 1));
  return result;
}

/** Cuts two machines off from each other. */
export function cutBoth({ network }: SimCluster, a: Machine, b: Machine): void {
  network.cut(a.address, b.address);
  network.cut(b.address, a.address);
}

/** Connects two machines again. */
export function healBoth({ network }: SimCluster, a: Machine, b: Machine): void {
  network.heal(a.address, b.address);
  network.heal(b.address, a.address);
}

/** Some machines lose power. Each is restarted within some time. */
export function powerFail(stage: Stage, machines: readonly Machine[], downMs: number): void {
  const { cluster, random } = stage;
  for (const machine of machines) {
    if (!machine.isRunning) continue;
    cluster.crash(machine);
    stage.later(between(random, 1, downMs), () => {
      if (!machine.isRunning) cluster.start(machine);
    });
  }
}

/** The machines in a scenario: a segment with its members. */
export interface Cast {
  readonly segment: SegmentRecord;
  readonly leader: Machine;
  /** The other members, in random order. */
  readonly others: readonly Machine[];
}

/** An open segment with all its members. */
export function drawSegment(
  stage: Stage,
  isFit: (cast: Cast) => boolean = () => true,
): Cast | null {
  const casts = [...(metadataOf(stage.cluster)?.segments.values() ?? [])]
    .map((segment) => (segment.state === 'OPEN' ? castOf(stage, segment) : null))
    .filter((cast): cast is Cast => cast !== null && isFit(cast));
  return casts.length === 0 ? null : pick(stage.random, casts);
}

function castOf({ cluster, random }: Stage, segment: SegmentRecord): Cast | null {
  const leader = machineOf(cluster, segment.leader.nodeId);
  if (leader?.isServing !== true) return null;
  const others = segment.ensemble
    .map((place) => machineOf(cluster, place.nodeId))
    .filter((machine): machine is Machine => machine !== undefined && machine !== leader);
  return { segment, leader, others: shuffled(random, others) };
}

/** Runs once the metadata says that a segment has one of some states. */
export function whenState(
  stage: Stage,
  cast: Cast,
  states: readonly string[],
  act: () => void,
): void {
  const now = metadataOf(stage.cluster)?.segments.get(cast.segment.segmentId);
  if (now !== undefined && states.includes(now.state)) act();
  else stage.later(STATE_POLL_MS, () => whenState(stage, cast, states, act));
}

/** Retries an action after each metadata change, before other nodes learn of it. */
export function untilApplied(stage: Stage, metadata: Machine, attempt: () => boolean): void {
  let isDone = false;
  metadata.parts?.metadata.onApplied(() => {
    if (!isDone) stage.later(0, () => (isDone ||= attempt()));
  });
}
