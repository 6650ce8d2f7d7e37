/** The requests with which nodes forward their clients' batches to a leader (docs/adr/0190). */
import type { WalrusError } from '../../base/errors.ts';
import {
  added,
  bool,
  choice,
  field,
  list,
  struct,
  text,
  u32,
  u64,
} from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { APIS, INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { LAST_BYTES, NOTHING, SEGMENT_ID, apiOf, readOffset } from '../client/codec.ts';
import { ACKS } from '../client/produce.ts';
import type { ProducedBatch } from '../client/produce.ts';
import { readFailureBody, writeFailure } from '../failure.ts';

/** One process of a node. */
const BOOT = struct({ diskId: text, bootEpoch: u64 });
export type Boot = ValueOf<typeof BOOT>;

const ORDERED_APPEND_REQUEST = struct({
  sender: BOOT,
  /** Only this process knows what became of earlier requests for the segment. */
  leader: BOOT,
  topic: text,
  partition: u32,
  segmentId: SEGMENT_ID,
  /** Rises within the sender's process. A run replaces its earlier ones for the partition. */
  run: u64,
  /** The position of the batch in its run, from 0. */
  index: u64,
  /** The sender needs no more verdicts below this index. */
  settledBelow: u64,
  /**
   * `mirror`: at a quorum, and only at the batch's own offset. `majority`,
   * from level 10: at the ack quorum, whatever `min.insync.replicas` says.
   */
  acks: choice({ ...ACKS, mirror: 4, majority: 5 }, 'acks'),
  timeoutMs: u32,
  /** The part of the timeout in which the leader may hold the batch before it appends it. */
  holdMs: added(1, u32),
  /** One validated batch. Empty in a probe, which only requests the verdict again. */
  batch: LAST_BYTES,
});
export type OrderedAppend = ValueOf<typeof ORDERED_APPEND_REQUEST>;
export type ForwardedAcks = OrderedAppend['acks'];

export interface StoredBatch extends ProducedBatch {
  /** The log append time; -1 if the batch keeps its producer's timestamps. */
  readonly appendTimeMs: number;
}

/** What became of a batch. */
export type BatchVerdict =
  | ({ readonly type: 'Stored' } & StoredBatch)
  /** The producer gets this error. The run continues. */
  | { readonly type: 'Failed'; readonly error: WalrusError }
  /** Neither this batch nor a later one of its run is stored, or ever will be. */
  | { readonly type: 'CutOff'; readonly error: WalrusError };

const VERDICT_TYPE = choice({ Stored: 1, Failed: 2, CutOff: 3 }, 'a verdict');

const VERDICT = field<BatchVerdict>(
  'u8 type, then (u64 baseOffset, bool isDuplicate, u64 appendTimeMs + 1) or a failure',
  (writer, verdict) => {
    VERDICT_TYPE.write(writer, verdict.type);
    if (verdict.type !== 'Stored') writeFailure(writer, verdict.error);
    else
      writer
        .u64(verdict.baseOffset)
        .bool(verdict.isDuplicate)
        .u64(verdict.appendTimeMs + 1);
  },
  (reader) => {
    const type = VERDICT_TYPE.read(reader);
    if (type !== 'Stored') return { type, error: readFailureBody(reader, reader.u16()) };
    const baseOffset = readOffset(reader);
    return { type, baseOffset, isDuplicate: reader.bool(), appendTimeMs: reader.u64() - 1 };
  },
);

/** OrderedAppend: one batch of a run. An error response says nothing about the batch. */
export const ORDERED_APPEND = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 33,
  name: 'OrderedAppend',
  versions: { min: 0, max: 1 },
  request: ORDERED_APPEND_REQUEST,
  response: VERDICT,
});

const FLUSH_REQUEST = struct({
  topic: text,
  partition: u32,
  /** The advertised leader as the sender knows it: the sender itself, or the receiver. */
  leader: u32,
});
export type FlushRequest = ValueOf<typeof FLUSH_REQUEST>;

/**
 * FlushPartition: responds once the batches without a producer id that clients have sent to the
 * receiver are decided. Key 34 was AnnouncePins.
 */
export const FLUSH_PARTITION = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 36,
  name: 'FlushPartition',
  request: FLUSH_REQUEST,
  response: NOTHING,
});

/** Which side has written more to a partition since the last report, and by how much. */
const PROTOCOL_BALANCE = struct({ partition: u32, isKafka: bool, excessBytes: u64 });
const PROTOCOL_REPORT = struct({
  topics: list(struct({ topic: text, partitions: list(PROTOCOL_BALANCE) })),
});
export type ProtocolReport = ValueOf<typeof PROTOCOL_REPORT>;

/** ReportProtocols: tells the metadata leader which partitions Kafka clients write most. */
export const REPORT_PROTOCOLS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 111,
  name: 'ReportProtocols',
  request: PROTOCOL_REPORT,
  response: NOTHING,
});

/** Fetch between nodes, which return batches as they are stored. */
export const PEER_FETCH = { ...APIS.Fetch, minVersion: 0, maxVersion: 0 };
