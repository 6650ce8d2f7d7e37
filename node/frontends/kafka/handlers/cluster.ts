/** Kafka's requests about the cluster and reading its logs. */
import { listConfigResources } from '../configResources.ts';
import { updateFeatures } from '../features.ts';
import { fetch } from '../fetch.ts';
import { offsetForLeaderEpoch } from '../leaderEpochs.ts';
import { listOffsets } from '../listOffsets.ts';
import { describeCluster, metadata } from '../metadata.ts';
import { describeLogDirs } from '../logDirs.ts';
import {
  alterPartitionReassignments,
  electLeaders,
  listPartitionReassignments,
} from '../placement.ts';
import { describeQuorum } from '../quorum.ts';
import type { Handlers } from './types.ts';

export const CLUSTER_HANDLERS: Handlers = {
  // kafka-replica-verification sends its newest version without negotiating.
  Fetch: { versions: [4, 18], serve: fetch },
  ListOffsets: { versions: [1, 11], serve: listOffsets },
  OffsetForLeaderEpoch: { versions: [2, 4], serve: offsetForLeaderEpoch },
  Metadata: { versions: [0, 13], serve: metadata },
  DescribeCluster: { versions: [0, 2], serve: describeCluster },
  DescribeLogDirs: { versions: [1, 5], serve: describeLogDirs },
  DescribeQuorum: { versions: [0, 2], serve: describeQuorum },
  UpdateFeatures: { versions: [0, 2], serve: updateFeatures },
  ListPartitionReassignments: { versions: [0, 0], serve: listPartitionReassignments },
  AlterPartitionReassignments: { versions: [0, 1], serve: alterPartitionReassignments },
  ElectLeaders: { versions: [0, 2], serve: electLeaders },
  ListConfigResources: { versions: [0, 1], serve: listConfigResources },
};
