/**
 * Decides what the operator's own CA issues, and when (ADR 0154). Pure.
 *
 * The CA is renewed with its key, so a client that has only its earlier certificate notices
 * nothing. A CA with another key replaces it in phases, which follow from the Secrets alone:
 *
 * | phase                | `ca.crt` | signer of the nodes' certificate | ends                     |
 * |----------------------|----------|----------------------------------|--------------------------|
 * | TrustingNewCa        | both     | old                              | after SPREAD_MS          |
 * | AwaitingConfirmation | both     | old                              | with a user's annotation |
 * | RetiringOldCa        | both     | new                              | after SPREAD_MS          |
 */
import { hostKey } from '../../../base/net/ipAddress.ts';
import { CONFIRM_CA_ANNOTATION, RENEWAL_SHARE } from '../../api/certificates.ts';
import type { WalrusCluster, WalrusClusterStatus } from '../../api/walrusCluster.ts';
import { durationMs } from '../../desired/duration.ts';
import { certificateNames, covers } from '../../desired/security.ts';
import type { CertificateView, IssuedView, Observed, Validity } from '../../observe/types.ts';
import { advertisedHosts } from '../listeners.ts';

const DAY_MS = 86_400_000;
const AUTHORITY_MS = 3650 * DAY_MS;
/** Exceeds the lifetime of any certificate that the CA signs. */
const AUTHORITY_LEFT_MS = 1095 * DAY_MS;
/** Twice the time in which kubelets and nodes read a changed Secret. */
const SPREAD_MS = 10 * 60_000;
/** This long before the nodes' certificate expires, a new CA signs without a confirmation. */
const LAST_RESORT_MS = DAY_MS;
/** Both of these times are at most this share of a short lifetime. */
const WAIT_SHARE_MAX = 1 / 4;
/** Certificates are backdated to tolerate clock skew. */
const CLOCK_SKEW_MS = 5 * 60_000;
/** Certificates state their times in whole seconds. */
const PRECISION_MS = 1000;
const WARNING_MS = 30 * DAY_MS;
/** Issuers renew a short-lived certificate before only this share of it is left. */
const WARNING_SHARE = 1 / 5;

export type CaPhase = NonNullable<NonNullable<WalrusClusterStatus['certificates']>['caPhase']>;

export type IssuanceOrder =
  /** Create a CA with a new key. */
  | ({ readonly type: 'Authority' } & Validity)
  /** Give the CA another validity, with the same name and key. */
  | ({ readonly type: 'RenewAuthority' } & Validity)
  /** Add the CA to the nodes' `ca.crt`. */
  | { readonly type: 'Trust'; readonly nowMs: number }
  /** Remove all other CAs from it. */
  | { readonly type: 'Retire' }
  | ({ readonly type: 'Certificate'; readonly hosts: readonly string[] } & Validity);

/** The time of a decision, and the lifetime that the spec asks for. */
interface Times {
  readonly lifetimeMs: number;
  readonly nowMs: number;
}

/** Returns the writes that the CA and the nodes' certificate need now, in their order. */
export function issuanceOrders(seen: Observed): readonly IssuanceOrder[] {
  const { security, nowMs } = seen;
  const { authority, issued } = security;
  if (issued === null || isPostponed(seen, issued)) return [];
  const { certificate } = issued;
  const trustOrIssue: IssuanceOrder = isValid(certificate, nowMs)
    ? { type: 'Trust', nowMs }
    : nextCertificate(seen, issued);
  const untilMs = nowMs + AUTHORITY_MS;
  if (authority === null)
    return [{ type: 'Authority', fromMs: nowMs - CLOCK_SKEW_MS, untilMs }, trustOrIssue];
  if (authority.untilMs - nowMs < AUTHORITY_LEFT_MS)
    return [{ type: 'RenewAuthority', fromMs: authority.fromMs, untilMs }, trustOrIssue];
  if (!isValid(certificate, nowMs) || !certificate.trustsAuthority) return [trustOrIssue];
  return ordersForValid(seen, issued, certificate);
}

/** For a valid certificate in a Secret that trusts the present CA. */
function ordersForValid(
  seen: Observed,
  issued: IssuedView,
  certificate: CertificateView,
): readonly IssuanceOrder[] {
  const { cluster, nowMs } = seen;
  const times = timesOf(cluster, nowMs);
  const next = nextCertificate(seen, issued);
  if (!certificate.isOfAuthority) return maySign(seen, certificate) ? [next] : [];
  if (isFrozen(seen, issued)) return isAged(certificate, times) ? [next] : [];
  if (certificate.trustsOthers && nowMs - issuedAtMs(certificate) > spreadMs(times))
    return [{ type: 'Retire' }];
  return isDue(certificate, times) || lacksHost(certificate, wantedHosts(seen)) ? [next] : [];
}

/** Whether the certificate is only kept valid: during a pause, or while pods leave this issuer. */
function isFrozen({ cluster }: Observed, { isWanted }: IssuedView): boolean {
  return cluster.spec.paused || !isWanted;
}

