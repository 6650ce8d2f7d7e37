/** Kafka's requests about the cluster and reading its logs. */
import { fetch } from '../fetch.ts';
import { offsetForLeaderEpoch } from '../leaderEpochs.ts';
import { listOffsets } from '../listOffsets.ts';
import { describeCluster, metadata } from '../metadata.ts';
import type { Handlers } from './types.ts';

export const CLUSTER_HANDLERS: Handlers = {
  Fetch: { versions: [4, 17], serve: fetch },
  ListOffsets: { versions: [1, 11], serve: listOffsets },
  OffsetForLeaderEpoch: { versions: [2, 4], serve: offsetForLeaderEpoch },
  Metadata: { versions: [0, 12], serve: metadata },
  DescribeCluster: { versions: [0, 2], serve: describeCluster },
};
