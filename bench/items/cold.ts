/** What writers notice of a consumer whose records are not in the page cache. */
import path from 'node:path';
import { Cluster } from '../cluster.ts';
import { dropArenasFromCache } from '../machine.ts';
import { runQuietly } from '../processes.ts';
import { runTextLoad } from '../textLoad.ts';
import type { BenchContext, Figure, Measurement, Sample } from '../types.ts';
import { parseReport } from '../peers/batches.ts';

const OLD_TOPIC = 'bench-old';
const NEW_TOPIC = 'bench-new';
const RECORD_BYTES = 1000;
const PUTS_PER_SECOND = 500;
const PUT_SECONDS = 0.5;

/** @returns the consumer's rate, and the worst latencies of the writer in half a second. */
async function readBesideWriter(cluster: Cluster, bench: (...args: string[]) => Promise<string>) {
  const puts: Sample[] = [];
  const command = { type: 'PUT', topic: NEW_TOPIC, payload: new Uint8Array(100) } as const;
  const load = { addresses: cluster.addresses, command, reply: 'OK', connections: 1 } as const;
  const reader = { isDone: false };
  const read = bench('consume', OLD_TOPIC).finally(() => (reader.isDone = true));
  const write = async (): Promise<void> => {
    const pace = { depth: PUTS_PER_SECOND, rate: PUTS_PER_SECOND, seconds: PUT_SECONDS };
    while (!reader.isDone) puts.push(await runTextLoad({ ...load, ...pace }));
  };
  const [report] = await Promise.all([read, write()]);
  return {
    rate: (parseReport(report).rate * RECORD_BYTES) / 1e6,
    p50Ms: Math.max(...puts.map(({ p50Ms = 0 }) => p50Ms)),
  };
}

async function measure(context: BenchContext): Promise<Figure[]> {
  const cluster = await Cluster.start(path.join(context.directory, 'cold'), 1);
  const bench = (...args: string[]): Promise<string> =>
    runQuietly('cli/walrus.mjs', ['bench', ...args, '--addr', cluster.addressOf(1), '--json']);
  const legs = { warm: [] as Sample[], cold: [] as Sample[] };
  try {
    for (const name of [OLD_TOPIC, NEW_TOPIC]) {
      await cluster.client.admin.createTopic({ name, replicationFactor: 1, ackQuorum: 1 });
    }
    const records = String(Math.ceil((context.logMegabytes * 1e6) / RECORD_BYTES));
    await bench('produce', OLD_TOPIC, '--records', records, '--warm-up', '0');
    for (let round = 0; round < context.rounds; round += 1) {
      legs.warm.push(await readBesideWriter(cluster, bench));
      dropArenasFromCache(cluster.dataDirOf(1));
      legs.cold.push(await readBesideWriter(cluster, bench));
    }
  } finally {
    await cluster.end();
  }
  return Object.entries(legs).flatMap(([name, samples]) => [
    { label: `${name} consumer`, unit: 'MB/s', values: samples.map(({ rate }) => rate) },
    { label: `p50 of PUTs beside it`, unit: 'ms', values: samples.map(({ p50Ms = 0 }) => p50Ms) },
  ]);
}

export const COLD: Measurement = {
  kind: 'measurement',
  name: 'cold',
  title: 'PUTs to a node whose consumer reads from the page cache, and from the disk',
  measure,
};
