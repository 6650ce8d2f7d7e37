/**
 * A node that never catches up blocks the drain of every other host, until the platform forces it.
 * If a host is free, the node gives up its volume and is refilled there (ADR 0391).
 */
import { LAGGARD_ANNOTATION, drainNoteOf } from '../../api/drainNotes.ts';
import type { DrainNote } from '../../api/drainNotes.ts';
import { sharesHosts } from '../../api/placement.ts';
import { budgetOf } from '../replication/budget.ts';
import { ofReplicatedTopics, reportOf } from '../replication/report.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';
import type { Operation } from '../types.ts';
import { holdMs } from '../volumes/lostDisk.ts';
import { awaitsEvacuation } from './soleReplicas.ts';
import { cordonedPlaces, isSpare } from './spareHosts.ts';

/** The shortest lag that costs a node its volume, whatever the hold. */
const LAG_MS_MIN = 60_000;

interface Laggard {
  readonly ordinal: number;
  readonly sinceMs: number;
  readonly backlog: number;
  readonly place: Place;
}

/** Returns the running node that alone lacks records, and holds up a drain. */
export function laggardOf(situation: Situation): Laggard | null {
  const { observed, places } = situation;
  if (!mayBeBehind(situation)) return null;
  const note = drainNoteOf(budgetOf(observed)?.object, LAGGARD_ANNOTATION);
  const lagging = places.filter(({ pod }) => pod?.isReady === true && !pod.isDeleting);
  // Nodes that trail or do not answer for a moment must not restart the wait.
  const place =
    lagging.find((each) => isSpare(situation, each)) ??
    lagging.find(({ ordinal }) => ordinal === note?.ordinal);
  if (place === undefined || cordonedPlaces(situation).every((each) => each === place)) return null;
  const fresh = {
    place,
    ordinal: place.ordinal,
    sinceMs: observed.nowMs,
    backlog: backlogOf(situation),
  };
  if (note?.ordinal !== place.ordinal) return isOrdinaryRefill(situation, place) ? null : fresh;
  return continued(situation, fresh, note);
}

/** The wait starts over if the backlog has shrunk by its end. */
function continued(situation: Situation, fresh: Laggard, note: DrainNote): Laggard {
  const noted = { ...fresh, sinceMs: note.sinceMs ?? fresh.sinceMs, backlog: note.backlog ?? 0 };
  return isDue(situation, noted) && fresh.backlog < noted.backlog ? fresh : noted;
}

/** Replicas are incomplete, or nothing says otherwise. */
function mayBeBehind({ observed: { admin } }: Situation): boolean {
  const report = reportOf(ofReplicatedTopics(admin.cluster));
  if (report === null) return true;
  return admin.cluster?.replication !== undefined && report.state !== 'Complete';
}

/** Counts the segments to copy whole: those of a lost disk, or sealed without a degraded node. */
function backlogOf({ observed: { admin } }: Situation): number {
  const { segments, replication } = admin.cluster ?? {};
  return (segments?.underReplicated ?? Infinity) - (replication?.lostUnreplicated ?? 0);
}

/**
 * A refill of large segments shows no progress for long, and must not start over because of that.
 */
function isOrdinaryRefill(situation: Situation, { member }: Place): boolean {
  return backlogOf(situation) > 0 && member?.degraded === undefined;
}

function isDue(situation: Situation, { sinceMs }: Laggard): boolean {
  return situation.observed.nowMs - sinceMs >= Math.max(LAG_MS_MIN, holdMs(situation));
}

/** Says why the operator leaves a laggard on its host; null if it moves it in time. */
export function whyLaggardStays({ observed }: Situation, ordinal: number): string | null {
  const { cluster, cordons, localities } = observed;
  if (cluster.spec.paused) return 'spec.paused is set';
  if (cluster.spec.storage.onLostDisk === 'Manual') return 'spec.storage.onLostDisk is Manual';
  if (sharesHosts(cluster)) return 'hosts are shared';
  if (localities?.get(ordinal)?.isCertain !== true)
    return 'its volume is not known to be local (see spec.storage.locality)';
  return cordons?.hasFreeHost === true ? null : 'no host is free';
}

/** Plans the move of a laggard to another host; null if none is due. */
export function relocateLaggard(situation: Situation): Step | null {
  const laggard = laggardOf(situation);
  if (laggard === null || whyLaggardStays(situation, laggard.ordinal) !== null) return null;
  const { place } = laggard;
  if (!isDue(situation, laggard) || isOrdinaryRefill(situation, place)) return null;
  // There is an estimate only while the backlog is below its recent peak.
  if (reportOf(situation.observed.admin.cluster)?.remainingMs !== null) return null;
  const isSafe = isSpare(situation, place) && !awaitsEvacuation(situation, [place]);
  return isSafe ? relocation(situation, place) : null;
}

function relocation({ observed, leader }: Situation, { ordinal, pod, member }: Place): Step | null {
  const claim = observed.claims.find((each) => each.ordinal === ordinal);
  const { cluster } = observed.admin;
  if (claim === undefined || pod === null || member === null || cluster === null) return null;
  const step = `moving node ${ordinal} to another host`;
  const operation: Operation = { kind: 'Recover', ordinal, step, blockedBy: null };
  const common = { operation, requeueAfterMs: POLL_MS, isLast: true };
  if (ordinal === leader)
    return {
      ...common,
      risky: { type: 'TransferLeadership', from: ordinal, epoch: cluster.epoch },
    };
  const message = `Giving node ${ordinal} a new volume: it does not catch up on the host ${pod.nodeName}, and a drain is waiting`;
  return {
    ...common,
    risky: {
      type: 'AbandonVolume',
      ordinal,
      name: pod.name,
      uid: pod.uid,
      diskId: member.diskId,
      claim,
    },
    events: [{ type: 'Normal', reason: 'ReplacingVolume', message, subject: pod.uid }],
  };
}
