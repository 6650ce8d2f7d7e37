/** How a node's settings secure it, and whether that is enough for its cluster. */
import { WalrusError } from '../../base/errors.ts';
import { PROTECTIONS, listProtections } from '../state/accessMode.ts';
import type { AccessMode, Protection } from '../state/accessMode.ts';
import type { NodeSettings } from './settings.ts';

export interface OwnAccess {
  readonly mode: AccessMode;
  /** The setting `allowWeakerAccessControl`. */
  readonly mayWeaken: boolean;
}

export const OPEN_ACCESS: OwnAccess = { mode: 0, mayWeaken: false };

const WORDING: Readonly<Record<Protection, { readonly what: string; readonly flag: string }>> = {
  acls: { what: 'enforces ACLs', flag: '--access-control on' },
  authentication: { what: 'requires authentication', flag: '--client-authentication required' },
  tls: { what: 'requires TLS of clients', flag: '--client-tls required' },
};

/** Whether the client port admits no anonymous client. The HTTP port follows it. */
export function requiresAuthentication(
  settings: Pick<NodeSettings, 'clientAuthentication' | 'tlsClientCertificates'>,
): boolean {
  return (
    settings.clientAuthentication === 'required' || settings.tlsClientCertificates === 'required'
  );
}

/** The client port stands for all listeners: it is the one that is left without any settings. */
export function ownAccessOf(settings: NodeSettings): OwnAccess {
  return {
    mode:
      (settings.accessControl === 'on' ? PROTECTIONS.acls : 0) |
      (requiresAuthentication(settings) ? PROTECTIONS.authentication : 0) |
      (settings.clientTls === 'required' ? PROTECTIONS.tls : 0),
    mayWeaken: settings.allowWeakerAccessControl,
  };
}

/** Whether a mode keeps anybody out, which TLS alone does not. */
export function restrictsClients(mode: AccessMode): boolean {
  return (mode & (PROTECTIONS.acls | PROTECTIONS.authentication)) !== 0;
}

/** Whether peers must answer a challenge. With mTLS, the connection has shown who they are. */
export function requiresPeerSecret(settings: NodeSettings): boolean {
  return restrictsClients(ownAccessOf(settings).mode) && settings.peerTls !== 'required';
}

/** Finds a secured node that could not tell its peers from strangers. */
export function peerSecretProblems(settings: NodeSettings): string[] {
  if (!requiresPeerSecret(settings) || settings.adminTokenFile !== '') return [];
  const { what } = WORDING[listProtections(ownAccessOf(settings).mode)[0] ?? 'acls'];
  return [
    `Invalid adminTokenFile "": a node that ${what} must also authenticate its peers; give all nodes the same --admin-token-file, or --peer-tls required`,
  ];
}

/** Whether a node must not serve data that has been secured with `recorded`. */
export function isTooWeak(own: OwnAccess, recorded: AccessMode): boolean {
  return (recorded & ~own.mode) !== 0 && !own.mayWeaken;
}

/**
 * Why a node must not serve data that has been secured with `recorded`; null if it may.
 * @param subject - Whose mode it is, such as `The cluster`.
 */
export function whyTooWeak(
  own: OwnAccess,
  recorded: AccessMode,
  subject: string,
): WalrusError | null {
  if (!isTooWeak(own, recorded)) return null;
  const lacking = listProtections(recorded & ~own.mode).map((protection) => WORDING[protection]);
  const what = lacking.map((each) => each.what).join(' and ');
  const flags = lacking.map((each) => each.flag).join(' ');
  const remedy = `start it with its security settings (${flags}), or with --allow-weaker-access-control to open the cluster`;
  return new WalrusError(
    'INVALID_CONFIG',
    `${subject} ${what}, and this node would not: ${remedy}`,
  );
}
