/** The legs of JetStream. Every one has new streams, and connects to their leaders. */
import { createRequire } from 'node:module';
import path from 'node:path';
import { runSocketLoad } from '../socketLoad.ts';
import type { SocketLoadOptions } from '../socketLoad.ts';
import type { BenchContext, Sample } from '../types.ts';
import { fetched, problemOf } from './fetch.ts';
import { openPublisher } from './natsWire.ts';
import { oneAtATime } from './oneAtATime.ts';

export const NATS_CLIENT_VERSION = '3.4.0';
const CLIENT_PACKAGES = ['@nats-io/transport-node', '@nats-io/jetstream'] as const;

interface Publishes extends Omit<SocketLoadOptions, 'seconds'> {
  readonly recordBytes: number;
  readonly streamsCount: number;
}

/** What is used of the official client for Node.js. */
interface NatsClient {
  connect(options: { readonly servers: string }): Promise<{ close(): Promise<void> }>;
  jetstream(connection: unknown): {
    publish(subject: string, payload: Uint8Array): Promise<unknown>;
    consumers: { get(stream: string, name: string): Promise<PullConsumer> };
  };
}

export interface PullConsumer {
  fetch(
    options: object,
  ): Promise<AsyncIterable<{ ack(): void; ackAck(options: object): Promise<boolean> }>>;
}

/** Publishes with the protocol itself; the connections are spread over the streams. */
export async function publish(context: BenchContext, load: Publishes): Promise<Sample> {
  const payload = 'w'.repeat(load.recordBytes);
  const servers = await context.nats();
  return await servers.withStreams(load.streamsCount, (streams) =>
    runSocketLoad(
      (index) => {
        const { name = '', leaderAddress = '' } = streams[index % streams.length] ?? {};
        return openPublisher(leaderAddress, name, payload);
      },
      { ...load, seconds: context.seconds },
    ),
  );
}

/** The official client for Node.js. @throws {Unavailable} */
export function natsClient(): NatsClient {
  const packages = CLIENT_PACKAGES.map((name) => `${name}@${NATS_CLIENT_VERSION}`);
  const folder = fetched(
    `nats/client-${NATS_CLIENT_VERSION}`,
    'The client of NATS needs npm and a network',
    (into) =>
      problemOf([
        'npm',
        'install',
        '--prefix',
        into,
        '--ignore-scripts',
        '--no-audit',
        ...packages,
      ]),
  );
  const load = createRequire(path.join(folder, 'package.json'));
  return Object.assign({}, ...CLIENT_PACKAGES.map((name) => load(name) as unknown)) as NatsClient;
}

/** Publishes with the official client, and awaits each acknowledgement. */
export async function publishWithClient(
  context: BenchContext,
  payload: Uint8Array,
): Promise<Sample> {
  const client = natsClient();
  const servers = await context.nats();
  return await servers.withStreams(1, async (streams) => {
    const { name = '', leaderAddress = '' } = streams[0] ?? {};
    const connection = await client.connect({ servers: leaderAddress });
    try {
      const stream = client.jetstream(connection);
      return await oneAtATime(context.seconds, () => stream.publish(name, payload));
    } finally {
      await connection.close();
    }
  });
}
