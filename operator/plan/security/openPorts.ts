/** The condition PortsClosed. It describes the pods as they run, not the spec. Pure. */
import { levelOfVersion } from '../../../protocol/admin/upgrade.ts';
import type { Judgement } from '../../api/conditions.ts';
import { ENFORCING_LEVEL, hasAccessControl, wantedTls } from '../../api/security.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import type { Observed, PodView } from '../../observe/types.ts';

const COMING = 'A rolling restart closes it';

interface OpenPort {
  readonly reason: 'PeerPortOpen' | 'AdminApiOpen' | 'ClientPortOpen';
  readonly message: string;
}

/** The reason names the open port that gives away most, and the message names them all. */
export function portsClosed(observed: Observed): Judgement<'PortsClosed'> {
  if (observed.pods.length === 0) return ['Unknown', 'NoPods', ''];
  const open = [peerPort, adminApi, clientPort].flatMap((check) => check(observed) ?? []);
  const [worst] = open;
  if (worst === undefined) return ['True', 'AllClosed', ''];
  return ['False', worst.reason, open.map(({ message }) => message).join('. ')];
}

function peerPort({ cluster, pods }: Observed): OpenPort | null {
  if (pods.every(({ tls }) => tls.nodes === 'Required')) return null;
  const remedy =
    wantedTls(cluster).nodes === 'Required' ? COMING : 'Set spec.security.tls.nodes to Required';
  const message = `The peer port accepts nodes without a certificate. ${remedy}`;
  return { reason: 'PeerPortOpen', message };
}

function adminApi({ pods, admin }: Observed): OpenPort | null {
  const needsToken = ({ ordinal, access }: PodView): boolean => {
    if (!access.hasAdminToken) return false;
    // A node that does not respond serves nobody.
    const version = admin.nodes.get(ordinal)?.version;
    const isEarlier = version !== undefined && levelOfVersion(version) < ENFORCING_LEVEL;
    return !isEarlier || access.mode === 'Enforced' || access.isAuthenticationRequired;
  };
  if (pods.every(needsToken)) return null;
  const message = `The admin API needs no token. ${COMING}, with version 0.${ENFORCING_LEVEL}.0 or later`;
  return { reason: 'AdminApiOpen', message };
}

function clientPort({ cluster, pods }: Observed): OpenPort | null {
  if (pods.every(({ access }) => access.mode === 'Enforced')) return null;
  const message = `Anybody who reaches the client port can read, write and delete everything. ${clientRemedy(cluster)}`;
  return { reason: 'ClientPortOpen', message };
}

function clientRemedy(cluster: WalrusCluster): string {
  if (cluster.spec.security?.accessControl === 'Enforced') return COMING;
  return hasAccessControl(cluster)
    ? 'Set spec.security.accessControl to Enforced'
    : 'See "Close the client port" in docs/kubernetes-security.md';
}
