import { expect, test } from '@jest/globals';
import type { SeedState } from '../../protocol/peer/nodeFacts.ts';
import { foundingFlagsOf, whyNotFounded, whyNotJoined } from './seedVerdict.ts';

const restore = { location: 's3://b', clusterId: '', untilMs: null };
const SETTINGS = { seeds: ['n1', 'n2'], clusterId: '', restore };

function seed(nodeId: number, differs: Partial<SeedState> = {}): SeedState {
  return {
    nodeId,
    address: `n${nodeId}`,
    isEmpty: true,
    replaceDisk: false,
    flags: foundingFlagsOf(SETTINGS),
    clusterId: '',
    originId: '',
    hasLeader: false,
    ...differs,
  };
}

test.each([
  ['--seeds', { seeds: ['n1'] }],
  ['--cluster-id', { clusterId: 'a' }],
  ['--restore-from', { restore: undefined }],
  ['--restore-cluster', { restore: { ...restore, clusterId: 'a' } }],
  ['--restore-time', { restore: { ...restore, untilMs: 0 } }],
  ['--restore-backup', { restore: { ...restore, name: '1-2' } }],
  ['--offset-gap', { restore: { ...restore, offsetGap: 1000 } }],
  ['--restore-hold-retention', { restore: { ...restore, holdsRetention: true } }],
  [undefined, { seeds: ['n2', 'n1'], restore: { ...restore, location: 's3://b/' } }],
])('the flag on which seeds differ is %s', (flag, differs) => {
  const other = seed(2, { flags: foundingFlagsOf({ ...SETTINGS, ...differs }) });
  expect(whyNotFounded(seed(1), [seed(1), other])?.split(' differs: ')[0]).toBe(flag);
});

test('a duplicate id is reported even while another seed is down', () => {
  const responses = ['down', seed(2), seed(2, { address: 'n3' })];
  expect(whyNotFounded(seed(2), responses)).toContain('n2 and n3 share node id 2');
});

test('no cluster is created while a seed expects to rejoin one', () => {
  const responses = [seed(1), seed(2, { replaceDisk: true })];
  expect(whyNotFounded(seed(1), responses)).toContain('node 2 (n2) without --replace-disk');
});

test('a restoring node joins only the restored cluster', () => {
  const member = seed(1, { clusterId: 'new', originId: 'old', hasLeader: true });
  expect(whyNotJoined(restore, [member, seed(2, { clusterId: 'new' }), seed(3)])).toBeNull();
  expect(whyNotJoined(restore, [member, seed(2, { clusterId: 'old' })])).toContain(
    'old is on node 2',
  );
  expect(whyNotJoined({ ...restore, clusterId: 'new' }, [member])).toContain('new is on node 1');
});
