/** What a topic's configs mean for the batches that are appended to it, in every protocol. */
import { assert } from '../../../base/assert.ts';
import { supports } from '../../../base/cluster/features.ts';
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { FRAME_LIMIT_BYTES_MAX } from '../../../base/net/frameLimit.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { StoredConfigs } from '../../../base/configs/storedConfigs.ts';
import { REQUEST_OVERHEAD_BYTES } from '../../../protocol/client/sizeLimits.ts';
import { runAtMsOf } from '../../../protocol/jobTime.ts';
import { partitionOf } from '../../../protocol/partitioner.ts';
import { checkProducedBatch, keyMissing, type Demands } from '../../../protocol/producedBatch.ts';
import {
  BATCH_LOG_OVERHEAD_BYTES,
  batchError,
  compressionOf,
  setLogAppendTime,
  walkBatches,
  TIMESTAMP_MS_END,
  maxTimestampOf,
} from '../../../protocol/recordBatch.ts';
import type { Compression } from '../../../protocol/recordBatch.ts';
import type { RecordIterator } from '../../../protocol/recordIterator.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import { findSchedule } from '../../state/queueHolds.ts';
import { whyNoMoreJobs } from '../../state/queueModes.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { recordTooLarge } from './recordLimit.ts';
import { checkRecordRules } from './recordRules.ts';
import type { RecordRule } from './recordRules.ts';
import { checkMirroredBatch } from '../../../protocol/mirroredBatch.ts';

type Context = ServerContext<'metadata'>;

function policyOf({ metadata }: Context, topic: string): StoredConfigs {
  return topicConfigsOf(metadata.state, topic);
}

/** The largest batch that a Kafka client may send to a topic. */
export function batchLimitOf(context: Context, topic: string): number {
  const { maxRecordBytes = 0, 'max.message.bytes': config } = policyOf(context, topic);
  if (config !== undefined) return maxRecordBytes;
  // The alias limits records, so a batch of many small ones may exceed it.
  const usualBytes = context.limits.maxFrameBytes + BATCH_LOG_OVERHEAD_BYTES;
  return Math.min(
    Math.max(usualBytes, maxRecordBytes + REQUEST_OVERHEAD_BYTES),
    FRAME_LIMIT_BYTES_MAX,
  );
}

/** Where batches are to go. */
export interface Destination {
  readonly topic: string;
  readonly partition: number;
  /** Dead letters follow their records' partitions, whatever their keys. */
  readonly isDeadLetter?: boolean;
}

/**
 * Validates a client's batches on the node that received them.
 * @returns each batch, as a view of `batches`.
 * @throws {WalrusError} if the topic rejects any of them.
 */
export function admitBatches(
  context: Context,
  destination: Destination,
  batches: Uint8Array,
  { transactionalProducerId, facts }: Omit<Demands, 'maxBytes'> = {},
): Uint8Array[] {
  const { topic } = destination;
  const found = soundBatches(batches);
  assert(!facts || found.length === 1, 'Facts describe one batch');
  for (const batch of found) {
    const { largestBytes, lacksKey } = checkWithinMemory(context, batch, (maxBytes) =>
      checkProducedBatch(batch, 0, { maxBytes, transactionalProducerId, facts }),
    );
    // Only the rules that the batch may break, so that its records are usually read once.
    const rules = [
      timestampRule(context, topic, batch),
      lacksKey ? keyRule(context, topic) : null,
      sizeRule(context, topic, { batch, largestBytes }),
      waitingRule(context, topic),
      partitionRule(context, destination),
    ];
    checkRecordRules(
      batch,
      rules.filter((rule) => rule !== null),
    );
  }
  return found;
}

/** The same for a mirror's batches, to which no config applies. */
export function admitMirrored(context: Context, batches: Uint8Array): Uint8Array[] {
  const found = soundBatches(batches);
  for (const batch of found) {
    checkWithinMemory(context, batch, (maxBytes) => checkMirroredBatch(batch, maxBytes));
  }
  return found;
}

