/** Cancellation. As with `fetch`, what is aborted rejects with the signal's reason. */
import { checkArgument } from '../base/arguments.ts';
import type { Kind } from '../base/arguments.ts';

export interface AbortOptions {
  readonly signal?: AbortSignal | undefined;
}

export const SIGNAL: Kind = {
  wanted: 'an AbortSignal',
  accepts: (value) => typeof (value as Partial<AbortSignal> | null)?.throwIfAborted === 'function',
};

/** Calls a listener when a signal aborts, or now if it has. @returns how to stop listening. */
export function onAbort(
  signal: AbortSignal | undefined,
  listener: (reason: Error) => void,
): () => void {
  if (signal === undefined) return () => undefined;
  const tell = (): void => listener(signal.reason as Error);
  if (signal.aborted) tell();
  else signal.addEventListener('abort', tell, { once: true });
  return () => signal.removeEventListener('abort', tell);
}

/**
 * Starts work unless the signal has aborted, and stops waiting for it when the signal does.
 * @param options - As a program has passed them, so possibly not an object.
 * @param discard - Gets a result that comes too late.
 */
export function abortable<T>(
  options: AbortOptions | null | undefined,
  start: () => Promise<T>,
  discard?: (late: T) => void,
): Promise<T> {
  const signal = options?.signal;
  if (signal === undefined) return start();
  return new Promise((resolve, reject) => {
    checkArgument('Option "signal"', signal, SIGNAL);
    signal.throwIfAborted();
    const work = start();
    work
      .then((result) => (signal.aborted ? discard?.(result) : resolve(result)))
      .finally(onAbort(signal, reject))
      .catch(reject);
  });
}
