/** Recognises records in UTF-16, to reject them or warn about them. */
import { markedEncoding } from '../../base/text/encoding.ts';

export interface InputEncoding {
  readonly name: 'UTF-8' | 'UTF-16LE' | 'UTF-16BE';
  /** The length of the byte-order mark at the beginning; 0 if there is none. */
  readonly markBytes: number;
}

const MARKED = {
  'utf-8': { name: 'UTF-8', markBytes: 3 },
  'utf-16le': { name: 'UTF-16LE', markBytes: 2 },
  'utf-16be': { name: 'UTF-16BE', markBytes: 2 },
} as const;
/** If this many characters in a row have a zero as their other byte, it is no coincidence. */
const UNMARKED_CHARACTERS_MIN = 4;

/** Guesses the encoding of a text from its first bytes. UTF-8 unless they suggest another one. */
export function encodingOf(beginning: Uint8Array): InputEncoding {
  const marked = markedEncoding(beginning);
  if (marked !== null) return MARKED[marked];
  if (hasZeros(beginning, 1)) return { name: 'UTF-16LE', markBytes: 0 };
  if (hasZeros(beginning, 0)) return { name: 'UTF-16BE', markBytes: 0 };
  return { name: 'UTF-8', markBytes: 0 };
}

/** A test of two bytes, for every line of a file. If it fails, {@link encodingOf} says UTF-8. */
export function mayBeUtf16(bytes: Uint8Array, start: number): boolean {
  const first = bytes[start] ?? 0;
  return first === 0 || first >= 0xfe || bytes[start + 1] === 0;
}

/** The command that converts a file in this encoding to UTF-8. */
export function conversionOf({ name, markBytes }: InputEncoding): string {
  return `iconv -f ${markBytes > 0 ? 'UTF-16' : name} -t UTF-8`;
}

/**
 * Whether the first pairs of bytes are Latin letters in UTF-16, that is a zero and an ASCII
 * character each.
 */
function hasZeros(bytes: Uint8Array, place: 0 | 1): boolean {
  const pairs = bytes.subarray(0, 2 * UNMARKED_CHARACTERS_MIN);
  return (
    pairs.length === 2 * UNMARKED_CHARACTERS_MIN &&
    pairs.every((byte, i) => (i % 2 === place ? byte === 0 : byte >= 0x09 && byte < 0x7f))
  );
}
