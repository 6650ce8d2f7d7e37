/** The token for the admin API of nodes, as the command line and the operator find it. */
import process from 'node:process';
import { WalrusError } from '../../base/errors.ts';
import { fileProblem } from './userFile.ts';
import { readUserTextSync } from './userText.ts';

/** A rotation needs two. */
const TOKEN_COUNT_MAX = 4;
/** 128 bits in hex digits. A title, or the rest of a wrapped line, is shorter. */
const TOKEN_LENGTH_MIN = 32;
/**
 * Fewer make a rule under a title, or a placeholder. Of all tokens of 32 random hex digits, 1 in
 * 10^12 has fewer.
 */
const DISTINCT_CHARACTERS_MIN = 6;
const WORD_LENGTH_MIN = 4;
const PHRASE_WORDS_MIN = 3;

/**
 * The header of a request to the admin API. The file is read each time, so that a new token needs
 * no restart.
 * @returns nothing if neither $WALRUS_ADMIN_TOKEN nor $WALRUS_ADMIN_TOKEN_FILE is set.
 * @throws {WalrusError} INVALID_CONFIG when the file cannot be read.
 */
export function adminTokenHeader(env = process.env): Readonly<Record<string, string>> {
  const token = env['WALRUS_ADMIN_TOKEN'] ?? '';
  const file = env['WALRUS_ADMIN_TOKEN_FILE'] ?? '';
  if (token === '' && file === '') return {};
  // Not Authorization: a proxy, such as the API server of Kubernetes, keeps that for itself.
  return { 'x-walrus-admin-token': token === '' ? readAdminTokens(file)[0] : token };
}

/**
 * Reads a file with one token on each line. Nodes accept all of them, and clients send the first.
 * A line that starts with `#` is a comment. Any other line that is no secret makes the file
 * unusable.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function readAdminTokens(file: string): readonly [string, ...string[]] {
  const fail = (why: string, cause?: unknown): never => {
    const message = `Cannot read the token for the admin API from ${file}: ${why}`;
    throw new WalrusError('INVALID_CONFIG', message, { cause });
  };
  let text: string;
  try {
    text = readUserTextSync(file);
  } catch (cause) {
    return fail(fileProblem(cause), cause);
  }
  if (text.trim() === '') return fail('the file is empty');
  const [first, ...others] = parseAdminTokens(text);
  if (first === undefined) return fail('it has only comments; a token cannot start with #');
  if (others.length >= TOKEN_COUNT_MAX) return fail(`it has more than ${TOKEN_COUNT_MAX} tokens`);
  const tokens = [first, ...others] as const;
  const weak = tokens.find((token) => !isSecret(token));
  if (weak === undefined) return tokens;
  // The message reaches clients of the admin API, so it does not show the line.
  const line = text.split('\n').findIndex((each) => each.trim() === weak) + 1;
  return fail(
    `line ${line} is neither a # comment nor a token of at least ${TOKEN_LENGTH_MIN} random ` +
      'characters without spaces, such as that of `openssl rand -hex 32`',
  );
}

function isSecret(token: string): boolean {
  return (
    token.length >= TOKEN_LENGTH_MIN &&
    !/\s/.test(token) &&
    new Set(token).size >= DISTINCT_CHARACTERS_MIN &&
    !isPhrase(token)
  );
}

/** A long title or placeholder is words and numbers. Hex digits with dashes are none. */
function isPhrase(token: string): boolean {
  const parts = token.match(/[a-z\d]+/gi) ?? [];
  const words = parts.filter((part) => part.length >= WORD_LENGTH_MIN && /[g-z]/i.test(part));
  const isPlain = parts.every((part) => /^(\d+|[A-Z]+|[A-Z]?[a-z]+)$/.test(part));
  return isPlain && words.length >= PHRASE_WORDS_MIN;
}

/** Returns the lines of such a file that are meant as tokens, without checking them. */
export function parseAdminTokens(text: string): string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
}
