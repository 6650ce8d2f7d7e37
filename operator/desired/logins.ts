/**
 * The node settings for the authentication of each listener. Only fields that the spec has become
 * variables, because earlier releases reject unknown ones.
 */
import { MECHANISMS } from '../../base/access/logins.ts';
import { OPERATOR_USER } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { externalListeners } from './listeners.ts';
import type { ExternalListener } from './listeners.ts';

export const MODES = { Disabled: 'off', Optional: 'optional', Required: 'required' } as const;
/** Has the cluster's client CAs, and a directory for each listener with its own. */
export const CLIENT_CA_DIR = '/etc/walrus/client-ca';

type Security = NonNullable<ExternalListener['security']>;
type Settings = Readonly<Record<string, string>>;

/** What a pod can offer at its stage of a TLS change. */
export interface Offered {
  readonly hasTls: boolean;
  readonly verifiesClients: boolean;
}

/** A listener stays closed until its pod can give it the security that it asks for. */
export function openListeners(cluster: WalrusCluster, offered: Offered): ExternalListener[] {
  return externalListeners(cluster).filter(({ security = {} }) => {
    const { tls = 'Disabled', clientCertificates = 'Disabled', clientCaSecretName } = security;
    return (
      (tls === 'Disabled' || offered.hasTls) &&
      (clientCertificates === 'Disabled' ||
        offered.verifiesClients ||
        clientCaSecretName !== undefined)
    );
  });
}

/** Whether any listener names certificates by rules. */
export function hasMappingRules(cluster: WalrusCluster): boolean {
  const all = [
    cluster.spec.security?.tls,
    ...externalListeners(cluster).map(({ security }) => security),
  ];
  return all.some((each) => each?.principalMappingRules !== undefined);
}

/** Returns the settings by name. */
export function loginSettings(
  cluster: WalrusCluster,
  listeners: readonly ExternalListener[],
): Settings {
  const { aclSemantics, authentication, tls } = cluster.spec.security ?? {};
  const overrides = listeners.flatMap(({ name, security = {} }) =>
    Object.entries(overridesOf(name, security)).map(
      ([setting, value]) => `${name}.${setting}=${value}`,
    ),
  );
  return {
    ...(aclSemantics === 'Kafka' && { aclSemantics: 'kafka' }),
    ...authenticationSettings(authentication),
    ...mappingSettings(tls?.principalMappingRules),
    // Mapped names have no prefix, so the clients' CA could otherwise name the operator's user.
    ...(hasMappingRules(cluster) && { tlsReservedUsers: OPERATOR_USER }),
    ...(overrides.length > 0 && { clientListenerSettings: overrides.join(',') }),
  };
}

function overridesOf(
  listener: string,
  { tls, clientCaSecretName, clientCertificates, principalMappingRules, authentication }: Security,
): Settings {
  return {
    ...(tls !== undefined && { clientTls: MODES[tls] }),
    ...(clientCertificates !== undefined && {
      tlsClientCertificates: { ...MODES, Disabled: 'none' }[clientCertificates],
    }),
    ...(clientCaSecretName !== undefined && {
      tlsClientCaFile: `${CLIENT_CA_DIR}/${listener}/ca.crt`,
      // Otherwise, this CA could name the users of another.
      tlsClientUserPrefix: `certificate-${listener}:`,
    }),
    ...mappingSettings(principalMappingRules),
    ...authenticationSettings(authentication),
  };
}

function authenticationSettings(authentication: Security['authentication']): Settings {
  if (authentication === undefined) return {};
  const { required, mechanisms = MECHANISMS, allowPlaintext = false } = authentication;
  return {
    clientAuthentication: required ? 'required' : 'optional',
    clientMechanisms: mechanisms.join(','),
    clientPlaintextCredentials: String(allowPlaintext),
  };
}

function mappingSettings(rules: string | undefined): Settings {
  if (rules === undefined) return {};
  // The kubelet expands `$(NAME)`, and reduces `$$` to `$`.
  return {
    tlsPrincipalMappingRules: rules.replace(/\$(?=[$(])/g, () => '$$'),
    tlsClientUserPrefix: '',
  };
}
