/** Scenarios in which a recovery fences a segment while its replicas are partitioned (W4, R2). */
import { between, chance } from '../../base/system/random.ts';
import { MESSAGE_KIND } from '../../protocol/peer/envelope.ts';
import type { Machine } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import {
  cutBoth,
  drawSegment,
  healBoth,
  keepsMajority,
  metadataLeader,
  metadataOf,
  powerFail,
  untilApplied,
  whenState,
} from './stage.ts';
import type { Cast, Stage } from './stage.ts';

const POLL_MS = 3;

/** W-1 members, which make a quorum with the leader. */
function loyalOf({ segment, others }: Cast): readonly Machine[] {
  return others.slice(0, segment.ackQuorum - 1);
}

/** Leaves a leader with only W-1 members. */
function cutOff({ cluster }: Stage, cast: Cast): readonly Machine[] {
  const { leader } = cast;
  const loyal = loyalOf(cast);
  for (const machine of cluster.machines) {
    if (machine !== leader && !loyal.includes(machine)) cutBoth(cluster, leader, machine);
  }
  return loyal;
}

export function zombie(stage: Stage): number | null {
  const cast = drawSegment(stage);
  if (cast === null || stage.cluster.machines.length < 3) return null;
  cutOff(stage, cast);
  return between(stage.random, 1500, 3500);
}

export function zombieAndPowerFailure(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage, hasRecords);
  if (cast === null) return null;
  const loyal = cutOff(stage, cast);
  stage.later(between(random, 300, 900), () => {
    for (const machine of loyal) cutBoth(cluster, cast.leader, machine);
  });
  whenState(stage, cast, ['SEALED'], () => {
    for (const machine of loyal) {
      machine.disk.faults = { ...CRASH_ONLY, lostWriteProbability: 1 };
      healBoth(cluster, cast.leader, machine);
    }
    powerFail(stage, loyal, 20);
  });
  return 5000;
}

/**
 * The leader gets the fence but no Raft messages. Nodes route no batches to a segment that their
 * metadata shows as recovering, so only a leader with stale metadata depends on its own fence.
 */
export function fenceLeader(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  if (metadata === undefined) return null;
  const cast = drawSegment(stage, (drawn) => {
    const away = [drawn.leader, ...loyalOf(drawn)];
    return hasRecords(drawn) && !away.includes(metadata) && keepsMajority(cluster, away);
  });
  if (cast === null) return null;
  const { leader, segment } = cast;
  const loyal = loyalOf(cast);
  for (const { address } of [leader, ...loyal]) cluster.network.isolate(address);
  letFenceThrough(stage, cast, metadata);
  // Nothing was committed in the meantime, so the segment has room for records after the fence.
  const watch = (): void => {
    const epoch = leader.parts?.host.replica(segment.segmentId)?.fenceEpoch ?? 0;
    if (epoch === 0) stage.later(POLL_MS, watch);
    else for (const machine of loyal) healBoth(cluster, leader, machine);
  };
  watch();
  return between(random, 2500, 4000);
}

/**
 * Opens the link to an isolated leader just in time for the fence. Any earlier, and the leader
 * would get the controller's request to roll the segment, and stop appending for that reason.
 */
function letFenceThrough(stage: Stage, { leader, segment }: Cast, metadata: Machine): void {
  const { network } = stage.cluster;
  const service = metadata.parts?.metadata;
  let isOpen = false;
  service?.onApplied(() => {
    if (isOpen || service.state.segments.get(segment.segmentId)?.state !== 'RECOVERING') return;
    isOpen = true;
    network.heal(metadata.address, leader.address);
    stage.later(0, () => {
      network.cut(metadata.address, leader.address, [MESSAGE_KIND.RPC_REQUEST]);
      network.cut(leader.address, metadata.address, [MESSAGE_KIND.RPC_RESPONSE]);
    });
  });
}

/** Segments of idle topics have nothing to lose. */
function hasRecords({ leader, segment }: Cast): boolean {
  return (leader.parts?.host.replica(segment.segmentId)?.tail ?? 0) > segment.baseOffset;
}

/** A member misses a segment from its start, so its replica gets no producer snapshot. */
export function copyMadeByFence(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  if (metadata === undefined || cluster.machines.length < 4) return null;
  const first = metadataOf(cluster)?.nextSegmentId ?? 0;
  const isFit = ({ segment, leader, others }: Cast): boolean =>
    segment.segmentId >= first && ![leader, ...others.slice(1)].includes(metadata);
  untilApplied(stage, metadata, () => {
    const cast = drawSegment(stage, isFit);
    const [laggard, ...holders] = cast?.others ?? [];
    if (cast === null || laggard === undefined) return false;
    cluster.network.cut(cast.leader.address, laggard.address);
    stage.later(between(random, 50, 300), () => {
      stage.atAcknowledgement(200, () => cluster.kill(cast.leader));
    });
    untilApplied(stage, metadata, () => {
      if (metadataOf(cluster)?.segments.get(cast.segment.segmentId)?.state !== 'SEALED')
        return false;
      for (const { address } of holders) cluster.network.isolate(address);
      return true;
    });
    return true;
  });
  return 8000;
}

export function rivalRecoveries(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  const first = metadataLeader(cluster);
  const process = first?.process;
  if (cast === null || !process || cast.leader === first) return null;
  const cutOffMachines = cutOff(stage, cast);
  whenState(stage, cast, ['RECOVERING'], () => {
    stage.later(between(random, 0, 60), () => process.pause());
    stage.later(between(random, 700, 3000), () => {
      for (const machine of chance(random, 0.5) ? cutOffMachines : []) {
        cutBoth(cluster, cast.leader, machine);
      }
      process.resume();
    });
  });
  return 5000;
}
