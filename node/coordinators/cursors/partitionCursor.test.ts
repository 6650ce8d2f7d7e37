import * as zlib from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import { concatBytes, encodeUtf8 } from '../../../base/binary/bytes.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { nodeId, offset } from '../../../base/units.ts';
import type { NodeId } from '../../../base/units.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { BATCH_HEADER_BYTES, setBaseOffset } from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { compressBatch, withRecords } from '../../../protocol/testing/foreignBatches.ts';
import type { ReadResult } from '../../storage/types.ts';
import type { LocalRead } from '../../log/read/logReader.ts';
import { CONFIRM_MS_MAX, PartitionCursor } from './partitionCursor.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import type { TakeCall } from './inFlight.ts';

/** Changes the batch that begins at an offset. */
type Change = (batch: Uint8Array, base: number) => Uint8Array;

/** Batches of three records from one on, values being their offsets; two batches a read. */
function readFrom(from: number, end: number, change: Change): ReadResult {
  const base = from - (from % 3);
  const bases = [base, base + 3].filter((each) => each < end);
  const batches = bases.map((first) => {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 });
    for (let at = first; at < first + 3; at += 1) builder.appendValue(Uint8Array.of(at), 1);
    const batch = change(builder.finish(), first);
    setBaseOffset(batch, 0, offset(first));
    return batch;
  });
  return { bytes: concatBytes(batches), nextOffset: offset(base + 3 * bases.length) };
}

/** A cursor of such a log. */
function cursorOver(recordsCount: number, change: Change = (batch) => batch) {
  const clock = new ManualClock();
  const passedOver: string[] = [];
  const options = {
    clock,
    startOffset: offset(0),
    onDelivered: () => undefined,
    onDeleted: (from: number, to: number) => void passedOver.push(`${from}-${to} deleted`),
    onUnreadable: (from: number, to: number, { code }: WalrusError) =>
      void passedOver.push(`${from}-${to} ${code}`),
    readElsewhere: (_segment: unknown, from: number) =>
      Promise.resolve(readFrom(from, recordsCount, change)),
    readHere: (from: number): LocalRead =>
      from >= recordsCount
        ? { type: 'End', segment: null as never, highWatermark: offset(recordsCount) }
        : { type: 'Batches', isCutShort: false, read: readFrom(from, recordsCount, change) },
  };
  return { cursor: new PartitionCursor(options), clock, passedOver, options };
}

const HERE = nodeId(1);
const OTHER = nodeId(2);
const THIRD = nodeId(3);

/** Takes one record. */
function take(cursor: PartitionCursor, taker = HERE): number | string {
  const [result = 'none'] = takeSome(cursor, 1, taker);
  return result;
}

/** What a request is given, in an array that may be filled later. */
function takeSome(
  cursor: PartitionCursor,
  count: number,
  taker: NodeId,
  isWanted = () => true,
): (number | string)[] {
  const result: (number | string)[] = [];
  cursor.take({
    taker,
    count,
    isWanted,
    done: ({ taken, isEnd, error }) => {
      for (const { offset: at, value } of taken) {
        expect(value).toEqual(Uint8Array.of(at));
        result.push(at);
      }
      if (error !== null) result.push(error.code);
      else if (isEnd) result.push('EMPTY');
    },
  });
  return result;
}

/** A request of another node for some records. */
function takeAsPeer(cursor: PartitionCursor, call: TakeCall, count = 2): (number | string)[] {
  if (!cursor.resume(OTHER, call)) return ['overtaken'];
  return takeSome(cursor, count, OTHER, () => cursor.isCurrent(OTHER, call));
}

const call = (sequence: number, received: number, bootEpoch = 1): TakeCall => ({
  bootEpoch,
  sequence,
  received,
});

describe('PartitionCursor', () => {
  test('hands out each record once, across batches, then says that it is at the end', () => {
    const { cursor } = cursorOver(6);
    const taken = Array.from({ length: 7 }, () => take(cursor));
    expect(taken).toEqual([0, 1, 2, 3, 4, 5, 'EMPTY']);
  });

  test('its delivered offset never passes an unconfirmed record', () => {
    const { cursor } = cursorOver(6);
    for (let i = 0; i < 4; i += 1) take(cursor);
    for (const at of [1, 3]) cursor.settle(offset(at), true, HERE);
    expect(cursor.deliveredOffset).toBe(0);
    cursor.settle(offset(0), true, HERE);
    expect(cursor.deliveredOffset).toBe(2);
    cursor.settle(offset(2), false, HERE);
    expect(cursor.deliveredOffset).toBe(2);
    expect(take(cursor)).toBe(2);
    cursor.settle(offset(2), true, HERE);
    expect(cursor.deliveredOffset).toBe(4);
  });

  test('redelivers expired records, lowest offset first', () => {
    const { cursor, clock } = cursorOver(6);
    for (let i = 0; i < 3; i += 1) take(cursor);
    cursor.settle(offset(1), true, HERE);
    clock.advance(CONFIRM_MS_MAX);
    expect([take(cursor), take(cursor), take(cursor)]).toEqual([0, 2, 3]);
  });

  test('stops serving when closed, and reports when it has drained', () => {
    const { cursor } = cursorOver(6);
    take(cursor);
    let isQuiet = false;
    cursor.close(() => {
      isQuiet = true;
    });
    expect([isQuiet, take(cursor)]).toEqual([false, 'NOT_LEADER']);
    cursor.settle(offset(0), true, HERE);
    expect([isQuiet, cursor.deliveredOffset]).toEqual([true, 1]);
  });
});

