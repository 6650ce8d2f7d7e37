/** What the recorders have in common. */
import { FEATURE_LEVEL_MIN } from '../../../base/cluster/features.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { finishUpgrade } from '../../launcher/adminPort.ts';
import { Cluster, WHOLE_MS_MAX } from '../../launcher/cluster.ts';
import type { ClusterOptions } from '../../launcher/cluster.ts';

export interface Recording {
  readonly release: string;
  /** Where the release is installed. */
  readonly folder: string;
  /** The arguments of Node.js that start its node. */
  readonly command: readonly string[];
  /** An empty one. */
  readonly directory: string;
}

/** The contents of new files in testdata/, by name. */
export type Recorded = Record<string, Uint8Array | string>;

/** Runs `use` on a cluster in which every node votes, at the release's level, and then kills it. */
export async function withCluster<Result>(
  options: ClusterOptions,
  use: (cluster: Cluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await Cluster.start(options);
  try {
    await waitFor('all vote, at the level of the release', WHOLE_MS_MAX, async () => {
      const level = await finishUpgrade(cluster);
      return level === FEATURE_LEVEL_MIN && (await cluster.votersCount()) === options.nodesCount;
    });
    return await use(cluster);
  } finally {
    await cluster.end();
  }
}

export function toJson(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
