/**
 * Builds the `walrus` commands that people copy from messages. A name can be any text that a client
 * chose, so it must reach the command as one word, and never as a flag.
 */
import { shellWord } from './quoting.ts';

/** Stands for a name with characters that cannot be printed. A shell rejects it. */
const UNPRINTABLE_NAME = '<NAME>';

/**
 * @param command - Its words, as in `topic alter`.
 * @param flags - Our own text. A flag whose value is a name comes from {@link flagWith}.
 */
export function walrusCommand(
  command: string,
  names: readonly (string | number)[],
  ...flags: readonly string[]
): string {
  const words = names.map((name) => wordOf(String(name)));
  const needsDashes = names.some((name) => looksLikeFlag(String(name)));
  const rest = needsDashes ? [...flags, '--', ...words] : [...words, ...flags];
  return ['walrus', command, ...rest].join(' ');
}

/** Returns a flag such as `--topic`, with its value. */
export function flagWith(flag: string, value: string): string {
  return `${flag}${looksLikeFlag(value) ? '=' : ' '}${wordOf(value)}`;
}

function looksLikeFlag(name: string): boolean {
  return name.startsWith('-');
}

function wordOf(name: string): string {
  return shellWord(name) ?? UNPRINTABLE_NAME;
}
