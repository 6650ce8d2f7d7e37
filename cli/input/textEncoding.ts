/**
 * Recognises how text files are saved: with a byte-order mark, in UTF-16 (PowerShell, Notepad), or
 * in an old code page. Pure.
 */

export interface TextEncoding {
  readonly name: 'UTF-8' | 'UTF-16LE' | 'UTF-16BE';
  /** The length of the byte-order mark at the beginning; 0 if there is none. */
  readonly markBytes: number;
}

const MARKS: readonly (readonly [TextEncoding['name'], readonly number[]])[] = [
  ['UTF-8', [0xef, 0xbb, 0xbf]],
  ['UTF-16LE', [0xff, 0xfe]],
  ['UTF-16BE', [0xfe, 0xff]],
];
/** If this many characters in a row have a zero as their other byte, it is no coincidence. */
const UNMARKED_CHARACTERS_MIN = 4;

/** Guesses the encoding of a text from its first bytes. UTF-8 unless they suggest another one. */
export function encodingOf(beginning: Uint8Array): TextEncoding {
  for (const [name, mark] of MARKS) {
    if (mark.every((byte, i) => beginning[i] === byte)) return { name, markBytes: mark.length };
  }
  if (hasZeros(beginning, 1)) return { name: 'UTF-16LE', markBytes: 0 };
  if (hasZeros(beginning, 0)) return { name: 'UTF-16BE', markBytes: 0 };
  return { name: 'UTF-8', markBytes: 0 };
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

/**
 * Reads a whole text file.
 * @throws {Error} if the file is not in a Unicode encoding.
 */
export function decodeText(bytes: Uint8Array): string {
  const { name } = encodingOf(bytes);
  try {
    return new TextDecoder(name, { fatal: true }).decode(bytes); // it removes the mark
  } catch (cause) {
    throw new Error(`it is not ${name}: save it in UTF-8`, { cause });
  }
}