/** A frozen certificate gets no first CA, and no other one until it would otherwise expire. */
function isPostponed(seen: Observed, issued: IssuedView): boolean {
  if (!isFrozen(seen, issued)) return false;
  const { certificate, isMounted } = issued;
  if (!isValid(certificate, seen.nowMs)) return !isMounted;
  return !certificate.isOfAuthority && !expiresSoon(certificate, seen.nowMs);
}

function nextCertificate(seen: Observed, issued: IssuedView): IssuanceOrder {
  const present = issued.certificate?.names ?? [];
  const hosts = isFrozen(seen, issued) && present.length > 0 ? present : wantedHosts(seen);
  return { type: 'Certificate', hosts, ...nextValidity(timesOf(seen.cluster, seen.nowMs)) };
}

function wantedHosts(seen: Observed): readonly string[] {
  const names = certificateNames(seen.cluster);
  return [...names, ...advertisedHosts(seen).filter((host) => !covers(names, host))];
}

/** Whether a new CA may replace the nodes' certificate, which the old one can no longer renew. */
function maySign(seen: Observed, { untilMs }: Validity): boolean {
  const { cluster, security, nowMs } = seen;
  if (caPhaseOf(seen) !== 'AwaitingConfirmation') return false;
  const { lifetimeMs } = timesOf(cluster, nowMs);
  const isLastResort = untilMs - nowMs < Math.min(LAST_RESORT_MS, lifetimeMs * WAIT_SHARE_MAX);
  const confirmed = cluster.metadata.annotations?.[CONFIRM_CA_ANNOTATION];
  return isLastResort || confirmed === security.authority?.id;
}

/** Returns null unless the CA is being replaced. */
export function caPhaseOf({ cluster, security, nowMs }: Observed): CaPhase | null {
  const { authority, issued } = security;
  if (authority === null || issued?.certificate?.problem !== null) return null;
  const { isOfAuthority, trustsOthers } = issued.certificate;
  if (isOfAuthority) return trustsOthers ? 'RetiringOldCa' : null;
  const isSpread = trustedForMs(issued, nowMs) > spreadMs(timesOf(cluster, nowMs));
  return isSpread ? 'AwaitingConfirmation' : 'TrustingNewCa';
}

/**
 * Returns the validity of a user's next certificate; null while the present one will do. Users
 * move to a new CA once the nodes trust it, and before the confirmation is requested. So one
 * restart gives an application both the new CA and a certificate that outlasts the old CA.
 */
export function nextUserValidity(
  cluster: WalrusCluster,
  { present, ofNodes }: { readonly present: CertificateView; readonly ofNodes: Trusting },
  nowMs: number,
): Validity | null {
  const times = timesOf(cluster, nowMs);
  if (!isValid(present, nowMs)) return nextValidity(times);
  const isAccepted =
    ofNodes.certificate?.isOfAuthority === true ||
    trustedForMs(ofNodes, nowMs) > spreadMs(times) / 2;
  const isOld = cluster.spec.paused ? isAged(present, times) : isDue(present, times);
  return isAccepted && (isOld || !present.isOfAuthority) ? nextValidity(times) : null;
}

/** Whether the renewal of a certificate is so late that somebody should look. */
export function expiresSoon({ fromMs, untilMs }: Validity, nowMs: number): boolean {
  return untilMs - nowMs < Math.min(WARNING_MS, (untilMs - fromMs) * WARNING_SHARE);
}

type Trusting = Pick<IssuedView, 'certificate' | 'trustedSinceMs'>;

function trustedForMs({ certificate, trustedSinceMs }: Trusting, nowMs: number): number {
  return certificate?.trustsAuthority === true ? nowMs - trustedSinceMs : 0;
}

function isValid(
  certificate: CertificateView | null,
  nowMs: number,
): certificate is CertificateView {
  return certificate?.problem === null && certificate.untilMs > nowMs;
}

function timesOf({ spec }: WalrusCluster, nowMs: number): Times {
  return { lifetimeMs: durationMs(spec.security?.tls?.certificateLifetime ?? ''), nowMs };
}

function spreadMs({ lifetimeMs }: Times): number {
  return Math.min(SPREAD_MS, lifetimeMs * WAIT_SHARE_MAX);
}

function nextValidity({ lifetimeMs, nowMs }: Times): Validity {
  return { fromMs: nowMs - CLOCK_SKEW_MS, untilMs: nowMs + lifetimeMs };
}

function issuedAtMs({ fromMs }: Validity): number {
  return fromMs + CLOCK_SKEW_MS;
}

function isAged(certificate: Validity, { nowMs }: Times): boolean {
  const sinceMs = issuedAtMs(certificate);
  return nowMs - sinceMs > (certificate.untilMs - sinceMs) * RENEWAL_SHARE;
}

/** Whether a certificate has aged, or has another lifetime than the spec asks for. */
function isDue(certificate: Validity, times: Times): boolean {
  const lifetimeMs = certificate.untilMs - issuedAtMs(certificate);
  return isAged(certificate, times) || Math.abs(lifetimeMs - times.lifetimeMs) > PRECISION_MS;
}

function lacksHost({ names }: CertificateView, hosts: readonly string[]): boolean {
  const present = new Set(names.map(hostKey));
  return hosts.some((host) => !present.has(hostKey(host)));
}
