/** Extends a rolling restart from one pod to all outdated pods of its host (ADR 0350). */
import { isManagedByHost } from '../../api/placement.ts';
import { listed } from '../../api/text.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';
import type { Operation } from '../types.ts';
import { replicatedAndSpread, whyHostNeeded } from './hostVerdict.ts';

/** Whether a node leads the metadata, or stops together with the one that does. */
export function stopsWithLeader({ observed, places, leader }: Situation, place: Place): boolean {
  if (place.ordinal === leader) return true;
  const host = places.find(({ ordinal }) => ordinal === leader)?.member?.host;
  return isManagedByHost(observed.cluster) && host !== undefined && place.member?.host === host;
}

/** Moves the metadata leadership off a host; null if it is elsewhere. */
export function handOverFrom(
  { observed, leader }: Situation,
  host: string,
  kind: Operation['kind'],
): Step | null {
  const { cluster } = observed.admin;
  const from = cluster?.nodes.find(({ nodeId }) => nodeId === leader);
  if (cluster === null || from?.host !== host) return null;
  const successor = cluster.nodes.find(
    (node) => node.host !== host && node.role === 'Voter' && node.degraded === undefined,
  );
  if (successor === undefined) return null; // a stopping leader still tries to hand over
  const step = `moving the metadata leadership away from the host ${host}`;
  return {
    risky: {
      type: 'TransferLeadership',
      from: from.nodeId,
      to: successor.nodeId,
      epoch: cluster.epoch,
    },
    operation: { kind, ordinal: from.nodeId, step, blockedBy: null },
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

/**
 * Adds the other outdated pods of the host to a restart, if the cluster can spare them all.
 * @param step - The restart of `first` alone, or what that waits for.
 */
export function withHostMates(situation: Situation, first: Place | undefined, step: Step): Step {
  const { risky, operation } = step;
  const host = first?.member?.host;
  if (risky === undefined || operation === undefined || host === undefined) return step;
  if (!canRestartHost(situation, host)) return step;
  const handOver = handOverFrom(situation, host, 'Roll');
  if (handOver !== null || risky.type !== 'RestartPod') return handOver ?? step;
  const pods = situation.places
    .filter((place) => place !== first && !place.isCurrent && place.canRestart?.isAllowed === true)
    .flatMap(({ pod }) => (pod?.nodeName === host ? [{ name: pod.name, uid: pod.uid }] : []));
  if (pods.length === 0) return step;
  const names = listed([...pods, risky].map(({ name }) => name));
  const message = `Restarting ${names} on the host ${host}`;
  return {
    ...step,
    risky: { ...risky, mates: { host, pods } },
    operation: { ...operation, step: `restarting ${names} on the host ${host}` },
    events: [{ type: 'Normal', reason: 'RestartingPod', message, subject: risky.uid }],
  };
}

function canRestartHost(situation: Situation, host: string): boolean {
  const { observed, places } = situation;
  if (!isManagedByHost(observed.cluster)) return false;
  // The first pod of a revision goes alone, so that a failing one takes down a single node.
  if (!places.some(({ isCurrent, isWhole }) => isCurrent && isWhole)) return false;
  const isSpread = replicatedAndSpread(situation)[0] === 'True';
  return isSpread && whyHostNeeded(observed.admin.cluster, host) === null;
}
