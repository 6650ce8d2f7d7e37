/**
 * What keeps a node with an empty disk from creating or joining a cluster, given what its seeds
 * report. Nodes that have one problem give the same reason, so that `doctor` reports it once.
 */
import { DEFAULT_OFFSET_GAP } from '../../base/cluster/offsetGap.ts';
import type { SeedState } from '../../protocol/peer/nodeFacts.ts';
import type { RestoreSource } from '../restore/backupSource.ts';
import type { WalrusNodeOptions } from './nodeOptions.ts';

/** The settings that decide which cluster is created, in one spelling. */
export function foundingFlagsOf({
  seeds = [],
  clusterId,
  restore = { location: '', clusterId: '', untilMs: null },
}: Pick<WalrusNodeOptions, 'seeds' | 'clusterId' | 'restore'>): SeedState['flags'] {
  return Object.entries({
    '--seeds': [...new Set(seeds)].sort().join(),
    '--cluster-id': clusterId,
    '--restore-from': restore.location.replace(/(?<=.)\/$/, ''),
    '--restore-cluster': restore.clusterId,
    '--restore-time': restore.untilMs === null ? '' : new Date(restore.untilMs).toISOString(),
    '--restore-backup': restore.name ?? '',
    '--restore-hold-retention': restore.holdsRetention === true ? 'true' : '',
    '--offset-gap': restore.offsetGap === DEFAULT_OFFSET_GAP ? '' : String(restore.offsetGap ?? ''),
  }).map(([name, value]) => ({ name, value }));
}

/**
 * @param responses - For each seed, its state or why there is none.
 * @returns null if this node creates the cluster.
 */
export function whyNotFounded(
  self: SeedState,
  responses: readonly (SeedState | string)[],
): string | null {
  const seeds = responses.filter((each) => typeof each !== 'string');
  const used = seeds.find(({ isEmpty }) => !isEmpty);
  if (used !== undefined) return `Seed ${used.address} is starting, or restoring a backup`;
  const all = seeds.some(({ address }) => address === self.address) ? seeds : [...seeds, self];
  const lowestId = Math.min(...seeds.map(({ nodeId }) => nodeId));
  return (
    duplicateId(all) ??
    disagreement(all) ??
    responses.find((each) => typeof each === 'string') ??
    needlessReplacement(all) ??
    (lowestId === self.nodeId ? null : `Node ${lowestId} creates the cluster`)
  );
}

function duplicateId(nodes: readonly SeedState[]): string | undefined {
  for (const [id, same] of Map.groupBy(nodes, ({ nodeId }) => nodeId)) {
    // A seed may be listed under two names.
    const addresses = [...new Set(same.map(({ address }) => address))];
    if (addresses.length > 1)
      return `The nodes at ${addresses.join(' and ')} share node id ${id}: restart them with distinct values of --node-id`;
  }
  return undefined;
}

function disagreement(nodes: readonly SeedState[]): string | undefined {
  for (const name of new Set(nodes.flatMap(({ flags }) => flags.map((flag) => flag.name)))) {
    const byValue = Map.groupBy(
      nodes,
      ({ flags }) => flags.find((flag) => flag.name === name)?.value ?? '',
    );
    if (byValue.size === 1) continue;
    const sides = [...byValue].map(([value, some]) => `${value || 'not set'} on ${namesOf(some)}`);
    return `${name} differs: ${sides.join('; ')}. Restart the nodes with the same value`;
  }
  return undefined;
}

function needlessReplacement(nodes: readonly SeedState[]): string | undefined {
  const replacing = nodes.filter(({ replaceDisk }) => replaceDisk);
  if (replacing.length === 0) return undefined;
  return `All seeds have empty disks, so there is no cluster to rejoin. To create or restore one, restart ${namesOf(replacing)} without --replace-disk`;
}

/** Whether a cluster that began with a backup of `originId` can be the result of this restore. */
export function isRestoreOf({ clusterId }: RestoreSource, originId: string): boolean {
  return originId !== '' && (clusterId === '' || clusterId === originId);
}

/**
 * A node that is to restore a backup joins only a restored cluster with a leader. The old cluster
 * may be a restored one too, but an empty disk is of no use to one without a leader.
 * @returns null if this node joins.
 */
export function whyNotJoined(source: RestoreSource, nodes: readonly SeedState[]): string | null {
  const members = nodes.filter(({ clusterId }) => clusterId !== '');
  if (members.length === 0)
    return 'A cluster exists, but no seed describes it: check their versions';
  const restored = members.filter(({ originId }) => isRestoreOf(source, originId));
  const wanted = restored.find(({ hasLeader }) => hasLeader);
  const others = members.filter(({ clusterId }) => clusterId !== wanted?.clusterId);
  if (others.length === 0) return null;
  const ids = [...new Set(others.map(({ clusterId }) => clusterId))].join(' and ');
  const found = `Data of cluster ${ids} is on ${namesOf(others)}`;
  const remedy = 'stop Walrus there, move the data directory aside, and start it again';
  if (wanted !== undefined)
    return `${found}, but the restored cluster is ${wanted.clusterId}: ${remedy}`;
  const revival = 'start its other nodes, or see docs/disaster-recovery.md';
  if (restored.length > 0)
    return `${found}. That restored cluster has no metadata leader: ${revival}. To restore again instead, ${remedy}`;
  const rest = others.some(({ hasLeader }) => hasLeader) ? '' : `, and ${revival}`;
  return `${found}, and a restore needs empty disks: ${remedy}. That data may be newer than the backup. To keep that cluster instead, remove --restore-from${rest}`;
}

function namesOf(nodes: readonly SeedState[]): string {
  return nodes.map(({ nodeId, address }) => `node ${nodeId} (${address})`).join(' and ');
}
