/**
 * Extrapolates a cluster's capacity from one node's costs. docs/reference/benchmarks.md has the
 * method.
 */
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { maxSegmentsAt } from '../../node/state/limits.ts';
import { table } from '../report.ts';
import { shortNumber } from '../stats.ts';
import type { Figures, SideResults } from './rows.ts';

const REPLICAS = 3;
/** A byte goes to two followers and to one consumer. */
const SENT_PER_BYTE = 2 + 1;
const DISK_BYTES_PER_SECOND = 500e6;
const NETWORK_BYTES_PER_SECOND = 10e9 / 8;
/** The rest is for peaks, and for the share of a node that has failed. */
const UTILIZATION = 0.6;
/** The default of `maxSegmentEntries`, which these records reach before the size limit. */
const SEGMENT_RECORDS = 1e6;
const MAX_SEGMENTS = maxSegmentsAt({ featureLevel: FEATURE_LEVEL_MAX, heapBytes: Infinity });
const DAY_SECONDS = 86_400;

/** The sizing guide, from the measured node of each of Walrus's sides. */
export function sizingTable(sides: readonly SideResults[]): string {
  const rows = sides.filter(({ name }) => /^Walrus(,|$)/.test(name)).map(rowOf);
  const loads = ['extrapolated load', 'first limit'];
  return table(['cluster', ...loads, 'space per node and day', 'longest retention'], rows);
}

function rowOf({ name, nodeCount, rows }: SideResults): string[] {
  const { 'node-fixed': write, 'node-read': read } = rows;
  const cluster = `${nodeCount} nodes${name.endsWith('TLS') ? ', TLS' : ''}`;
  if (!write || !read) return [cluster, 'failed', '-', '-', '-'];
  const [resource, bytesPerSecond] = limitOf(nodeCount, write, read);
  const recordsPerDay = (DAY_SECONDS * bytesPerSecond) / write.recordBytes;
  return [
    cluster,
    `${shortNumber(bytesPerSecond / 1e6)} MB/s`,
    resource,
    `${shortNumber((bytesPerSecond * REPLICAS * DAY_SECONDS) / nodeCount / 1e12)} TB`,
    `${shortNumber((MAX_SEGMENTS * SEGMENT_RECORDS) / recordsPerDay)} days`,
  ];
}

/** The scarcest resource, and the bytes per second that it allows. */
function limitOf(nodeCount: number, write: Figures, read: Figures): [string, number] {
  const writtenPerByte = REPLICAS * Math.max(1, write.amplification);
  // The node's costs are per record that it stores.
  const storedBytesPerSecond = (1e6 * write.recordBytes) / (write.threadMicros + read.threadMicros);
  const [resource, bytesPerSecond] = Object.entries({
    "a node's core": (nodeCount * storedBytesPerSecond) / REPLICAS,
    'disk throughput': (nodeCount * DISK_BYTES_PER_SECOND) / writtenPerByte,
    network: (nodeCount * NETWORK_BYTES_PER_SECOND) / SENT_PER_BYTE,
  }).reduce((least, each) => (each[1] < least[1] ? each : least));
  return [resource, UTILIZATION * bytesPerSecond];
}
