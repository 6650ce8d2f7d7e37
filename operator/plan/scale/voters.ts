/**
 * Requests the desired voter count once there are enough nodes and no other operation. The metadata
 * leader then promotes or demotes one node at a time.
 */
import type { Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Step } from '../step.ts';
import type { Operation } from '../types.ts';

/** The default of both the spec and the nodes. */
const METADATA_VOTERS = 3;

export function changeVoters(situation: Situation): Step | null {
  const { observed, places, leader, bootstrapDisk } = situation;
  const { spec } = observed.cluster;
  const { cluster } = observed.admin;
  const wanted = spec.metadataVoters ?? METADATA_VOTERS;
  // With the default and fewer nodes, the nodes themselves use as many voters as they can.
  if (bootstrapDisk === null || cluster === null || wanted > spec.replicas) return null;
  const count = cluster.nodes.filter(({ role }) => role === 'Voter').length;
  if (cluster.metadataVoters === wanted && count === wanted) return null;
  const change = `${count} to ${wanted} metadata voters`;
  if (cluster.metadataVoters === wanted) return waiting(`changing from ${change}, one at a time`);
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

function operation(step: string): Operation {
  return { kind: 'ChangeVoters', ordinal: null, step, blockedBy: null };
}

function waiting(step: string): Step {
  return { operation: operation(step), isAside: true, requeueAfterMs: POLL_MS, isLast: true };
}
