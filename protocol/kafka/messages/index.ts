/** All messages of Kafka's protocol that are declared here. Made by scripts/kafkaMessages.ts. */
import { produce } from './produce.ts';
import { fetch } from './fetch.ts';
import { listOffsets } from './listOffsets.ts';
import { metadata } from './metadata.ts';
import { offsetCommit } from './offsetCommit.ts';
import { offsetFetch } from './offsetFetch.ts';
import { findCoordinator } from './findCoordinator.ts';
import { joinGroup } from './joinGroup.ts';
import { heartbeat } from './heartbeat.ts';
import { leaveGroup } from './leaveGroup.ts';
import { syncGroup } from './syncGroup.ts';
import { describeGroups } from './describeGroups.ts';
import { listGroups } from './listGroups.ts';
import { saslHandshake } from './saslHandshake.ts';
import { apiVersions } from './apiVersions.ts';
import { createTopics } from './createTopics.ts';
import { deleteTopics } from './deleteTopics.ts';
import { deleteRecords } from './deleteRecords.ts';
import { initProducerId } from './initProducerId.ts';
import { describeAcls } from './describeAcls.ts';
import { createAcls } from './createAcls.ts';
import { deleteAcls } from './deleteAcls.ts';
import { describeConfigs } from './describeConfigs.ts';
import { saslAuthenticate } from './saslAuthenticate.ts';
import { createPartitions } from './createPartitions.ts';
import { deleteGroups } from './deleteGroups.ts';
import { incrementalAlterConfigs } from './incrementalAlterConfigs.ts';
import { offsetDelete } from './offsetDelete.ts';
import { describeCluster } from './describeCluster.ts';
import { alterConfigs } from './alterConfigs.ts';
import { describeLogDirs } from './describeLogDirs.ts';
import { describeQuorum } from './describeQuorum.ts';
import { updateFeatures } from './updateFeatures.ts';
import { describeUserScramCredentials } from './describeUserScramCredentials.ts';
import { alterUserScramCredentials } from './alterUserScramCredentials.ts';
import { describeClientQuotas } from './describeClientQuotas.ts';
import { alterClientQuotas } from './alterClientQuotas.ts';
import { describeProducers } from './describeProducers.ts';
import { listPartitionReassignments } from './listPartitionReassignments.ts';
import { alterPartitionReassignments } from './alterPartitionReassignments.ts';
import { electLeaders } from './electLeaders.ts';
import { offsetForLeaderEpoch } from './offsetForLeaderEpoch.ts';
import { listConfigResources } from './listConfigResources.ts';
import { addPartitionsToTxn } from './addPartitionsToTxn.ts';
import { addOffsetsToTxn } from './addOffsetsToTxn.ts';
import { endTxn } from './endTxn.ts';
import { txnOffsetCommit } from './txnOffsetCommit.ts';
import { describeTransactions } from './describeTransactions.ts';
import { listTransactions } from './listTransactions.ts';
import { writeTxnMarkers } from './writeTxnMarkers.ts';
import { consumerGroupHeartbeat } from './consumerGroupHeartbeat.ts';
import { consumerGroupDescribe } from './consumerGroupDescribe.ts';
import { shareGroupHeartbeat } from './shareGroupHeartbeat.ts';
import { shareGroupDescribe } from './shareGroupDescribe.ts';
import { shareFetch } from './shareFetch.ts';
import { shareAcknowledge } from './shareAcknowledge.ts';
import { describeShareGroupOffsets } from './describeShareGroupOffsets.ts';
import { alterShareGroupOffsets } from './alterShareGroupOffsets.ts';
import { deleteShareGroupOffsets } from './deleteShareGroupOffsets.ts';

export const KAFKA_APIS = {
  Produce: produce,
  Fetch: fetch,
  ListOffsets: listOffsets,
  Metadata: metadata,
  OffsetCommit: offsetCommit,
  OffsetFetch: offsetFetch,
  FindCoordinator: findCoordinator,
  JoinGroup: joinGroup,
  Heartbeat: heartbeat,
  LeaveGroup: leaveGroup,
  SyncGroup: syncGroup,
  DescribeGroups: describeGroups,
  ListGroups: listGroups,
  SaslHandshake: saslHandshake,
  ApiVersions: apiVersions,
  CreateTopics: createTopics,
  DeleteTopics: deleteTopics,
  DeleteRecords: deleteRecords,
  InitProducerId: initProducerId,
  DescribeAcls: describeAcls,
  CreateAcls: createAcls,
  DeleteAcls: deleteAcls,
  DescribeConfigs: describeConfigs,
  SaslAuthenticate: saslAuthenticate,
  CreatePartitions: createPartitions,
  DeleteGroups: deleteGroups,
  IncrementalAlterConfigs: incrementalAlterConfigs,
  OffsetDelete: offsetDelete,
  DescribeCluster: describeCluster,
  AlterConfigs: alterConfigs,
  DescribeLogDirs: describeLogDirs,
  DescribeQuorum: describeQuorum,
  UpdateFeatures: updateFeatures,
  DescribeUserScramCredentials: describeUserScramCredentials,
  AlterUserScramCredentials: alterUserScramCredentials,
  DescribeClientQuotas: describeClientQuotas,
  AlterClientQuotas: alterClientQuotas,
  DescribeProducers: describeProducers,
  ListPartitionReassignments: listPartitionReassignments,
  AlterPartitionReassignments: alterPartitionReassignments,
  ElectLeaders: electLeaders,
  OffsetForLeaderEpoch: offsetForLeaderEpoch,
  ListConfigResources: listConfigResources,
  AddPartitionsToTxn: addPartitionsToTxn,
  AddOffsetsToTxn: addOffsetsToTxn,
  EndTxn: endTxn,
  TxnOffsetCommit: txnOffsetCommit,
  DescribeTransactions: describeTransactions,
  ListTransactions: listTransactions,
  WriteTxnMarkers: writeTxnMarkers,
  ConsumerGroupHeartbeat: consumerGroupHeartbeat,
  ConsumerGroupDescribe: consumerGroupDescribe,
  ShareGroupHeartbeat: shareGroupHeartbeat,
  ShareGroupDescribe: shareGroupDescribe,
  ShareFetch: shareFetch,
  ShareAcknowledge: shareAcknowledge,
  DescribeShareGroupOffsets: describeShareGroupOffsets,
  AlterShareGroupOffsets: alterShareGroupOffsets,
  DeleteShareGroupOffsets: deleteShareGroupOffsets,
} as const;

export type KafkaApiName = keyof typeof KAFKA_APIS;
