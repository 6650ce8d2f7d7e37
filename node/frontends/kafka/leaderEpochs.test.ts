/** One epoch has one leader (O5): librdkafka 2.4 to 2.6 ignore a new leader in a known epoch. */
import { expect, jest, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { partitionLeaderEpochOf } from '../../../protocol/recordBatch.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { AvailabilityRecorder } from '../../controller/liveness/availabilityRecorder.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const { Metadata, OffsetForLeaderEpoch } = KAFKA_APIS;
const LOOK_MS = 40;

/** A partition whose advertised leader, `first`, does not lead its segment: nothing rolls it. */
async function start() {
  jest.restoreAllMocks();
  const world = new ConfiguredCluster(3);
  await world.start();
  await world.run(2000);
  const { name } = await world.create({});
  const { machines } = world.cluster;
  const first = machines[unsealedSegment(world.metadata, name, 0)!.ensemble[0]!.nodeId - 1]!;
  const others = [0, 1, 2].filter((index) => machines[index] !== first);
  const clients = others.map((index) => world.connect(index));
  const leadersByEpoch = new Map<number, Set<number>>();
  /** Asks the other nodes again and again. @returns their last response. */
  async function watch(forMs: number) {
    let last = { leaderId: -1, leaderEpoch: -1 };
    for (let ms = 0; ms < forMs; ms += LOOK_MS) {
      await world.run(LOOK_MS);
      const calls = clients.map((each) => each.call(Metadata, 9, { topics: [{ name }] }));
      for (const { topics, brokers } of await world.wait(Promise.all(calls))) {
        const { leaderId, leaderEpoch } = (last = topics[0]!.partitions[0]!);
        leadersByEpoch.set(leaderEpoch, new Set(leadersByEpoch.get(leaderEpoch)).add(leaderId));
        expect(brokers.map(({ nodeId }) => nodeId)).toContain(leaderId);
      }
    }
    return last;
  }
  first.parts!.drain.begin();
  expect((await watch(1000)).leaderId).not.toBe(first.nodeId);
  first.parts!.drain.end();
  expect((await watch(1000)).leaderId).toBe(first.nodeId);
  return { world, name, first, node: others[0]!, watch, leadersByEpoch };
}

test('a drain, a return and a crash each name their leader in a new epoch', async () => {
  const { world, first, watch, leadersByEpoch } = await start();
  world.cluster.kill(first);
  expect((await watch(4000)).leaderId).not.toBe(first.nodeId);
  expect([...leadersByEpoch].filter(([, leaders]) => leaders.size > 1)).toEqual([]);
});

test('an epoch that began within a segment ends where the segment does', async () => {
  const { world, name, node, watch } = await start();
  await world.produce(name, keyedBatch([{ key: 'k', value: 'v' }]));
  const ofRecords = partitionLeaderEpochOf((await world.fetch(name))[0]!);
  const advertised = (await watch(LOOK_MS)).leaderEpoch;
  expect(advertised).toBeGreaterThan(ofRecords);
  const partitions = [ofRecords, advertised, advertised + 1].map((leaderEpoch) => ({
    leaderEpoch,
  }));
  const request = { topics: [{ topic: name, partitions }] };
  const { topics } = await world.via(node)(OffsetForLeaderEpoch, 4, request);
  const end = { leaderEpoch: ofRecords, endOffset: 1 };
  expect(topics[0]!.partitions).toMatchObject([end, end, { endOffset: -1 }]);
});

test('a leader is replaced even if the metadata cannot record that it is gone', async () => {
  const { first, watch } = await start();
  jest.spyOn(AvailabilityRecorder.prototype, 'pass').mockResolvedValue();
  first.parts!.drain.begin();
  expect((await watch(3500)).leaderId).not.toBe(first.nodeId);
});
