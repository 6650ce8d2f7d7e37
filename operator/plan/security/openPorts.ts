/** The condition PortsClosed. It describes the pods as they run, not the spec. Pure. */
import type { Judgement } from '../../api/conditions.ts';
import { hasAccessControl, wantedTls } from '../../api/security.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import type { Observed } from '../../observe/types.ts';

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

function adminApi({ pods }: Observed): OpenPort | null {
  if (pods.every(({ access }) => access.hasAdminToken)) return null;
  return { reason: 'AdminApiOpen', message: `The admin API needs no token. ${COMING}` };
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
