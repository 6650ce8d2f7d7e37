/** What keeps a Kafka client from losing records or its position. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const { DeleteRecords, FindCoordinator, OffsetCommit, OffsetFetch, OffsetForLeaderEpoch, Produce } =
  KAFKA_APIS;
let world: ConfiguredCluster;

beforeEach(async () => {
  world = new ConfiguredCluster(3);
  await world.start();
});

function batch(): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 1000 });
  builder.append({ timestampMs: 1, key: Uint8Array.of(1), value: Uint8Array.of(2), headers: [] });
  return builder.finish();
}

test.each([
  ['compact', K.POLICY_VIOLATION, 1],
  ['compact,delete', K.NONE, 0],
  ['', K.NONE, 0],
])(
  'DeleteRecords with cleanup.policy=%s gets %d, and our own request works',
  async (policy, errorCode, leftCount) => {
    const { name } = await world.create({ 'cleanup.policy': policy });
    await world.produce(name, batch());
    const { topics } = await world.via()(DeleteRecords, 2, {
      topics: [{ name, partitions: [{ offset: -1 }] }],
    });
    expect(topics[0]?.partitions).toMatchObject([{ errorCode }]);
    expect(await world.fetch(name)).toHaveLength(leftCount);
    const own = world
      .binary()
      .call(APIS.DeleteRecords, { topic: name, partition: 0, beforeOffset: offset(1) });
    expect(await world.wait(own)).toEqual({ logStartOffset: 1 });
  },
);

test('a commit with leader epoch 0 looks truncated only beyond the end of the log', async () => {
  const { name } = await world.create({ 'segment.entries': '2' });
  for (let count = 0; count < 5; count += 1) await world.produce(name, batch());
  const call = world.via((await world.via()(FindCoordinator, 3, { key: 'g' })).nodeId - 1);
  const resumed: number[] = [];
  for (const committedOffset of [1, 2, 3, 5, 9]) {
    const partitions = [{ committedOffset, committedLeaderEpoch: 0 }];
    await call(OffsetCommit, 7, { groupId: 'g', topics: [{ name, partitions }] });
    const fetched = await call(OffsetFetch, 7, { groupId: 'g', topics: null });
    const leaderEpoch = fetched.topics[0]!.partitions[0]!.committedLeaderEpoch;
    const ends = await call(OffsetForLeaderEpoch, 4, {
      topics: [{ topic: name, partitions: [{ leaderEpoch }] }],
    });
    resumed.push(Math.min(committedOffset, ends.topics[0]!.partitions[0]!.endOffset));
  }
  expect(resumed).toEqual([1, 2, 3, 5, 5]);
});

test('a Produce with an unknown topic id stores its other batches, and is not overtaken', async () => {
  const { topicId } = await world.create({});
  const unknown = 'f'.repeat(32);
  const client = world.connect(1);
  const send = (acks: number, ...ids: string[]) => {
    const topicData = ids.map((id) => ({ topicId: id, partitionData: [{ records: batch() }] }));
    return client.call(Produce, 13, { acks, timeoutMs: 5000, topicData });
  };
  const [first, second] = await world.wait(
    Promise.all([send(-1, unknown, topicId), send(-1, topicId)]),
  );
  expect([...first.responses, ...second.responses]).toMatchObject([
    { topicId, partitionResponses: [{ errorCode: K.NONE, baseOffset: 0 }] },
    { topicId: unknown, partitionResponses: [{ errorCode: K.UNKNOWN_TOPIC_ID }] },
    { topicId, partitionResponses: [{ errorCode: K.NONE, baseOffset: 1 }] },
  ]);
  await expect(world.wait(send(0, unknown))).rejects.toThrow(/has ended/);
});

test.each([
  [3, K.UNKNOWN_TOPIC_ID],
  [Infinity, K.NOT_LEADER_OR_FOLLOWER],
])(
  'a batch without a producer id waits out %d failed lookups of its topic id, or its timeout',
  async (failureCount, errorCode) => {
    const { metadata } = world.cluster.machines[0]!.parts!;
    const barrier = metadata.barrier.bind(metadata);
    let leftCount = failureCount;
    jest
      .spyOn(metadata, 'barrier')
      .mockImplementation((...args) =>
        leftCount-- > 0
          ? Promise.reject(new WalrusError('METADATA_UNAVAILABLE', 'No leader'))
          : barrier(...args),
      );
    const topicData = [{ topicId: 'f'.repeat(32), partitionData: [{ records: batch() }] }];
    const { responses } = await world.via()(Produce, 13, { acks: -1, timeoutMs: 2000, topicData });
    expect(responses[0]?.partitionResponses).toMatchObject([{ errorCode }]);
  },
);
