/**
 * Which offsets of a dead-letter partition a queue has redriven or discarded (ADR 0742). The group
 * `QUEUE.redrive` has them: all below its committed offset, and those that its metadata names.
 * Pure.
 */

const PREFIX = 'handled:';
const TEXT = /^handled:[0-9a-z]{1,10}(?:\.[0-9a-z]{1,10})*$/;
const RADIX = 36;
/** What the metadata of an offset can hold. */
export const MARK_LENGTH_MAX = 4096;

/** From an offset up to, but without, another. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** A committed offset. After the prefix, the text has the lengths of gaps and spans in turn. */
export interface LetterMark {
  readonly offset: number;
  readonly text: string;
}

export const NO_MARK: LetterMark = { offset: 0, text: '' };

/** Returns the handled offsets in order. The first span begins at 0, and may be empty. */
export function spansOf({ offset, text }: LetterMark): Span[] {
  const spans = [{ from: 0, to: offset }];
  // Any client may have committed any text.
  const lengths = TEXT.test(text) ? text.slice(PREFIX.length).split('.') : [];
  for (let at = 0, end = offset; at + 1 < lengths.length; at += 2) {
    const from = end + Number.parseInt(lengths[at] ?? '', RADIX);
    end = from + Number.parseInt(lengths[at + 1] ?? '', RADIX);
    if (!Number.isSafeInteger(end)) break;
    spans.push({ from, to: end });
  }
  return spans;
}

/** Adds handled offsets. Adding them again changes nothing. */
export function withSpans(mark: LetterMark, added: readonly Span[]): LetterMark {
  const all = [...spansOf(mark), ...added].filter(({ from, to }) => from < to);
  // Where each span ends and the next begins.
  const edges = [0];
  for (const { from, to } of all.sort((a, b) => a.from - b.from)) {
    const end = edges.pop() ?? 0;
    edges.push(...(from <= end ? [Math.max(end, to)] : [end, from, to]));
  }
  const lengths = edges.slice(1).map((edge, at) => (edge - (edges[at] ?? 0)).toString(RADIX));
  return { offset: edges[0] ?? 0, text: lengths.length === 0 ? '' : PREFIX + lengths.join('.') };
}

/** Returns the first offset from this one on that is not handled. */
export function firstUnhandled(spans: readonly Span[], offset: number): number {
  return spans.find(({ from, to }) => from <= offset && offset < to)?.to ?? offset;
}

/** Counts the offsets of a span that are not handled. */
export function countUnhandled(mark: LetterMark, { from, to }: Span): number {
  return spansOf(mark).reduce(
    (count, each) => count - Math.max(0, Math.min(to, each.to) - Math.max(from, each.from)),
    Math.max(0, to - from),
  );
}

/** The group whose committed offsets say which letters a redrive has handled. */
export function redriveGroupOf(queue: string): string {
  return `${queue}.redrive`;
}

/** The queue whose redrives a group of this name would track; null for any other name. */
export function redrivenQueueOf(group: string): string | null {
  const suffix = redriveGroupOf('');
  return group.endsWith(suffix) ? group.slice(0, -suffix.length) : null;
}
