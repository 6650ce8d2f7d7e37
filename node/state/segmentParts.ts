/**
 * The parts of a merged segment: where and when its inputs ended, so that retention deletes their
 * records when it would have without the merge (S5). The last input is the segment's own end.
 *
 * A part is three unsigned LEB128 numbers: its offsets, the seconds since the part before (the
 * first: since 1970), and its bytes.
 */
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import type { SegmentRecord } from './types.ts';

/** With more inputs, a part stands for all that ended in the same share of the segment's time. */
export const PART_COUNT_MAX = 256;

export interface Part {
  readonly endOffset: Offset;
  /** Rounded up to a second, and never before an earlier part's. */
  readonly sealedAtMs: number;
  /** Up to its end, from the beginning of the segment. */
  readonly sizeBytes: number;
}

/** The parts before a segment's last one, oldest first. */
export function* partsOf({ parts, baseOffset }: SegmentRecord): Generator<Part> {
  const numbers = numbersIn(parts ?? []);
  const next = (): number => numbers.next().value ?? 0;
  let end = Number(baseOffset);
  let sealedAtMs = 0;
  let sizeBytes = 0;
  for (const count of numbers) {
    end += count;
    sealedAtMs += 1000 * next();
    sizeBytes += next();
    yield { endOffset: offset(end), sealedAtMs, sizeBytes };
  }
}

function* numbersIn(bytes: Iterable<number>): Generator<number, undefined> {
  let value = 0;
  let unit = 1;
  for (const byte of bytes) {
    value += (byte % 128) * unit;
    unit *= 128;
    if (byte >= 128) continue;
    yield value;
    value = 0;
    unit = 1;
  }
}

/** Encodes the parts of the segment that replaces these adjacent sealed ones. */
export function mergedParts(inputs: readonly SegmentRecord[]): Uint8Array | null {
  const all: Part[] = [];
  let latestMs = 0;
  let bytesBefore = 0;
  for (const input of inputs) {
    const end = {
      endOffset: input.endOffset ?? input.baseOffset,
      sealedAtMs: input.sealedAtMs ?? 0,
      sizeBytes: input.sizeBytes ?? 0,
    };
    for (const { endOffset, sealedAtMs, sizeBytes } of [...partsOf(input), end]) {
      latestMs = 1000 * Math.ceil(Math.max(latestMs, input.openedAtMs, sealedAtMs) / 1000);
      all.push({ endOffset, sealedAtMs: latestMs, sizeBytes: bytesBefore + sizeBytes });
    }
    bytesBefore = Math.max(bytesBefore, all.at(-1)?.sizeBytes ?? 0);
  }
  const kept = thinned(all).slice(0, -1);
  return kept.length === 0 ? null : encoded(kept, inputs[0]?.baseOffset ?? offset(0));
}

function thinned(parts: readonly Part[]): readonly Part[] {
  if (parts.length <= PART_COUNT_MAX) return parts;
  const firstMs = parts[0]?.sealedAtMs ?? 0;
  const stepMs = Math.max(1, ((parts.at(-1)?.sealedAtMs ?? 0) - firstMs) / PART_COUNT_MAX);
  const slotOf = (part: Part | undefined): number =>
    Math.floor(((part?.sealedAtMs ?? Infinity) - firstMs) / stepMs);
  return parts.filter((part, at) => slotOf(part) < slotOf(parts[at + 1]));
}

function encoded(parts: readonly Part[], baseOffset: Offset): Uint8Array {
  const bytes: number[] = [];
  const push = (value: number): void => {
    let rest = Math.max(0, value);
    for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push(128 + (rest % 128));
    bytes.push(rest);
  };
  let before: Part = { endOffset: baseOffset, sealedAtMs: 0, sizeBytes: 0 };
  for (const part of parts) {
    push(part.endOffset - before.endOffset);
    push((part.sealedAtMs - before.sealedAtMs) / 1000);
    push(part.sizeBytes - before.sizeBytes);
    before = part;
  }
  return Uint8Array.from(bytes);
}
