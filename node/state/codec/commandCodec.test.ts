import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { bytesEqual } from '../../../base/binary/bytes.ts';
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { fuzz } from '../../../protocol/testing/fuzz.ts';
import { COMMAND_TYPES, anyCommand, commandOf } from '../testing/commandArbitrary.ts';
import { nameSharedLayouts } from '../../../base/testing/sharedLayouts.ts';
import { COMMAND_NUMBERS, decodeCommand, encodeCommand } from './commandCodec.ts';
import { COMMAND_FIELDS } from './commandFields.ts';

test('docs/internals/metadata-format.md has the fields of every command: UPDATE_GOLDEN=1 regenerates them', () => {
  const byNumber = COMMAND_TYPES.toSorted((a, b) => COMMAND_NUMBERS[a] - COMMAND_NUMBERS[b]);
  const rows = byNumber.map(
    (type) =>
      `| ${COMMAND_NUMBERS[type]} | ${type} | ${COMMAND_FIELDS[type].layout.slice(1, -1)} |`,
  );
  const head = '| type | command | fields |';
  const file = 'docs/internals/metadata-format.md';
  const doc = readFileSync(file, 'utf8');
  const table = nameSharedLayouts([head, '|---:|---|---|', ...rows].join('\n'), doc);
  const from = doc.indexOf(head);
  const documented = doc.slice(from, doc.indexOf('\n\n', from));
  if (process.env['UPDATE_GOLDEN'] === '1')
    writeFileSync(
      file,
      doc.replace(documented, () => table),
    );
  else expect(documented).toBe(table);
});

describe('encodeCommand() and decodeCommand()', () => {
  test.each(COMMAND_TYPES)('round-trip every %s', async (type) => {
    await fc.assert(
      fc.property(commandOf(type), (command) => {
        const bytes = encodeCommand(command);
        const level = command.type === 'RaiseFeatureLevel' ? command.level : 0;
        const version = level >= 8 && level <= FEATURE_LEVEL_MAX ? level : 1;
        expect([bytes[0], bytes[1]]).toEqual([version, COMMAND_NUMBERS[type]]);
        expect(decodeCommand(bytes)).toEqual(command);
      }),
      { numRuns: 60 },
    );
  });

  test('keep the released type numbers', () => {
    expect(COMMAND_NUMBERS).toEqual({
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
    });
  });

  test('keep the released encoding', () => {
    const bytes = encodeCommand({ type: 'DeleteTopic', name: 'orders', topicId: 3 });
    const name = [6, 0, 0, 0, 111, 114, 100, 101, 114, 115];
    expect([...bytes]).toEqual([1, 21, ...name, 3, 0, 0, 0, 0, 0, 0, 0]);
  });

  test('reject versions and types that are not known', () => {
    const bytes = encodeCommand({ type: 'MarkDiskLost', diskId: 'd'.repeat(32) });
    const withByte = (at: number, value: number): Uint8Array => bytes.with(at, value);
    const unknown = [0, 2, 6, 14, 15, 18, 255].map((number) => withByte(1, number));
    for (const other of [withByte(0, 0), withByte(0, 2), ...unknown]) {
      expect(codeOf(() => decodeCommand(other))).toBe('UNSUPPORTED_VERSION');
    }
  });

  test('raise the feature level with a version that earlier releases cannot read', () => {
    const raise = (level: number) => encodeCommand({ type: 'RaiseFeatureLevel', level, boots: [] });
    expect([7, 8, FEATURE_LEVEL_MAX].map((level) => raise(level)[0])).toEqual([
      1,
      8,
      FEATURE_LEVEL_MAX,
    ]);
    expect(decodeCommand(raise(8))).toMatchObject({ level: 8 });
    const ofNextRelease = raise(FEATURE_LEVEL_MAX + 1).with(0, FEATURE_LEVEL_MAX + 1);
    expect(codeOf(() => decodeCommand(ofNextRelease))).toBe('UNSUPPORTED_VERSION');
  });

  test('reject input that is truncated, too long or out of range', () => {
    const bytes = encodeCommand({ type: 'DeleteTopic', name: 'topic', topicId: 1 });
    for (let length = 0; length < bytes.length; length += 1) {
      expect(codeOf(() => decodeCommand(bytes.subarray(0, length)))).toBe('MALFORMED');
    }
    expect(codeOf(() => decodeCommand(new Uint8Array([...bytes, 0])))).toBe('MALFORMED');
    expect(() => decodeCommand(new Uint8Array([1, 4, 0, 0, 0, 0]))).toThrow('a node id is 0');
    expect(codeOf(() => encodeCommand({ type: 'MarkDiskLost', diskId: 'abc' }))).toBe('MALFORMED');
    expect(codeOf(() => encodeCommand({ type: 'MarkDiskLost', diskId: 'A'.repeat(32) }))).toBe(
      'MALFORMED',
    );
  });

  test('survive damage: a command that encodes to the same bytes, or a rejection', async () => {
    const samples = (await fc.sample(anyCommand, { numRuns: 300 })).map(encodeCommand);
    fuzz(1, samples, (bytes) => {
      const again = encodeCommand(decodeCommand(bytes));
      if (!bytesEqual(again, bytes)) throw new Error('read as something else');
    });
  });
});

function codeOf(attempt: () => unknown): string {
  try {
    attempt();
  } catch (error) {
    return isWalrusError(error) ? error.code : String(error);
  }
  return 'none';
}
