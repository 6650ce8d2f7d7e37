import { expect, jest, test } from '@jest/globals';
import { FetchService } from '../../node/services/fetchService.ts';
import { ProduceService } from '../../node/services/produceService.ts';
import { unsealedSegment } from '../../node/state/queries.ts';
import { SmallCluster } from '../testing/smallCluster.ts';

/** The nodes whose service a spy has seen. */
function listNodes({ mock }: { mock: { contexts: unknown[] } }): Set<number> {
  return new Set(
    (mock.contexts as FetchService[]).map((each) => each['backend'].context.self.nodeId),
  );
}

test('a producer and a busy consumer of given partitions follow a new leader in 3 s', async () => {
  const small = await new SmallCluster(3, 3).start();
  const topic = 'orders';
  const producer = await small.wait(small.client().producer({ topic }));
  const consumer = await small.wait(small.client().consumer({ topic, partitions: [0] }));
  const records = consumer[Symbol.asyncIterator]();
  const stream = async (durationMs: number): Promise<void> => {
    const endMs = small.nowMs + durationMs;
    while (small.nowMs < endMs) {
      await small.wait(Promise.all([producer.deliver({ value: 'v' }), records.next()]));
      await small.run(100);
    }
  };
  const findLeader = (): number => unsealedSegment(small.metadata, topic, 0)!.leader.nodeId;
  await stream(1000);
  const former = findLeader();
  small.cluster.machines[former - 1]!.parts!.drain.begin();
  await stream(3000);
  const fetches = jest.spyOn(FetchService.prototype, 'all');
  const writes = jest.spyOn(ProduceService.prototype, 'writer');
  await stream(500);
  expect(findLeader()).not.toBe(former);
  expect(listNodes(fetches)).toEqual(new Set([findLeader()]));
  expect(listNodes(writes)).toEqual(new Set([findLeader()]));
});
