/**
 * The placement rule (Z1, Z2, ADR 0200). New segments, recovery, repair, moves and voters all rank
 * nodes with it. Pure.
 *
 * Each node adds a penalty to a set, given the others. Hosts nest in zones, so adding the node with
 * the lowest penalty, one at a time, gives the best set, and a set that no single exchange improves
 * is as good. That is why restoring the spread terminates, and agrees with new placements.
 */
import { parseAddress } from '../../../base/net/address.ts';
import type { Metadata, NodeRecord } from '../../state/types.ts';

/** What a node fails together with. */
export interface Location {
  /** Nodes without a label share the zone ''. */
  readonly zone: string;
  /** Placement treats equal names in different zones as different hosts. */
  readonly host: string;
}

/**
 * 0: a good disk. 1: it is nearly full, or slow. 2: it is full, so it stores no records for now.
 */
export type DiskRank = 0 | 1 | 2;

/** A location, and the condition of the node there. */
export interface Site extends Location {
  /** Alive and not stuck, disk writable. */
  readonly isHealthy: boolean;
  readonly diskRank: DiskRank;
  /**
   * It is degraded, or about to restart. It is a member only if its zone has no other node to
   * offer, and a leader only if there is no other node.
   */
  readonly isDraining: boolean;
}

/** More than the 28 pairs among 8 voters, so each penalty outweighs any sum of the lower ones. */
const STEP = 32;
const SAME_HOST = STEP ** 5;
const UNHEALTHY = STEP ** 4;
const FULL_DISK = STEP ** 3;
const SAME_ZONE = STEP ** 2;
/** Below a shared zone: such a node still stores records, so it keeps its zone in the quorum. */
const DRAINING = STEP;
const POOR_DISK = 1;
const DISK_PENALTIES = [0, POOR_DISK, FULL_DISK] as const;

/** Locates a node. Without a host label, nodes that peers reach at one name or IP share a host. */
export function locationOf({ hosts }: Pick<Metadata, 'hosts'>, node: NodeRecord): Location {
  const { nodeId, zone, peerAddress } = node;
  return { zone, host: hosts.get(nodeId) ?? parseAddress(peerAddress)?.host ?? peerAddress };
}

/** The part of the penalty for sharing failure domains. `others` may include `one` itself. */
export function crowding(one: Location, others: readonly Location[]): number {
  let sum = 0;
  for (const other of others) {
    if (other === one || other.zone !== one.zone) continue;
    sum += other.host === one.host ? SAME_HOST + SAME_ZONE : SAME_ZONE;
  }
  return sum;
}

/** How bad a node is for a replica beside `others`: lower is better. */
export function penalty(one: Site, others: readonly Location[]): number {
  return (
    crowding(one, others) +
    (one.isHealthy ? 0 : UNHEALTHY) +
    (one.isDraining ? DRAINING : 0) +
    DISK_PENALTIES[one.diskRank]
  );
}

type Measure<T> = (one: T, others: readonly T[]) => number;

/** The `crowding` or `penalty` of a whole set. The order of its members does not matter. */
export function total<T>(members: readonly T[], measure: Measure<T>): number {
  return members.reduce((sum, one, at) => sum + measure(one, members.slice(0, at)), 0);
}

/** Up to `count` nodes with the lowest total. Among equals, the earlier one in `pool` wins. */
export function bestOf<T>(pool: readonly T[], count: number, measure: Measure<T>): T[] {
  const left = [...pool];
  const chosen: T[] = [];
  while (chosen.length < count && left.length > 0) {
    const values = left.map((one) => measure(one, chosen));
    chosen.push(...left.splice(values.indexOf(Math.min(...values)), 1));
  }
  return chosen;
}

/**
 * The nodes that may take a replica beside `others` (Z1). Filter by health and free space only
 * afterwards: a replica waits for a host that is down or full rather than share another one.
 */
export function onFreestHosts<T extends Location>(
  pool: readonly T[],
  others: readonly Location[],
): T[] {
  const counts = pool.map((one) => Math.floor(crowding(one, others) / SAME_HOST));
  const least = Math.min(...counts);
  return pool.filter((_, at) => counts[at] === least);
}
