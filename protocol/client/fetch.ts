/**
 * Fetch: committed record batches from several partitions; waits for some when there are none.
 *
 * Request: u32 maxWaitMs, u32 minBytes, u32 maxBytes, list partitions (text topic, u32 partition,
 * u64 offset). Response: list results, in the order of the request:
 *   u16 error number; when 0: u64 highWatermark, u64 logStartOffset, u64 nextOffset, u32
 *   batchesBytes; else a failure (failure.ts); then, from version 2, list topicIds (u64); then
 *   the batches of all results, one after the other.
 *
 * A client's request ends with bool readsUncommitted. That of a peer has version 0, which lacks it.
 */
import { ByteReader } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { NO_ERROR } from '../errorCodes.ts';
import { readFailureBody, writeFailure } from '../failure.ts';
import type { Api, BodyWriter } from './codec.ts';
import { readOffset, readTopicName } from './codec.ts';

export interface FetchPartition {
  readonly topic: string;
  readonly partition: number;
  /** The next record that is wanted. */
  readonly offset: Offset;
}

export interface FetchRequest {
  /** How long to wait for `minBytes`, in ms. */
  readonly maxWaitMs: number;
  readonly minBytes: number;
  /** About how many bytes to return. If there is a batch, at least one is returned. */
  readonly maxBytes: number;
  readonly partitions: readonly FetchPartition[];
  /** Also returns the records of open and aborted transactions. Version 0 lacks it. */
  readonly readsUncommitted?: boolean;
}

export interface FetchedPartition {
  readonly highWatermark: Offset;
  /** Within a node: the last stable offset, if it may be lower. */
  readonly stableOffset?: Offset;
  readonly logStartOffset: Offset;
  /** The offset for the next request, after the last batch. */
  readonly nextOffset: Offset;
  /** Whole batches; the first may begin before the wanted offset. */
  readonly batches: Uint8Array;
}

/** A partition's records, or why there are none. */
export type FetchResult = FetchedPartition | WalrusError;

export interface FetchResponse {
  /** One for each partition of the request, in order. */
  readonly results: readonly FetchResult[];
  /** From version 2: the id of each result's topic. One that was created again has a higher id. */
  readonly topicIds?: readonly number[];
}

function writeResult(writer: BodyWriter, result: FetchResult): void {
  if (result instanceof WalrusError) {
    writeFailure(writer, result);
    return;
  }
  writer.u16(NO_ERROR).u64(result.highWatermark).u64(result.logStartOffset);
  writer.u64(result.nextOffset).u32(result.batches.length);
  writer.appendTail(result.batches);
}

/** What a response says about a partition before the batches, which take `length` bytes. */
export type PartitionHead = Omit<FetchedPartition, 'batches'> & { readonly length: number };

type ResultHead = WalrusError | PartitionHead;

const COUNT_BYTES = 4;
const PARTITION_HEAD_BYTES = 30;

/** The size of a response's list if it has no failure. */
export function fetchHeadBytes(partitionCount: number): number {
  return COUNT_BYTES + partitionCount * PARTITION_HEAD_BYTES;
}

/**
 * Reads the list from the first `fetchHeadBytes` of a response.
 * @returns null if it has a failure, or another number of results.
 * @throws {WalrusError} MALFORMED
 */
export function readFetchHead(bytes: Uint8Array, partitionCount: number): PartitionHead[] | null {
  const reader = new ByteReader(bytes, 'Fetch response');
  if (reader.u32() !== partitionCount) return null;
  const heads: PartitionHead[] = [];
  while (heads.length < partitionCount) {
    if (reader.u16() !== NO_ERROR) return null;
    heads.push(readPartitionHead(reader));
  }
  return heads;
}

function readResultHead(reader: ByteReader): ResultHead {
  const number = reader.u16();
  return number === NO_ERROR ? readPartitionHead(reader) : readFailureBody(reader, number);
}

function readPartitionHead(reader: ByteReader): PartitionHead {
  return {
    highWatermark: readOffset(reader),
    logStartOffset: readOffset(reader),
    nextOffset: readOffset(reader),
    length: reader.u32(),
  };
}

function readResult(reader: ByteReader, head: ResultHead): FetchResult {
  if (head instanceof WalrusError) return head;
  const { length, ...rest } = head;
  return { ...rest, batches: reader.raw(length) };
}

export const fetch: Api<FetchRequest, FetchResponse> = {
  apiKey: 7,
  name: 'Fetch',
  minVersion: 1,
  maxVersion: 2,
  layout: {
    request:
      'u32 maxWaitMs, u32 minBytes, u32 maxBytes, list partitions (text topic, u32 partition, u64 offset), ' +
      'bool readsUncommitted',
    response:
      'list results (u16 errorNumber; when 0: u64 highWatermark, u64 logStartOffset, u64 nextOffset, ' +
      'u32 batchesBytes; else a failure), list topicIds (u64; since version 2), then the batches of all results',
  },
  writeRequest(writer, request, version) {
    writer.u32(request.maxWaitMs).u32(request.minBytes).u32(request.maxBytes);
    writer.list(request.partitions, (w, item) =>
      w.text(item.topic).u32(item.partition).u64(item.offset),
    );
    if (version >= 1) writer.bool(request.readsUncommitted === true);
  },
  readRequest(reader, version) {
    return {
      maxWaitMs: reader.u32(),
      minBytes: reader.u32(),
      maxBytes: reader.u32(),
      partitions: reader.list((r) => ({
        topic: readTopicName(r),
        partition: r.u32(),
        offset: readOffset(r),
      })),
      ...(version >= 1 && { readsUncommitted: reader.bool() }),
    };
  },
  writeResponse(writer, response, version) {
    writer.list(response.results, (_, result) => writeResult(writer, result));
    if (version >= 2) writer.list(response.topicIds ?? [], (w, id) => w.u64(id));
  },
  readResponse(reader, version) {
    const heads = reader.list(readResultHead);
    const topicIds = version >= 2 ? reader.list((r) => r.u64()) : [];
    const results = heads.map((head) => readResult(reader, head));
    return topicIds.length === 0 ? { results } : { results, topicIds };
  },
};
