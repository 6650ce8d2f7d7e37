/** The user that a new cluster comes with, so that an application can connect (ADR 0550). */
import { hasAccessControl, retainsVolumes } from '../api/security.ts';
import { API_VERSION, GROUP } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { FIRST_USER_LABEL, USER_KIND, firstUserNameOf } from '../api/walrusUser.ts';
import { child, retained } from './object.ts';
import type { KubernetesObject } from './types.ts';

/** On the cluster, once the user was created. It may then be changed or deleted permanently. */
export const FIRST_USER_ANNOTATION = `${GROUP}/first-user`;

/** All data, but neither users, ACLs, quotas nor nodes. */
const ACLS = [
  ...['Topic', 'Group', 'TransactionalId', 'Subject'].map((resource) => ({
    resource,
    name: '*',
    operations: ['All'],
    effect: 'Allow',
  })),
  { resource: 'Cluster', operations: ['Describe'], effect: 'Allow' },
];

/** The value of the annotation while the API server rejects the user. */
export const FIRST_USER_OWED = '';

/** Returns its name if it was ever created. `kubectl replace` drops annotations, but no status. */
export function createdFirstUserOf({ metadata, status }: WalrusCluster): string | undefined {
  const noted = metadata.annotations?.[FIRST_USER_ANNOTATION];
  return noted === undefined || noted === FIRST_USER_OWED ? status?.firstUser : noted;
}

/** It comes with access control. A cluster that already runs with that has its own users. */
export function isFirstUserDue(cluster: WalrusCluster): boolean {
  const { metadata, spec, running } = cluster;
  if (spec.paused || metadata.deletionTimestamp !== undefined) return false;
  if (!hasAccessControl(cluster) || createdFirstUserOf(cluster) !== undefined) return false;
  const isOwed = metadata.annotations?.[FIRST_USER_ANNOTATION] === FIRST_USER_OWED;
  return isOwed || (running?.port.accessControl ?? 'Disabled') === 'Disabled';
}

/** Like the CA, it lasts as long as the volumes, so that an application's Secret stays valid. */
export function firstUser(cluster: WalrusCluster): KubernetesObject {
  const name = firstUserNameOf(cluster.metadata.name);
  const spec = { cluster: cluster.metadata.name, rules: ACLS, deletionPolicy: 'Delete' };
  const owned = child(cluster, [API_VERSION, USER_KIND], { name }, { spec });
  const user = retainsVolumes(cluster) ? retained(cluster, owned) : owned;
  const labels = { ...user.metadata.labels, [FIRST_USER_LABEL]: 'true' };
  return { ...user, metadata: { ...user.metadata, labels } };
}