describe('PartitionCursor, where records cannot be read,', () => {
  /** The batch at 3 has a second record without an end, the one at 6 is no snappy. */
  const damage: Change = (batch, base) => {
    if (base === 3)
      return batch.with(BATCH_HEADER_BYTES + (batch.length - BATCH_HEADER_BYTES) / 3, 99);
    return base === 6 ? withRecords(batch, 2, encodeUtf8('no snappy')) : batch;
  };

  test('skips and reports them', () => {
    const { cursor, passedOver } = cursorOver(12, damage);
    expect(takeSome(cursor, 20, HERE)).toEqual([0, 1, 2, 3, 9, 10, 11, 'EMPTY']);
    expect(passedOver).toEqual(['4-6 CORRUPT_BATCH', '6-9 CORRUPT_BATCH']);
    for (const at of [0, 1, 2, 3]) cursor.settle(offset(at), true, HERE);
    expect(cursor.deliveredOffset).toBe(9);
  });

  test('also skips them in remote reads', async () => {
    const { options, passedOver } = cursorOver(12, damage);
    const readHere = (from: number): LocalRead =>
      from < 9 ? { type: 'Elsewhere', segment: { segmentId: 1 } as never } : options.readHere(from);
    const cursor = new PartitionCursor({ ...options, readHere, startOffset: offset(3) });
    const taken = [takeSome(cursor, 1, HERE), takeSome(cursor, 5, HERE)];
    await new Promise(setImmediate);
    expect(taken).toEqual([[3], [9, 10, 11, 'EMPTY']]);
    expect(passedOver).toEqual(['4-6 CORRUPT_BATCH', '6-9 CORRUPT_BATCH']);
  });

  test('does not skip records that only this process cannot read', () => {
    const zstd: Change = (batch, base) => (base === 3 ? compressBatch(batch, 'zstd') : batch);
    const { cursor, passedOver } = cursorOver(6, zstd);
    expect(takeSome(cursor, 9, HERE)).toEqual([0, 1, 2, 'UNSUPPORTED_VERSION']);
    expect([take(cursor), passedOver]).toEqual(['UNSUPPORTED_VERSION', []]);
    installZlib(zlib);
    expect(takeSome(cursor, 9, HERE)).toEqual([3, 4, 5, 'EMPTY']);
  });
});

describe('PartitionCursor, with several readers,', () => {
  test('blocks other readers while records are in flight', () => {
    const { cursor } = cursorOver(6);
    expect(takeAsPeer(cursor, call(1, 0))).toEqual([0, 1]);
    expect([cursor.isFree(OTHER), cursor.isFree(HERE)]).toEqual([true, false]);
    const mine = takeSome(cursor, 1, HERE);
    const third = takeSome(cursor, 1, THIRD);
    expect(cursor.isFree(OTHER)).toBe(false); // others were there before
    cursor.settle(offset(1), true, HERE); // the wrong taker
    cursor.settle(offset(0), true, OTHER);
    expect([mine, third]).toEqual([[], []]);
    cursor.settle(offset(1), false, OTHER);
    expect([mine, third]).toEqual([[1], []]);
    cursor.settle(offset(1), true, HERE);
    expect(third).toEqual([2]);
  });

  test('redelivers unconfirmed records to the next reader first', () => {
    const { cursor, clock } = cursorOver(6);
    expect(takeAsPeer(cursor, call(1, 0))).toEqual([0, 1]);
    const mine = takeSome(cursor, 3, HERE);
    clock.advance(CONFIRM_MS_MAX - 1);
    expect(mine).toEqual([]);
    clock.advance(1);
    expect(mine).toEqual([0, 1, 2]);
    cursor.settle(offset(0), false, OTHER); // too late
    expect(cursor.deliveredOffset).toBe(0);
    for (const at of mine) cursor.settle(offset(Number(at)), true, HERE);
    expect(cursor.deliveredOffset).toBe(3);
  });

  test('first redelivers the records of a lost response', () => {
    const { cursor } = cursorOver(9);
    expect(takeAsPeer(cursor, call(1, 0))).toEqual([0, 1]);
    expect(takeAsPeer(cursor, call(2, 1))).toEqual([2, 3]); // 0 and 1 came, and are on their way to clients
    cursor.settle(offset(0), true, OTHER);
    expect(takeAsPeer(cursor, call(3, 1), 3)).toEqual([2, 3, 4]);
    expect(takeAsPeer(cursor, call(5, 3))).toEqual([5, 6]);
    expect(cursor.deliveredOffset).toBe(1);
  });

  test('first redelivers the records of a restarted reader', () => {
    const { cursor } = cursorOver(9);
    expect(takeAsPeer(cursor, call(7, 0))).toEqual([0, 1]);
    expect(takeAsPeer(cursor, call(8, 7))).toEqual([2, 3]);
    expect(takeAsPeer(cursor, call(1, 0, 2), 3)).toEqual([0, 1, 2]);
    expect(takeAsPeer(cursor, call(9, 8))).toEqual(['overtaken']);
  });

  test('gives no records to a superseded request', () => {
    const { cursor } = cursorOver(6);
    expect(take(cursor)).toBe(0);
    const first = takeAsPeer(cursor, call(1, 0));
    const second = takeAsPeer(cursor, call(2, 0));
    expect(takeAsPeer(cursor, call(1, 0))).toEqual(['overtaken']);
    cursor.settle(offset(0), true, HERE);
    expect([first, second]).toEqual([[], [1, 2]]); // and no word about the end
  });
});

test('deleted records are skipped and reported', () => {
  const { options, passedOver } = cursorOver(9);
  const readHere = (from: number): LocalRead =>
    from < 6 ? { type: 'Removed', logStartOffset: offset(6) } : options.readHere(from);
  const cursor = new PartitionCursor({ ...options, readHere });
  expect([take(cursor), take(cursor), passedOver]).toEqual([6, 7, ['0-6 deleted']]);
});
