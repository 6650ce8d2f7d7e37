import { expect, test } from '@jest/globals';
import { CLIENT_DEFAULT_ANNOTATION, withSecurityDefaults } from './securityDefaults.ts';
import type { WalrusCluster } from './walrusCluster.ts';

/** As `TLS of clients, nodes and http; access control; whether clients must authenticate`. */
function resolve(recorded: string | undefined, security: object | undefined): string {
  const annotations = recorded === undefined ? {} : { [CLIENT_DEFAULT_ANNOTATION]: recorded };
  const cluster = { metadata: { annotations }, spec: { security } } as unknown as WalrusCluster;
  const {
    tls,
    accessControl = 'Disabled',
    authentication,
  } = withSecurityDefaults(cluster).spec.security ?? {};
  return `${tls?.clients} ${tls?.nodes} ${tls?.http}; ${accessControl}; ${authentication?.required ?? false}`;
}

const CLOSED = 'Required Required Optional; Enforced; true';
const OPEN = 'Disabled Required Optional; Disabled; false';

test.each([
  ['Closed', undefined, CLOSED],
  [undefined, undefined, CLOSED],
  ['open', undefined, CLOSED],
  ['Closed', { superUsers: ['ann'] }, CLOSED],
  ['Closed', { tls: { dnsNames: ['example.com'] } }, CLOSED],
  ['Closed', { accessControl: 'Enforced' }, CLOSED],
  ['Closed', { accessControl: 'Disabled' }, OPEN],
  ['Closed', { accessControl: 'Log' }, 'Required Required Optional; Log; false'],
  ['Closed', { tls: { clients: 'Disabled' } }, 'Disabled Required Optional; Enforced; true'],
  ['Closed', { tls: { nodes: 'Disabled' } }, 'Required Disabled Optional; Enforced; true'],
  [
    'Closed',
    { authentication: { required: false } },
    'Required Required Optional; Enforced; false',
  ],
  ['Open', undefined, OPEN],
  ['Open', { accessControl: 'Enforced' }, 'Disabled Required Optional; Enforced; false'],
  ['Open', { tls: { clients: 'Required' } }, 'Required Required Optional; Disabled; false'],
])('withSecurityDefaults() with the record %s turns %j into %s', (recorded, security, wanted) => {
  expect(resolve(recorded, security)).toBe(wanted);
});
