/** What the nodes must know about grants, and whether they do. Pure. */
import { isBelowFloor } from '../../../base/cluster/features.ts';
import type { Team } from '../../../base/cluster/teams.ts';
import type { ClusterStatus } from '../../../protocol/admin/types.ts';
import type { Judgement } from '../../api/conditions.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import type { Observed } from '../../observe/types.ts';
import { listGrantedQuotas } from './storageQuotas.ts';

type Seen = Pick<Observed, 'cluster' | 'admin'>;

/** Returns the teams to set; null if the cluster has them, or cannot take them now. */
export function findTeamsToSet({ cluster, admin: { cluster: status } }: Seen): Team[] | null {
  if (cluster.spec.paused || status?.leader.isFresh !== true || !supportsTeams(status)) return null;
  return hasTeams(cluster, status) ? null : listTeams(cluster);
}

export function grantsEnforced({ cluster, admin }: Seen): Judgement<'GrantsEnforced'> | null {
  if ((cluster.spec.grants ?? []).length === 0) return null;
  const status = admin.cluster;
  if (status?.leader.isFresh !== true) return findLastJudgement(cluster);
  const missing = listMissingQuotas(cluster, status);
  if (missing.length > 0) {
    const message = `The nodes do not enforce the storage quota of these prefixes yet: ${missing.join(', ')}`;
    return ['False', 'Pending', message];
  }
  if (!supportsTeams(status)) {
    const message =
      'Until the upgrade is final, storage quotas count too little, and a team has several shares of the schema registry. See walrus cluster upgrade';
    return ['False', 'UpgradeNotFinal', message];
  }
  return hasTeams(cluster, status)
    ? ['True', 'Enforced', '']
    : ['False', 'Pending', "The nodes do not know the grants' teams yet"];
}

/** Quotas and teams are in the metadata, so an election changes nothing about them. */
function findLastJudgement({ metadata, status }: WalrusCluster): Judgement<'GrantsEnforced'> {
  const last = status?.conditions.find(({ type }) => type === 'GrantsEnforced');
  return last?.observedGeneration === metadata.generation
    ? [last.status, last.reason as Judgement<'GrantsEnforced'>[1], last.message]
    : ['Unknown', 'NotReported', 'No metadata leader reports the quotas'];
}

/** Nodes of the previous release run at a lower level until their upgrade is final. */
function supportsTeams({ featureLevel }: ClusterStatus): boolean {
  return featureLevel !== undefined && !isBelowFloor({ featureLevel });
}

function listTeams({ spec: { grants = [] } }: WalrusCluster): Team[] {
  return grants
    .filter(({ prefixes }) => prefixes.length > 0)
    .map(({ namespace, prefixes }) => ({ name: namespace, prefixes }));
}

function hasTeams(cluster: WalrusCluster, { teams = [] }: ClusterStatus): boolean {
  const toText = (all: readonly Team[]): string =>
    all.map(({ name, prefixes }) => `${name}:${prefixes.join()}`).join(' ');
  return toText(teams) === toText(listTeams(cluster));
}

function listMissingQuotas(
  cluster: WalrusCluster,
  { storageQuotas = [] }: ClusterStatus,
): string[] {
  const present = new Map(storageQuotas.map(({ prefix, limitBytes }) => [prefix, limitBytes]));
  return [...listGrantedQuotas(cluster)]
    .filter(([prefix, limitBytes]) => present.get(prefix) !== limitBytes)
    .map(([prefix]) => prefix);
}
