/** The client library's transactions and tables, in a simulated cluster. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import type { Client } from '../../../client/client.ts';
import type { ConsumerOptions } from '../../../client/consumer/consumerOptions.ts';
import type { TransactionOptions } from '../../../client/transaction/transactions.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { offset } from '../../../base/units.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import type { Configs } from '../../testing/configuredCluster.ts';

const world = new ConfiguredCluster(4);
const clients: Client[] = [];
let clientCount = 0;
beforeAll(async () => {
  await world.start();
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.abort();
  await world.run(1000);
  expect([world.cluster.bugs, [...world.metadata.transactions.unfinished]]).toEqual([[], []]);
});

function connect(): Client {
  const addresses = world.cluster.machines.map(clientAddressOf);
  const client = world.library({ clientName: `app${(clientCount += 1)}`, addresses });
  clients.push(client);
  return client;
}

async function create(configs: Configs = {}, numPartitions = 1): Promise<string> {
  return (await world.create(configs, { numPartitions })).name;
}

async function read(topic: string, options: Partial<ConsumerOptions> = {}): Promise<string[]> {
  const consumer = await connect().consumer({ topic, until: 'latest', ...options });
  const values = [];
  for await (const { value } of consumer) values.push(String(value));
  await consumer.close();
  return values;
}

function write(client: Client, topic: string, keys: string[], options: TransactionOptions = {}) {
  return client.transaction((tx) => {
    for (const key of keys) void tx.send(topic, { key, value: key });
  }, options);
}

/** Leaves a transaction open until `end` is called. */
async function hold(client: Client, topic: string, options: TransactionOptions = {}) {
  const { promise, resolve } = Promise.withResolvers<null>();
  const outcome = client
    .transaction(async (tx) => {
      await tx.send(topic, { value: 'held' });
      await promise;
    }, options)
    .then(
      () => 'committed',
      (error: unknown) => error,
    );
  await world.run(500);
  return () => {
    resolve(null);
    return world.wait(outcome);
  };
}

test('commits to several topics, aborts on a throw, and reads its own commit', async () => {
  const client = connect();
  const a = await create();
  const b = await create();
  const move = (value: string) =>
    client.transaction(async (tx) => {
      await tx.send(a, { value });
      await tx.send(b, { value });
      if (value !== 'bad') return value;
      throw new Error('no');
    });
  expect(await world.wait(move('one').then(() => read(a)))).toEqual(['one']);
  await expect(world.wait(move('bad'))).rejects.toThrow('no');
  expect(await world.wait(client.transaction(() => 7))).toBe(7);
  expect(await world.wait(move('two').then(() => read(b, { group: 'g' })))).toEqual(['one', 'two']);
  expect(await world.wait(client.admin.listGroupOffsets('g'))).toMatchObject([{ lag: 0 }]);
});

test('a failed record aborts the transaction, even if nobody awaits it', async () => {
  const client = connect();
  const a = await create();
  const compacted = await create({ 'cleanup.policy': 'compact' });
  const run = client.transaction((tx) => {
    void tx.send(a, { value: 'x' });
    void tx.send(compacted, { value: 'keyless' });
  });
  await expect(world.wait(run)).rejects.toMatchObject({
    message: expect.stringContaining('key'),
    details: { outcome: 'aborted' },
  });
  expect(await world.wait(read(a))).toEqual([]);
});

test('a send with the wrong arguments says what it accepts', async () => {
  const client = connect();
  const topic = await create();
  const send = (first: unknown): Promise<void> =>
    world.wait(client.transaction((tx) => tx.send(first as string, undefined as never)));
  await expect(send({ topic, value: 'x' })).rejects.toThrow("tx.send('orders', { value })");
  await expect(send(topic)).rejects.toThrow('takes an object');
});

test('readers neither hang on an open transaction nor miss it', async () => {
  const client = connect();
  const topic = await create();
  await world.wait(write(client, topic, ['first']));
  const end = await hold(client, topic);
  expect(await world.wait(read(topic))).toEqual(['first']);
  expect(await world.wait(read(topic, { isolationLevel: 'read_uncommitted' }))).toEqual([
    'first',
    'held',
  ]);
  const late = await world.wait(client.consumer({ topic, from: 'latest' }));
  expect(await end()).toBe('committed');
  expect(String((await world.wait(late[Symbol.asyncIterator]().next())).value?.value)).toBe('held');
});

test('a timeout and an administrator abort one transaction; a successor fences the old', async () => {
  const client = connect();
  const topic = await create();
  const options = { transactionalId: 'id' };
  const aborted = { details: { outcome: 'aborted' } };
  const slow = await hold(client, topic, { ...options, timeoutMs: 1000 });
  await world.run(4000);
  expect(await slow()).toMatchObject(aborted);
  const stuck = await hold(client, topic, options);
  expect(await world.wait(client.admin.listTransactions())).toMatchObject([
    { ...options, state: 'Ongoing', partitions: [{ topic, partition: 0 }] },
  ]);
  expect(await world.wait(client.admin.abortTransaction('id'))).toBe(true);
  expect(await stuck()).toMatchObject(aborted);
  const zombie = await hold(client, topic, options);
  await world.wait(write(connect(), topic, ['new'], options));
  expect(await zombie()).toMatchObject(aborted);
  await expect(world.wait(write(client, topic, ['old'], options))).rejects.toMatchObject({
    code: 'PRODUCER_FENCED',
  });
  expect(await world.wait(read(topic))).toEqual(['new']);
});

