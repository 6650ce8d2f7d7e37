/**
 * How far the third replica of a stream of PUTs lags, and when followers learn what is committed.
 */
import { expect, test } from '@jest/globals';
import { HOLD_MS_MAX } from '../replication/follower.ts';
import { SPARE_INTERVAL_MS } from '../replication/spareBatches.ts';
import { SimClients } from './simClients.ts';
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
  const [segment] = cluster.machines[0]!.parts!.metadata.state.segments.values();
  const writer = clients.text(cluster.machines[segment!.leader.nodeId - 1]!);
  const tails = (): number[] =>
    cluster.machines.map(({ parts }) => parts!.host.replica(segment!.segmentId)!.tail);
  /** Writes two records in each step. @returns the most that a copy has lagged, in ms. */
  const stream = async (forMs: number, valueBytes = 1): Promise<number> => {
    let lagMs = 0;
    for (let atMs = 0; atMs < forMs; atMs += STEP_MS) {
      for (const value of ['a', 'b']) void writer.ask(`PUT ${TOPIC} ${value.repeat(valueBytes)}`);
      await cluster.run(STEP_MS);
      lagMs = Math.max(lagMs, ((Math.max(...tails()) - Math.min(...tails())) / 2) * STEP_MS);
    }
    return lagMs;
  };
  return { cluster, stream, tails, segment: segment! };
}

// Small batches wait longer, for a message that they can share (docs/adr/0113).
test.each([
  { valueBytes: 5000, holdMs: HOLD_MS_MAX },
  { valueBytes: 1, holdMs: SPARE_INTERVAL_MS },
])('the third replica lags briefly, and is complete soon after the stream: %j', async (load) => {
  const { cluster, stream, tails } = await start();
  expect(await stream(300, load.valueBytes)).toBeLessThanOrEqual(load.holdMs + SLACK_MS);
  await cluster.run(SPARE_INTERVAL_MS + SLACK_MS);
  expect(tails()).toEqual([600, 600, 600]);
});

test('a follower learns the high watermark late without readers, and promptly with one', async () => {
  const { cluster, stream, segment } = await start();
  const { host } = cluster.machines[segment.leader.nodeId % 3]!.parts!;
  let known = 0;
  host.onCommitted((_, highWatermark) => (known = highWatermark));
  await stream(100);
  await cluster.run(50);
  await stream(1, 10_000); // a smaller batch may be held back, and then bring the high watermark
  await cluster.run(50);
  expect(known).toBe(200);
  host.highWatermark(segment); // as a fetch does before it waits
  await cluster.run(HOLD_MS_MAX + 2 * SLACK_MS);
  expect(known).toBe(202);
  await stream(1);
  await cluster.run(HOLD_MS_MAX + 2 * SLACK_MS);
  expect(known).toBe(204);
  await stream(100);
  await cluster.run(500);
  expect(known).toBe(404);
});
