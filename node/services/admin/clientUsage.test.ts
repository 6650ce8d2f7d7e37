import { expect, test } from '@jest/globals';
import { MIB } from '../../../base/units.ts';
import { eventLoopsSaturated } from '../../../doctor/findings/eventLoop.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { fetchFrom, produceOf } from '../../testing/ordersRequests.ts';
import { SecuredNode } from '../../testing/securedNode.ts';
import { ClientUsage, USAGE_INTERVAL_MS } from './clientUsage.ts';

test('the heaviest clients are listed, also those that have left, until they are idle', async () => {
  const node = await new SecuredNode('off').start();
  const writer = node.kafka('ann');
  await node.wait(writer.call(KAFKA_APIS.Produce, 9, produceOf(200_000)));
  writer.stream.end();
  const reader = node.kafka('bob');
  for (let i = 0; i < 3; i += 1) await node.wait(reader.call(KAFKA_APIS.Fetch, 11, fetchFrom(0)));
  const top = async () => {
    await node.run(USAGE_INTERVAL_MS);
    const { clients } = await node.wait(node.binary('root').call(APIS.TopClients, {}));
    return clients.filter(({ user }) => user !== 'root');
  };
  expect(await top()).toMatchObject([
    { user: 'bob', produceBytesPerSecond: 0, consumeBytesPerSecond: expect.closeTo(60_000, -4) },
    { user: 'ann', produceBytesPerSecond: expect.closeTo(20_000, -3), consumeBytesPerSecond: 0 },
  ]);
  expect(await top()).toEqual([]);
});

test('doctor names the user whose many clients saturate a node, and the quota', () => {
  const usage = new ClientUsage(0);
  const none = { produceBytesPerSecond: 0, consumeBytesPerSecond: 0, requestsPerSecond: 0 };
  usage.add({ user: 'ann', clientId: '', address: 'a' }, { ...none, produceBytesPerSecond: 2e8 });
  for (const address of 'abcdefgh')
    usage.add({ user: 'bob', clientId: '', address }, { ...none, consumeBytesPerSecond: 1e8 });
  usage.endInterval(1000);
  const load = { utilization: 1, cpuShare: 1, saturation: 'Core', hotPartition: null } as const;
  const eventLoop = { ...load, heaviestUser: usage.heaviestUser() };
  const [finding] = eventLoopsSaturated({ nodes: [{ nodeId: 1, eventLoop }] });
  expect(finding?.why).toMatch(/80% of its client load is from the user bob.*--consume/);
});

test.each([
  [['hog', 'hog', 'shop'], '`walrus quota set anonymous --client-id hog --consume 1024KiB`'],
  [["it's $x"], `--client-id 'it'\\''s $x' --consume 512KiB`],
  [['a', 'b', 'c'], "`walrus quota set anonymous --client-id '*' --consume 512KiB`"],
  [[''], '`walrus quota set anonymous --consume 512KiB` halves that, but slows all'],
  [['two\nlines'], "--client-id '*'"],
  [['shortened…'], "--client-id '*'"],
])("doctor's quota for the client ids %j spares the user's others if it can", (ids, advice) => {
  const usage = new ClientUsage(0);
  const rates = { produceBytesPerSecond: 0, consumeBytesPerSecond: MIB, requestsPerSecond: 0 };
  for (const [at, clientId] of ids.entries())
    usage.add({ user: 'anonymous', clientId, address: String(at) }, rates);
  usage.endInterval(1000);
  const load = { utilization: 1, cpuShare: 1, saturation: 'Core', hotPartition: null } as const;
  const eventLoop = { ...load, heaviestUser: usage.heaviestUser() };
  expect(eventLoopsSaturated({ nodes: [{ nodeId: 1, eventLoop }] })[0]?.why).toContain(advice);
});
