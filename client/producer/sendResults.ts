/**
 * The promises that `send` returns. A program may drop one without losing a record, because commits
 * wait for what was sent. A producer returns one only under backpressure, so rejecting it as a
 * forgotten `await` would fail a correct program, and only under load.
 */
import { WatchedPromise } from './watchedPromise.ts';

const MARKED = new WeakSet<object>();

/** Returns the same promise, marked. */
export function asSendResult<Result>(promise: Promise<Result>): Promise<Result> {
  MARKED.add(promise);
  return promise;
}

export function isSendResult(promise: object): boolean {
  return promise instanceof WatchedPromise || MARKED.has(promise);
}
