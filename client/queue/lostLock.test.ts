import { expect, jest, test } from '@jest/globals';
import { sleep } from '../../base/system/clock.ts';
import { clientAddressOf } from '../../node/sim/simClients.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import { JobCluster } from '../../node/testing/jobCluster.ts';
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

test('a worker that was frozen does not start the job that reached it meanwhile', async () => {
  const world = new JobCluster(5);
  await world.start();
  const configs = { 'share.record.lock.duration.ms': 5000 };
  const { send, work, admin, group } = await world.jobs({ mode: 'ordered', configs });
  const process = new SimProcess();
  const ran: string[] = [];
  await work(({ value }) => ran.push(`frozen ${value}`), {}, world.newClient(process));
  await world.pass(150);
  process.pause();
  await send({ key: 'ann', value: '1' }, { key: 'ann', value: '2' });
  await world.pass(200);
  expect((await world.wait(admin.listJobs(group, 'running'))).total).toBe(1);
  await work(({ value }) => ran.push(value!));
  await world.pass(10_000);
  process.resume();
  await world.pass(2000);
  world.abortClients();
  expect(ran).toEqual(['1', '2']);
});

test.each([true, false])(
  'a short lock from the end of a long poll costs no attempt (renewals: %s)',
  async (mayRenew) => {
    const world = new JobCluster(6);
    await world.start();
    const { send, work } = await world.jobs({
      configs: {
        'share.record.lock.duration.ms': 1000,
        'share.renew.acknowledge.enable': mayRenew,
      },
    });
    const runs: [number, boolean][] = [];
    await work(async ({ deliveryCount, signal }) => {
      await sleep(world.clock, mayRenew ? 800 : 0);
      runs.push([deliveryCount, signal.aborted]);
    });
    await world.pass(950);
    await send({ value: 'late' });
    await world.pass(4000);
    world.abortClients();
    expect(runs).toEqual([[1, false]]);
  },
);
