/**
 * Scenarios about which nodes are replaced, what a recovery is based on, and what its seal leaves
 * behind (R3, R5).
 */
import { between, chance, pick } from '../../base/system/random.ts';
import { LEADER_GONE_MS_MAX } from '../controller/recovery/recovery.ts';
import { STUCK_MS } from '../controller/liveness/sessions.ts';
import type { SegmentRecord } from '../state/types.ts';
import { Violation } from './history.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import {
  cutBoth,
  drawSegment,
  keepsMajority,
  metadataLeader,
  metadataOf,
  whenState,
} from './stage.ts';
import type { Cast, Stage } from './stage.ts';

const POLL_MS = 1;
/** How slow the syncs of a leader are: slow enough that its follower is far ahead. */
const SLOW_SYNC_MS = { min: 300, max: 800 };
/** By then, a sync that has begun has failed. */
const FAILED_SYNC_MS = 5;
/**
 * By then, other nodes lead what a stuck node should lead, even if it led the metadata and an
 * election came first.
 */
const REPLACED_MS_MAX = STUCK_MS + LEADER_GONE_MS_MAX + 3000;

/** How much of a segment a member has stored durably. */
function tailOf({ parts }: Machine, { segmentId }: SegmentRecord): number {
  return parts?.host.replica(segmentId)?.durableTail ?? 0;
}

/** An open segment with two members beside its leader, and with records. */
function drawTrio(
  stage: Stage,
  isFit: (leader: Machine, one: Machine, other: Machine) => boolean,
): (Cast & { readonly others: readonly [Machine, Machine] }) | null {
  const isTrio = ({ segment, leader, others: [one, other, more] }: Cast): boolean => {
    if (one === undefined || other === undefined || more !== undefined) return false;
    return tailOf(leader, segment) > segment.baseOffset && isFit(leader, one, other);
  };
  return drawSegment(stage, isTrio) as ReturnType<typeof drawTrio>;
}

/**
 * One member lags. The other one, which has the acknowledged records, loses its disk. The leader is
 * away for longer than it takes to replace that disk. So only the lagging member and an empty disk
 * can be asked.
 */
export function emptyWitness(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawTrio(stage, (leader, witness) => keepsMajority(cluster, [leader, witness]));
  if (cast === null) return null;
  const { leader } = cast;
  const [witness, laggard] = cast.others;
  cluster.network.cut(leader.address, laggard.address);
  stage.later(between(random, 100, 500), () => {
    stage.atAcknowledgement(400, () => {
      cluster.kill(leader);
      cluster.network.heal();
      if (!stage.tryLoseDisk(witness, between(random, 50, 300))) cluster.start(leader);
    });
  });
  stage.later(5000, () => {
    if (!leader.isRunning) cluster.start(leader);
  });
  return 6000;
}

/**
 * Like emptyWitness, but the disk is replaced while the segment is still open. The leader dies
 * later than the disk, yet before the controller can tell it to roll the segment.
 */
export function replacedWitness(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawTrio(
    stage,
    (leader, witness, laggard) =>
      ![leader, witness, laggard].includes(metadataLeader(cluster) as Machine) &&
      keepsMajority(cluster, [leader, witness]),
  );
  if (cast === null) return null;
  const { leader } = cast;
  const [witness, laggard] = cast.others;
  cluster.network.cut(leader.address, laggard.address);
  stage.later(between(random, 50, 150), () => {
    if (!stage.tryLoseDisk(witness, between(random, 50, 300))) return;
    cluster.network.cut(leader.address, witness.address);
    stage.later(between(random, 400, 650), () => cluster.kill(leader));
  });
  return 4000;
}

/**
 * At the end of a recovery, only one member has some records: the leader has lost them in a power
 * failure, and the other member lags. The seal makes them acknowledged. Then the disk of that
 * member is lost, before others could copy from it by themselves.
 */
