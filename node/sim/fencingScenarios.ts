/** Scenarios in which a recovery fences a segment while its replicas are partitioned (W4, R2). */
import { between, chance, pick } from '../../base/random.ts';
import type { Machine } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import {
  cutBoth,
  drawSegment,
  healBoth,
  metadataLeader,
  metadataOf,
  powerFail,
  whenState,
} from './stage.ts';
import type { Cast, Stage } from './stage.ts';

const POLL_MS = 3;

/** Leaves a leader with only W-1 members. */
function cutOff({ cluster }: Stage, { segment, leader, others }: Cast): readonly Machine[] {
  const loyal = others.slice(0, segment.ackQuorum - 1);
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
  const cast = drawSegment(stage);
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

export function fenceLeader(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  const isFit = ({ leader, others }: Cast): boolean =>
    leader !== metadata && !others.includes(metadata as Machine);
  const cast = drawSegment(stage, isFit);
  const loyal = cast?.others[0];
  // The metadata must have its majority without these two.
  if (cast === null || !metadata || !loyal || cluster.machines.length < 4) return null;
  const { leader, segment } = cast;
  for (const machine of cluster.machines) {
    cutBoth(cluster, leader, machine);
    cutBoth(cluster, loyal, machine);
  }
  whenState(stage, cast, ['RECOVERING'], () => healBoth(cluster, leader, metadata));
  // Nothing was committed in the meantime, so the segment has room for records after the fence.
  const watch = (): void => {
    const epoch = leader.parts?.host.replica(segment.segmentId)?.fenceEpoch ?? 0;
    if (epoch > 0) healBoth(cluster, leader, loyal);
    else stage.later(1, watch);
  };
  watch();
  return between(random, 2500, 4000);
}

export function copyMadeByFence(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  if (metadata === undefined || cluster.machines.length < 4) return null;
  const laggard = pick(
    random,
    cluster.machines.filter((machine) => machine !== metadata),
  );
  for (const machine of cluster.machines) {
    if (machine !== metadata && machine !== laggard) cutBoth(cluster, laggard, machine);
  }
  const first = metadataOf(cluster)?.nextSegmentId ?? 0;
  const isFit = ({ segment, leader, others }: Cast): boolean =>
    segment.segmentId >= first &&
    leader !== metadata &&
    others.includes(laggard) &&
    !others.includes(metadata);
  const watch = (): void => {
    const cast = drawSegment(stage, isFit);
    if (cast === null) {
      stage.later(POLL_MS, watch);
      return;
    }
    stage.later(between(random, 50, 300), () => {
      stage.atAcknowledgement(200, () => {
        cluster.kill(cast.leader);
        // Only the metadata leader can reach the others. It copies, and the next leader gets no
        // answer from them.
        for (const member of cast.others) {
          for (const machine of cluster.machines) {
            if (machine !== metadata && machine !== member) cutBoth(cluster, member, machine);
          }
        }
        whenState(stage, cast, ['SEALED'], () => {
          stage.later(500, () => {
            for (const machine of cluster.machines) {
              if (machine !== laggard) healBoth(cluster, laggard, machine);
            }
          });
        });
      });
    });
  };
  watch();
  return 6000;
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
    stage.later(between(random, 700, 1500), () => {
      for (const machine of chance(random, 0.5) ? cutOffMachines : []) {
        cutBoth(cluster, cast.leader, machine);
      }
      process.resume();
    });
  });
  return 5000;
}
