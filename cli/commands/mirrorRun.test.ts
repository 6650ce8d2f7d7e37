/** The arguments of the mirror commands are checked before anything connects. */
import { expect, test } from '@jest/globals';
import { loadCommand } from '../command.ts';
import type { CommandContext } from '../command.ts';
import { COMMANDS } from '../commands.ts';
import { parseArguments } from '../parsing/parse.ts';

test.each([
  ['run', '--workers 3', '--worker must be a number from 0 to 2'],
  ['run', '--workers 3 --worker east-mirror-3', '--worker must be a number from 0 to 2'],
  ['run', '--workers 3 --worker east-mirror-2 --rate 1.5MiB/s', 'Name the source'],
  ['run', '--rate 0', '--rate takes bytes per second'],
  ['run', '--promote a|b', '--promote takes topic names'],
  ['promote', '--accept-losses', 'either the topics to promote, or --all'],
  ['promote', 'a --quiet-period 4s', 'must be at least 5s'],
  ['promote', 'a --all', 'either the topics to promote, or --all'],
  ['promote', 'a --exclude-topics a', 'need --all'],
  ['recopy', 'a,b', 'a,b'],
])('mirror %s %s: %s', async (word, line, message) => {
  const command = await loadCommand(COMMANDS.find(({ name }) => name === `mirror ${word}`)!);
  const given = parseArguments(command, line.split(' '));
  await expect(command.run(given as CommandContext)).rejects.toThrow(message);
});
