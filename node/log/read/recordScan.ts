/** Reads the timestamps of a partition's records in order, from whichever replica has them. */
import { copyOf } from '../../../base/binary/copy.ts';
import { WalrusError } from '../../../base/errors.ts';
import { MIB } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import type { FetchPartition } from '../../../protocol/client/fetch.ts';
import { splitBatches } from '../../../protocol/recordBatch.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import { nextReadable } from '../../state/queries.ts';
import type { ReadResult } from '../../storage/types.ts';
import { fetchInTurn } from './remoteFetch.ts';
import type { TimeSearchServices } from './timeSearch.ts';

const READ_BYTES = MIB;
const READ_COUNT_MAX = 64;

/** A record's offset and timestamp. */
export interface TimedOffset {
  readonly offset: Offset;
  readonly timestampMs: number;
}

export interface Scan {
  match: TimedOffset | null;
  /** The first record with the latest timestamp among those read. */
  newest: TimedOffset | null;
  /** Where the scan ran into its limit; null if it did not. */
  stoppedAt: Offset | null;
  /** Where a replica had no more committed records. It may not have heard of the latest. */
  endedAt?: Offset;
}

/**
 * Scans up to the first match or the high watermark.
 * @throws {WalrusError} REPLICA_UNKNOWN and other failures of a read.
 */
export async function scanRecords(
  services: TimeSearchServices,
  start: FetchPartition,
  isMatch: (record: RecordIterator) => boolean,
): Promise<Scan> {
  const scan: Scan = { match: null, newest: null, stoppedAt: null };
  let from = start.offset;
  for (let count = 0; count < READ_COUNT_MAX; count += 1) {
    from = nextReadable(services.router.metadata, start, from);
    // Usually the first batch has the match.
    const { bytes, nextOffset } = await read(
      services,
      { ...start, offset: from },
      count === 0 ? 1 : READ_BYTES,
    );
    if (bytes.length === 0) return { ...scan, endedAt: from };
    for (const record of recordsOf(bytes, from)) {
      const timed = { offset: record.offset, timestampMs: record.timestampMs };
      if (isMatch(record)) return { ...scan, match: timed };
      if (timed.timestampMs > (scan.newest?.timestampMs ?? -1)) scan.newest = timed;
    }
    from = nextOffset;
    await new Promise<void>((resolve) => services.context.clock.defer(resolve));
  }
  return { ...scan, stoppedAt: from };
}

function* recordsOf(batches: Uint8Array, from: Offset): Generator<RecordIterator> {
  for (const batch of splitBatches(batches)) {
    const records = new RecordIterator(batch, 0);
    while (records.next()) {
      if (records.offset >= from) yield records;
    }
  }
}

async function read(
  { reader, router, context }: TimeSearchServices,
  wanted: FetchPartition,
  maxBytes: number,
): Promise<ReadResult> {
  const local = await reader.readHereAside(wanted, wanted.offset, maxBytes);
  if (local.type === 'Batches') return { ...local.read, bytes: copyOf(local.read.bytes) };
  if (!('segment' in local) || (local.type === 'End' && router.isMine(local.segment))) {
    return { bytes: new Uint8Array(0), nextOffset: wanted.offset };
  }
  if ('isInStore' in local)
    return await context.remote.reader.read(wanted, wanted.offset, maxBytes);
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes, partitions: [wanted] };
  const result = await fetchInTurn(context.rpc, request, {
    holders: router.remoteReplicas(local.segment),
  });
  if (!(result instanceof WalrusError))
    return { bytes: result.batches, nextOffset: result.nextOffset };
  if (result.code !== 'OFFSET_OUT_OF_RANGE') throw result;
  throw new WalrusError('REPLICA_UNKNOWN', 'The records have just been deleted: try again');
}
