/** Asks for the mode of a cluster that is more open than its spec says (ADR 0550). Pure. */
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import type { Finding } from '../step.ts';

export function findUnstatedMode({ running }: WalrusCluster): readonly Finding[] {
  if (running === undefined || running.unstated.length === 0) return [];
  const message =
    'The client port is more open than spec.security says, so the operator neither closes nor upgrades the cluster. ' +
    `To keep the port as it is, add to spec.security: ${running.unstated.join(', ')}. ` +
    'To close it, see "Close the client port" in docs/kubernetes-security.md';
  return [{ type: 'ConfigurationValid', reason: 'AccessModeMissing', message }];
}
