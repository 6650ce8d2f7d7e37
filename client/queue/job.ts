/** A record that a worker has locked. */
import { type Kind, checkArgument } from '../../base/arguments.ts';
import { WalrusError, messageOf } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import {
  ALONE_SUFFIX,
  POSTPONE_MS_MAX,
  type ReceiveResponse,
} from '../../protocol/client/queues.ts';
import { baseOffsetOf, nextOffsetOf, splitBatches } from '../../protocol/recordBatch.ts';
import { ConsumedBatch, type ConsumedRecord } from '../consumer/consumedBatch.ts';
import { traceReceived } from '../consumer/traceReceived.ts';
import type { SentRecords } from '../producer/sentRecords.ts';
import { type Deserializers, awaited, deserialized, isPending } from '../serializers.ts';
import type { ClientWorld } from '../world.ts';
import { reasonOf } from './reason.ts';
import type { Recurrence } from './recurring/occurrence.ts';

/** A lock is renewed after this part of its duration. */
const RENEWAL_RATIO = 1 / 3;

const DELAY: Kind = {
  wanted: `a number of ms from 0 to ${POSTPONE_MS_MAX}`,
  accepts: (value) => typeof value === 'number' && value >= 0 && value <= POSTPONE_MS_MAX,
};

/** Which delivery of which record a job is. */
export interface JobPlace extends Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'> {
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
}

/** What a handler gets. */
export interface Job<Value = Buffer, Key = Buffer> extends ConsumedRecord<Value, Key>, JobPlace {
  /** Set for a run of a recurring job, whose key and value are null. */
  readonly recurrence?: Recurrence;
  /** Aborts when the job times out, loses its lock or is given back: another worker may get it. */
  readonly signal: AbortSignal;
  /** Makes the job a dead letter without further attempts, once the handler has ended. */
  readonly reject: (reason?: string) => void;
  /**
   * Has the job run again after a time of up to 24 days, counted from the end of the handler. This
   * delivery then uses no attempt, even if the handler throws.
   * @throws {WalrusError} INVALID_CONFIG; FEATURE_UNAVAILABLE until the upgrade to 0.10.0 is final.
   */
  readonly retryAfter: (delayMs: number) => void;
}

/** The lock of a delivery, with times on the monotonic clock. */
interface Lock {
  readonly lockId: string;
  readonly lockDurationMs: number;
  readonly askedMs: number;
  readonly arrivedMs: number;
}

/** What only the worker knows about a job. */
export class Claim {
  readonly record: ConsumedRecord;
  readonly deliveryCount: number;
  readonly lockId: string;
  readonly arrivedMs: number;
  /**
   * When the worker asked for the lock, or for its last confirmed renewal. The lock cannot have
   * started earlier, whereas a response may be of any age when a frozen process reads it.
   */
  lockedMs: number;
  lockDurationMs: number;
  /** When a renewal was last requested. */
  renewedMs: number;
  hasEnded = false;
  isLost = false;
  /** Whether the handler has taken the job's signal, so that it may stop early. */
  isSignalTaken = false;
  rejection: string | null = null;
  /** As the handler has asked. */
  retryAfterMs: number | null = null;
  mayPostpone = false;
  /** The client's last failed send when the handler started. */
  earlierFailure: SentRecords['lastFailure'] = null;
  /** How often a failed send has made this delivery run again. */
  rerunCount = 0;
  /** Made on demand, because it costs more than the rest of a job. */
  #controller: AbortController | null = null;

  constructor(record: ConsumedRecord, deliveryCount: number, lock: Lock) {
    this.record = record;
    this.deliveryCount = deliveryCount;
    this.lockId = lock.lockId;
    this.arrivedMs = lock.arrivedMs;
    this.lockedMs = lock.askedMs;
    this.lockDurationMs = lock.lockDurationMs;
    this.renewedMs = lock.askedMs;
  }

  /** Whether another worker may have the job by now. */
  mayHaveExpired(nowMs: number): boolean {
    return nowMs - this.lockedMs >= this.lockDurationMs;
  }

  needsRenewal(nowMs: number): boolean {
    return nowMs - this.renewedMs >= RENEWAL_RATIO * this.lockDurationMs;
  }

