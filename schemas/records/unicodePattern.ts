/**
 * Rewrites a regular expression for JavaScript's `u` flag, which the validator sets. That flag
 * rejects spellings that other validators take, such as `[\w-.]`, `\-` and a lone `{`.
 */

/** An escape, a class, a repetition, or a bracket that is none of these. */
const TOKEN = /\\[pPu]\{[^}]*\}|\\.|\[(?:\\.|[^\]\\])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gsu;
/** A hyphen beside a class such as `\w` makes no range. */
const CLASS_TOKEN = /(-?)(\\[dDsSwW]|\\[pP]\{[^}]*\})(-?)|\\./gsu;
/** Java's and Python's names for the ends of a text. */
const ANCHORS = new Map([
  ['\\A', '^'],
  ['\\Z', '$'],
  ['\\z', '$'],
]);

/** A pattern that is valid with the flag keeps its meaning. */
export function toUnicodePattern(pattern: string): string {
  return pattern.replace(TOKEN, (token) => {
    if (token.startsWith('[')) return token.replace(CLASS_TOKEN, rewriteInClass);
    if (token.length === 1) return `\\${token}`;
    return ANCHORS.get(token) ?? rewriteEscape(token);
  });
}

function rewriteInClass(token: string, before?: string, name?: string, after?: string): string {
  if (name === undefined) return rewriteEscape(token);
  return `${before === '-' ? '\\-' : ''}${name}${after === '-' ? '\\-' : ''}`;
}

/** A backslash before anything but a letter or digit stands for that character. */
function rewriteEscape(token: string): string {
  const code = /^\\[^a-zA-Z\d]$/su.test(token) ? token.codePointAt(1) : undefined;
  return code === undefined ? token : `\\u{${code.toString(16)}}`;
}
