/** After a network fault, TCP delivers a lock that its worker no longer waits for. */
import { expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { QueueCluster } from '../../testing/queueCluster.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { STORE_MS_MAX } from './shareStore.ts';

const CASES = [1, 2, 3].flatMap((seed) => [
  { seed, who: "the worker's node", stallMs: 3000 },
  { seed, who: 'the leader', stallMs: STORE_MS_MAX + 1000 },
]);

test.each(CASES)(
  'a lock that $who has given up on is returned, and does not count as a delivery (seed $seed)',
  async ({ seed, stallMs }) => {
    const world = new QueueCluster(seed);
    await world.start();
    const { network, machines } = world.cluster;
    const { name } = await world.create({});
    const request = { group: name, topic: name, maxRecords: 1, maxWaitMs: 0, mayCreate: true };
    const { leader } = await world.placeOf(name);
    const other = (leader + 1) % machines.length;
    await world.wait(world.ask(APIS.Receive, request, other));
    await world.produce(name, keyedBatch([{ key: 'k', value: 'job' }]));

    network.stall(machines[leader]!.address);
    const abandoned = world.ask(APIS.Receive, request, other).catch((error: unknown) => error);
    await world.pass(stallMs);
    network.heal();
    await world.pass(1000);

    expect(await abandoned).toMatchObject({ code: 'NOT_LEADER' });
    const next = await world.wait(world.ask(APIS.Receive, { ...request, maxWaitMs: 3000 }, other));
    expect(next.deliveries).toMatchObject([{ ranges: [{ from: 0, deliveryCount: 1 }] }]);
  },
);
