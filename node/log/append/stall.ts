/** How long batches wait for a partition that accepts none, and what their producers are told. */
import { WalrusError, causeCodeOf } from '../../../base/errors.ts';
import type { PartitionName } from '../router.ts';

/**
 * How long a leader holds a batch that it cannot append yet, and how long an idempotent producer
 * waits before it may try another node. Other producers' retries can reorder records, so they wait
 * for their whole timeout, unless replicas or disks are the problem.
 */
export const STALL_MS_MAX = 3000;

/** Nothing was appended. The error code tells producers so, and names the cause if possible. */
export function notServed(
  { topic, partition }: PartitionName,
  cause: WalrusError | null,
): WalrusError {
  const message = `Cannot append to ${topic}/${partition}: it has no leader`;
  if (cause === null) return new WalrusError('METADATA_UNAVAILABLE', message);
  const keepsCode = cause.code === 'DISK_FULL' || cause.code === 'NOT_ENOUGH_REPLICAS';
  return new WalrusError(
    keepsCode ? cause.code : 'METADATA_UNAVAILABLE',
    `${message}: ${cause.message}`,
    {
      details: { cause: causeCodeOf(cause) },
      cause,
    },
  );
}

/** Nothing was appended, and Kafka's Metadata names no leader. */
export function offlineError(name: PartitionName, cause: WalrusError): WalrusError {
  const { code, message, details } = notServed(name, cause);
  return new WalrusError(code, message, { details: { ...details, problem: 'OFFLINE' }, cause });
}

/** For a batch whose client this node has sent elsewhere (U4). */
export function releasedError(name: PartitionName): WalrusError {
  return notServed(name, new WalrusError('CONNECTION_FAILED', 'this node is degraded or cut off'));
}

/** Whether an error is from `offlineError`. */
export function isOffline({ details }: WalrusError): boolean {
  return details['problem'] === 'OFFLINE';
}
