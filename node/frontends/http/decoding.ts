/** Decodes the parts of a URL and JSON bodies, within bounds. */
import { WalrusError, messageOf } from '../../../base/errors.ts';
import { invalid } from '../../../protocol/http/schema.ts';

/** Parsing blocks the node, and takes memory, for each value. */
const VALUE_COUNT_MAX = 250_000;
const QUOTE = 0x22;
const COMMA = 0x2c;
const BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const BRACE = 0x7b;

/** @throws {WalrusError} MALFORMED */
export function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw invalid('the URL has a percent-encoding that is malformed, or not UTF-8');
  }
}

function valueCountOf(json: string): number {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at += 1) {
    const code = json.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (code === BACKSLASH) at += 1;
    else if (!isInString && (code === COMMA || code === BRACKET || code === BRACE)) count += 1;
  }
  return count;
}

/** @throws {WalrusError} TOO_LARGE, MALFORMED */
export function parseBody(text: string, parse: (text: string) => unknown): unknown {
  if (text.length > VALUE_COUNT_MAX && valueCountOf(text) > VALUE_COUNT_MAX)
    throw new WalrusError('TOO_LARGE', `The body has more than ${VALUE_COUNT_MAX} JSON values`);
  try {
    return parse(text.trimStart()); // also removes a byte-order mark
  } catch (error) {
    throw invalid(`the body is not JSON: ${messageOf(error)}`);
  }
}
