/** What TLS costs: the same load on a cluster with TLS and on one without, by turns. */
import path from 'node:path';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import type { Client } from '../../client/index.ts';
import { Cluster } from '../cluster.ts';
import { costFigures } from '../costFigures.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const RECORD = new Uint8Array(1000).fill(7);
const BATCH_BYTES = 512 * 1024;
const CHECK_EVERY = 1000;
const LOST_PERCENT_MAX = 35;

interface Rates {
  readonly produce: number[];
  readonly consume: number[];
}

async function startBoth(context: BenchContext): Promise<[Cluster, Cluster]> {
  const directory = path.join(context.directory, 'tls');
  const authority = makeCertificate({ name: 'authority' });
  const node = makeCertificate({ name: 'node', issuer: authority, hosts: ['127.0.0.1'] });
  const files = writeCertificate(path.join(context.directory, 'certificates'), node, authority);
  const settings = [
    '--client-tls',
    'required',
    '--peer-tls',
    'required',
    '--tls-cert-file',
    files.certFile,
    '--tls-key-file',
    files.keyFile,
    '--tls-ca-file',
    files.caFile,
  ];
  const plain = await Cluster.start(`${directory}-off`, 3);
  try {
    const tls = { caFile: files.caFile };
    return [plain, await Cluster.start(`${directory}-on`, 3, settings, { tls })];
  } catch (error) {
    await plain.end();
    throw error;
  }
}

/** Writes for a while, then reads it all; both in MB/s. */
async function load(client: Client, { seconds }: BenchContext, rates: Rates): Promise<void> {
  const topic = `bench-tls-${rates.produce.length}`;
  await client.admin.createTopic({ name: topic, replicationFactor: 3, ackQuorum: 2 });
  const producer = await client.producer({ topic, batchBytes: BATCH_BYTES });
  const startMs = performance.now();
  let count = 0;
  while (count % CHECK_EVERY !== 0 || performance.now() - startMs < 1000 * seconds) {
    const room = producer.sendRange(RECORD, 0, RECORD.length);
    if (room !== undefined) await room;
    count += 1;
  }
  await producer.close();
  const writtenMs = performance.now();
  const consumer = await client.consumer({ topic, until: 'latest' });
  let readCount = 0;
  for await (const batch of consumer.batches()) readCount += batch.recordsCount;
  if (readCount !== count) throw new Error(`${readCount} of ${count} records were read`);
  const megabytes = (count * RECORD.length) / 1e6;
  rates.produce.push((1000 * megabytes) / (writtenMs - startMs));
  rates.consume.push((1000 * megabytes) / (performance.now() - writtenMs));
  await client.admin.deleteTopic(topic);
}

function figuresOf(what: keyof Rates, off: Rates, on: Rates): Figure[] {
  const rates = { without: off[what], with: on[what] };
  const lostPercentMax = LOST_PERCENT_MAX;
  return costFigures({ what, feature: 'TLS', unit: 'MB/s', ...rates, lostPercentMax });
}

const tls: Measurement = {
  kind: 'measurement',
  name: 'tls',
  title: 'three nodes with TLS for clients and between nodes, and three without',
  async measure(context) {
    const clusters = await startBoth(context);
    const off: Rates = { produce: [], consume: [] };
    const on: Rates = { produce: [], consume: [] };
    try {
      const sides = clusters.map(({ client }, index) => [client, index === 0 ? off : on] as const);
      for (let round = 0; round < context.rounds; round += 1) {
        context.say(`tls: round ${round + 1} of ${context.rounds}`);
        const order = round % 2 === 0 ? sides : [...sides].reverse();
        for (const [client, rates] of order) await load(client, context, rates);
      }
    } finally {
      for (const cluster of clusters) await cluster.end();
    }
    return [...figuresOf('produce', off, on), ...figuresOf('consume', off, on)];
  },
};

export const TLS_ITEMS = [tls] as const;
