/** `client.subscribe` while an upgrade from release 0.1.0 can still be taken back. */
import { expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { SimClients, clientAddressOf } from '../../node/sim/simClients.ts';
import { SIM_TIMING, SimCluster } from '../../node/sim/simCluster.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import { Client } from '../client.ts';

const SUBSCRIPTION = { group: 'g', topics: ['t'] };

test('subscribe() fails at once with the reason, and works once the upgrade is finalized', async () => {
  const timing = { ...SIM_TIMING, upgradeHoldMs: 3_600_000 };
  const cluster = new SimCluster({ seed: 1, nodeCount: 1, timing });
  const clients = new SimClients(cluster);
  const machine = cluster.machines[0]!;
  machine.isEarlier = true;
  await cluster.startAll();
  const process = new SimProcess();
  const client = new Client(
    {
      clock: new SimClock(cluster.scheduler, process, { offsetMs: 0 }),
      random: cluster.random.fork(),
      network: clients.streams.network(process),
    },
    { addresses: [clientAddressOf(machine)] },
  );
  await cluster.settled(client.admin.createTopic({ name: 't' }));
  cluster.kill(machine);
  machine.isEarlier = false;
  cluster.start(machine);
  const levels = () => machine.parts?.controller.levels;
  await cluster.runUntil(() => (levels()?.status().finalInMs ?? null) !== null, 60_000);

  await expect(cluster.settled(client.subscribe(SUBSCRIPTION), 2000)).rejects.toMatchObject({
    code: 'FEATURE_UNAVAILABLE',
    message: expect.stringMatching(
      /needs feature level 2, and the cluster has 1;.*`walrus cluster upgrade`/,
    ),
  });

  await cluster.settled(levels()!.finish());
  const subscription = await cluster.settled(client.subscribe(SUBSCRIPTION), 5000);
  const producer = await cluster.settled(client.producer({ topic: 't' }));
  await cluster.settled(producer.deliver({ value: encodeUtf8('first') }));
  const { value } = await cluster.settled(subscription[Symbol.asyncIterator]().next());
  expect(value).toMatchObject({ topic: 't', offset: 0 });
});
