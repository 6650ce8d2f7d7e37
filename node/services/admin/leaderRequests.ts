/**
 * Requests that only the metadata leader serves. Any node accepts them and sends them to the
 * leader; elections in between are hidden.
 */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { lastingFailure, leavesDoubt, toldAtEnd } from '../../../base/scheduling/lastingFailure.ts';
import type { Api } from '../../../protocol/client/codec.ts';
import type { ServerContext } from '../../server/serverContext.ts';

const RETRY_MS = 50;

export interface LeaderCall<Request, Response> {
  readonly api: Api<Request, Response>;
  readonly request: Request;
}

export interface CallOptions {
  /** The time for one attempt. */
  readonly timeoutMs: number;
  /** Whether to try again after a failure. */
  readonly isRetried: (error: WalrusError) => boolean;
}

/** Whether a request was certainly not served, because there was no leader. */
export function isLeaderless(error: WalrusError): boolean {
  return isWalrusError(error, 'METADATA_UNAVAILABLE', 'NOT_LEADER');
}

/**
 * Calls the metadata leader, and retries within the request timeout.
 * @throws {WalrusError} The leader's response; METADATA_UNAVAILABLE without a leader; TIMED_OUT:
 *   the outcome is unknown.
 */
export async function callLeader<Request, Response>(
  { clock, limits, metadata, rpc }: ServerContext<'metadata' | 'rpc'>,
  call: LeaderCall<Request, Response>,
  { timeoutMs, isRetried }: CallOptions,
): Promise<Response> {
  const deadlineMs = clock.monotonicMs() + Math.max(limits.requestTimeoutMs, timeoutMs);
  let failure: WalrusError | null = null;
  let isInDoubt = false;
  for (;;) {
    try {
      const address = metadata.leaderAddress;
      if (address === null) {
        throw new WalrusError('METADATA_UNAVAILABLE', 'The metadata has no leader at the moment');
      }
      const leftMs = Math.max(1, deadlineMs - clock.monotonicMs());
      return await rpc.call(address, call.api, call.request, Math.min(timeoutMs, leftMs));
    } catch (error) {
      if (!isWalrusError(error) || !isRetried(error)) throw error;
      failure = lastingFailure(failure, error);
      isInDoubt ||= leavesDoubt(error);
      if (clock.monotonicMs() + RETRY_MS >= deadlineMs) throw toldAtEnd(failure, isInDoubt);
    }
    await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
  }
}
