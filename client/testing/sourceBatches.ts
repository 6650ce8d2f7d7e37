/** Batches as a Kafka broker stores them, for tests of mirrors. */
import { concatBytes, decodeUtf8, encodeUtf8 } from '../../base/binary/bytes.ts';
import { offset } from '../../base/units.ts';
import { writeInt32 } from '../../protocol/bigEndian.ts';
import { writeLogBatchHeader } from '../../protocol/logBatch.ts';
import { markerBatch } from '../../protocol/marker.ts';
import {
  BATCH_ATTRIBUTE,
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  batchError,
  computeBatchCrc,
  isControl,
  setBaseOffset,
  setPartitionLeaderEpoch,
  walkBatches,
} from '../../protocol/recordBatch.ts';
import { RecordIterator } from '../../protocol/recordIterator.ts';
import { writeVarlong } from '../../protocol/varint.ts';

export interface PlainRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
  readonly timestampMs: number;
}

export interface SourceBatch {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly epoch: number;
  readonly records: readonly PlainRecord[];
  readonly producerId: number;
  readonly kind: 'plain' | 'transactional' | 'commit' | 'abort';
  readonly deleteHorizonMs?: number | undefined;
  readonly logAppendTimeMs?: number | undefined;
}

export function encodeSourceBatch(batch: SourceBatch): Uint8Array {
  const { baseOffset, records, producerId, kind, deleteHorizonMs, logAppendTimeMs } = batch;
  if (kind === 'commit' || kind === 'abort') return encodeMarker(batch);
  const baseTimestampMs = deleteHorizonMs ?? records[0]?.timestampMs ?? -1;
  const encoded = records.flatMap((each) => {
    const head = [0, each.timestampMs - baseTimestampMs, each.offset - baseOffset].map(varint);
    const body = concatBytes([...head, sized(each.key), sized(each.value), varint(0)]);
    return [varint(body.length), body];
  });
  const bytes = writeLogBatchHeader(concatBytes([new Uint8Array(BATCH_HEADER_BYTES), ...encoded]), {
    baseOffset,
    span: batch.endOffset - baseOffset,
    recordsCount: records.length,
    leaderEpoch: batch.epoch,
    attributes: attributesFor(batch),
    baseTimestampMs,
    maxTimestampMs: logAppendTimeMs ?? Math.max(-1, ...records.map((each) => each.timestampMs)),
    producer: { producerId, producerEpoch: Math.min(producerId, 0) },
  });
  writeInt32(bytes, BATCH_FIELD.BASE_SEQUENCE, Math.min(producerId, 0));
  writeInt32(bytes, BATCH_FIELD.CRC, computeBatchCrc(bytes, 0, bytes.length));
  return bytes;
}

function attributesFor({ kind, deleteHorizonMs, logAppendTimeMs }: SourceBatch): number {
  return (
    (kind === 'plain' ? 0 : BATCH_ATTRIBUTE.TRANSACTIONAL) |
    (deleteHorizonMs === undefined ? 0 : 0x40) |
    (logAppendTimeMs === undefined ? 0 : BATCH_ATTRIBUTE.LOG_APPEND_TIME)
  );
}

function encodeMarker({ producerId, kind, baseOffset, epoch }: SourceBatch): Uint8Array {
  const bytes = markerBatch(
    { producerId, producerEpoch: 0, isCommitted: kind === 'commit', number: 0 },
    0,
  );
  setBaseOffset(bytes, 0, offset(baseOffset));
  setPartitionLeaderEpoch(bytes, 0, epoch);
  return bytes;
}

function varint(value: number): Uint8Array {
  const bytes = new Uint8Array(10);
  return bytes.subarray(0, writeVarlong(bytes, 0, value));
}

function sized(text: string | null): Uint8Array {
  if (text === null) return varint(-1);
  const bytes = encodeUtf8(text);
  return concatBytes([varint(bytes.length), bytes]);
}

/** Checks batches, and returns their records. */
export function plainRecords(batches: Uint8Array): PlainRecord[] {
  const records: PlainRecord[] = [];
  const problem = walkBatches(batches, (at) => {
    if (isControl(batches, at)) return;
    for (const record = new RecordIterator(batches, at); record.next();) {
      const key = record.key();
      const value = record.value();
      records.push({
        offset: record.offset,
        key: key === null ? '' : decodeUtf8(key),
        value: value && decodeUtf8(value),
        timestampMs: record.timestampMs,
      });
    }
  });
  if (problem !== null) throw batchError(problem);
  return records;
}
