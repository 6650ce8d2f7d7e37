import { expect, jest, test } from '@jest/globals';
import { clientAddressOf } from '../../node/sim/simClients.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import { onAbort } from '../abort.ts';
import { Client } from '../client.ts';
import { SmallCluster } from '../testing/smallCluster.ts';

test('a job whose handler returns at its signal is retried, though the node still has its lock', async () => {
  const node = new SmallCluster();
  await node.start();
  await node.program(async (writer) => {
    const topic = await node.topic(writer, ['a']);
    const { scheduler, random, machines } = node.cluster;
    const process = new SimProcess();
    const clock = new SimClock(scheduler, process, { offsetMs: 1_700_000_000_000 });
    const world = { clock, random: random.fork(), network: node.clients.streams.network(process) };
    const client = new Client(world, { addresses: machines.map(clientAddressOf) });
    const queue = await client.queue({ topic, group: topic });
    const attempts: number[] = [];
    void queue.run(async ({ deliveryCount, signal }) => {
      if (attempts.push(deliveryCount) > 1) return;
      // Only the worker thinks that the lock has expired, as if it had missed the renewals.
      const monotonicMs = clock.monotonicMs.bind(clock);
      jest.spyOn(clock, 'monotonicMs').mockImplementation(() => monotonicMs() + 3_600_000);
      await new Promise((resolve) => onAbort(signal, resolve));
    });
    await node.sleep(20_000);
    client.abort();
    expect(attempts).toEqual([1, 2]);
  })();
});
