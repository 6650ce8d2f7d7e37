/** What the other end of a connection has shown of itself, and whether a port takes that. */
import tls from 'node:tls';
import { WalrusError } from '../../../base/errors.ts';
import { tlsProblem } from '../../../base/certificates/tlsProblem.ts';

export interface ShownCertificate {
  readonly der: Uint8Array;
  /** Its common name; null if it has none, or several. */
  readonly name: string | null;
  /** Why it is not trusted; null if it is. */
  readonly problem: string | null;
  /** Whether it has alternative names of any kind, and is not for clients only. */
  readonly mayServe: boolean;
  /** Whether one of those is a DNS name or an IP address. */
  readonly hasHostNames: boolean;
  /** Whether a client that connects to this host would accept its names. */
  matches(host: string): boolean;
}

/** Why a connection is refused, with or without a certificate; null if it is not. */
export type CertificateRule = (shown: ShownCertificate | null) => WalrusError | null;

const SERVER_PURPOSE = '1.3.6.1.5.5.7.3.1';

/** What a handshake has found, as plain data. */
export interface PresentedCertificate {
  readonly fields: Partial<tls.PeerCertificate> & { readonly raw: Uint8Array };
  /** OpenSSL's reason not to trust it; null if it is trusted. */
  readonly code: string | null;
}

/** @returns null if it has shown none. */
export function presentedBy(socket: tls.TLSSocket): PresentedCertificate | null {
  const fields = socket.getPeerCertificate() as Partial<tls.PeerCertificate> | null;
  if (fields?.raw === undefined) return null;
  const code = socket.authorized ? null : String(socket.authorizationError);
  return { fields: { ...fields, raw: fields.raw }, code };
}

export function certificateOf({ fields: shown, code }: PresentedCertificate): ShownCertificate {
  const name: unknown = shown.subject?.CN;
  return {
    der: shown.raw,
    name: typeof name === 'string' ? name : null,
    problem: code === null ? null : (tlsProblem({ code }) ?? code),
    mayServe:
      shown.subjectaltname !== undefined && shown.ext_key_usage?.includes(SERVER_PURPOSE) !== false,
    // Node escapes the commas within a name.
    hasHostNames: /(?:^|, )(?:DNS|IP Address):/.test(shown.subjectaltname ?? ''),
    matches: (host) => tls.checkServerIdentity(host, shown as tls.PeerCertificate) === undefined,
  };
}

/** For the port of clients (setting `tlsClientCertificates`). */
export function clientRule(isRequired: boolean): CertificateRule {
  return (shown) => {
    if (shown === null)
      return isRequired ? refused('this port requires a client certificate (mTLS)') : null;
    return shown.problem === null ? null : notTaken(shown.problem);
  };
}

/**
 * For the port of other nodes. Users may have certificates of the same authority; these do not make
 * a node of them. Without DNS names, TLS takes the common name for the host, so a node works with a
 * certificate whose other names are a user's, such as a SPIFFE id.
 * @param nodeHosts - Returns the hosts of the nodes that this one knows.
 */
export function peerRule(nodeHosts: () => readonly string[]): CertificateRule {
  return (shown) => {
    if (shown === null) return refused('nodes authenticate each other with certificates (mTLS)');
    if (shown.problem !== null) return notTaken(shown.problem);
    const wanted = 'it has no DNS name or IP address (subjectAltName), or is for clients only';
    const namesHost = shown.hasHostNames || nodeHosts().some((host) => shown.matches(host));
    return shown.mayServe && namesHost ? null : notTaken(`it is not that of a node: ${wanted}`);
  };
}

/** Rejects a certificate. */
export function notTaken(problem: string): WalrusError {
  return refused(`the client certificate was rejected: ${problem}`);
}

function refused(why: string): WalrusError {
  return new WalrusError('TLS_FAILED', `Connection refused: ${why}`);
}
