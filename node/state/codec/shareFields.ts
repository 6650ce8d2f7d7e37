/** Share groups and group configs in commands and snapshots. */
import {
  type Field,
  type OmissibleField,
  added,
  choice,
  list,
  nullable,
  omissible,
  since,
  struct,
  text,
  u16,
  u32,
  u64,
} from '../../../base/binary/fields.ts';
import { type PendingPages, toPages } from '../pendingRanges.ts';
import { LOG_INDEX, SEGMENT_ID } from './fields.ts';
import { LEVEL_10_VERSION, LEVEL_11_VERSION, LEVEL_5_VERSION } from './snapshotVersions.ts';

const NAME = { group: text, topic: text, partition: u32 } as const;
const CONFIGS = list(struct({ name: text, value: text }));
const RANGE = {
  from: u64,
  count: u32,
  state: choice({ Waiting: 1, Locked: 2, InSession: 3, Dead: 4 }, 'the state of a record'),
  deliveryCount: u16,
  label: text,
  retryAtMs: u64,
} as const;
const RANGES = list(struct(RANGE));
const WAITING = struct({
  mode: choice({ ordered: 1, scheduled: 2 }, 'the mode of a queue'),
  count: u64,
  fromOffset: u64,
  countedTo: u64,
  watermarkMs: u64,
  watermarkOffset: u64,
});

/** The fields of feature level 10: a command of that level has them, and a snapshot may. */
function jobFields(ofLevel10: <T>(inner: Field<T>) => OmissibleField<T>) {
  const notes = { worker: ofLevel10(text), sinceMs: ofLevel10(u64), error: ofLevel10(text) };
  const pending = list(struct({ ...RANGE, key: ofLevel10(u64), ...notes }));
  return { pending, waiting: ofLevel10(WAITING) };
}
const IN_COMMAND = jobFields(omissible);
const IN_SNAPSHOT = jobFields((inner) => added(LEVEL_10_VERSION, inner));

const PAGES: Field<PendingPages> = {
  layout: IN_SNAPSHOT.pending.layout,
  write: (writer, pages, version) => IN_SNAPSHOT.pending.write(writer, pages.flat(), version),
  read: (reader, version) => toPages(IN_SNAPSHOT.pending.read(reader, version)),
};

const UPDATE = {
  ...NAME,
  expectedAt: LOG_INDEX,
  writeId: text,
  nextOffset: u64,
  removed: list(u64),
  added: RANGES,
} as const;
const KEPT = list(struct({ offset: u64, deliveryCount: u16, failedAtMs: u64, reason: text }));
const FAILURES = omissible(struct({ count: u64, kept: KEPT }));
const FAILURE_CHANGES = { failedCount: u32, kept: KEPT, forgotten: list(u64) } as const;
const OFFSET_RANGES = list(struct({ from: u64, count: u64 }));
const JOB_UPDATE = {
  ...UPDATE,
  added: IN_COMMAND.pending,
  ...FAILURE_CHANGES,
  forgottenRanges: OFFSET_RANGES,
  waiting: IN_COMMAND.waiting,
} as const;
const EARLY_LOCK = omissible(struct({ segmentId: SEGMENT_ID, endOffset: u64 }));

export const SHARE_COMMAND_FIELDS = {
  StartShares: struct({
    group: text,
    topic: struct({ name: text, topicId: u64 }),
    starts: list(struct({ partition: u32, offset: u64 })),
    resetsSince: nullable(LOG_INDEX),
    defaults: CONFIGS,
  }),
  UpdateShares: struct({ updates: list(struct(UPDATE)) }),
  UpdateSharesAndFailures: struct({
    updates: list(struct({ ...UPDATE, ...FAILURE_CHANGES })),
  }),
  UpdateSharesAndRanges: struct({
    updates: list(struct({ ...UPDATE, ...FAILURE_CHANGES, forgottenRanges: OFFSET_RANGES })),
  }),
  UpdateJobs: struct({ updates: list(struct(JOB_UPDATE)) }),
  UpdateJobsEarly: struct({ updates: list(struct({ ...JOB_UPDATE, early: EARLY_LOCK })) }),
  DeleteShares: struct({ group: text, topic: text, unchangedSince: LOG_INDEX }),
  AlterGroupConfigs: struct({
    group: text,
    changes: list(struct({ name: text, value: nullable(text) })),
    unchangedSince: LOG_INDEX,
  }),
} as const;

export const SHARE_PROGRESS = struct({
  ...NAME,
  changedAt: LOG_INDEX,
  writeId: text,
  nextOffset: u64,
  pending: PAGES,
  failures: { ...FAILURES, ...since(LEVEL_5_VERSION, FAILURES, undefined) },
  failedRanges: added(LEVEL_10_VERSION, OFFSET_RANGES),
  waiting: IN_SNAPSHOT.waiting,
  untimedReplaceTo: added(LEVEL_11_VERSION, u64),
  earlyIn: added(LEVEL_11_VERSION, SEGMENT_ID),
});

/** A part of a share partition's progress, on its way back from a backup. */
const SLICE = {
  group: text,
  partition: u32,
  configs: CONFIGS,
  nextOffset: u64,
  pending: RANGES,
  failedCount: u64,
  kept: KEPT,
} as const;
/** As StageQueues has it, as StageJobs and StageSchedules do, and as a snapshot does. */
export const QUEUE_SLICE = struct(SLICE);
export const JOB_SLICE = struct({ ...SLICE, ...IN_COMMAND });
export const SCHEDULE_SLICE = struct({ ...SLICE, ...IN_COMMAND, untimedReplaceTo: omissible(u64) });
export const STORED_SLICE = struct({
  ...SLICE,
  ...IN_SNAPSHOT,
  untimedReplaceTo: added(LEVEL_11_VERSION, u64),
});

export const GROUP_CONFIG_RECORD = struct({ changedAt: LOG_INDEX, entries: CONFIGS });
