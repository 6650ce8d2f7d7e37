/** The commands in messages, as a shell and then `walrus` read them. */
import { expect, test } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { flagWith, walrusCommand } from '../base/text/printedCommand.ts';
import { loadCommand } from './command.ts';
import type { Given } from './command.ts';
import { COMMANDS } from './commands.ts';
import { beforeDashes, findCommand, parseArguments } from './parsing/parse.ts';

const NAMES = ['orders', '--defaults', '--json', '--', '-h', '-', "it's $HOME; *", '-a b'];
const PRODUCT = '{base,cli,client,console,doctor,mirror,node,operator,protocol}/**/*.{ts,tsx}';
/** A variable as a command's argument. Constants and Kubernetes names cannot begin with a dash. */
const RAW_ARGUMENT = /walrus (?!status |peer )(?:[a-z][a-z-]* ){1,2}\$\{[a-z]/;

async function read(line: string): Promise<Given> {
  const script = `walrus() { printf '%s\\0' "$@"; }; ${line}`;
  const words = execFileSync('sh', ['-c', script], { encoding: 'utf8', stdio: 'pipe' })
    .split('\0')
    .slice(0, -1);
  expect(beforeDashes(words)).not.toContain('--json');
  const { command, rest } = findCommand(COMMANDS, words)!;
  return parseArguments(await loadCommand(command), rest);
}

test.each(NAMES)('the name %s stays an argument', async (name) => {
  const given = await read(walrusCommand('topic alter', [name], '--retention 7d'));
  expect(given).toEqual({ args: [name], flags: new Map([['retention', ['7d']]]) });
});

test.each(NAMES)('the name %s stays the value of its flag', async (name) => {
  const given = await read(walrusCommand('quota set', ['ann'], flagWith('--client-id', name)));
  expect(given).toEqual({ args: ['ann'], flags: new Map([['client-id', [name]]]) });
});

test('a name that cannot be printed makes a command that does not run', async () => {
  await expect(read(walrusCommand('group delete', ['a\u001b[2J']))).rejects.toThrow(/syntax/i);
});

test('every printed command gets its arguments from walrusCommand()', () => {
  const files = fs.globSync(PRODUCT).filter((file) => !/\.test\.ts$|\/testing\//.test(file));
  expect(files).toContain('doctor/findings/production.ts');
  expect(files.filter((file) => RAW_ARGUMENT.test(fs.readFileSync(file, 'utf8')))).toEqual([]);
});
