/** CollectLoad: the metadata leader reads and resets a node's counts of client work (ADR 0460). */
import { bool, list, optional, struct, text, u32, u64 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { apiOf } from '../client/codec.ts';

/** A request for several partitions is divided among them, so requests count in thousandths. */
const WORK = struct({ milliRequests: u64, batches: u64, bytes: u64 });
export type Work = ValueOf<typeof WORK>;
const CLIENT_WORK = { written: WORK, read: WORK };

const REQUEST = struct({
  partitionCountMax: u32,
  /** The node's load, for its metrics: only the metadata leader has all its parts. */
  millicores: optional(u32),
  /** Replicas that move to the node are to leave the capacity to clients. */
  throttlesHistory: bool,
});
export type LoadRequest = ValueOf<typeof REQUEST>;

const REPORT = struct({
  /** Since the previous report. */
  durationMs: u64,
  /** The event loop's utilization in the last seconds, if it is measured. */
  busyPercent: optional(u32),
  /** The busiest ones. */
  partitions: list(struct({ topic: text, partition: u32, ...CLIENT_WORK })),
  others: struct(CLIENT_WORK),
});
export type LoadReport = ValueOf<typeof REPORT>;
export type ClientWork = LoadReport['others'];

export const COLLECT_LOAD = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 230,
  name: 'CollectLoad',
  request: REQUEST,
  response: REPORT,
});
