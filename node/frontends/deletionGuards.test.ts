/** Deletions that arrive late, or on wrong premises, delete nothing. */
import { expect, jest, test } from '@jest/globals';
import { WalrusError, messageOf } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { ROLL_SEGMENT } from '../../protocol/peer/replicas.ts';
import { remainingPlaces } from '../state/loss.ts';
import { remoteOf, uploadedTo } from '../state/tiering/remoteLog.ts';
import { LossyCluster } from '../testing/lossyCluster.ts';
import { COMPACTED, EVICTED } from '../testing/tiering/tieredCluster.ts';

const SMALL = { 'segment.entries': '4' };

async function withTopic(configs: Record<string, string>, recordCount: number) {
  const world = await LossyCluster.of(1);
  const topic = await world.topic(configs);
  await world.fill(topic, recordCount);
  return { world, topic, topicId: world.metadata.topics.get(topic)!.topicId };
}

/** Starts a DeleteRecords. @returns the log start offset, or the error's message. */
function deleteBefore(world: LossyCluster, topic: string, before: number) {
  const request = { topic, partition: 0, beforeOffset: offset(before) };
  const response = world.binary().call(APIS.DeleteRecords, request);
  return response.then(({ logStartOffset }) => logStartOffset, messageOf);
}

function blockRollovers({ parts: { rpc } }: LossyCluster): void {
  const call = rpc.call.bind(rpc);
  const lost = new WalrusError('TIMED_OUT', 'No response');
  jest
    .spyOn(rpc, 'call')
    .mockImplementation((address, api, ...rest) =>
      api.name === ROLL_SEGMENT.name ? Promise.reject(lost) : call(address, api, ...rest),
    );
}

function giveUp(world: LossyCluster, topic: string, at: number): Promise<string> {
  const segment = world.segmentAt(topic, at);
  return world.propose({
    type: 'AcceptLoss',
    segmentId: segment.segmentId,
    expectedEnd: segment.endOffset!,
    examined: remainingPlaces(world.metadata, segment),
    endOffset: segment.baseOffset,
    digest: segment.digest!,
  });
}

test('DeleteRecords fails if the open segment does not close', async () => {
  const { world, topic } = await withTopic({}, 2);
  blockRollovers(world);
  expect(await world.wait(deleteBefore(world, topic, 1))).toContain('could not be closed in time');
  expect(await world.read(topic)).toHaveLength(2);
});

test('a DeleteRecords that another one overtakes succeeds', async () => {
  const { world, topic } = await withTopic(SMALL, 5);
  const both = [3, 2].map((before) => deleteBefore(world, topic, before));
  const [, overtaken] = await world.wait(Promise.all(both));
  expect(overtaken).toBeGreaterThanOrEqual(2);
  expect(world.partition(topic).logStartOffset).toBe(3);
});

test('a waiting DeleteRecords spares a new topic of the same name', async () => {
  const { world, topic, topicId } = await withTopic({}, 2);
  blockRollovers(world);
  const deletion = deleteBefore(world, topic, 2);
  await world.run(100);
  // A node that lags applies both commands at once, and never sees the topic missing.
  const { leader, leaderBootEpoch, ensemble } = world.segmentAt(topic, 0);
  const { metadata } = world.parts;
  const results = await world.wait(
    Promise.all([
      metadata.propose({ type: 'DeleteTopic', name: topic, topicId }),
      metadata.propose({
        type: 'CreateTopic',
        name: topic,
        replication: { replicas: 1, ackQuorum: 1 },
        plans: [{ token: 'a'.repeat(32), leader, leaderBootEpoch, ensemble }],
        nowMs: world.wallMs,
      }),
    ]),
  );
  expect(results).toMatchObject([{ ok: true }, { ok: true }]);
  world.written.clear();
  await world.fill(topic, 3);
  jest.restoreAllMocks();
  expect(await world.wait(deletion)).toBe(`Topic ${topic} has been deleted`);
  expect(await world.read(topic)).toHaveLength(3);
});

test('a remote log that is in use is not dropped', async () => {
  const { world, topic, topicId } = await withTopic(EVICTED, 9);
  await world.until(() => world.localStart(topic) > 0);
  expect(await world.propose({ type: 'DropRemoteLog', topic, topicId, partition: 0 })).toBe(
    'CONFLICT',
  );
  expect(await world.read(topic)).toHaveLength(9);
});

test("a cluster adopts no unrelated cluster's objects, and a late check undoes no claim", async () => {
  const world = await LossyCluster.of(1);
  expect([
    await world.propose({ type: 'AdoptAncestor', clusterId: 'f'.repeat(32) }),
    await world.propose({ type: 'SetStanding', standing: 'Owner', claimedAtMs: world.wallMs }),
    await world.propose({ type: 'SetStanding', standing: 'Copy', claimedAtMs: 0 }),
  ]).toEqual(['INVALID_CONFIG', 'ok', 'CONFLICT']);
  expect(world.metadata.tiering).toMatchObject({ standing: 'Owner', ancestors: [] });
});

test('records that the store has are not given up', async () => {
  const { world, topic } = await withTopic(SMALL, 9);
  await world.until(() => uploadedTo(world.partition(topic)) === 8);
  expect(await giveUp(world, topic, 0)).toBe('CONFLICT');
  expect(await world.read(topic)).toHaveLength(9);
});

test('a lost compacted segment does not fall back on a damaged object', async () => {
  const world = await LossyCluster.of(3);
  const topic = await world.topic(COMPACTED, { replicationFactor: 1 });
  for (const key of 'aabc') await world.write(topic, key, 'v');
  await world.cluster.runUntil(() => world.segmentAt(topic, 0).isCompacted, 120_000);
  await world.lose(world.segmentAt(topic, 0).ensemble);
  for (const key of world.keysIn('topics')) world.store.objects.delete(key);
  await world.verify(topic);
  await world.until(() => remoteOf(world.partition(topic)).damage.length > 0);
  expect((await world.listLost(topic))[0]?.obstacle).toMatch(
    /is damaged.*reset-offsets GROUP \S+\/0 --to 4`.*also deletes all earlier records/,
  );
  expect(await giveUp(world, topic, 0)).toBe('CONFLICT');
  // A group that is moved as advised continues, although the range is still lost.
  await world.accept((await world.listLost(topic)).filter(({ obstacle }) => obstacle === null));
  await world.write(topic, 'd', 'v');
  expect(await world.read(topic, 4)).toHaveLength(1);
});

test('accept-loss gives up nothing for a range that is not lost', async () => {
  const { world, topic } = await withTopic({ ...SMALL, 'backup.enable': 'false' }, 6);
  const { segmentId } = world.segmentAt(topic, 0);
  const sealed = { topic, partition: 0, segmentId, from: offset(0), to: offset(4), obstacle: null };
  const open = { ...sealed, segmentId: world.segmentAt(topic, 4).segmentId, to: null };
  const wrong = [open, { ...sealed, partition: 1 }, { ...sealed, to: offset(3) }];
  const [intact, ...rejected] = await world.accept([sealed, ...wrong]);
  expect(intact).toMatchObject({ from: 4, to: 4, obstacle: null });
  expect(rejected.map(({ obstacle }) => obstacle !== null)).toEqual([true, true, true]);
  expect(await world.read(topic)).toHaveLength(6);
  await expect(world.listLost('typo')).rejects.toMatchObject({ code: 'TOPIC_NOT_FOUND' });
});
