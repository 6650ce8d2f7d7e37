/** A deserializer that cannot reach its schema registry has not found a malformed record. */
import { WalrusError, isWalrusError, messageOf } from '../../base/errors.ts';
import { Backoff } from '../../base/scheduling/backoff.ts';
import { sleep } from '../../base/system/clock.ts';
import type { Clock } from '../../base/system/clock.ts';
import { Pending } from '../serializers.ts';
import type { AsyncDeserializer, Deserializers } from '../serializers.ts';

/** It outlasts a restart or an election. */
const OUTAGE_MS_MAX = 90_000;
/** A closed consumer keeps its process alive for one more delay. */
const BACKOFF = new Backoff({ minMs: 100, maxMs: 1000 });
const CAUSE_DEPTH_MAX = 5;
/** Those of Node.js, its `fetch`, and axios. */
const NETWORK_CODE =
  /^(ECONN\w+|ETIMEDOUT|EPIPE|ENOTFOUND|EAI_AGAIN|E(HOST|NET)(UNREACH|DOWN)|ERR_NETWORK|UND_ERR_(\w+_TIMEOUT|SOCKET))$/;
/** Besides 5xx: credentials that have expired or are not known yet, a timeout, and a rate limit. */
const PASSING_STATUSES = [401, 403, 408, 429];

/** The cause of a deserializer's rejection that has outlasted the retries. */
export class Outage extends WalrusError {
  constructor(cause: unknown) {
    super('CONNECTION_FAILED', messageOf(cause), { cause });
  }
}

export interface RetryOptions {
  readonly clock: Clock;
  readonly isStopped: () => boolean;
}

/** Returns deserializers that repeat a call whose promise rejects with an outage. */
export function retryingOutages(given: Deserializers, options: RetryOptions): Deserializers {
  const { keyDeserializer, valueDeserializer } = given;
  return {
    ...(keyDeserializer && { keyDeserializer: retrying(keyDeserializer, options) }),
    ...(valueDeserializer && { valueDeserializer: retrying(valueDeserializer, options) }),
  };
}

function retrying(
  inner: AsyncDeserializer<unknown>,
  { clock, isStopped }: RetryOptions,
): AsyncDeserializer<unknown> {
  const retry = async (first: unknown, attempt: () => unknown): Promise<unknown> => {
    const endMs = clock.monotonicMs() + OUTAGE_MS_MAX;
    for (let failure = first, count = 0; ; count += 1) {
      if (!isOutage(failure)) throw failure;
      await sleep(clock, BACKOFF.delayMs(count));
      if (isStopped() || clock.monotonicMs() >= endMs) throw new Outage(failure);
      try {
        return await attempt();
      } catch (error) {
        failure = error;
      }
    }
  };
  return {
    deserialize(bytes, topic) {
      const result = Pending.ifPromise(inner.deserialize(bytes, topic));
      if (!(result instanceof Pending)) return result;
      const attempt = (): unknown => inner.deserialize(bytes, topic);
      return result.promise.catch((failure: unknown) => retry(failure, attempt));
    },
  };
}

function isOutage(error: unknown, depth = 0): boolean {
  if (isWalrusError(error)) return error.retriable;
  if (typeof error !== 'object' || error === null || depth > CAUSE_DEPTH_MAX) return false;
  const { code, name, status, cause } = error as Readonly<Record<string, unknown>>;
  if (typeof status === 'number' && (status >= 500 || PASSING_STATUSES.includes(status)))
    return true;
  const isNetwork =
    name === 'TimeoutError' || (typeof code === 'string' && NETWORK_CODE.test(code));
  return isNetwork || isOutage(cause, depth + 1);
}
