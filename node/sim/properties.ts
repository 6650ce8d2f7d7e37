/**
 * The properties that a run can break. docs/simulator.md explains them, and a test compares the
 * lists.
 */
export const PROPERTIES = [
  'AcknowledgedNotLost',
  'OffsetNeverReused',
  'CommittedReadsOnly',
  'HighWatermark',
  'SameBytes',
  'OffsetsDense',
  'ProducerOrder',
  'ProducerKnown',
  'AppendOrder',
  'HandoverUnnoticed',
  'LeaderKept',
  'SharedCursor',
  'MetadataLinearizable',
  'StateMachineSafety',
  'ElectionSafety',
  'OneCluster',
  'SurvivorKept',
  'NoneSkipped',
  'QuorumStays',
  'IdNeverReused',
  'KnownFormats',
  'RuinedDiskRefused',
  'LeaseHeld',
  'Library',
  'ConsumerOrder',
  'GroupPositions',
  'OneOwner',
  'FencedCommits',
  'MembersSurvive',
  'NoAbortedRead',
  'TransactionWhole',
  'StableOffset',
  'ExactlyOnce',
  'NoFalseFailure',
  'NothingHangs',
  'LatestKept',
  'StaysDeleted',
  'GarbageRemoved',
  'CopiesWhole',
  'HostsApart',
  'SpreadKept',
  'SpreadRestored',
  'SurvivesAsReported',
  'Retention',
  'Assertion',
  'Progress',
] as const;

export type Property = (typeof PROPERTIES)[number];

/** For an unexpected error, such as a TypeError. It says nothing about a planted bug. */
export const CRASH = 'Crash';
