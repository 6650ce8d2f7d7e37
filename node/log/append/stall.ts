/** How long batches wait for a partition that accepts none, and what their producers are told. */
import { WalrusError } from '../../../base/errors.ts';
import { causeCodeOf } from '../../../base/lastingFailure.ts';
import type { PartitionName } from '../router.ts';

/**
 * How long a leader holds a batch that it cannot append yet, and how long an idempotent producer
 * waits before it may try another node. Other producers wait for their whole timeout, because their
 * retries can reorder records.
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
