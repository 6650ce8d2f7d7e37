/**
 * Requests the desired voter count once there are enough nodes and no other operation. The metadata
 * leader then promotes or demotes one node at a time.
 */
import type { ClusterStatus } from '../../../protocol/admin/types.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import type { Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';
import type { Operation } from '../types.ts';

/** Without a number in the spec, a cluster keeps the one that it has, but no fewer than this. */
const DEFAULT_VOTERS_MIN = 3;

export function changeVoters(situation: Situation): Step | null {
  const { observed, places, leader, bootstrapDisk } = situation;
  const { spec } = observed.cluster;
  const { cluster } = observed.admin;
  if (bootstrapDisk === null || cluster === null || spec.replicas < leastNodes(spec)) return null;
  const wanted = spec.metadataVoters ?? Math.max(cluster.metadataVoters, DEFAULT_VOTERS_MIN);
  if (cluster.metadataVoters === wanted) return awaitVoters(cluster, spec.replicas);
  const change = `${cluster.metadataVoters} to ${wanted} metadata voters`;
  const areThere = places.length >= wanted && places.every(({ isWhole }) => isWhole);
  if (!areThere) return waiting(`waiting for the nodes before changing from ${change}`);
  if (leader === null)
    return waiting(`waiting for a metadata leader before changing from ${change}`);
  return {
    risky: { type: 'SetVoters', leader, metadataVoters: wanted, epoch: cluster.epoch },
    operation: operation(`requesting ${wanted} metadata voters`),
    events: [{ type: 'Normal', reason: 'ChangingVoters', message: `Changing from ${change}` }],
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

/** With fewer nodes, the nodes themselves use as many voters as they can. */
function leastNodes({ metadataVoters }: WalrusCluster['spec']): number {
  return metadataVoters ?? DEFAULT_VOTERS_MIN;
}

/** The nodes use the wanted number, or the largest odd one that they allow. */
function awaitVoters({ nodes, metadataVoters }: ClusterStatus, replicas: number): Step | null {
  const expected = Math.min(metadataVoters, replicas % 2 === 0 ? replicas - 1 : replicas);
  const count = nodes.filter(({ role }) => role === 'Voter').length;
  if (count === expected) return null;
  return waiting(`changing from ${count} to ${expected} metadata voters, one at a time`);
}

function operation(step: string): Operation {
  return { kind: 'ChangeVoters', ordinal: null, step, blockedBy: null };
}

function waiting(step: string): Step {
  return { operation: operation(step), isAside: true, requeueAfterMs: POLL_MS, isLast: true };
}
