/**
 * The requests of transactional producers and their administrators. Each transaction has an epoch
 * of its own (KIP-890, version 2), so every request may be repeated.
 */
import {
  added,
  bool,
  choice,
  list,
  nullable,
  struct,
  text,
  u16,
  u32,
  u64,
} from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { GROUP_NAME, OFFSET, PARTITION_NAME, apiOf, bare } from './codec.ts';
import type { Api } from './codec.ts';
import { newOffsetSince } from './commitPositions.ts';
import { produce } from './produce.ts';
import type { ProduceRequest, ProduceResponse } from './produce.ts';

const PRODUCER = { producerId: u64, producerEpoch: u16 } as const;
const ID = struct({ transactionalId: text });

const CLAIM = struct({ transactionalId: text, ...PRODUCER });
/** Names a transaction. */
export type Claim = ValueOf<typeof CLAIM>;

/** Starts a new epoch, and aborts what is open. Without `producer`, it fences all earlier ones. */
export const initTransactions = apiOf({
  apiKey: 40,
  name: 'InitTransactions',
  request: struct({ transactionalId: text, timeoutMs: u32, producer: nullable(struct(PRODUCER)) }),
  response: struct(PRODUCER),
});

const ENLISTMENT = struct({
  claim: CLAIM,
  /** The commit will name the partition, so its leader need not add it first (T7). */
  mayEnlistLate: added(1, bool),
});
export type ProduceInTransactionRequest = ProduceRequest & ValueOf<typeof ENLISTMENT>;

/** A Produce that also adds its partition to the transaction, and opens that if necessary. */
export const produceInTransaction: Api<ProduceInTransactionRequest, ProduceResponse> = {
  ...produce,
  apiKey: 41,
  name: 'ProduceInTransaction',
  maxVersion: 1,
  downgrades: true,
  layout: { ...produce.layout, request: `${bare(ENLISTMENT.layout)}, ${produce.layout.request}` },
  writeRequest(writer, request, version) {
    ENLISTMENT.write(writer, request, version);
    produce.writeRequest(writer, request, version);
  },
  readRequest: (reader, version) => ({
    ...ENLISTMENT.read(reader, version),
    ...produce.readRequest(reader, version),
  }),
};

const STAGE = struct({
  claim: CLAIM,
  group: GROUP_NAME,
  /** With a member, only the group's coordinator serves the request. */
  member: nullable(struct({ memberId: text, generation: u32 })),
  offsets: list(newOffsetSince(1)),
});
export type StageOffsetsRequest = ValueOf<typeof STAGE>;

/** Adds a group's offsets to the transaction, unless the member has to rejoin first. */
export const stageOffsets = apiOf({
  apiKey: 42,
  name: 'StageOffsets',
  versions: { min: 0, max: 1 },
  request: STAGE,
  response: struct({ isStaged: bool }),
});

const COMMIT = struct({
  transactionalId: text,
  ...PRODUCER,
  /** Each partition whose batches had `mayEnlistLate`, with the lowest of their offsets. */
  written: added(1, list(struct({ ...PARTITION_NAME, firstOffset: OFFSET }))),
});
export type CommitTransactionRequest = ValueOf<typeof COMMIT>;

/** Commits, and returns the producer of the next transaction. */
export const commitTransaction = {
  ...apiOf({
    apiKey: 43,
    name: 'CommitTransaction',
    versions: { min: 0, max: 1 },
    request: COMMIT,
    response: struct(PRODUCER),
  }),
  downgrades: true,
};

const ENDS = struct({ stableOffset: OFFSET, highWatermark: OFFSET });
export type StableOffsetResponse = ValueOf<typeof ENDS>;

/** A partition's last stable offset, once the transactions decided so far have their markers. */
export const stableOffset = apiOf({
  apiKey: 44,
  name: 'StableOffset',
  request: struct(PARTITION_NAME),
  response: ENDS,
});

const DESCRIPTION = struct({
  transactionalId: text,
  ...PRODUCER,
  state: choice(
    {
      Empty: 0,
      Ongoing: 1,
      PrepareCommit: 2,
      PrepareAbort: 3,
      CompleteCommit: 4,
      CompleteAbort: 5,
    },
    'a state',
  ),
  timeoutMs: u32,
  /** In ms since 1970; null once the transaction is complete. */
  startedAtMs: nullable(u64),
  /** All while it is open, and then those without a marker. */
  partitions: list(struct(PARTITION_NAME)),
});
/** A transactional id and its latest transaction. */
export type TransactionDescription = ValueOf<typeof DESCRIPTION>;

export const listTransactions = apiOf({
  apiKey: 45,
  name: 'ListTransactions',
  request: struct({ includesIdle: bool }),
  response: struct({ transactions: list(DESCRIPTION) }),
});

export const describeTransaction = apiOf({
  apiKey: 46,
  name: 'DescribeTransaction',
  request: ID,
  response: DESCRIPTION,
});

/** Aborts the open transaction of an id, as its timeout would. */
export const abortTransaction = apiOf({
  apiKey: 47,
  name: 'AbortTransaction',
  request: ID,
  response: struct({ wasOpen: bool }),
});
