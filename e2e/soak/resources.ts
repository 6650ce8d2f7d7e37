/** What a soak run measures on each node. */
import fs from 'node:fs';
import path from 'node:path';
import { MIB } from '../../base/units.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';

interface Resource {
  readonly name: string;
  /** Growth by this much is noise. */
  readonly slack: number;
  read(metric: (name: string) => number, node: NodeProcess): number;
}

/** V8 doubles it in steps up to a fixed size, whatever stays alive. */
const YOUNG = 'nodejs_heap_space_size_total_bytes{space="new"}';
const YOUNG_USED = 'nodejs_heap_space_size_used_bytes{space="new"}';

export const RESOURCES: readonly Resource[] = [
  { name: 'young space MiB', slack: Infinity, read: (metric) => metric(YOUNG) / MIB },
  {
    name: 'other RSS MiB',
    slack: 8,
    read: (metric) => (metric('process_resident_memory_bytes') - metric(YOUNG)) / MIB,
  },
  {
    name: 'old heap MiB',
    slack: 4,
    read: (metric) => (metric('nodejs_heap_size_used_bytes') - metric(YOUNG_USED)) / MIB,
  },
  { name: 'descriptors', slack: 5, read: (metric) => metric('process_open_fds') },
  { name: 'replicas', slack: 5, read: (metric) => metric('walrus_replicas') },
  // The log grows by files of 4 MiB until the next snapshot.
  {
    name: 'metadata MiB',
    slack: 4,
    read: (_, node) => bytesIn(path.join(node.dataDir, 'raft')) / MIB,
  },
  { name: 'disk used MiB', slack: 8, read: (metric) => metric('walrus_disk_used_bytes') / MIB },
  { name: 'disk files MiB', slack: 8, read: (_, node) => bytesIn(node.dataDir) / MIB },
];

/** One value for each of `RESOURCES`; NaN for a metric that the node does not have. */
export async function sample(node: NodeProcess): Promise<number[]> {
  const text = await (await fetch(`http://127.0.0.1:${node.ports.http}/metrics`)).text();
  const metric = (name: string): number => {
    const series = [...text.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))];
    return series.length === 0 ? NaN : series.reduce((sum, [, value]) => sum + Number(value), 0);
  };
  return RESOURCES.map((resource) => resource.read(metric, node));
}

function bytesIn(directory: string): number {
  return fs
    .readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => fs.statSync(path.join(directory, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0);
}
