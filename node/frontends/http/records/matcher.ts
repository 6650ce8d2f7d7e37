/** Finds text in bytes, also where JSON has escaped it: Python writes ü as `\u00fc`. */
import { decodeUtf8Lossy, encodeUtf8 } from '../../../../base/binary/bytes.ts';
import { viewOf } from './data.ts';

const BACKSLASH = 0x5c;
/** A search for only these needs no second look, because serializers leave them alone. */
const NEVER_ESCAPED = /^[\w .,:@-]*$/;
/**
 * Not `\n` and the like: whole batches are searched too, in which the length before a value may be
 * the byte of a backslash.
 */
const ESCAPE = /\\(?:u[\da-fA-F]{4}|["/\\])/g;
const ASCII = /^[ -~]*$/;
/** The other letters whose upper case is in ASCII. */
const ASCII_IN_UPPER_CASE = ['ß', 'ı', 'ſ', 'ﬀ', 'ﬁ', 'ﬂ', 'ﬃ', 'ﬄ', 'ﬅ', 'ﬆ'];

/** Returns a test for whether bytes contain a text. */
export function matcherOf(
  text: string,
  ignoreCase: boolean,
): (bytes: Uint8Array | null) => boolean {
  // Unlike its lower case, the upper case of a letter never depends on its neighbors.
  const upper = text.toUpperCase();
  const isFolded = ignoreCase && upper !== text.toLowerCase();
  const isIn = (whole: string): boolean =>
    isFolded ? whole.toUpperCase().includes(upper) : whole.includes(text);
  const part = viewOf(encodeUtf8(text));
  const mayBeIn = foldedPrefilterOf(upper);
  const mayBeEscaped = !NEVER_ESCAPED.test(text);
  return (bytes) => {
    if (bytes === null) return false;
    if (isFolded ? mayBeIn(bytes) && isIn(decodeUtf8Lossy(bytes)) : viewOf(bytes).includes(part))
      return true;
    if (!mayBeEscaped || !viewOf(bytes).includes(BACKSLASH)) return false;
    return isIn(decodeUtf8Lossy(bytes).replace(ESCAPE, characterOf));
  };
}

/** Rules bytes out for a search in ASCII, without decoding them or changing their case. */
function foldedPrefilterOf(upper: string): (bytes: Uint8Array) => boolean {
  if (!ASCII.test(upper)) return () => true;
  const letters = ASCII_IN_UPPER_CASE.filter((letter) => upper.includes(letter.toUpperCase()));
  const signs = [upper, ...letters].map((each) => viewOf(encodeUtf8(each)).toString('latin1'));
  const pattern = new RegExp(signs.map((each) => RegExp.escape(each)).join('|'), 'i');
  return (bytes) => pattern.test(viewOf(bytes).toString('latin1'));
}

function characterOf(escape: string): string {
  return escape[1] === 'u'
    ? String.fromCharCode(Number.parseInt(escape.slice(2), 16))
    : escape.slice(1);
}
