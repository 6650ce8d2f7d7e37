/** All requests of the binary client protocol in one place. Keys are never reused. */
import { WalrusError } from '../../base/errors.ts';
import type { AnyApi } from './codec.ts';
import { alterRules } from './alterRules.ts';
import { alterTopic } from './alterTopic.ts';
import { alterUserLimits } from './alterUserLimits.ts';
import { authenticate } from './authenticate.ts';
import { awaitTopic } from './awaitTopic.ts';
import { commitPositions } from './commitPositions.ts';
import { createTopic } from './createTopic.ts';
import { decommissionNode } from './decommissionNode.ts';
import { deleteEmptyGroup, deleteGroup } from './deleteGroup.ts';
import { deleteRecords } from './deleteRecords.ts';
import { deleteTopic } from './deleteTopic.ts';
import { deleteUser } from './deleteUser.ts';
import { describeCluster } from './describeCluster.ts';
import { describeGroup } from './describeGroup.ts';
import { describeSettings } from './describeSettings.ts';
import { describeLoad } from './describeLoad.ts';
import { describeNodes } from './describeNodes.ts';
import { describeTopic } from './describeTopic.ts';
import { fetch } from './fetch.ts';
import { fetchPositions } from './fetchPositions.ts';
import { getNext } from './getNext.ts';
import type { ApiVersions } from './handshake.ts';
import { handshake } from './handshake.ts';
import { heartbeat } from './heartbeat.ts';
import { initProducer } from './initProducer.ts';
import { joinGroup } from './joinGroup.ts';
import { leaveGroup } from './leaveGroup.ts';
import { listClients } from './listClients.ts';
import { topClients } from './topClients.ts';
import { listConsumers } from './listConsumers.ts';
import { listGroups } from './listGroups.ts';
import { listOffsets } from './listOffsets.ts';
import { listRules } from './listRules.ts';
import { listUserLimits } from './listUserLimits.ts';
import { listUsers } from './listUsers.ts';
import { acceptLoss, acceptLossWithGap, listLostRecords } from './lostRecords.ts';
import { markDiskLost } from './markDiskLost.ts';
import { metadata } from './metadata.ts';
import * as mirrors from './mirrors.ts';
import { ping } from './ping.ts';
import { produce } from './produce.ts';
import * as queues from './queues.ts';
import { readReplicas } from './readReplicas.ts';
import { putUser } from './putUser.ts';
import { describeRemoteLogs, verifyRemoteLog } from './remoteLog.ts';
import { sealUnclean } from './sealUnclean.ts';
import * as transactions from './transactions.ts';
import { transferLeadership } from './transferLeadership.ts';
import { verifySegment } from './verifySegment.ts';
import { callSchemaRegistry } from './schemaRegistry.ts';
import { listStorageQuotas, setStorageQuota } from './storageQuotas.ts';

/** Every api by its name. */
export const APIS = {
  Handshake: handshake,
  Metadata: metadata,
  CreateTopic: createTopic,
  DeleteTopic: deleteTopic,
  InitProducer: initProducer,
  Produce: produce,
  Fetch: fetch,
  ListOffsets: listOffsets,
  CommitPositions: commitPositions,
  FetchPositions: fetchPositions,
  DeleteGroup: deleteGroup,
  ListGroups: listGroups,
  DescribeTopic: describeTopic,
  DescribeCluster: describeCluster,
  SealUnclean: sealUnclean,
  GetNext: getNext,
  DeleteRecords: deleteRecords,
  MarkDiskLost: markDiskLost,
  TransferLeadership: transferLeadership,
  AlterTopic: alterTopic,
  DescribeSettings: describeSettings,
  DescribeGroup: describeGroup,
  DecommissionNode: decommissionNode,
  DescribeNodes: describeNodes,
  VerifySegment: verifySegment,
  DescribeRemoteLogs: describeRemoteLogs,
  VerifyRemoteLog: verifyRemoteLog,
  AwaitTopic: awaitTopic,
  Authenticate: authenticate,
  PutUser: putUser,
  DeleteUser: deleteUser,
  ListUsers: listUsers,
  AlterRules: alterRules,
  ListRules: listRules,
  AlterUserLimits: alterUserLimits,
  ListUserLimits: listUserLimits,
  JoinGroup: joinGroup,
  Heartbeat: heartbeat,
  LeaveGroup: leaveGroup,
  InitTransactions: transactions.initTransactions,
  ProduceInTransaction: transactions.produceInTransaction,
  StageOffsets: transactions.stageOffsets,
  CommitTransaction: transactions.commitTransaction,
  StableOffset: transactions.stableOffset,
  ListTransactions: transactions.listTransactions,
  DescribeTransaction: transactions.describeTransaction,
  AbortTransaction: transactions.abortTransaction,
  ReadReplicas: readReplicas,
  Receive: queues.receive,
  Acknowledge: queues.acknowledge,
  ListQueues: queues.listQueues,
  DescribeQueue: queues.describeQueue,
  AlterGroupConfigs: queues.alterGroupConfigs,
  ResetQueue: queues.resetQueue,
  DeleteQueue: queues.deleteQueue,
  ListFailed: queues.listFailed,
  ResolveFailed: queues.resolveFailed,
  ListJobs: queues.listJobs,
  FailJob: queues.failJob,
  MarkLetters: queues.markLetters,
  ListClients: listClients,
  TopClients: topClients,
  DescribeLoad: describeLoad,
  ListConsumers: listConsumers,
  CreateMirror: mirrors.createMirror,
  AppendMirrored: mirrors.appendMirrored,
  AlterMirrors: mirrors.alterMirrors,
  ListMirrors: mirrors.listMirrors,
  DescribeMirror: mirrors.describeMirror,
  ListMirroredOffsets: mirrors.listMirroredOffsets,
  ExportQueue: mirrors.exportQueue,
  ImportQueue: mirrors.importQueue,
  ListLostRecords: listLostRecords,
  AcceptLoss: acceptLoss,
  Ping: ping,
  DeleteEmptyGroup: deleteEmptyGroup,
  AcceptLossWithGap: acceptLossWithGap,
  SetStorageQuota: setStorageQuota,
  ListStorageQuotas: listStorageQuotas,
  CallSchemaRegistry: callSchemaRegistry,
} as const;

export type ApiName = keyof typeof APIS;
/** Keys from here on are for requests between nodes (protocol/peer), never for clients. */
export const INTERNAL_API_KEY_MIN = 1000;

const NAMES = new Map<number, ApiName>(
  Object.entries(APIS).map(([name, api]) => [api.apiKey, name as ApiName]),
);

/** The name of the api with a key; undefined when there is none. */
export function apiNameOf(apiKey: number): ApiName | undefined {
  return NAMES.get(apiKey);
}

/** What this build speaks, for the handshake, in the order of the keys. */
export function spokenVersions(): ApiVersions[] {
  return Object.values(APIS).map(({ apiKey, minVersion, maxVersion }) => ({
    apiKey,
    minVersion,
    maxVersion,
  }));
}

/**
 * Checks that a version of an api is spoken here.
 * @throws {WalrusError} UNSUPPORTED_VERSION, naming the versions that are.
 */
export function checkVersion(api: AnyApi, version: number): void {
  const { name, apiKey, minVersion, maxVersion } = api;
  if (version >= minVersion && version <= maxVersion) return;
  throw new WalrusError(
    'UNSUPPORTED_VERSION',
    `Cannot serve ${name} in version ${version}: this node speaks ${minVersion} to ${maxVersion}`,
    { details: { apiKey, minVersion, maxVersion } },
  );
}
