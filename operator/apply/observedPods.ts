/** Finds the pod that an action is for among those that were observed. */
import { assert } from '../../base/assert.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import type { Preconditions } from './diskReplacement.ts';

/**
 * When it was last observed, the pod served nothing. That may be outdated, so check again whether
 * it has come up since.
 */
export function asSeen({ pods }: Observed, uid: string): Preconditions {
  const pod = pods.find((candidate) => candidate.uid === uid);
  assert(pod !== undefined, 'a pod that is restarted was seen');
  return { uid, resourceVersion: pod.resourceVersion };
}

/** The address of the metadata leader. @throws {AdminRefusal} */
export function leaderOf(observed: Observed): string {
  const leader = observed.admin.cluster?.leader.nodeId ?? null;
  if (leader === null) throw new AdminRefusal('NoLeader', 'the metadata has no leader');
  return hostOf(observed, leader);
}

/** The address of a pod. */
export function hostOf({ pods }: Observed, ordinal: number): string {
  const ip = pods.find((pod) => pod.ordinal === ordinal)?.ip;
  if (ip === undefined || ip === null) throw new TypeError(`Pod ${ordinal} has no address`);
  return ip;
}
