/** Reports the expiry of the nodes' certificate and the replacement of their CA. Pure. */
import { CONFIRM_CA_ANNOTATION } from '../../api/certificates.ts';
import type { Judgement } from '../../api/conditions.ts';
import { wantedTls } from '../../api/security.ts';
import type { WalrusClusterStatus } from '../../api/walrusCluster.ts';
import type { Observed } from '../../observe/types.ts';
import type { Event } from '../types.ts';
import { caPhaseOf, expiresSoon } from './issuance.ts';
import type { CaPhase } from './issuance.ts';

type Status = Pick<WalrusClusterStatus, 'certificates'>;

const PHASES = {
  TrustingNewCa: 'The new CA is being distributed. The nodes keep their certificate',
  AwaitingConfirmation:
    'Restart the clients that read their Secret only at startup, and give other clients the new ca.crt',
  RetiringOldCa: 'The nodes are getting a certificate from the new CA. Then the old CA is removed',
} as const satisfies Record<CaPhase, string>;

/** The field `status.certificates`, which a cluster without TLS does not have. */
export function certificateStatusOf(observed: Observed): Status {
  const { authority, mounted } = observed.security;
  if (mounted === null) return {};
  const caPhase = caPhaseOf(observed);
  return {
    certificates: {
      expiresAt: toTime(mounted.untilMs),
      ...(authority !== null && { caId: authority.id, caExpiresAt: toTime(authority.untilMs) }),
      ...(caPhase !== null && { caPhase }),
    },
  };
}

/** The condition CertificatesValid. It describes the Secret that the pods mount, not the spec. */
export function certificatesValid(observed: Observed): Judgement<'CertificatesValid'> | null {
  const { cluster, security, pods, nowMs } = observed;
  const { mounted } = security;
  if (mounted === null) {
    const all = [wantedTls(cluster), ...pods.map(({ tls }) => tls)];
    const hasTls = all.some(({ secretName }) => secretName !== '');
    return hasTls ? ['Unknown', 'NoCertificate', ''] : null;
  }
  const phase = caPhaseOf(observed);
  const about = `The certificate in the Secret ${mounted.secretName}`;
  const at = toTime(mounted.untilMs);
  const remedy =
    phase === null ? 'Renew it or its CA, or check its issuer' : describePhase(observed, phase);
  if (mounted.untilMs <= nowMs) return ['False', 'Expired', `${about} expired at ${at}. ${remedy}`];
  if (expiresSoon(mounted, nowMs))
    return ['False', 'ExpiresSoon', `${about} expires at ${at}. ${remedy}`];
  return phase === null ? ['True', 'Valid', ''] : ['True', phase, remedy];
}

function describePhase({ cluster, security }: Observed, phase: CaPhase): string {
  if (cluster.spec.paused) return 'Unset spec.paused to continue the replacement of the CA';
  if (phase !== 'AwaitingConfirmation') return PHASES[phase];
  const { name, namespace } = cluster.metadata;
  const confirmation = `${CONFIRM_CA_ANNOTATION}=${security.authority?.id ?? ''}`;
  return `${PHASES[phase]}. Then confirm: kubectl annotate --overwrite -n ${namespace} wc/${name} ${confirmation}`;
}

/** Returns an event for a renewal of the CA, and for each phase of its replacement. */
export function caEvents(last: Status | undefined, next: Status): readonly Event[] {
  const { caId, caExpiresAt = '', caPhase } = next.certificates ?? {};
  const before = last?.certificates;
  if (caId === undefined || before === undefined) return [];
  if (caPhase !== undefined) return caPhase === before.caPhase ? [] : [phaseEvent(caPhase, caId)];
  if (before.caPhase !== undefined || before.caId !== caId)
    return [{ type: 'Normal', reason: 'CaReplaced', message: `Only the CA ${caId} is trusted` }];
  if (before.caExpiresAt === caExpiresAt) return [];
  const message = `The CA was renewed with its key, until ${caExpiresAt}. A client's copy of the earlier ca.crt works until ${before.caExpiresAt ?? ''}`;
  return [{ type: 'Normal', reason: 'CaRenewed', message }];
}

function phaseEvent(phase: CaPhase, caId: string): Event {
  const type = phase === 'AwaitingConfirmation' ? 'Warning' : 'Normal';
  return { type, reason: phase, message: `${PHASES[phase]} (CA ${caId})` };
}

function toTime(ms: number): string {
  return new Date(ms).toISOString();
}
