/** Whose share of the registry a change counts against. A team can have any number of users. */
import type { Metadata } from '../../state/types.ts';

/** The names that the operator gives to a namespace's certificates and ServiceAccounts. */
const NAMESPACED_USER = /^(?:certificate:|kubernetes:system:serviceaccount:)([a-z0-9-]+)[/:]/;

/**
 * Returns `PREFIX*` for a team with a storage quota, `NAMESPACE/*` for the other users of a
 * Kubernetes namespace, or else the user's name.
 */
export function chooseOwner({ storageQuotas }: Metadata, subject: string, user: string): string {
  const prefixes = [...storageQuotas.byPrefix.keys()].sort((a, b) => b.length - a.length);
  for (const name of [subject, user]) {
    const prefix = prefixes.find((each) => name.startsWith(each));
    if (prefix !== undefined) return `${prefix}*`;
  }
  const namespace = NAMESPACED_USER.exec(user)?.[1];
  return namespace === undefined ? user : `${namespace}/*`;
}
