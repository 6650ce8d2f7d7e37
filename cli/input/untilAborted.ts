/**
 * Reads a stream until it ends, or stops at once when the signal comes, even if the source is
 * silent. The source is then left as it is, because the process is about to end.
 */
export async function* untilAborted<Item>(
  stream: AsyncIterable<Item>,
  signal: AbortSignal,
): AsyncGenerator<Item, void, undefined> {
  const iterator = stream[Symbol.asyncIterator]();
  // Uses one listener instead of a race with a promise that lives as long as the stream: that
  // promise would keep every item in memory.
  let wake: () => void = () => undefined;
  const onAbort = (): void => wake();
  signal.addEventListener('abort', onAbort);
  let isIdle = true;
  try {
    while (!signal.aborted) {
      isIdle = false;
      const next = await new Promise<IteratorResult<Item, unknown> | null>((resolve, reject) => {
        wake = () => resolve(null);
        iterator.next().then(resolve, reject);
      });
      if (next === null || next.done === true) return;
      isIdle = true;
      yield next.value;
    }
  } finally {
    signal.removeEventListener('abort', onAbort);
    // If it is still waiting for its next item, return() would not resolve before that arrives.
    if (isIdle) await iterator.return?.();
  }
}

/**
 * Returns the result of a promise, or null as soon as the signal comes. In that case, the result of
 * the promise is ignored.
 */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T | null> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => resolve(null);
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}
