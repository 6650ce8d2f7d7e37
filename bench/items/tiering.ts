/** Tiered storage against SeaweedFS on loopback. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { MIB } from '../../base/units.ts';
import { walrus } from '../../e2e/cli/walrus.ts';
import { BUCKET, sdkFor, startSeaweed } from '../../e2e/tiering/seaweed.ts';
import type { RemoteLogDescription } from '../../protocol/client/remoteLog.ts';
import { Cluster } from '../cluster.ts';
import { processorMs, waitFor } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';
import { ARCHIVE } from './archive.ts';

const VALUES = Array.from({ length: 1000 }, () => randomBytes(1000));
/** Small enough that a run uploads many. */
const SEGMENT_BYTES = 64 * MIB;
const ADDED_MS = 50;
const UPLOADED_MS_MAX = 600_000;
const PACED_SECONDS = 20;
const BATCHES_PER_SECOND = 100;

/** Delays what clients send, which for a GET is its whole request. */
class DelayingProxy {
  delayMs = 0;
  readonly #server: net.Server;

  constructor(target: URL) {
    this.#server = net.createServer((client) => {
      const server = net.connect({
        host: target.hostname,
        port: Number(target.port),
        noDelay: true,
      });
      const close = (): void => [client, server].forEach((each) => each.destroy());
      client.on('data', (bytes) => setTimeout(() => server.write(bytes), this.delayMs));
      server.pipe(client.setNoDelay());
      for (const each of [client, server]) each.on('error', close).on('close', close);
    });
  }

  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1').unref(), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as net.AddressInfo).port}`;
  }
}

interface Stage {
  readonly cluster: Cluster;
  readonly endpoint: string;
  readonly proxy: DelayingProxy;
}

async function withBucket<Result>(
  context: BenchContext,
  isProxied: boolean,
  use: (stage: Stage) => Promise<Result>,
  further: readonly string[] = [],
): Promise<Result> {
  const directory = path.join(context.directory, 'tiering');
  const server = await startSeaweed(path.join(directory, 's3'));
  try {
    const proxy = new DelayingProxy(new URL(server.endpoint));
    const endpoint = isProxied ? await proxy.listen() : server.endpoint;
    const settings = [
      '--object-store',
      `s3://${BUCKET}`,
      '--object-store-endpoint',
      endpoint,
      '--object-store-keys-dir',
      server.keysDir,
      ...further,
    ];
    const cluster = await Cluster.start(path.join(directory, 'nodes'), 3, settings);
    return await use({ cluster, endpoint, proxy }).finally(() => cluster.end());
  } finally {
    await server.stop();
    fs.rmSync(directory, { recursive: true });
  }
}

/** Writes to a new topic. @returns MB/s. */
async function produce(
  { client }: Cluster,
  topic: string,
  megabytes: number,
  rate = Infinity,
): Promise<number> {
  const tiering =
    topic === 'untiered' ? { 'remote.storage.enable': 'false' } : { 'local.retention.ms': '0' };
  await client.admin.createTopic({
    name: topic,
    replicationFactor: 3,
    configs: { segmentBytes: SEGMENT_BYTES, ...tiering },
  });
  const producer = await client.producer({ topic });
  const startMs = performance.now();
  for (let done = 0; done < megabytes; done += 1) {
    const earlyMs = startMs + (1000 * done) / rate - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    await producer.sendValues(VALUES);
  }
  await producer.close();
  return (1000 * megabytes) / (performance.now() - startMs);
}

/** Waits until every sealed segment is uploaded. @returns how many records are evicted. */
async function untilUploaded({ client: { admin } }: Cluster, topic: string): Promise<number> {
  const sealedTo =
    (await admin.describeTopic(topic)).partitions[0]?.segments.at(-1)?.baseOffset ?? 0;
  const log = async (): Promise<RemoteLogDescription | undefined> =>
    (await admin.describeRemoteLogs(topic))[0];
  await waitFor(
    'the segments are uploaded',
    UPLOADED_MS_MAX,
    async () => ((await log())?.uploadedTo ?? 0) >= sealedTo,
  );
  return (await log())?.localStart ?? 0;
}

async function consume({ client }: Cluster, topic: string, count: number): Promise<void> {
  for await (const batch of (await client.consumer({ topic })).batches()) {
    if (batch.nextOffset >= count) return;
  }
}

