/** The order for cert-manager (its API: https://cert-manager.io/docs/usage/certificate/). */
import { RENEWAL_SHARE } from '../api/certificates.ts';
import { certificateSource, wantedTls } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { durationMs } from './duration.ts';
import { isIp } from '../../base/net/ipAddress.ts';
import { namesOf } from './names.ts';
import { child } from './object.ts';
import { certificateNames } from './security.ts';
import type { KubernetesObject } from './types.ts';

/** An API server without cert-manager does not have it. */
export const CERTIFICATE_KIND = 'Certificate';

/**
 * Nothing, unless the spec names an issuer.
 * @param advertised - Only its IP addresses are requested: an issuer that is restricted to the
 *   user's domains would reject the names that a cloud gives to hosts and load balancers.
 */
export function certificates(
  cluster: WalrusCluster,
  advertised: readonly string[],
): readonly KubernetesObject[] {
  const { issuerRef, certificateLifetime = '' } = cluster.spec.security?.tls ?? {};
  const { secretName } = wantedTls(cluster);
  if (secretName === '' || certificateSource(cluster) !== 'cert-manager') return [];
  const lifetimeMs = durationMs(certificateLifetime);
  const names = certificateNames(cluster);
  const ipAddresses = [...new Set([...names, ...advertised])].filter(isIp);
  return [
    child(
      cluster,
      ['cert-manager.io/v1', CERTIFICATE_KIND],
      { name: namesOf(cluster).client },
      {
        spec: {
          secretName,
          issuerRef,
          commonName: cluster.metadata.name,
          dnsNames: names.filter((name) => !isIp(name)),
          ...(ipAddresses.length === 0 ? {} : { ipAddresses }),
          usages: ['digital signature', 'server auth', 'client auth'],
          privateKey: { algorithm: 'ECDSA', size: 256, rotationPolicy: 'Always' },
          duration: goDuration(lifetimeMs),
          renewBefore: goDuration(lifetimeMs - lifetimeMs * RENEWAL_SHARE),
        },
      },
    ),
  ];
}

/** As Go writes it: otherwise, the object would differ from what was applied. */
function goDuration(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return `${Math.floor(seconds / 3600)}h${Math.floor((seconds % 3600) / 60)}m${seconds % 60}s`;
}
