/** Compares where the clients of each topic are with where its leaders are. */
import { pause } from '../../../scripts/tools/wait.ts';
import type { Cluster } from '../../launcher/cluster.ts';
import { Wire } from '../wire.ts';

/** Each partition gets records within this time. */
const SAMPLE_MS = 4000;

/** The producers or the consumers of a topic. */
export interface Flow {
  readonly topic: string;
  readonly direction: 'in' | 'out';
}

/** Returns the advertised leaders of each topic's partitions. */
export async function readLeaders(cluster: Cluster): Promise<Map<string, number[]>> {
  using wire = new Wire();
  const { topics } = await wire.send(cluster.addresses[0] ?? '', 'Metadata', 9, { topics: null });
  return new Map(
    topics.map(({ name, partitions }) => [name ?? '', partitions.map(({ leaderId }) => leaderId)]),
  );
}

/** Returns the flows whose records do not pass through exactly their topic's leaders. */
export async function findStrayFlows(cluster: Cluster, flows: readonly Flow[]): Promise<Flow[]> {
  const before = await scrapeNodes(cluster);
  await pause(SAMPLE_MS);
  const after = await scrapeNodes(cluster);
  const leaders = await readLeaders(cluster);
  return flows.filter((flow) =>
    cluster.nodes.some(({ nodeId }, at) => {
      const isUsed = countRecords(flow, after[at]) > countRecords(flow, before[at]);
      return isUsed !== leaders.get(flow.topic)?.includes(nodeId);
    }),
  );
}

function scrapeNodes({ nodes }: Cluster): Promise<string[]> {
  return Promise.all(
    nodes.map(
      async ({ httpAddress }) => await (await fetch(`http://${httpAddress}/metrics`)).text(),
    ),
  );
}

function countRecords({ topic, direction }: Flow, metrics = ''): number {
  const series = new RegExp(`^walrus_topic_${direction}_records_total.*"${topic}".* (\\S+)$`, 'm');
  return Number(series.exec(metrics)?.[1] ?? 0);
}