function soundBatches(batches: Uint8Array): Uint8Array[] {
  const found: Uint8Array[] = [];
  const problem = walkBatches(batches, (at, size) => found.push(batches.subarray(at, at + size)));
  if (problem !== null) throw batchError(problem);
  if (found.length === 0)
    throw new WalrusError('MALFORMED', 'A Produce request has no batch', {
      details: { problem: 'EMPTY' },
    });
  return found;
}

/** Checks a batch on a node whose memory limit may not allow the largest batches. */
function checkWithinMemory<Facts>(
  { limits }: Context,
  batch: Uint8Array,
  check: (maxBytes?: number) => Facts,
): Facts {
  const { maxBatchBytes = FRAME_LIMIT_BYTES_MAX } = limits;
  if (maxBatchBytes === FRAME_LIMIT_BYTES_MAX) return check();
  try {
    if (batch.length <= maxBatchBytes) return check(maxBatchBytes);
  } catch (error) {
    if (!isWalrusError(error, 'TOO_LARGE')) throw error;
  }
  const what = `Cannot append a batch of more than ${maxBatchBytes} uncompressed bytes`;
  throw new WalrusError(
    'TOO_LARGE',
    `${what}: send smaller ones, or raise the nodes' memory limit`,
  );
}

function keyRule(context: Context, topic: string): RecordRule | null {
  if (!isCompacted(policyOf(context, topic))) return null;
  return { isBrokenBy: ({ keyLength }) => keyLength < 0, errorFor: () => keyMissing(topic) };
}

/** Whether a batch is rejected only for the sake of a queue, and only for some of its records. */
export function isQueueRejection({ details }: WalrusError): boolean {
  return details['isOfQueue'] === true;
}

function hasTime(record: RecordIterator): boolean {
  const { bytes, valueStart, valueLength, recordEnd: end, timestampMs } = record;
  const headersAt = record.headersCount === 0 ? 0 : valueStart + Math.max(0, valueLength);
  return runAtMsOf({ bytes, headersAt, end, timestampMs }) > 0;
}

/** Other records can wait unread, but a job with a time would then be late. */
function waitingRule({ metadata }: Context, topic: string): RecordRule | null {
  const why = whyNoMoreJobs(metadata.state, topic);
  if (why === null || findSchedule(metadata.state, { topic, partition: 0 }) === undefined)
    return null;
  return {
    isBrokenBy: (record) => record.valueLength >= 0 && hasTime(record),
    errorFor: () =>
      new WalrusError('LIMIT_REACHED', `Cannot add a job to topic ${topic}: ${why}`, {
        details: { isOfQueue: true },
      }),
  };
}

/**
 * Q8: clients hash keys differently, and a cancellation in another partition would miss its job.
 * A record that replaces no job may go anywhere.
 */
function partitionRule({ metadata }: Context, destination: Destination): RecordRule | null {
  const { topic, partition, isDeadLetter } = destination;
  const { state } = metadata;
  const group = findSchedule(state, { topic, partition: 1 });
  if (group === undefined || isDeadLetter === true) return null;
  const anyReplaces = !supports(state, 'timedReplacement');
  const count = state.topics.get(topic)?.partitions.length ?? 1;
  const what = anyReplaces ? 'each key' : 'a tombstone or a job with a time';
  const why = `the scheduled queue ${quoted(group)} needs ${what} in the partition that Kafka's Java client chooses`;
  const message = `Cannot append a record to ${topic}/${partition}: ${why}. Name no partition, and set partitioner=murmur2_random in kcat and librdkafka`;
  return {
    isBrokenBy(record) {
      const { bytes, keyStart, keyLength, valueLength } = record;
      if (keyLength < 0 || !(anyReplaces || valueLength < 0 || hasTime(record))) return false;
      return partitionOf(bytes.subarray(keyStart, keyStart + keyLength), count) !== partition;
    },
    errorFor: () =>
      new WalrusError('MALFORMED', message, { details: { problem: 'KEY', isOfQueue: true } }),
  };
}

