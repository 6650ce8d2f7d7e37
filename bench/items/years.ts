/**
 * What time alone costs: quiet partitions with the default settings, where a second stands for a
 * day.
 */
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MIB } from '../../base/units.ts';
import { Cluster } from '../cluster.ts';
import { occupiedMebibytes, residentMebibytes } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const PARTITIONS = 1000;
const RECORD = new Uint8Array(1000).fill(7);
const SEGMENT_MS = 1000;
const DAY_MS = 1500;
/** What Node.js takes in a container of 1 GiB. */
const HEAP_OPTION = '--max-old-space-size=512';
const SETTINGS = ['--session-timeout', '20s'];

async function live(context: BenchContext, cluster: Cluster): Promise<Figure[]> {
  const { client } = cluster;
  await client.admin.createTopic({
    name: 'quiet',
    partitions: PARTITIONS,
    configs: { segmentMs: SEGMENT_MS },
  });
  const producers = await Promise.all(
    Array.from({ length: PARTITIONS }, (_, partition) =>
      client.producer({ topic: 'quiet', partition }),
    ),
  );
  for (let day = 1; day <= context.days; day += 1) {
    await Promise.all(producers.map((producer) => producer.deliver({ value: RECORD })));
    await delay(DAY_MS);
    if (day % 100 === 0) context.say(`years: day ${day}`);
  }
  const { partitions } = await client.admin.describeTopic('quiet');
  const recordsMebibytes = (context.days * PARTITIONS * RECORD.length) / MIB;
  return [
    {
      label: `segments after ${context.days} days`,
      unit: 'segments',
      values: [partitions.reduce((sum, { segments }) => sum + segments.length, 0)],
    },
    {
      label: 'most memory of the node',
      unit: 'MiB',
      values: [residentMebibytes(cluster.pidOf(1), 'VmHWM')],
      limit: 1024,
    },
    { label: 'disk', unit: 'MiB', values: [occupiedMebibytes(cluster.dataDirOf(1))] },
    { label: 'records', unit: 'MiB', values: [recordsMebibytes] },
  ];
}

export const years: Measurement = {
  kind: 'measurement',
  name: 'years',
  title: 'one node with 1,000 partitions that each get a record and a segment a day',
  async measure(context) {
    const { NODE_OPTIONS: before = '' } = process.env;
    process.env['NODE_OPTIONS'] = `${before} ${HEAP_OPTION}`;
    const cluster = await Cluster.start(path.join(context.directory, 'years'), 1, SETTINGS).finally(
      () => (process.env['NODE_OPTIONS'] = before),
    );
    try {
      return await live(context, cluster);
    } finally {
      await cluster.end();
    }
  },
};