  get controller(): AbortController {
    return (this.#controller ??= new AbortController());
  }

  /** Whether the job may have killed a worker. */
  get isSuspect(): boolean {
    return this.lockId.endsWith(ALONE_SUFFIX);
  }

  get place(): JobPlace {
    const { topic, partition, offset } = this.record;
    return { topic, partition, offset, deliveryCount: this.deliveryCount };
  }
}

class ClaimedJob<Value, Key> implements Job<Value, Key> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: Offset;
  readonly timestampMs: number;
  readonly key: Key | null;
  readonly value: Value | null;
  readonly headers: ConsumedRecord['headers'];
  readonly deliveryCount: number;
  readonly #claim: Claim;

  /** @param record - The claim's record, deserialized. */
  constructor(claim: Claim, record: ConsumedRecord<Value, Key>) {
    const { topic, partition, offset, timestampMs, key, value, headers } = record;
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.deliveryCount = claim.deliveryCount;
    this.#claim = claim;
  }

  get signal(): AbortSignal {
    this.#claim.isSignalTaken = true;
    return this.#claim.controller.signal;
  }

  get reject(): Job['reject'] {
    return (reason = '') => void (this.#claim.rejection = reasonOf(reason));
  }

  get retryAfter(): Job['retryAfter'] {
    return (delayMs) => {
      checkArgument('The argument of retryAfter()', delayMs, DELAY);
      if (!this.#claim.mayPostpone)
        throw new WalrusError(
          'FEATURE_UNAVAILABLE',
          'retryAfter() needs feature level 10 (`walrus cluster upgrade`)',
        );
      this.#claim.retryAfterMs = Math.ceil(delayMs);
    };
  }
}

/**
 * Deserializes a claim's record. An exception rejects the job. A promise that rejects only fails
 * this attempt, because its cause may pass, such as an outage of a schema registry.
 * @throws {WalrusError} MALFORMED
 */
export function jobOf<Value, Key>(
  claim: Claim,
  { keyDeserializer, valueDeserializer }: Deserializers<Value, Key>,
): Job<Value, Key> | Promise<Job<Value, Key>> {
  const { topic } = claim.record;
  try {
    const key = deserialized(claim.record.key, keyDeserializer, topic) as Key;
    const value = deserialized(claim.record.value, valueDeserializer, topic) as Value;
    const record = { ...claim.record, key, value };
    if (!isPending(record)) return new ClaimedJob(claim, record);
    return awaited(record).then(
      (whole) => new ClaimedJob(claim, whole),
      (cause: unknown) => Promise.reject(malformed(cause)),
    );
  } catch (cause) {
    const error = malformed(cause);
    claim.rejection = error.message;
    throw error;
  }
}

/** The library has written its record, so the program's deserializers do not apply. */
export function recurringJobOf<Value, Key>(
  claim: Claim,
  { name, runAtMs }: Recurrence,
): Job<Value, Key> {
  const job = new ClaimedJob<Value, Key>(claim, { ...claim.record, key: null, value: null });
  return Object.assign(job, { recurrence: { name, runAtMs } });
}

function malformed(cause: unknown): WalrusError {
  const message = `Cannot deserialize the record: ${messageOf(cause)}`;
  return new WalrusError('MALFORMED', message, { cause });
}

/**
 * @param askedMs - When the request was sent, on the monotonic clock.
 * @throws {WalrusError} CORRUPT_BATCH
 */
export function claimsOf(
  { clock, tracer }: ClientWorld,
  { topic, group }: { readonly topic: string; readonly group: string },
  { lockId, lockDurationMs, deliveries, mayPostpone = false }: ReceiveResponse,
  askedMs: number,
): Claim[] {
  const lock = { lockId, lockDurationMs, askedMs, arrivedMs: clock.monotonicMs() };
  const reader = { onUnreadable: () => undefined };
  const claims: Claim[] = [];
  for (const { partition, ranges, batches } of deliveries) {
    let at = 0;
    for (const bytes of splitBatches(batches)) {
      const fetched = {
        bytes,
        topic,
        partition,
        firstOffset: baseOffsetOf(bytes),
        nextOffset: nextOffsetOf(bytes),
      };
      traceReceived(tracer, fetched, group);
      for (const record of new ConsumedBatch(fetched, reader).toRecords()) {
        at += Number(record.offset === ranges[at + 1]?.from);
        const claim = new Claim(record, ranges[at]?.deliveryCount ?? 1, lock);
        claim.mayPostpone = mayPostpone;
        claims.push(claim);
      }
    }
  }
  return claims;
}
