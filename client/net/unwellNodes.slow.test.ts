/** The library against real nodes on virtual time, one of which is unwell or silent. */
import { expect, test } from '@jest/globals';
import { assertDefined } from '../../base/assert.ts';
import { clientAddressOf } from '../../node/sim/simClients.ts';
import type { Machine } from '../../node/sim/simCluster.ts';
import { HOST_FAULTS } from '../../node/sim/unwell/hostFaults.ts';
import type { Client } from '../client.ts';
import { SmallCluster } from '../testing/smallCluster.ts';

const PARTITIONS = [0, 1, 2];

type Step = () => Promise<unknown>;

/** One round through each partition. */
const USES: Readonly<Record<string, (client: Client, topic: string) => Promise<Step>>> = {
  admin: (client, topic) =>
    Promise.resolve(() => client.admin.alterTopic(topic, { configs: { retentionMs: 1e9 } })),
  async group(client, topic) {
    const producer = await client.producer({ topic });
    const consumer = await client.subscribe({ group: topic, topics: [topic] });
    const records = consumer[Symbol.asyncIterator]();
    return async () => {
      for (const partition of PARTITIONS) {
        const stored = await producer.deliver({ value: 'v', partition });
        expect((await records.next()).value).toMatchObject(stored);
      }
      await consumer.commit();
    };
  },
  async queue(client, topic) {
    const producer = await client.producer({ topic });
    const queue = await client.queue({ topic, group: topic, onError: () => undefined });
    let done = Promise.withResolvers();
    void queue.run((job) => done.resolve(job));
    return async () => {
      for (const partition of PARTITIONS) {
        done = Promise.withResolvers();
        await Promise.all([producer.deliver({ value: 'v', partition }), done.promise]);
      }
    };
  },
  transaction: (client, topic) =>
    Promise.resolve(() =>
      client.transaction(async (transaction) => {
        for (const partition of PARTITIONS)
          await transaction.send(topic, { value: 'v', partition });
      }),
    ),
};

/** Each use gets a client that begins with the victim. @returns what times a round of them all. */
async function startUses(small: SmallCluster, victim: Machine): Promise<() => Promise<number[]>> {
  const steps: Step[] = [];
  for (const [name, start] of Object.entries(USES)) {
    const client = small.client({ addresses: [clientAddressOf(victim)] });
    await client.admin.createTopic({ name, partitions: PARTITIONS.length });
    await client.producer({ topic: name }); // which learns of the other nodes
    steps.push(await start(client, name));
  }
  return () => {
    const startMs = small.nowMs;
    return small.wait(Promise.all(steps.map((step) => step().then(() => small.nowMs - startMs))));
  };
}

async function stage(index: number) {
  const small = await new SmallCluster(3, 3).start();
  const { cluster } = small;
  const victim = assertDefined(cluster.machines[index], 'There are three nodes');
  const others = cluster.machines.filter((each) => each !== victim);
  const round = await small.wait(startUses(small, victim));
  await round();
  await small.run(2000);
  return { small, round, target: { cluster, victim, others } };
}

test.each([0, 1, 2])(
  'all calls leave silent node %i within 5 s, and then succeed',
  async (index) => {
    const { round, target } = await stage(index);
    target.victim.process?.pause();
    expect((await round()).filter((ms) => ms > 5500)).toEqual([]);
    expect((await round()).filter((ms) => ms > 1000)).toEqual([]);
  },
);

test.each([
  ['isolated', 0],
  ['isolated', 1],
  ['mtu', 2],
  ['syncSpikes', 1],
])('all calls leave a node with the fault %s (%i), and stay away', async (name, index) => {
  const { small, round, target } = await stage(index);
  const startMs = small.nowMs;
  HOST_FAULTS[name]?.inject(target);
  while (small.nowMs - startMs < 25_000) {
    const limitMs = Math.max(1000, startMs + 10_000 - small.nowMs);
    expect((await round()).filter((ms) => ms > limitMs)).toEqual([]);
    await small.run(1500);
  }
});
