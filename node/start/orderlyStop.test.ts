/** A stopping node tells its Kafka clients before it refuses them (ADR 0481). */
import { expect, test } from '@jest/globals';
import { SILENT } from '../../base/system/log.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { ConfiguredCluster } from '../testing/configuredCluster.ts';
import { leaveInOrder } from './orderlyStop.ts';

const TIMEOUT_MS = 10_000;

async function start() {
  const world = new ConfiguredCluster(3);
  await world.start();
  await world.run(2000);
  const machine = world.cluster.machines[0]!;
  const server = world.clients.servers.get(machine)!;
  const ports = { areClosed: false };
  const closePorts = () => Promise.resolve(void (ports.areClosed = true));
  const node = { clock: machine.clock!, parts: machine.parts, logger: SILENT, closePorts };
  const stop = (kafka: number, timeoutMs = TIMEOUT_MS) => {
    const drain = (withinMs: number) => server.drain(withinMs);
    return leaveInOrder(
      { ...node, server: { drain, connectionCounts: () => ({ kafka }) } },
      timeoutMs,
    );
  };
  return { world, machine, ports, stop };
}

test('serves Kafka clients until they have had time to find other leaders and coordinators', async () => {
  const { world, machine, ports, stop } = await start();
  const { name } = await world.create({}, { numPartitions: 3 });
  const call = world.via(0);
  const stopped = stop(1);
  await world.run(5500);
  const { topics } = await call(KAFKA_APIS.Metadata, 9, { topics: [{ name }] });
  expect(topics[0]!.partitions.map(({ leaderId }) => leaderId)).not.toContain(machine.nodeId);
  expect(ports.areClosed).toBe(false);
  await world.wait(stopped);
  expect(ports.areClosed).toBe(true);
});

test.each([
  ['without Kafka clients', 0, 0, TIMEOUT_MS],
  ['after an earlier drain', 1, 7000, TIMEOUT_MS],
  ['beyond its timeout', 1, 0, 500],
])('does not wait %s', async (_, kafka, drainedMs, timeoutMs) => {
  const { world, machine, ports, stop } = await start();
  if (drainedMs > 0) machine.parts!.drain.begin();
  await world.run(drainedMs);
  void stop(kafka, timeoutMs);
  await world.run(500);
  expect(ports.areClosed).toBe(true);
});
