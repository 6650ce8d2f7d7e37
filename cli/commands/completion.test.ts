import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { Output } from '../output/output.ts';
import type { CommandContext } from '../command.ts';
import { completion } from './completion.ts';

async function scriptFor(shell: string): Promise<string> {
  let text = '';
  const output = new Output({ out: (more) => (text += String(more)), err: () => undefined }, false);
  // The command needs no cluster, and so nothing else of its context.
  await completion.run({ args: [shell], flags: new Map(), output } as unknown as CommandContext);
  return text;
}

test('the bash script gets its completions from walrus', async () => {
  // A walrus that answers with what it is asked, a word a line.
  const script = `
fake() { [[ "$1 $2" == 'completion --line' ]] && printf '%s\\n' "<$3>" 'two words'; }
${await scriptFor('bash')}
COMP_WORDS=(walrus topic describe '') COMP_CWORD=3
_walrus fake
printf '%s|' "\${COMPREPLY[@]}"`;
  const said = execFileSync('bash', ['-c', script], { encoding: 'utf8' });
  expect(said).toBe('<topic describe >|two words|');
});

test.each([
  ["walrus consume t --group = f) COMP_CWORD=5 COMP_WORDBREAKS='=", 'consume t --group=f'],
  ["walrus consume t --group =) COMP_CWORD=4 COMP_WORDBREAKS='=", 'consume t --group='],
])('the script for bash puts --flag=value together again: %s', async (state, line) => {
  const script = `
fake() { [[ "$3" == '${line}' ]] && printf '%s\\n' --group=first --group=f2; }
${await scriptFor('bash')}
COMP_WORDS=(${state}'
_walrus fake
printf '%s|' "\${COMPREPLY[@]}"`;
  expect(execFileSync('bash', ['-c', script], { encoding: 'utf8' })).toBe('first|f2|');
});

test('each shell gets a script of its own, which names the command', async () => {
  const scripts = await Promise.all(['bash', 'zsh', 'fish'].map(scriptFor));
  expect(new Set(scripts).size).toBe(3);
  for (const script of scripts) expect(script).toMatch(/completion --line.*\n[^]*\bwalrus\b/);
});
