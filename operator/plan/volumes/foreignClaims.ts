/** Notices that a cluster has been given the id of another one. Pure. */
import { CLUSTER_ID_ANNOTATION } from '../../api/walrusCluster.ts';
import type { Situation } from '../situation.ts';
import type { Finding } from '../step.ts';

export function findForeignClaims({ observed, clusterId }: Situation): readonly Finding[] {
  const claim = observed.claims.find(
    (each) => !each.isDeleting && (each.clusterId ?? clusterId) !== clusterId,
  );
  if (clusterId === null || claim === undefined) return [];
  const message =
    `The annotation ${CLUSTER_ID_ANNOTATION} says ${clusterId}, but the claim ${claim.name} belongs to the cluster ${claim.clusterId}. ` +
    'Revert the annotation, or follow "Resume from the volumes" in docs/kubernetes-runbook.md';
  return [{ type: 'ConfigurationValid', reason: 'ForeignObject', message }];
}
