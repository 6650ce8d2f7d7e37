/** Where to begin to read, as programs write it. */
import { checkArgument, number, oneOf, wholeNumber } from '../../base/arguments.ts';
import type { Kind } from '../../base/arguments.ts';
import type { OffsetPosition } from '../../protocol/client/listOffsets.ts';

/** Where to begin: at the oldest record, after the newest one, at a time, or at an offset. */
export type StartPosition = OffsetPosition | { readonly type: 'offset'; readonly offset: number };

/** The same, or only the word. */
export type StartAt = StartPosition | 'earliest' | 'latest';

const OFFSET = wholeNumber(0);
const TYPE = oneOf('earliest', 'latest', 'offset', 'time');
/** What `startPosition` accepts, for messages. It checks the details. */
export const START_AT: Kind = {
  wanted:
    '"earliest", "latest", { type: "offset", offset: 17 } or { type: "time", timestampMs: Date.now() - 60_000 }',
  accepts: (value) =>
    value === 'earliest' ||
    value === 'latest' ||
    (typeof value === 'object' && value !== null && 'type' in value),
  suggest: (value) => {
    if (value instanceof Date) return '{ type: "time", timestampMs: value.getTime() }';
    return OFFSET.accepts(value) ? `{ type: "offset", offset: ${String(value)} }` : undefined;
  },
};

/**
 * @param what - Begins the message: "Option "from" of consumer()".
 * @throws {WalrusError} INVALID_CONFIG
 */
export function startPosition(what: string, at: StartAt): StartPosition {
  checkArgument(what, at, START_AT);
  if (typeof at === 'string') return { type: at };
  checkArgument(`The type in ${what}`, at.type, TYPE);
  if (at.type === 'offset') checkArgument(`The offset in ${what}`, at.offset, OFFSET);
  if (at.type !== 'time') return at;
  checkArgument(`The timestampMs in ${what}`, at.timestampMs, number(0));
  return { type: 'time', timestampMs: Math.ceil(at.timestampMs) }; // records have whole numbers
}