test('a member waits for offsets that an open transaction has staged', async () => {
  const client = connect();
  const topic = await create();
  await world.wait(write(client, topic, ['a', 'b']));
  const raw = new SimBinaryClient(
    world.clients.streams,
    clientAddressOf(world.cluster.machines[0]!),
  );
  const id = { transactionalId: 'stager' };
  const producer = await world.wait(
    raw.call(APIS.InitTransactions, { ...id, timeoutMs: 60_000, producer: null }),
  );
  const claim = { ...id, ...producer };
  const offsets = [{ topic, partition: 0, offset: offset(1) }];
  await world.wait(raw.call(APIS.StageOffsets, { claim, group: 'late', member: null, offsets }));
  const member = await world.wait(
    client.subscribe({ group: 'late', topics: [topic], autoCommit: false }),
  );
  const first = member[Symbol.asyncIterator]().next();
  const all = read(topic, { group: 'late', autoCommit: false });
  await world.run(15_000);
  await world.wait(raw.call(APIS.CommitTransaction, claim));
  expect([String((await world.wait(first)).value?.value), await world.wait(all)]).toEqual([
    'b',
    ['b'],
  ]);
});

test('consume-transform-produce is exact through aborts, a rebalance and a failover', async () => {
  const input = await create({}, 4);
  const output = await create({}, 2);
  let attempts = 0;
  const work = async (client: Client): Promise<void> => {
    const consumer = await client.subscribe({ group: 'etl', topics: [input], autoCommit: false });
    for await (const { key, value } of consumer) {
      const run = client.transaction(
        async (tx) => {
          await tx.send(output, { key, value });
          if ((attempts += 1) % 7 === 0) throw new Error('again');
        },
        { consumer },
      );
      await run.catch(() => undefined);
    }
  };
  const keys = Array.from({ length: 60 }, (_, at) => `k${at}`);
  const source = connect();
  void work(connect());
  for (let at = 0; at < keys.length; at += 10) {
    await world.wait(write(source, input, keys.slice(at, at + 10)));
    if (at === 10) void work(connect());
    if (at === 30) world.cluster.kill(world.cluster.machines[1]!);
    await world.run(300);
  }
  await world.run(40_000);
  expect((await world.wait(read(output))).sort()).toEqual(keys.toSorted());
  world.cluster.start(world.cluster.machines[1]!);
  await world.run(5000);
});

test('a member that has lost a partition cannot commit what it read there', async () => {
  const client = connect();
  const input = await create({}, 2);
  const output = await create();
  for (const partition of [0, 1]) {
    const producer = await world.wait(client.producer({ topic: input, partition }));
    await world.wait(producer.deliver({ value: 'x' }));
  }
  const options = { group: 'slow', topics: [input], autoCommit: false };
  const consumer = await world.wait(client.subscribe(options));
  const records = consumer[Symbol.asyncIterator]();
  await world.wait(records.next().then(() => records.next()));
  const end = await hold(client, output, { consumer });
  await world.wait(connect().subscribe(options));
  await world.run(35_000);
  expect(await end()).toMatchObject({ code: 'CONFLICT', details: { outcome: 'aborted' } });
  expect(await world.wait(read(output))).toEqual([]);
  // It reads the partition that it has kept again, and can commit that.
  await world.wait(records.next().then(() => write(client, output, ['again'], { consumer })));
  expect(await world.wait(client.admin.listGroupOffsets('slow'))).toMatchObject([{ offset: 1 }]);
});

test('a commit that no node confirms has an unknown outcome; client and table outlive the outage', async () => {
  const client = connect();
  const topic = await create();
  const keyed = await create({ 'cleanup.policy': 'compact' });
  const table = await world.wait(client.table(keyed));
  const end = await hold(client, topic, { timeoutMs: 20_000 });
  for (const machine of world.cluster.machines) world.cluster.kill(machine);
  expect(await end()).toMatchObject({ code: 'TIMED_OUT', details: { outcome: 'unknown' } });
  for (const machine of world.cluster.machines) world.cluster.start(machine);
  await world.run(10_000);
  await world.wait(write(client, keyed, ['k']).then(() => table.sync()));
  expect([[...table.keys()], await world.wait(read(topic))]).toEqual([['k'], []]);
});

test('a table follows updates, tombstones and added partitions', async () => {
  const client = connect();
  const topic = await create({ 'cleanup.policy': 'compact' });
  await world.wait(write(client, topic, ['a', 'b', 'c', 'd']));
  const table = await world.wait(client.table(topic));
  expect([table.size, String(table.get('a')), table.has('x')]).toEqual([4, 'a', false]);
  const changes: string[] = [];
  table.onChange(({ key, value }) => changes.push(`${key}=${String(value)}`));
  await world.wait(client.admin.alterTopic(topic, { partitions: 5, force: true }));
  const producer = await world.wait(client.producer({ topic }));
  for (const key of ['a', 'b', 'c']) void producer.send({ key, value: key === 'a' ? 'A' : null });
  await world.wait(producer.flush().then(() => table.sync()));
  expect(changes.sort()).toEqual(['a=A', 'b=undefined', 'c=undefined']);
  for (const each of [table, await world.wait(client.table(topic))]) {
    expect([...each].map(String).sort()).toEqual(['a,A', 'd,d']);
  }
  await world.wait(client.admin.deleteTopic(topic));
  await world.run(10_000);
  expect(() => table.get('a')).toThrow(topic);
});
