/** How far the third copy of a stream of PUTs lags, with and without a reader on its node. */
import { expect, test } from '@jest/globals';
import { offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { STREAM_GAP_MS_MAX } from '../replication/appendFlow.ts';
import { HOLD_MS_MAX, UNREAD_HOLD_MS_MAX } from '../replication/follower.ts';
import { SimBinaryClient } from './simBinaryClient.ts';
import { SimClients, clientAddressOf } from './simClients.ts';
import { SimCluster } from './simCluster.ts';

const TOPIC = 't';
const STEP_MS = 1;
/** A message and a sync take some time, too. */
const SLACK_MS = 4;

async function start() {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  const clients = new SimClients(cluster);
  await cluster.startAll();
  await cluster.run(3000);
  await cluster.settled(clients.text(cluster.machines[0]!).ask(`REGISTER ${TOPIC}`));
  await cluster.run(100);
  const [segment] = cluster.machines[0]!.parts!.metadata.metadata.segments.values();
  const writer = clients.text(cluster.machines[segment!.leader.nodeId - 1]!);
  const tails = (): number[] =>
    cluster.machines.map(({ parts }) => parts!.host.replica(segment!.segmentId)!.tail);
  /** Writes two records in each step. @returns the most that a copy has lagged, in ms. */
  const stream = async (forMs: number): Promise<number> => {
    let lagMs = 0;
    for (let atMs = 0; atMs < forMs; atMs += STEP_MS) {
      for (const value of ['a', 'b']) void writer.ask(`PUT ${TOPIC} ${value}`);
      await cluster.run(STEP_MS);
      lagMs = Math.max(lagMs, ((Math.max(...tails()) - Math.min(...tails())) / 2) * STEP_MS);
    }
    return lagMs;
  };
  const fetchEverywhere = async (): Promise<void> => {
    const partitions = [{ topic: TOPIC, partition: 0, offset: offset(0) }];
    const request = { maxWaitMs: 0, minBytes: 1, maxBytes: 1000, partitions };
    for (const machine of cluster.machines) {
      const client = new SimBinaryClient(clients.streams, clientAddressOf(machine));
      await cluster.settled(client.call(APIS.Fetch, request));
    }
  };
  return { cluster, fetchEverywhere, stream, tails };
}

test('the third copy lags only while nobody reads it, and is complete soon after the stream', async () => {
  const { cluster, fetchEverywhere, stream, tails } = await start();
  const lagMs = await stream(300);
  expect(lagMs).toBeGreaterThan(UNREAD_HOLD_MS_MAX / 2);
  expect(lagMs).toBeLessThanOrEqual(UNREAD_HOLD_MS_MAX + SLACK_MS);
  await cluster.run(STREAM_GAP_MS_MAX + SLACK_MS);
  expect(tails()).toEqual([600, 600, 600]);
  await fetchEverywhere();
  expect(await stream(200)).toBeLessThanOrEqual(HOLD_MS_MAX + SLACK_MS);
  expect(await stream(1500)).toBeGreaterThan(UNREAD_HOLD_MS_MAX / 2);
});
