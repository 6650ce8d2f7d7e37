/** Share groups and group configs in commands and snapshots. */
import {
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
import { LOG_INDEX } from './fields.ts';
import { LEVEL_10_VERSION, LEVEL_5_VERSION } from './snapshotVersions.ts';

const NAME = { group: text, topic: text, partition: u32 } as const;
const CONFIGS = list(struct({ name: text, value: text }));
const RANGES = list(
  struct({
    from: u64,
    count: u32,
    state: choice({ Waiting: 1, Locked: 2, InSession: 3, Dead: 4 }, 'the state of a record'),
    deliveryCount: u16,
    label: text,
    retryAtMs: u64,
  }),
);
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
  pending: RANGES,
  failures: { ...FAILURES, ...since(LEVEL_5_VERSION, FAILURES, undefined) },
  failedRanges: added(LEVEL_10_VERSION, OFFSET_RANGES),
});

/** A part of a share partition's progress, on its way back from a backup. */
export const QUEUE_SLICE = struct({
  group: text,
  partition: u32,
  configs: CONFIGS,
  nextOffset: u64,
  pending: RANGES,
  failedCount: u64,
  kept: KEPT,
});

export const GROUP_CONFIG_RECORD = struct({ changedAt: LOG_INDEX, entries: CONFIGS });
