/**
 * Commands as bytes in the Raft log.
 *
 * | at | size | field                                         |
 * |---:|-----:|-----------------------------------------------|
 * |  0 |    1 | command version: 1, but see `versionOf`       |
 * |  1 |    1 | type: see COMMAND_NUMBERS                     |
 * |  2 |      | the command's fields: docs/internals/metadata-format.md |
 *
 * Nothing may follow. The Raft log checksums its entries, so there is no checksum here. A version
 * or type that is not known is refused, never guessed: a node that skipped it would continue with
 * another state than its peers. Whatever `encodeCommand` takes, `decodeCommand` reads: what cannot
 * be read never gets into the log.
 */
import { ByteReader, ByteWriter } from '../../../base/binary/bytes.ts';
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { Command, CommandType } from '../commands.ts';
import type { Field } from '../../../base/binary/fields.ts';
import { COMMAND_FIELDS } from './commandFields.ts';

/** The version of the layout above. */
export const COMMAND_VERSION = 1;
/** From this feature level on, each is also a command version. */
const FIRST_VERSIONED_LEVEL = 8;

/**
 * The type byte of each command. Persisted: never changed, never reused (2 was an earlier
 * RegisterNode, 6 a DeleteTopic, 14 and 18 a CommitPositions, 15 a DeleteGroup).
 */
export const COMMAND_NUMBERS = {
  Bootstrap: 1,
  MarkDiskLost: 3,
  RemoveNode: 4,
  CreateTopic: 5,
  BeginRecovery: 7,
  SealAndOpen: 8,
  ReplaceReplicas: 9,
  PlanCopies: 10,
  DropCopies: 11,
  AdvanceLogStart: 12,
  ConfirmDeleted: 13,
  AllocateProducerIds: 16,
  SetConfig: 17,
  CommitPositions: 19,
  DeleteGroup: 20,
  DeleteTopic: 21,
  RegisterNode: 22,
  RaiseFeatureLevel: 23,
  CreateConfiguredTopic: 24,
  AlterSettings: 25,
  AddPartitions: 26,
  NoteSizes: 27,
  SetLeaving: 28,
  PlanMove: 29,
  OfferCopy: 30,
  PutUser: 31,
  DeleteUser: 32,
  AlterRules: 33,
  AlterUserLimits: 34,
  AlterHostRules: 140,
  AlterClientLimits: 141,
  NameCoordinator: 35,
  CommitAsCoordinator: 36,
  SetListenerAddresses: 37,
  CommitOffsets: 38,
  StoreMembers: 39,
  MarkIdleGroups: 40,
  ExpireGroups: 41,
  SetHost: 50,
  PlanRewrite: 51,
  CommitRewrite: 52,
  AbortRewrite: 53,
  NoteCompaction: 54,
  Transact: 55,
  CreateTopicWithFactor: 56,
  SetReplication: 57,
  SetCapacity: 58,
  SetZone: 59,
  RestoreReplicas: 60,
  StopAwaiting: 61,
  StartShares: 75,
  UpdateShares: 76,
  UpdateSharesAndFailures: 110,
  UpdateSharesAndRanges: 185,
  UpdateJobs: 205,
  UpdateJobsEarly: 250,
  StageJobs: 206,
  StageSchedules: 240,
  DeleteShares: 77,
  AlterGroupConfigs: 78,
  EnableTiering: 62,
  BeginUpload: 63,
  FinishUpload: 64,
  FoldExtents: 65,
  UnfoldPage: 66,
  NoteRemoteDamage: 67,
  EvictSegments: 68,
  RecallSegment: 69,
  DropRemoteLog: 70,
  BeginBackup: 71,
  FinishBackup: 72,
  ForgetBackup: 73,
  OpenBackup: 80,
  Cut: 81,
  SetStanding: 82,
  AdoptAncestor: 83,
  ReplaceInherited: 84,
  ReleaseRetention: 85,
  NoteBackupCheck: 165,
  BeginTopicRestore: 86,
  StagePartitions: 87,
  FinishTopicRestore: 88,
  FailTopicRestore: 89,
  NoteTopicEnds: 130,
  PlanTopicRestore: 131,
  StageDamagedPartitions: 132,
  StageQueues: 133,
  CreateMirror: 90,
  AlterMirrors: 91,
  UpdateMirrors: 92,
  AcceptLoss: 111,
  DeclarePolicies: 112,
  SetAvailability: 150,
  SetStorageQuota: 160,
  NoteStorageQuotas: 161,
  AlterSubject: 170,
  ReserveSchemaIds: 171,
  EndSession: 195,
  MoveSchemaIds: 196,
  SetTeams: 225,
  DetachAncestor: 226,
  SetLeaseExtension: 230,
  SetPasswordOrigin: 231,
  ImportQueue: 245,
  MarkLetters: 246,
} as const satisfies Record<CommandType, number>;

const TYPES_BY_NUMBER: ReadonlyMap<number, CommandType> = new Map(
  (Object.keys(COMMAND_NUMBERS) as CommandType[]).map((type) => [COMMAND_NUMBERS[type], type]),
);

/** The fields of a type that is known only at run time: they take a command of that same type. */
function fieldsOf(type: CommandType): Field<unknown> {
  return COMMAND_FIELDS[type];
}

function isVersionedLevel(level: number): boolean {
  return level >= FIRST_VERSIONED_LEVEL && level <= FEATURE_LEVEL_MAX;
}

/**
 * The command that raises the feature level has that level as its version, so that every earlier
 * release stops at it. Otherwise such a node would reject the level, and serve with another state.
 */
function versionOf(command: Command): number {
  const isVersioned = command.type === 'RaiseFeatureLevel' && isVersionedLevel(command.level);
  return isVersioned ? command.level : COMMAND_VERSION;
}

/**
 * Writes a command for the Raft log.
 * @throws {WalrusError} MALFORMED when an identifier or digest is not hex of its length.
 */
export function encodeCommand(command: Command): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.u8(versionOf(command)).u8(COMMAND_NUMBERS[command.type]);
  fieldsOf(command.type).write(writer, command);
  return writer.finish();
}

/**
 * Reads a command from the Raft log.
 * @throws {WalrusError} UNSUPPORTED_VERSION when its version or type is not known, MALFORMED when
 *   it is damaged.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes, 'metadata command');
  const version = reader.u8();
  if (version !== COMMAND_VERSION && !isVersionedLevel(version)) {
    throw new WalrusError(
      'UNSUPPORTED_VERSION',
      `Cannot read a metadata command of version ${version}: this build knows feature levels ` +
        `up to ${FEATURE_LEVEL_MAX}; run the version that the other nodes run`,
    );
  }
  const number = reader.u8();
  const type = TYPES_BY_NUMBER.get(number);
  if (type === undefined) {
    throw new WalrusError(
      'UNSUPPORTED_VERSION',
      `Cannot read a metadata command of type ${number}: this build does not know it; ` +
        'run the version that the other nodes run',
    );
  }
  const command = { type, ...(fieldsOf(type).read(reader) as object) } as Command;
  reader.end();
  if (version !== versionOf(command))
    throw new WalrusError('MALFORMED', `The metadata command ${type} has no version ${version}`);
  return command;
}
