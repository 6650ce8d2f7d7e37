/** A JetStream work queue with one durable pull consumer, through the official client. */
import { assertDefined } from '../../base/assert.ts';
import { type PullConsumer, natsClient } from './jetStreamLegs.ts';
import type { NatsServers, Stream } from './natsServers.ts';
import { askJetStream } from './natsWire.ts';

const CONSUMER = 'workers';
const IN_FLIGHT_COUNT = 2000;
const FETCH_MS = 5000;

/** One product's queue. */
export interface BenchQueue {
  readonly fill: (count: number) => Promise<unknown>;
  /** @returns acknowledged records per second. */
  readonly drain: (count: number) => Promise<number>;
}

/** Does something with a new work queue. */
export async function withWorkQueue<Result>(
  servers: NatsServers,
  load: { readonly workerCount: number; readonly recordBytes: number },
  use: (queue: BenchQueue) => Promise<Result>,
): Promise<Result> {
  const client = natsClient();
  const work = async (streams: readonly Stream[]): Promise<Result> => {
    const { name, leaderAddress } = assertDefined(streams[0], 'There is a stream');
    const config = {
      durable_name: CONSUMER,
      ack_policy: 'explicit',
      max_ack_pending: IN_FLIGHT_COUNT,
    };
    await askJetStream(leaderAddress, `CONSUMER.CREATE.${name}.${CONSUMER}`, {
      stream_name: name,
      config,
    });
    const connections = await Promise.all(
      Array.from({ length: load.workerCount }, () => client.connect({ servers: leaderAddress })),
    );
    try {
      const consumers = await Promise.all(
        connections.map((each) => client.jetstream(each).consumers.get(name, CONSUMER)),
      );
      const publisher = client.jetstream(connections[0]);
      const payload = new Uint8Array(load.recordBytes);
      const fill = async (count: number): Promise<void> => {
        for (let left = count; left > 0; left -= IN_FLIGHT_COUNT) {
          await Promise.all(
            Array.from({ length: Math.min(left, IN_FLIGHT_COUNT) }, () =>
              publisher.publish(name, payload),
            ),
          );
        }
      };
      return await use({ fill, drain: (count) => drain(consumers, count) });
    } finally {
      await Promise.all(connections.map((each) => each.close()));
    }
  };
  return await servers.withStreams(1, work, { retention: 'workqueue' });
}

/**
 * Only the last acknowledgement of each batch asks for a confirmation, which is the cheapest way.
 */
async function drain(consumers: readonly PullConsumer[], count: number): Promise<number> {
  const startMs = performance.now();
  let left = count;
  const work = async (consumer: PullConsumer): Promise<void> => {
    while (left > 0) {
      const wanted = Math.min(left, Math.floor(IN_FLIGHT_COUNT / consumers.length));
      left -= wanted;
      const messages = [];
      for await (const each of await consumer.fetch({ max_messages: wanted, expires: FETCH_MS }))
        messages.push(each);
      left += wanted - messages.length;
      for (const each of messages.slice(0, -1)) each.ack();
      await messages.at(-1)?.ackAck({ timeout: 10 * FETCH_MS });
    }
  };
  await Promise.all(consumers.map(work));
  return (1000 * count) / (performance.now() - startMs);
}
