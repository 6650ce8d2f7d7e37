/** The security of each listener: the node's settings, with that listener's overrides. */
import { parseMappingRules } from '../../base/certificates/mappingRules.ts';
import type { LoginPolicy } from '../../base/access/logins.ts';
import type { NameForm } from '../state/nameForms.ts';
import type { NodeSettings } from './settings.ts';

export interface ListenerSecurity {
  /** null for the default listener. */
  readonly name: string | null;
  readonly tls: NodeSettings['clientTls'];
  /** `none` without TLS. */
  readonly certificates: NodeSettings['tlsClientCertificates'];
  /** Empty: the CAs of the nodes. */
  readonly clientCaFile: string;
  /** null: certificates name nobody. Empty: by their common name, if they have exactly one. */
  readonly mappingRules: string | null;
  readonly userPrefix: string;
  readonly login: LoginPolicy;
}

/** Returns the default listener, then the named ones. */
export function listenersOf(settings: NodeSettings): ListenerSecurity[] {
  return [null, ...settings.clientListeners.map(({ listener }) => listener)].map((name) =>
    listenerOf(settings, name),
  );
}

function listenerOf(settings: NodeSettings, name: string | null): ListenerSecurity {
  const overrides = settings.clientListenerSettings.filter(({ listener }) => listener === name);
  const own: NodeSettings = {
    ...settings,
    ...Object.fromEntries(overrides.map((each) => [each.name, each.value])),
  };
  const certificates = own.clientTls === 'off' ? 'none' : own.tlsClientCertificates;
  const namesUsers = certificates !== 'none' && own.clientMechanisms.includes('CERTIFICATE');
  const defaultRules = own.aclSemantics === 'kafka' ? 'CN' : '';
  return {
    name,
    tls: own.clientTls,
    certificates,
    clientCaFile: own.tlsClientCaFile,
    mappingRules: namesUsers ? own.tlsPrincipalMappingRules || defaultRules : null,
    userPrefix: own.tlsClientUserPrefix,
    login: {
      isRequired: own.clientAuthentication === 'required',
      mechanisms: own.clientMechanisms,
      allowsPlaintext: own.clientPlaintextCredentials,
    },
  };
}

/** The HTTP API follows the default listener. It has no SCRAM, so all passwords count as PLAIN. */
export function httpLoginOf(settings: NodeSettings): LoginPolicy {
  const { login } = listenerOf(settings, null);
  return {
    ...login,
    mechanisms: login.mechanisms.map((each) => (each.startsWith('SCRAM') ? 'PLAIN' : each)),
  };
}

/** Returns which forms of names this node's clients can have. */
export function nameFormsOf(settings: NodeSettings): NameForm[] {
  const inputs = listenersOf(settings)
    .filter(({ userPrefix }) => userPrefix === '')
    .flatMap(({ mappingRules }) => parseMappingRules(mappingRules ?? ''))
    .map(({ input }) => input);
  const forms = inputs.filter((input) => input !== 'commonName');
  return settings.aclSemantics === 'kafka' ? ['anonymous', ...forms] : forms;
}

/** Finds settings that would have no effect, or would admit nobody. */
export function listenerProblems(settings: NodeSettings): string[] {
  const listeners = listenersOf(settings);
  const ofOverrides = settings.clientListenerSettings.flatMap(({ listener, name, value }) => {
    const invalid = `Invalid clientListenerSettings "${listener}.${name}"`;
    const found = listeners.find((each) => each.name === listener);
    if (found === undefined)
      return `${invalid}: there is no such listener, give --client-listeners ${listener}=PORT`;
    if (name === 'tlsClientCaFile' && found.certificates === 'none')
      return `${invalid}: it needs ${listener}.clientTls and ${listener}.tlsClientCertificates, each optional or required`;
    const isIgnored = name === 'tlsClientCertificates' && value !== 'none' && found.tls === 'off';
    return isIgnored ? `${invalid}: it needs ${listener}.clientTls=required` : [];
  });
  const ofLogins = listeners.flatMap((listener) => {
    const problem = loginProblem(listener, settings.oidcIssuers.length > 0);
    const place = listener.name === null ? 'the client port' : `listener ${listener.name}`;
    return problem === null ? [] : `Invalid clientMechanisms of ${place}: ${problem}`;
  });
  const ofSuperUsers = settings.superUsers
    .filter((name) => /^[^"]*=/.test(name) && nameFormsOf(settings).includes('subject'))
    .map(
      (name) =>
        `Invalid superUsers "${name}": put each certificate subject in double quotes, without User:`,
    );
  return [...ofOverrides, ...certificateProblems(settings), ...ofLogins, ...ofSuperUsers];
}

/** A listener that turns TLS off for itself is meant to go without the node's certificates. */
function certificateProblems(settings: NodeSettings): string[] {
  const { clientTls, tlsClientCertificates } = settings;
  const listeners = listenersOf(settings);
  const isIgnored = {
    none: false,
    optional: listeners.every(({ tls }) => tls === 'off'),
    required: clientTls !== 'required',
  }[tlsClientCertificates];
  if (isIgnored) {
    return [
      `Invalid tlsClientCertificates "${tlsClientCertificates}": clients without TLS have no certificate, give --client-tls required`,
    ];
  }
  return listeners
    .filter(({ tls, certificates }) => certificates === 'required' && tls !== 'required')
    .map(
      ({ name }) =>
        `Invalid tlsClientCertificates "required" of listener ${name}: it needs ${name}.clientTls=required`,
    );
}

function loginProblem(
  { tls, certificates, mappingRules, login }: ListenerSecurity,
  hasIssuers: boolean,
): string | null {
  if (!login.isRequired) {
    return certificates !== 'none' && mappingRules === null
      ? 'clients with a certificate would be anonymous; add CERTIFICATE, or require clientAuthentication'
      : null;
  }
  const isPrivate = tls !== 'off' || login.allowsPlaintext;
  const isUsable = {
    'SCRAM-SHA-256': true,
    'SCRAM-SHA-512': true,
    PLAIN: isPrivate,
    OAUTHBEARER: isPrivate && hasIssuers,
    CERTIFICATE: mappingRules !== null,
  };
  if (login.mechanisms.some((each) => isUsable[each])) return null;
  return (
    'nobody could authenticate; PLAIN needs clientTls or clientPlaintextCredentials, ' +
    'OAUTHBEARER also oidcIssuers, and CERTIFICATE clientTls and tlsClientCertificates'
  );
}
