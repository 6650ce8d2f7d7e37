/** A node lets strangers in from the network only if it is told so. */
import { requiresAuthentication, requiresPeerSecret } from './accessMode.ts';
import { listenersOf } from './listenerSecurity.ts';
import type { NodeSettings } from './settings.ts';

/** Any other name may resolve to any address. */
const LOOPBACK = /^(localhost|::1|(::ffff:)?127(\.\d{1,3}){3})$/i;

/** Finds the open ports beyond loopback of a node whose `accessControl` is not given. */
export function openPortProblems(settings: NodeSettings): string[] {
  const isAuthenticated = requiresAuthentication(settings);
  const isOpen = {
    client: listenersOf(settings).some(
      ({ login, certificates }) => !login.isRequired && certificates !== 'required',
    ),
    peer: settings.peerTls !== 'required' && !requiresPeerSecret(settings),
    http: !isAuthenticated && (settings.httpApi || settings.adminTokenFile === ''),
  };
  const hosts = (['client', 'peer', 'http'] as const)
    .filter((port) => isOpen[port] && !LOOPBACK.test(settings[`${port}Host`]))
    .map((port) => `${port}Host "${settings[`${port}Host`]}"`);
  if (hosts.length === 0) return [];
  return [
    `Invalid ${hosts.join(', ')}: whoever reaches this node could read and delete everything; ` +
      'secure it (docs/security.md), or give --access-control off to run it open',
  ];
}