function sizeRule(
  context: Context,
  topic: string,
  { batch, largestBytes }: { readonly batch: Uint8Array; readonly largestBytes: number },
): RecordRule | null {
  const policy = policyOf(context, topic);
  const limitBytes = policy.maxRecordBytes ?? batchLimitOf(context, topic);
  // Only the alias counts a record before compression.
  const isAlias = policy.maxRecordBytes !== undefined && policy['max.message.bytes'] === undefined;
  if (largestBytes > limitBytes && (isAlias || batch.length > limitBytes)) {
    return {
      isBrokenBy: ({ sizeBytes }) => sizeBytes > limitBytes,
      errorFor: ({ sizeBytes }) => recordTooLarge(topic, sizeBytes, limitBytes),
    };
  }
  const decompressedMax = Number(policy['max.decompressed.message.bytes'] ?? Infinity);
  if (largestBytes <= decompressedMax || compressionOf(batch) === 'none') return null;
  return {
    isBrokenBy: ({ sizeBytes }) => sizeBytes > decompressedMax,
    errorFor({ sizeBytes }) {
      const message = `has a record of ${sizeBytes} bytes, and max.decompressed.message.bytes is ${decompressedMax}`;
      return batchError({ kind: 'RECORDS', message });
    },
  };
}

function timestampRule(context: Context, topic: string, batch: Uint8Array): RecordRule | null {
  const {
    'message.timestamp.type': type,
    'message.timestamp.before.max.ms': beforeMs,
    'message.timestamp.after.max.ms': afterMs = context.limits.timestampAheadMsMax,
  } = policyOf(context, topic);
  if (type === 'LogAppendTime' || (beforeMs ?? afterMs) === undefined) return null;
  const nowMs = context.clock.wallMs();
  const minMs = nowMs - Number(beforeMs ?? Infinity);
  const maxMs = nowMs + Number(afterMs ?? Infinity);
  if (minMs <= -TIMESTAMP_MS_END && maxTimestampOf(batch) <= maxMs) return null;
  return {
    isBrokenBy: ({ timestampMs: ms }) => ms !== -1 && (ms < minMs || ms > maxMs),
    errorFor({ timestampMs }) {
      const config = `message.timestamp.${timestampMs < minMs ? 'before' : 'after'}.max.ms`;
      const message = `has the timestamp ${timestampMs}, which the topic's ${config} does not allow`;
      return batchError({ kind: 'TIMESTAMP', message });
    },
  };
}

/** The codec in which a topic stores its batches; null for the producer's. */
export function codecOf(context: Context, topic: string): Compression | null {
  const { 'compression.type': type = 'producer' } = policyOf(context, topic);
  if (type === 'producer') return null;
  return type === 'uncompressed' ? 'none' : (type as Compression);
}

/** What to store of a batch that has been converted to its topic's codec. */
export function storedFormOf(
  context: Context,
  topic: string,
  { batch, converted }: Readonly<Record<'batch' | 'converted', Uint8Array>>,
): Uint8Array | WalrusError {
  // Incompressible records grow a little, which the largest batches cannot afford.
  if (converted.length > FRAME_LIMIT_BYTES_MAX) return batch;
  const isInflated = converted.length > batch.length && compressionOf(batch) !== 'none';
  if (!isInflated || converted.length <= batchLimitOf(context, topic)) return converted;
  const why = `with its compression.type, it takes ${converted.length} bytes, more than max.message.bytes`;
  return new WalrusError('TOO_LARGE', `Cannot append a batch to topic ${topic}: ${why}`);
}

/**
 * Runs on the leader just before the append, and may change the batch in place.
 * @returns the log append time, or -1 if the topic keeps the producer's timestamps.
 */
export function stampBatch(context: Context, topic: string, batch: Uint8Array): number {
  if (policyOf(context, topic)['message.timestamp.type'] !== 'LogAppendTime') return -1;
  const nowMs = Math.floor(context.clock.wallMs());
  setLogAppendTime(batch, nowMs);
  return nowMs;
}
