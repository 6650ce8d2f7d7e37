import { expect, test } from '@jest/globals';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { findStoredDefaults } from './storedDefaults.ts';

const ALL = ['clients', 'nodes', 'http'];
const KUBECTL = 'kubectl-client-side-apply';

function manifestWith(...ports: readonly string[]): string {
  const tls = Object.fromEntries(ports.map((port) => [port, 'Disabled']));
  return JSON.stringify({ spec: { security: { tls } } });
}

test.each<[string, Record<string, string[]>, string | undefined, string[]]>([
  ['a server-side apply', { flux: ['clients'] }, undefined, ['nodes', 'http']],
  ['a server-side apply of one', { flux: ['nodes'] }, undefined, ['http']],
  ['a client-side apply', { [KUBECTL]: ALL }, manifestWith('clients'), ['nodes', 'http']],
  ['a client-side apply of one', { [KUBECTL]: ALL }, manifestWith('nodes'), ['http']],
  ['a later patch', { [KUBECTL]: ['http'], 'kubectl-patch': ['nodes'] }, manifestWith(), ['http']],
  ['Helm 3', { helm: ALL }, undefined, []],
  ['a damaged annotation', { [KUBECTL]: ALL }, '{', []],
  ['no record of managers', {}, manifestWith(), []],
])('findStoredDefaults() after %s', (_, owned, manifest, wanted) => {
  const managedFields = Object.entries(owned).map(([manager, ports]) => {
    const fields = Object.fromEntries(ports.map((port) => [`f:${port}`, {}]));
    return { manager, fieldsV1: { 'f:spec': { 'f:security': { 'f:tls': fields } } } };
  });
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': manifest };
  const { spec } = JSON.parse(manifestWith(...ALL)) as WalrusCluster;
  const cluster = { metadata: { managedFields, annotations }, spec } as unknown as WalrusCluster;
  expect(findStoredDefaults(cluster)).toEqual(wanted);
});
