/** Connections over the limit are counted each, and logged now and then. */
import { expect, test } from '@jest/globals';
import { NO_METRICS } from '../metrics/metrics.ts';
import { ADMIN_COUNT_MAX, ConnectionLimit } from './connectionLimit.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { MIB } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { SimBinaryClient } from '../sim/simBinaryClient.ts';
import { clientAddressOf } from '../sim/simClients.ts';
import { SecuredNode } from '../testing/securedNode.ts';

test('ConnectionLimit counts every rejection and logs one line for many', () => {
  const clock = new ManualClock();
  const lines: unknown[] = [];
  let count = 0;
  const limit = new ConnectionLimit({
    clock,
    logger: { log: (level, message, fields) => void lines.push({ level, message, fields }) },
    metrics: { ...NO_METRICS, connectionRefused: () => void (count += 1) },
    maxConnections: 2,
    noteBound: () => undefined,
  });
  expect(limit.refusal(1)).toBeNull();
  expect(limit.refusal(2)).toMatchObject({ code: 'OVERLOADED', retriable: true });
  limit.refused();
  limit.refused();
  expect(count).toBe(3);
  clock.advance(10_000);
  limit.refused();
  const message = 'rejecting connections: the connection limit is reached';
  expect(lines).toEqual([
    { level: 'warn', message, fields: { refused: 1, maxConnections: 2 } },
    { level: 'warn', message, fields: { refused: 3, maxConnections: 2 } },
  ]);
});

/** A node whose memory limit always allows two connections. */
async function limitedNode() {
  let usedShare = 0;
  const processMemory = { limitBytes: 2 * MIB, usedBytes: () => usedShare * 2 * MIB };
  const node = await new SecuredNode('off', { limits: { processMemory } }).start();
  const machine = node.cluster.machines[0]!;
  const open: SimBinaryClient[] = [];
  /** @returns how many of them get in. */
  async function connect(count: number, share: number, clientName = 'app'): Promise<number> {
    usedShare = share;
    const clients = Array.from(
      { length: count },
      () => new SimBinaryClient(node.clients.streams, clientAddressOf(machine)),
    );
    await node.wait(
      Promise.allSettled(
        clients.map((each) => each.call(APIS.Handshake, { clientName, clientVersion: '1' })),
      ),
    );
    await node.run(100);
    const served = clients.filter(({ isClosed }) => !isClosed);
    open.push(...served);
    return served.length;
  }
  async function close(count: number): Promise<void> {
    for (const { stream } of open.splice(-count)) stream.end();
    await node.run(100);
  }
  return { connect, close, bounds: machine.parts!.bounds };
}

test('near the memory limit, connections only replace others, until there is memory again', async () => {
  const { connect, close, bounds } = await limitedNode();
  expect([await connect(10, 0.5), bounds.recent]).toEqual([10, []]);
  expect([await connect(5, 0.85), bounds.recent]).toEqual([0, ['ConnectionMemory']]);
  await close(3);
  expect([await connect(5, 0.95), await connect(5, 0.85), await connect(5, 0.5)]).toEqual([
    0, 3, 5,
  ]);
});

test('at the memory limit, a few clients and administrators still get in', async () => {
  const { connect, close } = await limitedNode();
  expect([1, 2]).toContain(await connect(5, 0.99));
  expect(await connect(ADMIN_COUNT_MAX + 1, 0.99, 'walrus-cli')).toBe(ADMIN_COUNT_MAX);
  await close(1);
  expect([await connect(1, 0.99), await connect(2, 0.99, 'walrus-operator')]).toEqual([0, 1]);
});