export function lonelyTail(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  const cast = drawTrio(
    stage,
    (leader, holder, laggard) =>
      ![leader, holder, laggard].includes(metadata as Machine) &&
      keepsMajority(cluster, [leader, holder]),
  );
  if (cast === null) return null;
  const { leader, segment } = cast;
  const [holder, laggard] = cast.others;
  cutBoth(cluster, leader, laggard);
  cutBoth(cluster, holder, laggard);
  leader.disk.faults = {
    ...CRASH_ONLY,
    lostWriteProbability: 1,
    slowSyncProbability: 1,
    slowSyncMs: SLOW_SYNC_MS,
  };
  const watch = (): void => {
    if (tailOf(holder, segment) <= tailOf(leader, segment)) {
      stage.later(POLL_MS, watch);
      return;
    }
    cluster.crash(leader);
    // Only the metadata leader reaches it, so no other node copies its records.
    for (const machine of cluster.machines) {
      if (machine !== metadata && machine !== holder) cutBoth(cluster, holder, machine);
    }
    whenState(stage, cast, ['SEALED'], () => {
      // The sender learns that the record is already stored.
      stage.atAcknowledgement(500, () => {
        stage.later(between(random, 1, 20), () => void stage.tryLoseDisk(holder, 200));
      });
    });
  };
  stage.later(between(random, 20, 200), watch);
  return 5000;
}

/**
 * The syncs of a member fail, and its process is simply restarted while another member is away. So
 * records that are acknowledged then are on the leader's disk and on that one. As soon as this
 * includes the records of the failed sync, the member loses power, and the leader's disk is lost.
 */
export function failedSync(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawTrio(stage, (leader, _, away) =>
    [leader, away].every((machine) => keepsMajority(cluster, [machine])),
  );
  if (cast === null) return null;
  const { leader, segment } = cast;
  const [broken, away] = cast.others;
  const startAgain = (machine: Machine): void => {
    if (!machine.isRunning) cluster.start(machine);
  };
  const loseBoth = (): void => {
    if (!stage.tryLoseDisk(leader, 1500)) return;
    cluster.crash(broken);
    cluster.network.heal();
    stage.later(100, () => startAgain(broken));
  };
  const whenAcknowledged = (cached: number): void => {
    const committed = leader.parts?.host.highWatermark(segment) ?? 0;
    if (committed >= cached) loseBoth();
    else stage.later(POLL_MS, () => whenAcknowledged(cached));
  };
  const whenUnproven = (): void => {
    const replica = broken.parts?.host.replica(segment.segmentId);
    if (replica === undefined || replica.durableTail === replica.tail) {
      stage.later(POLL_MS, whenUnproven);
      return;
    }
    stage.later(FAILED_SYNC_MS, () => {
      const cached = replica.tail;
      cluster.kill(broken);
      broken.disk.heal();
      // New records would share pages with the existing ones, and so write them.
      broken.disk.faults = {
        ...CRASH_ONLY,
        lostWriteProbability: 1,
        slowSyncProbability: 1,
        slowSyncMs: SLOW_SYNC_MS,
      };
      cluster.start(broken);
      whenAcknowledged(cached);
    });
  };
  // No other member has the records that they acknowledge.
  for (const machine of [leader, broken]) cutBoth(cluster, machine, away);
  stage.later(between(random, 5, 50), () => {
    broken.disk.failSyncs();
    whenUnproven();
  });
  stage.later(5000, () => {
    broken.disk.heal();
    // A failed sync is final: only a new start writes again.
    if (broken.parts !== null && broken.parts.storage.problem !== null) cluster.kill(broken);
    startAgain(broken);
  });
  return 6000;
}

/**
 * A node is alive, but its syncs hang, either all of them or only those of its Raft log. So it
 * applies nothing, and does not learn which segments it should lead.
 */
export function hangingSyncs(stage: Stage): number | null {
  const { cluster, random, isUndisturbed } = stage;
  const machine = pick(random, cluster.machines);
  const hangMs = isUndisturbed ? REPLACED_MS_MAX : between(random, 1000, REPLACED_MS_MAX);
  if (chance(random, 0.3)) machine.disk.hangWrites();
  else machine.disk.hangSyncs(chance(random, 0.5) ? 'raft' : '');
  stage.later(hangMs, () => {
    if (isUndisturbed && isCountedOn(cluster, machine)) {
      const message = `node ${machine.nodeId} is to lead what it has not heard of for long`;
      cluster.bugs.push(new Violation('Progress', message));
    }
    machine.disk.heal();
  });
  return hangMs + 1;
}

/**
 * Whether a machine should lead something according to metadata that it has not applied, or leads
 * the metadata without applying it.
 */
function isCountedOn(cluster: SimCluster, { nodeId, parts }: Machine): boolean {
  if (parts === null) return false;
  const { role, lastApplied, commitIndex } = parts.raft.status();
  if (role === 'Leader') return lastApplied < commitIndex;
  const known = parts.metadata.state.segments;
  return [...(metadataOf(cluster)?.segments.values() ?? [])].some(
    ({ segmentId, state, leader }) =>
      state === 'OPEN' && leader.nodeId === nodeId && !known.has(segmentId),
  );
}
