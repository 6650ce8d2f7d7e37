/**
 * Asks for a new password: at the terminal without showing it, or from a file or the environment.
 * Never as an argument, which everybody on the machine can see.
 */
import process from 'node:process';
import readline from 'node:readline';
import { Writable } from 'node:stream';
import { textOf } from '../command.ts';
import type { CommandContext, FlagSpec } from '../command.ts';
import { STDIN_FILE, inputName } from './inputFiles.ts';
import { UsageError } from '../parsing/usageError.ts';
import { STDIN_FD } from '../../client/io/userFile.ts';
import { readUserTextSync } from '../../client/io/userText.ts';

const VARIABLE = 'WALRUS_NEW_PASSWORD';

export const PASSWORD_FLAGS: Readonly<Record<string, FlagSpec>> = {
  'new-password-file': {
    kind: 'text',
    value: 'FILE',
    description: 'A file with the new password; `-` reads standard input.',
    default: `$${VARIABLE}, or a prompt`,
  },
};

export const PASSWORD_NOTE =
  'The file is in UTF-8 or UTF-16. A byte-order mark, the line ending and blank lines after it are ignored; spaces count.';

/**
 * The new password of a user.
 * @throws {UsageError} when there is none.
 */
export async function newPassword(context: CommandContext, user: string): Promise<string> {
  const file = textOf(context, 'new-password-file');
  if (file !== undefined) return passwordIn(file, context.isAtPrompt);
  const given = process.env[VARIABLE] ?? '';
  if (given !== '') return onlyLine(given, `$${VARIABLE}`);
  if (process.stdin.isTTY && !context.isAtPrompt) {
    const say = (text: string): void => void process.stderr.write(text);
    return await typedPassword(user, { input: process.stdin, say });
  }
  throw new UsageError(`A password is needed: give --new-password-file FILE, or set ${VARIABLE}`);
}

/**
 * The password in a file.
 * @param isAtPrompt - Whether standard input belongs to the prompt.
 */
export function passwordIn(file: string, isAtPrompt: boolean): string {
  if (file === STDIN_FILE && isAtPrompt) {
    throw new UsageError('The password needs a file here, because the prompt reads commands');
  }
  return onlyLine(readUserTextSync(file === STDIN_FILE ? STDIN_FD : file), inputName(file));
}

/** Drops the line ending and blank lines after it. Spaces belong to the password. */
export function onlyLine(text: string, source: string): string {
  const [password = ''] = text.split(/[\r\n]/, 1);
  if (text.slice(password.length).trim() !== '')
    throw new UsageError(`There is more than a password in ${source}: it must have one line`);
  if (password === '') throw new UsageError(`There is no password in ${source}: it is empty`);
  return password;
}

interface Terminal {
  readonly input: NodeJS.ReadableStream;
  readonly say: (text: string) => void;
}

/** Asks twice, because nobody sees what they type. */
export async function typedPassword(user: string, terminal: Terminal): Promise<string> {
  return await unseen(terminal, async (ask) => {
    const password = await ask(`New password for ${user}: `);
    if (password === '') throw new UsageError('A password must have at least one character');
    if ((await ask('Retype the password: ')) === password) return password;
    throw new UsageError('The two passwords differ: nothing was changed');
  });
}

/** Asks for what is typed, without showing it. */
export async function unseen(
  { input, say }: Terminal,
  talk: (ask: (question: string) => Promise<string>) => Promise<string>,
): Promise<string> {
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  using terminal = readline.createInterface({
    input,
    output,
    terminal: true,
    historySize: 0,
  });
  // The terminal no longer turns Ctrl-C into a signal.
  terminal.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  const lines = terminal[Symbol.asyncIterator]();
  const ask = async (question: string): Promise<string> => {
    say(question);
    const line = await lines.next();
    say('\n');
    return line.done === true ? '' : line.value;
  };
  return await talk(ask);
}
