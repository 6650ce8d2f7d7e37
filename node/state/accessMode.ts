/**
 * The cluster remembers how it is secured, so that a node or a restore without those settings does
 * not open it (ADR 0600). Each node declares its own mode beside its policies. The cluster's mode
 * gains a protection once every running node has it, and loses it when one node declares that it
 * has not.
 */
import { supports } from '../../base/cluster/features.ts';
import type { NodeId } from '../../base/units.ts';
import { hadFeature } from './earlierLevels.ts';
import { registeredDisk } from './queries.ts';
import type { Metadata } from './types.ts';

/** The name of the declaration, whose value is a bit set. Both are persisted. */
export const ACCESS_MODE = 'accessMode';
export const PROTECTIONS = { acls: 1, authentication: 2, tls: 4 } as const;
export type Protection = keyof typeof PROTECTIONS;

/** A set of `PROTECTIONS`. 0 is an open cluster. */
export type AccessMode = number;

/** Lists the protections of a mode. */
export function listProtections(mode: AccessMode): Protection[] {
  const all = Object.keys(PROTECTIONS) as Protection[];
  return all.filter((protection) => (mode & PROTECTIONS[protection]) !== 0);
}

/** Returns the mode with these protections. */
export function combineProtections(protections: readonly Protection[]): AccessMode {
  return protections.reduce((mode, protection) => mode | PROTECTIONS[protection], 0);
}

/** Whether the metadata has a mode. A backup of an earlier release may not. */
export function recordsAccessMode(metadata: Metadata): boolean {
  return hadFeature(metadata, 'accessModes');
}

/** Returns what a node has declared. One that has declared nothing is open. */
export function declaredMode({ policies }: Metadata, nodeId: NodeId): AccessMode {
  return policies.get(nodeId)?.get(ACCESS_MODE) ?? 0;
}

/** Returns the cluster's mode once a node, which has a disk, has declared `mode`. */
export function modeAfter(metadata: Metadata, nodeId: NodeId, mode: AccessMode): AccessMode {
  const shared = decidingPeers(metadata, nodeId).reduce(
    (common, peer) => common & declaredMode(metadata, peer),
    mode,
  );
  return (metadata.accessMode & mode) | shared;
}

/**
 * A member that is down must not keep the cluster open for its return. But if most are down, the
 * few that run may only be trying a setting, which must not shut out the others.
 */
function decidingPeers(metadata: Metadata, nodeId: NodeId): NodeId[] {
  const peers = [...metadata.nodes.values()]
    .filter((node) => node.nodeId !== nodeId && registeredDisk(metadata, node) !== undefined)
    .map((node) => node.nodeId);
  if (!supports(metadata, 'strictAccessModes')) return peers;
  const running = peers.filter((peer) => !metadata.availability.downIds.includes(peer));
  const downCount = peers.length - running.length;
  return downCount <= running.length + 1 ? running : peers;
}
