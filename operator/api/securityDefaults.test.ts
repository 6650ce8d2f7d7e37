import { expect, test } from '@jest/globals';
import { formatPortNote, parsePortNote } from './clientPort.ts';
import { withSecurityDefaults } from './securityDefaults.ts';
import type { WalrusCluster } from './walrusCluster.ts';

/** @param note - How the cluster runs; undefined if it is new. */
function resolve(note: string | undefined, security: object | undefined): WalrusCluster {
  const port = parsePortNote(note);
  const cluster = { spec: { security, image: 'new' } } as unknown as WalrusCluster;
  return withSecurityDefaults(cluster, port === null ? null : { port, image: 'old' });
}

function noteOf({ spec }: WalrusCluster): string {
  const { tls, accessControl = 'Disabled', authentication } = spec.security ?? {};
  return [accessControl, tls?.clients, authentication?.required ?? false].join();
}

const CLOSED = 'Enforced,Required,true';
const OPEN = 'Disabled,Disabled,false';
const ENFORCED = { accessControl: 'Enforced' };

test.each([
  [undefined, undefined, CLOSED],
  [undefined, { superUsers: ['ann'] }, CLOSED],
  [undefined, { tls: { dnsNames: ['example.com'] } }, CLOSED],
  [undefined, ENFORCED, CLOSED],
  [undefined, { accessControl: 'Disabled' }, OPEN],
  [undefined, { accessControl: 'Log' }, 'Log,Required,false'],
  [undefined, { tls: { clients: 'Disabled' } }, 'Enforced,Disabled,true'],
  [undefined, { authentication: { required: false } }, 'Enforced,Required,false'],
  ['open', undefined, CLOSED],
  [CLOSED, undefined, CLOSED],
  [CLOSED, { accessControl: 'Disabled' }, OPEN],
  [OPEN, { accessControl: 'Disabled' }, OPEN],
  [OPEN, ENFORCED, CLOSED],
  ['Log,Optional,false', ENFORCED, CLOSED],
  ['Enforced,Optional,true', ENFORCED, CLOSED],
  [OPEN, { accessControl: 'Log', tls: { clients: 'Optional' } }, 'Log,Optional,false'],
])('a cluster that runs as %s, with %j, gets %s and its image', (note, security, wanted) => {
  const cluster = resolve(note, security);
  const { spec, running } = cluster;
  expect([noteOf(cluster), spec.image, running?.unstated ?? []]).toEqual([wanted, 'new', []]);
  expect(spec.security?.tls).toMatchObject({ nodes: 'Required', http: 'Optional' });
});

test.each([
  [OPEN, undefined, OPEN, ['accessControl: Disabled']],
  [OPEN, { authentication: { required: true } }, OPEN, ['accessControl: Disabled']],
  [OPEN, { accessControl: 'Log' }, 'Log,Disabled,false', ['tls: {clients: Disabled}']],
  [OPEN, { tls: { clients: 'Optional' } }, 'Disabled,Optional,false', ['accessControl: Disabled']],
  [
    'Log,Optional,true',
    undefined,
    'Log,Optional,true',
    ['accessControl: Log', 'tls: {clients: Optional}', 'authentication: {required: true}'],
  ],
  [
    'Enforced,Disabled,false',
    ENFORCED,
    'Enforced,Disabled,false',
    ['tls: {clients: Disabled}', 'authentication: {required: false}'],
  ],
])('a cluster that runs as %s, with %j, stays %s and asks for %j', (note, given, wanted, asked) => {
  const cluster = resolve(note, given);
  const { spec, running } = cluster;
  expect([noteOf(cluster), spec.image, running?.unstated]).toEqual([wanted, 'old', asked]);
});

test('a note reads as it was written, and a closed port needs none', () => {
  const notes = [OPEN, 'Log,Optional,true', CLOSED].map((note) => {
    const port = parsePortNote(note);
    return port && formatPortNote(port);
  });
  expect(notes).toEqual([OPEN, 'Log,Optional,true', null]);
});
