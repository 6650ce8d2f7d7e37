/** The races and the old nodes that a group's first commit can meet. */
import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';
import { GroupStarts } from './groupStarts.ts';

test('a start does not overwrite an offset that is committed just before it', async () => {
  const fake = new FakeCluster(1);
  fake.addTopic('t', 2);
  fake.onRequest = ({ call }) => {
    if (call.name !== 'CommitPositions' || fake.offsets.size > 0) return undefined;
    fake.epoch += 1;
    fake.offsets.set('t/1', { offset: offset(7), changedAt: fake.epoch });
    return undefined;
  };
  const options = { topic: 't', group: 'g', from: 'latest' } as const;
  await fake.until(fake.client().consumer(options));
  expect(fake.offsets.get('t/1')?.offset).toBe(7);
});

test('only a member continues if the node rejects its starts because of members', async () => {
  const error = new WalrusError('INVALID_CONFIG', 'It has members', {
    details: { problem: 'NOT_EMPTY' },
  });
  const pool = {
    call: ({ name }: { name: string }) =>
      name === 'CommitPositions'
        ? Promise.reject(error)
        : Promise.resolve({ metadataEpoch: 1, offsets: [], stableOffset: 5, highWatermark: 5 }),
  } as ConstructorParameters<typeof GroupStarts>[0];
  const commit = async (isMember: boolean): Promise<void> => {
    const starts = new GroupStarts(pool, { group: 'g', isMember, requestTimeoutMs: 1000 });
    await starts.find(new Map([['t', 1]]), { type: 'latest' });
    await starts.commit([{ topic: 't' }]);
  };
  await expect(commit(true)).resolves.toBeUndefined();
  await expect(commit(false)).rejects.toBe(error);
});
