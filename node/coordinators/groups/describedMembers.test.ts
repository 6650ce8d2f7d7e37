import { expect, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { DescribedMembers } from './describedMembers.ts';
import type { GroupCoordinator } from './groupCoordinator.ts';

type Handler = (request: { group: string }) => Promise<unknown>;

/** The coordinator cannot load the group. @param remote - Replaces its response. */
function membersWith(hasStoredMembers: boolean, remote?: Handler): DescribedMembers {
  let handler = remote;
  const rpc = {
    handle: (_api: unknown, own: Handler) => (handler ??= own),
    call: () => handler!({ group: 'g' }),
  };
  const metadata = {
    coordinators: new Map([['g', { nodeId: 1 }]]),
    groupMembers: new Map(hasStoredMembers ? [['g', new Uint8Array(0)]] : []),
    groupRecords: new Map(),
    shares: new Set(),
  };
  return new DescribedMembers(
    { rpc } as unknown as ServerContext<keyof NodeParts>,
    { metadata, addressOf: () => 'node1' } as unknown as Router,
    { describe: () => null, load: () => Promise.resolve(false) } as unknown as GroupCoordinator,
  );
}

test('a coordinator that cannot load the members does not report an empty group', async () => {
  expect(await membersWith(true).of('g')).toBeUndefined();
  expect(await membersWith(false).of('g')).toEqual([]);
});

test('checkEmpty() fails if the coordinator is silent, or the metadata contradicts it', async () => {
  const silent = membersWith(false, () => Promise.reject(new WalrusError('TIMED_OUT', 'Silent')));
  const ofEarlierRelease = membersWith(true, () => Promise.resolve({ members: [] }));
  for (const members of [silent, ofEarlierRelease])
    await expect(members.checkEmpty('g')).rejects.toThrow('Cannot tell');
  await expect(membersWith(false).checkEmpty('g')).resolves.toBeUndefined();
});
