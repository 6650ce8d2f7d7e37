/** Which feature each metadata command belongs to, and so from when it may be proposed. */
import { FEATURES } from '../../base/cluster/features.ts';
import type { Feature } from '../../base/cluster/features.ts';
import { WalrusError } from '../../base/errors.ts';
import type { CommandType } from './commands.ts';
import { EARLIER_FEATURES } from './earlierLevels.ts';
import type { EarlierFeature } from './earlierLevels.ts';

const LEVELS = { ...EARLIER_FEATURES, ...FEATURES };

/** Commands that need a level above 1; RaiseFeatureLevel goes ahead of its own level. */
const COMMAND_FEATURES: { readonly [T in CommandType]?: EarlierFeature | Feature } = {
  CreateConfiguredTopic: 'topicSettings',
  AlterSettings: 'topicSettings',
  AddPartitions: 'addedPartitions',
  NoteSizes: 'segmentSizes',
  SetLeaving: 'decommissions',
  PlanMove: 'replicaMoves',
  OfferCopy: 'replicaOffers',
  PutUser: 'accessControl',
  DeleteUser: 'accessControl',
  EndSession: 'endedSessions',
  AlterRules: 'accessControl',
  AlterUserLimits: 'accessControl',
  NameCoordinator: 'groupCoordinators',
  CommitAsCoordinator: 'groupCoordinators',
  SetListenerAddresses: 'listeners',
  SetHost: 'hostLabels',
  CommitOffsets: 'storedGroups',
  StoreMembers: 'storedGroups',
  MarkIdleGroups: 'storedGroups',
  ExpireGroups: 'storedGroups',
  PlanRewrite: 'compaction',
  CommitRewrite: 'compaction',
  AbortRewrite: 'compaction',
  NoteCompaction: 'compaction',
  Transact: 'transactions',
  StartShares: 'queues',
  UpdateShares: 'queues',
  DeleteShares: 'queues',
  AlterGroupConfigs: 'groupConfigs',
  CreateTopicWithFactor: 'replicationChanges',
  SetReplication: 'replicationChanges',
  SetCapacity: 'limitsByMemory',
  SetZone: 'assignedZones',
  EnableTiering: 'tieredStorage',
  BeginUpload: 'tieredStorage',
  FinishUpload: 'tieredStorage',
  FoldExtents: 'tieredStorage',
  UnfoldPage: 'tieredStorage',
  NoteRemoteDamage: 'tieredStorage',
  EvictSegments: 'tieredStorage',
  RecallSegment: 'tieredStorage',
  DropRemoteLog: 'tieredStorage',
  BeginBackup: 'fullBackups',
  FinishBackup: 'fullBackups',
  ForgetBackup: 'fullBackups',
  RestoreReplicas: 'returningDisks',
  StopAwaiting: 'returningDisks',
  OpenBackup: 'cuts',
  Cut: 'cuts',
  SetStanding: 'cuts',
  AdoptAncestor: 'cuts',
  ReplaceInherited: 'cuts',
  ReleaseRetention: 'cuts',
  BeginTopicRestore: 'topicRestores',
  StagePartitions: 'topicRestores',
  FinishTopicRestore: 'topicRestores',
  FailTopicRestore: 'topicRestores',
  CreateMirror: 'mirrors',
  AlterMirrors: 'mirrors',
  ImportQueue: 'importedQueues',
  MarkLetters: 'chosenJobs',
  UpdateSharesAndFailures: 'failedRecords',
  UpdateSharesAndRanges: 'failedRanges',
  UpdateJobs: 'jobQueues',
  UpdateJobsEarly: 'earlyLocks',
  StageJobs: 'jobQueues',
  AcceptLoss: 'acceptedLoss',
  DeclarePolicies: 'nodePolicies',
  NoteTopicEnds: 'deletedTopicEnds',
  PlanTopicRestore: 'plannedTopicRestores',
  StageDamagedPartitions: 'plannedTopicRestores',
  StageQueues: 'plannedTopicRestores',
  AlterHostRules: 'hostAcls',
  AlterClientLimits: 'clientIdQuotas',
  UpdateMirrors: 'codedMirrorChanges',
  SetAvailability: 'recordedAvailability',
  NoteBackupCheck: 'recordedBackupChecks',
  SetTeams: 'teams',
  DetachAncestor: 'detachedAncestors',
  SetStorageQuota: 'storageQuotas',
  NoteStorageQuotas: 'storageQuotas',
  AlterSubject: 'schemaRegistry',
  ReserveSchemaIds: 'schemaRegistry',
  MoveSchemaIds: 'schemaIdRanges',
  StageSchedules: 'timedReplacement',
  SetLeaseExtension: 'leaseExtensions',
  SetPasswordOrigin: 'passwordOrigins',
};

/** The level that a cluster must have before a command may be proposed. */
export function levelOf(type: CommandType): number {
  const feature = COMMAND_FEATURES[type];
  return feature === undefined ? 1 : LEVELS[feature];
}

/**
 * An earlier version that still runs somewhere would stop at a command that it does not know.
 * @throws {WalrusError} FEATURE_UNAVAILABLE
 */
export function checkLevel(type: CommandType, featureLevel: number): void {
  if (levelOf(type) <= featureLevel) return;
  const wanted = `this needs feature level ${levelOf(type)}, and the cluster has ${featureLevel}`;
  const next =
    'it rises once all nodes have run this version for a while (`walrus cluster upgrade`)';
  throw new WalrusError('FEATURE_UNAVAILABLE', `Not available yet: ${wanted}; ${next}`);
}
