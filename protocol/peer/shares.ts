/**
 * How a node serves a queue whose partitions other nodes lead. Acknowledge and FailJob are
 * forwarded as they are.
 */
import {
  added,
  bool,
  bytes,
  list,
  omissible,
  struct,
  text,
  u32,
  u64,
  type ValueOf,
} from '../../base/binary/fields.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { NOTHING, apiOf } from '../client/codec.ts';
import {
  FAILED_ACTION,
  FAILED_RESOLUTION,
  QUEUE_NAME,
  RECEIVE_RESPONSE,
} from '../client/queues.ts';

const PARTITIONS = { ...QUEUE_NAME, partitions: list(u32) } as const;
const LISTED = struct({ count: u64, latestAtMs: u64 });
const UPCOMING = list(struct({ offset: u64, atMs: u64 }));

const ACQUIRE_REQUEST = struct({
  ...PARTITIONS,
  maxRecords: u32,
  maxBytes: u32,
  /** Whether an empty response must mean that the log had nothing more. */
  confirmsEnd: bool,
  freeSlots: added(1, u32),
  worker: added(1, text),
});
export type AcquireRequest = ValueOf<typeof ACQUIRE_REQUEST>;

/** AcquireShares: locks the records that are available now. */
export const ACQUIRE_SHARES = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 75,
  name: 'AcquireShares',
  versions: { min: 0, max: 1 },
  request: ACQUIRE_REQUEST,
  response: RECEIVE_RESPONSE,
});

/** AwaitShares: responds once a record is available, or after a second. It locks nothing. */
export const AWAIT_SHARES = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 76,
  name: 'AwaitShares',
  request: struct(PARTITIONS),
  response: NOTHING,
});

/** ResolveShare: redrives or discards a partition's failed records. */
export const RESOLVE_SHARE = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 110,
  name: 'ResolveShare',
  request: struct({ ...QUEUE_NAME, partition: u32, action: FAILED_ACTION }),
  response: FAILED_RESOLUTION,
});

/** ResolveListed: the same for only the records that a list has shown. */
export const RESOLVE_LISTED = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 114,
  name: 'ResolveListed',
  request: struct({
    ...QUEUE_NAME,
    partition: u32,
    action: FAILED_ACTION,
    listed: LISTED,
  }),
  response: FAILED_RESOLUTION,
});

/** UpcomingJobs: the earliest jobs that wait in a scheduled partition. */
export const UPCOMING_JOBS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 113,
  name: 'UpcomingJobs',
  request: struct({ ...QUEUE_NAME, partition: u32 }),
  response: UPCOMING,
});

/** FindUpcoming: the same for one key. */
export const FIND_UPCOMING = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 115,
  name: 'FindUpcoming',
  request: struct({ ...QUEUE_NAME, partition: u32, key: bytes }),
  response: UPCOMING,
});

/** ResolveChosen: redrives or discards the failed records at some offsets. */
export const RESOLVE_CHOSEN = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 116,
  name: 'ResolveChosen',
  request: struct({
    ...QUEUE_NAME,
    partition: u32,
    action: FAILED_ACTION,
    listed: omissible(LISTED),
    offsets: list(u64),
  }),
  response: FAILED_RESOLUTION,
});
