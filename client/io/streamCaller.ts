/**
 * Tells whether a stream is asking an iterator for its next value. The iterator protocol does not
 * say who asks, so only the call stack can.
 */
import * as util from 'node:util';

/** Leaves room for several generators between the stream and the iterator. */
const FRAMES_MAX = 24;

/** These match a frame's script and function. Bun and Deno name the first two nearly alike. */
const STREAM_FRAMES = [
  /internal[:/]streams\/from/,
  // Only a pipeline's pumps buffer. A function at its end runs its own loop.
  /internal[:/]streams\/pipeline\S* pump/,
  /internal\/webstreams\/readablestream/,
];

/** Whether `Readable.from`, `pipeline` or `ReadableStream.from` has made the current call. */
export function isCalledByStream(): boolean {
  return util.getCallSites(FRAMES_MAX).some(({ scriptName, functionName }) => {
    const frame = `${scriptName} ${functionName}`;
    return STREAM_FRAMES.some((pattern) => pattern.test(frame));
  });
}
