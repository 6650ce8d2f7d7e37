/** The registry on several nodes, without a quorum, and at its limits. */
import { expect, test } from '@jest/globals';
import { KIB } from '../../../base/units.ts';
import { limitUsageOf } from '../../services/admin/limitUsage.ts';
import { QUEUE_MS_MAX } from '../../services/schemas/registryBackend.ts';
import { basic } from '../../testing/httpCluster.ts';
import { MONEY, PRICED, RegistryCluster, avro } from '../../testing/registryCluster.ts';

const VERSIONS = '/subjects/orders-value/versions';

async function startThree(): Promise<RegistryCluster> {
  const world = await new RegistryCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
  }).start();
  await world.cluster.runUntil(
    () => world.cluster.machines[0]?.parts?.raft.status().configuration.voters.length === 3,
    60_000,
  );
  return world;
}

test('of concurrent schemas that contradict each other, one is accepted', async () => {
  const world = await startThree();
  await world.register('orders-value', avro('id'));
  const typed = (type: string) => ({
    schema: JSON.stringify({
      type: 'record',
      name: 'Order',
      fields: [{ name: 'note', type: ['null', type], default: null }],
    }),
  });
  const racing = ['string', 'boolean', 'int'].map((type, node) =>
    world.begin(`POST ${VERSIONS}`, typed(type), { node }),
  );
  const outcomes = await world.wait(Promise.all(racing));
  expect(outcomes.map(({ status }) => status).sort()).toEqual([200, 409, 409]);
});

test('a fleet that registers one schema gets one version', async () => {
  const world = await startThree();
  const racing = Array.from({ length: 90 }, (_, at) =>
    world.begin(`POST ${VERSIONS}`, avro('id'), { node: at % 3 }),
  );
  for (const outcome of await world.wait(Promise.all(racing)))
    expect(outcome).toMatchObject({ status: 200, body: { id: 1, version: 1 } });
});

test('without a quorum, known ids resolve with their references, and nothing is "not found"', async () => {
  const world = await startThree();
  const last = { node: 2, ...basic('ann') };
  await world.register('shop/money', MONEY, last);
  await world.register('orders-value', PRICED, last);
  world.cluster.network.isolate(world.cluster.machines[2]!.address);
  await world.run(10_000);
  const codes = [];
  for (const path of [
    '/schemas/ids/2',
    '/subjects/shop%2Fmoney/versions/1',
    '/schemas/ids/3',
    `${VERSIONS}/latest`,
    '/subjects',
  ])
    codes.push(await world.code(`GET ${path}`, undefined, last));
  expect(codes).toEqual([200, 200, 503, 503, 503]);
});

test("a user's slow schemas delay another user by one check, and doctor names the bound", async () => {
  const world = await new RegistryCluster('off').start();
  const jobMs = 4000;
  world.engineOf(0).jobMs = jobMs;
  const check = (user: string) =>
    world.begin('POST /compatibility/subjects/s/versions', avro('id'), basic(user));
  const flood = Array.from({ length: 20 }, () => check('ann'));
  await world.run(1000);
  const startMs = world.nowMs;
  expect((await world.wait(check('bob'))).status).toBe(200);
  expect(world.nowMs - startMs).toBeLessThan(2 * jobMs);
  const outcomes = await world.cluster.settled(Promise.all(flood), 2 * QUEUE_MS_MAX);
  expect(new Set(outcomes.map(({ status }) => status))).toEqual(new Set([200, 429]));
  expect(world.cluster.machines[0]?.parts?.bounds.recent).toContain('SchemaChecks');
});

test("a registration waits for only one of another user's slow jobs", async () => {
  const world = await new RegistryCluster('off').start();
  await world.register('s', avro('id'), basic('bob'));
  const slowMs = 4000;
  const engine = world.engineOf(0);
  const run = engine.run.bind(engine);
  engine.run = (name, input) => {
    engine.jobMs = 'schema' in input && input.schema.includes('slow') ? slowMs : 5;
    return run(name, input);
  };
  const flood = Array.from({ length: 5 }, () =>
    world.begin('POST /subjects/s', avro('slow'), basic('ann')),
  );
  await world.run(1000);
  const startMs = world.nowMs;
  await world.register('s', avro('id', 'more?'), basic('bob'));
  expect(world.nowMs - startMs).toBeLessThan(slowMs);
  await world.wait(Promise.all(flood));
});

test("one user's lists are made one at a time", async () => {
  const world = await new RegistryCluster('off').start();
  for (const name of ['a', 'b']) await world.register(name, avro(name.repeat(300 * KIB)));
  const engine = world.engineOf(0);
  const initials: string[] = [];
  const { unpack } = engine;
  Object.assign(engine, {
    unpack(packed: Uint8Array) {
      const text = unpack(packed);
      initials.push(text.schema.includes('aaa') ? 'a' : 'b');
      return text;
    },
  });
  await world.wait(Promise.all([1, 2, 3, 4].map(() => world.begin('GET /schemas'))));
  expect(initials.join('')).toBe('abababab');
});

test('a user who fills its share stops nobody else, and recovers by deleting', async () => {
  const world = await new RegistryCluster('on').start();
  world.allow('*', [
    { operation: 'Write', resource: 'topic', name: '*' },
    { operation: 'Delete', resource: 'topic', name: '*' },
  ]);
  world.metadata.setCapacity(256 * KIB);
  const add = (user: string, at: number) =>
    world.call(`POST /subjects/${user}${at}-value/versions`, avro(`${user}${at}`), basic(user));
  let count = 0;
  while ((await add('ann', count)).status === 200) count += 1;
  expect(count).toBe(7);
  expect((await add('ann', count)).body).toEqual({
    error_code: 42205,
    message: expect.stringMatching(/user ann has reached its share.*permanently delete/),
  });
  const { used, max, largest } = limitUsageOf(world.metadata).user_schema_bytes;
  expect([used > 0.8 * max, largest]).toEqual([true, 'ann']);
  expect([(await add('ann', 0)).status, (await add('bob', 0)).status]).toEqual([200, 200]);
  for (const query of ['', '?permanent=true'])
    await world.get(`DELETE /subjects/ann0-value${query}`, undefined, basic('ann'));
  expect((await add('ann', count)).status).toBe(200);
});
