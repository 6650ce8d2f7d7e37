/** Decides whether a WalrusUser can authenticate as it declares. Pure. */
import { groupPrincipal, isGroupPrincipal } from '../../../base/access/principals.ts';
import { clientNamespacesOf, wantedTls } from '../../api/security.ts';
import type { UserJudgement } from '../../api/userReasons.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import {
  CERTIFICATE_PREFIX,
  KUBERNETES_ISSUER,
  authenticationOf,
  userNameOf,
} from '../../api/walrusUser.ts';
import type { WalrusUser } from '../../api/walrusUser.ts';
import { externalListeners } from '../../desired/listeners.ts';

/**
 * Returns why the name belongs to another kind of user, or null.
 * @param passwordUsers - The users that have a password in the cluster.
 */
export function nameConflict(
  cluster: WalrusCluster,
  user: WalrusUser,
  passwordUsers: ReadonlySet<string>,
): string | null {
  const name = userNameOf(user);
  if (authenticationOf(user) !== 'Password')
    return passwordUsers.has(name) ? `A user with a password has the name ${name}` : null;
  const prefixes = [...tokenPrefixes(cluster), ...(hasMtls(cluster) ? [CERTIFICATE_PREFIX] : [])];
  const prefix = prefixes.find((each) => name.startsWith(each));
  if (prefix === undefined || passwordUsers.has(name)) return null;
  return `Users whose names begin with ${prefix} have no password. Set spec.authentication`;
}

/** Returns what the WalrusCluster lacks for a user without a password, or null. */
export function missingSupport(cluster: WalrusCluster, user: WalrusUser): UserJudgement | null {
  if (authenticationOf(user) === 'External') return null;
  const problem =
    authenticationOf(user) === 'Certificate'
      ? certificateProblem(cluster)
      : (tokenProblem(cluster, user) ?? policyProblem(cluster, user));
  return problem === null ? null : ['False', 'NotEnabled', problem];
}

function certificateProblem(cluster: WalrusCluster): string | null {
  if (cluster.spec.security?.tls?.principalMappingRules !== undefined)
    return 'With principalMappingRules, use the authentication External and the mapped name as userName';
  if (hasMtls(cluster)) return null;
  return 'Set clients and clientCertificates in spec.security.tls of the WalrusCluster';
}

function tokenProblem(cluster: WalrusCluster, user: WalrusUser): string | null {
  const hasProxy = 'httpTrustedProxies' in (cluster.spec.config ?? {});
  const allowsPlaintext = [cluster.spec, ...externalListeners(cluster)].some(
    ({ security }) => security?.authentication?.allowPlaintext === true,
  );
  if (wantedTls(cluster).secretName === '' && !hasProxy && !allowsPlaintext)
    return 'Tokens need TLS. Set spec.security.tls of the WalrusCluster';
  if (tokenPrefixes(cluster).some((each) => userNameOf(user).startsWith(each))) return null;
  if (isGroupPrincipal(userNameOf(user)))
    return 'Set groupsClaim for its issuer in spec.security.oidcIssuers of the WalrusCluster';
  return user.spec.serviceAccount === undefined
    ? 'userName must be ISSUER:SUBJECT, with a name from spec.security.oidcIssuers of the WalrusCluster'
    : 'Set spec.security.serviceAccountTokens of the WalrusCluster';
}

function policyProblem({ spec }: WalrusCluster, user: WalrusUser): string | null {
  const clientNamespaces = clientNamespacesOf(spec);
  const { httpNamespaces = [] } = spec.security ?? {};
  const { serviceAccount } = user.spec;
  if (!spec.networkPolicy || clientNamespaces === undefined || serviceAccount === undefined)
    return null;
  const { namespace = user.metadata.namespace } = serviceAccount;
  if ([...clientNamespaces, ...httpNamespaces].includes(namespace)) return null;
  return `The NetworkPolicy blocks its pods. Add ${namespace} to spec.security.clientNamespaces of the WalrusCluster`;
}

function hasMtls(cluster: WalrusCluster): boolean {
  const { clientCertificates = false, clientCaSecretName } = cluster.spec.security?.tls ?? {};
  const isAsked = clientCertificates || clientCaSecretName !== undefined;
  return isAsked && wantedTls(cluster).clients !== 'Disabled';
}

function tokenPrefixes({ spec }: WalrusCluster): readonly string[] {
  const { oidcIssuers = [], serviceAccountTokens } = spec.security ?? {};
  const own = serviceAccountTokens === undefined ? [] : [KUBERNETES_ISSUER];
  const users = [...oidcIssuers.map(({ name }) => name), ...own].map((name) => `${name}:`);
  const withGroups = oidcIssuers.filter(({ groupsClaim }) => groupsClaim !== undefined);
  return [...users, ...withGroups.map(({ name }) => groupPrincipal(name, ''))];
}
