/** Records that no disk has any more: how operators list them and give them up (S8). */
import type { WalrusError } from '../../base/errors.ts';
import { bool, list, nullable, struct, text, u64 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { OFFSET, PARTITION_NAME, SEGMENT_ID, TOPIC_NAME, apiOf } from './codec.ts';

/** The ranges of one AcceptLoss request. */
export const ACCEPTED_COUNT_MAX = 16;

const LOST_RANGE = struct({
  ...PARTITION_NAME,
  segmentId: SEGMENT_ID,
  /** The first offset that neither a disk nor the object store has. `to` if they have all. */
  from: OFFSET,
  /** Exclusive; null for an unsealed segment, whose end is unknown. */
  to: nullable(OFFSET),
  /** Why it cannot be given up now; null if it can be, or has been. */
  obstacle: nullable(text),
});
export type LostRange = ValueOf<typeof LOST_RANGE>;

const RANGES = struct({ ranges: list(LOST_RANGE) });
export type LostRanges = ValueOf<typeof RANGES>;

const LIST_REQUEST = struct({ topic: nullable(TOPIC_NAME), ignoreBackup: bool });
export type ListLostRecordsRequest = ValueOf<typeof LIST_REQUEST>;

/** ListLostRecords: a range for each segment that lacks records. */
export const listLostRecords = apiOf({
  apiKey: 79,
  name: 'ListLostRecords',
  request: LIST_REQUEST,
  response: RANGES,
});

const ACCEPT_REQUEST = struct({ ranges: list(LOST_RANGE), ignoreBackup: bool });
export type AcceptLossRequest = ValueOf<typeof ACCEPT_REQUEST> & { readonly offsetGap?: number };

/** AcceptLoss: turns listed ranges into holes, as far as they are still lost. It is repeatable. */
export const acceptLoss = apiOf({
  apiKey: 80,
  name: 'AcceptLoss',
  request: ACCEPT_REQUEST,
  response: RANGES,
});

/**
 * AcceptLossWithGap: the same, with the number of offsets to skip after an unsealed segment. It is
 * not a version of AcceptLoss, because nodes forward requests without their version.
 */
export const acceptLossWithGap = apiOf({
  apiKey: 88,
  name: 'AcceptLossWithGap',
  request: struct({ ranges: list(LOST_RANGE), ignoreBackup: bool, offsetGap: u64 }),
  response: RANGES,
});

/** Whether a read has reached lost records. The code is one that every release knows. */
export function isLoss({ code, details }: WalrusError): boolean {
  return code === 'REPLICA_UNKNOWN' && details['lostFrom'] !== undefined;
}