function reading(name: string, addedMs: number): Measurement {
  const title = `a consumer reads evicted records, with ${addedMs} ms added to each request`;
  const measure = (context: BenchContext): Promise<Figure[]> =>
    withBucket(context, addedMs > 0, async ({ cluster, endpoint, proxy }) => {
      await produce(cluster, 'read', context.logMegabytes);
      const count = await untilUploaded(cluster, 'read');
      const sdk = sdkFor(endpoint);
      const object = { Bucket: BUCKET, Key: 'plain' };
      await sdk.putObject({ ...object, Body: Buffer.alloc(1000 * count, Buffer.concat(VALUES)) });
      proxy.delayMs = addedMs;
      const rateOf = async (read: () => Promise<unknown>): Promise<number> => {
        const startMs = performance.now();
        await read();
        return count / (performance.now() - startMs);
      };
      const plain: number[] = [];
      const own: number[] = [];
      for (let round = 0; round < context.rounds; round += 1) {
        plain.push(
          await rateOf(async () =>
            once(((await sdk.getObject(object)).Body as Readable).resume(), 'end'),
          ),
        );
        own.push(await rateOf(() => consume(cluster, 'read', count)));
      }
      sdk.destroy();
      return [
        {
          label: 'consumer, of the download',
          unit: '%',
          values: own.map((rate, at) => (100 * rate) / (plain[at] ?? NaN)),
        },
        { label: 'consumer', unit: 'MB/s', values: own },
        { label: 'one GET of as many bytes with the SDK', unit: 'MB/s', values: plain },
      ];
    });
  return { kind: 'measurement', name, title, measure };
}

const uploading: Measurement = {
  kind: 'measurement',
  name: 'tiering-upload',
  title: `a producer writes for ${PACED_SECONDS} s at half its top rate`,
  measure: (context) =>
    withBucket(context, false, async ({ cluster }) => {
      const top = await produce(cluster, 'untiered', context.logMegabytes);
      await cluster.client.admin.deleteTopic('untiered');
      const paced = await produce(cluster, 'paced', Math.ceil((PACED_SECONDS * top) / 2), top / 2);
      const endMs = performance.now();
      await untilUploaded(cluster, 'paced');
      return [
        { label: 'top rate without uploads', unit: 'MB/s', values: [top] },
        { label: 'rate with uploads', unit: 'MB/s', values: [paced] },
        {
          label: 'until the last sealed segment is uploaded',
          unit: 'ms',
          values: [performance.now() - endMs],
        },
      ];
    }),
};

/**
 * Writes at a steady pace, and waits until the segments are uploaded.
 * @returns the record count.
 */
async function writeSteadily(
  cluster: Cluster,
  topic: string,
  batchCount: number,
  recordCount: number,
): Promise<number> {
  const { client } = cluster;
  await client.admin.createTopic({ name: topic, partitions: 16, replicationFactor: 3 });
  const producer = await client.producer({ topic });
  const values = VALUES.slice(0, recordCount);
  const startMs = performance.now();
  for (let done = 0; done < batchCount; done += 1) {
    await sleep(Math.max(0, startMs + (1000 * done) / BATCHES_PER_SECOND - performance.now()));
    await producer.sendValues(values);
  }
  await producer.close();
  const { code, err } = await walrus(cluster.addresses.join(), ['cluster', 'backup']);
  if (code !== 0) throw new Error(err);
  return batchCount * recordCount;
}

/** Both sides upload their segments. Their order alternates. */
function cutting(name: string, recordCount: number): Measurement {
  const title = `the nodes' CPU with and without cuts, at ${recordCount * BATCHES_PER_SECOND} records/s`;
  const cost = async ({ cluster }: Stage): Promise<number> => {
    const used = (): number =>
      cluster.ids.reduce((sum, id) => sum + processorMs(cluster.pidOf(id)), 0);
    await writeSteadily(cluster, 'warm', (PACED_SECONDS * BATCHES_PER_SECOND) / 2, recordCount);
    const before = used();
    const count = await writeSteadily(
      cluster,
      'timed',
      PACED_SECONDS * BATCHES_PER_SECOND,
      recordCount,
    );
    return (1000 * (used() - before)) / count;
  };
  const measure = async (context: BenchContext): Promise<Figure[]> => {
    const on: number[] = [];
    const off: number[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      for (const side of round % 2 === 0 ? [on, off] : [off, on])
        side.push(
          await withBucket(
            context,
            false,
            cost,
            side === on ? [] : ['--backup-cut-interval', '0s'],
          ),
        );
    }
    return [
      {
        label: 'with cuts, of without',
        unit: '%',
        values: on.map((each, at) => (100 * each) / (off[at] ?? NaN)),
      },
      { label: 'per record with cuts', unit: 'µs', values: on },
      { label: 'per record without', unit: 'µs', values: off },
    ];
  };
  return { kind: 'measurement', name, title, measure };
}

export const TIERING_ITEMS = [
  reading('tiering-read', 0),
  reading('tiering-far', ADDED_MS),
  uploading,
  cutting('tiering-cuts', 5),
  cutting('tiering-cuts-bulk', 200),
  ARCHIVE,
] as const;
