/**
 * What time alone costs: quiet partitions with the default settings, where a second stands for a
 * day. The node lives through the last `--days` of ten years. The days before are written straight
 * to its disk, in the segments that merging leaves.
 */
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MIB } from '../../base/units.ts';
import { mergeStart } from '../../node/compaction/passPlan.ts';
import { Cluster } from '../cluster.ts';
import { occupiedMebibytes, residentMebibytes } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';
import { addTopics } from '../manySegments.ts';

const DAYS = 3650;
const PARTITIONS = 1000;
const RECORD = new Uint8Array(1000).fill(7);
const SEGMENT_MS = 1000;
const DAY_MS = 1500;
/** What Node.js takes in a container of 1 GiB. */
const HEAP_OPTION = '--max-old-space-size=512';
const SETTINGS = ['--session-timeout', '20s'];

/** How many days each segment of a partition holds after so many. */
function mergedDays(dayCount: number): number[] {
  const sizes: number[] = [];
  for (let day = 0; day < dayCount; day += 1) {
    const from = mergeStart(sizes);
    if (from !== null) sizes.push(sizes.splice(from).reduce((sum, size) => sum + size));
    sizes.push(1);
  }
  return sizes;
}

async function writePast(cluster: Cluster, dayCount: number): Promise<void> {
  const segments = [...mergedDays(dayCount), 0].map((batchCount) => ({
    batchCount,
    count: 1,
    bytes: RECORD.length,
    isMerged: batchCount > 1,
  }));
  await cluster.kill(1);
  await addTopics(cluster.dataDirOf(1), [{ name: 'quiet', partitions: PARTITIONS, segments }]);
  cluster.startNode(1);
  await cluster.untilReady(1);
}

async function live(context: BenchContext, cluster: Cluster): Promise<Figure[]> {
  const { client } = cluster;
  const days = Math.max(DAYS, context.days);
  await writePast(cluster, days - context.days);
  await cluster.whenAvailable((admin) =>
    admin.alterTopic('quiet', { configs: { segmentMs: SEGMENT_MS } }),
  );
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
  const recordsMebibytes = (days * PARTITIONS * RECORD.length) / MIB;
  return [
    {
      label: `segments after ${days} days, ${context.days} of them live`,
      unit: 'segments',
      values: [partitions.reduce((sum, { segments }) => sum + segments.length, 0)],
    },
    {
      label: 'most memory of the node',
      unit: 'MiB',
      values: [residentMebibytes(cluster.pidOf(1), 'VmHWM')],
      limit: 1024,
    },
    {
      label: 'disk',
      unit: 'MiB',
      values: [occupiedMebibytes(cluster.dataDirOf(1))],
      limit: 2 * recordsMebibytes,
    },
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
    try {
      const cluster = await Cluster.start(path.join(context.directory, 'years'), 1, SETTINGS);
      return await live(context, cluster).finally(() => cluster.end());
    } finally {
      process.env['NODE_OPTIONS'] = before;
    }
  },
};
