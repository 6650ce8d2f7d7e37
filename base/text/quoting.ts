/** Names of any text, in messages and in commands that people copy. */

const PLAIN = /^[\w.:/@+-]+$/;
const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/gu;
/** What a terminal would obey. A lone CR would let a line overwrite its beginning. */
const CONTROL = /(?![\t\n]|\r\n)\p{Cc}/gu;

/** Returns a plain name as it is, and any other as a JSON string of printable characters. */
export function quoted(name: string): string {
  if (PLAIN.test(name)) return name;
  return JSON.stringify(name).replace(UNPRINTABLE, toEscapes);
}

/** Returns text of any origin with its control characters escaped, except tabs and line ends. */
export function escapeControls(text: string): string {
  return text.replace(CONTROL, toEscapes);
}

function toEscapes(characters: string): string {
  return characters
    .split('')
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('');
}

/** Returns the word that a POSIX shell reads as this name; null if it would not be printable. */
export function shellWord(name: string): string | null {
  if (PLAIN.test(name)) return name;
  return name.search(UNPRINTABLE) < 0 ? `'${name.replaceAll("'", "'\\''")}'` : null;
}
