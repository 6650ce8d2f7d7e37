/** `walrus repl`: commands line by line, with history and completion. */
import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import type { CommandBody } from '../command.ts';
import { completeLine } from '../parsing/completion.ts';
import { completionSource } from '../parsing/completionSource.ts';
import { saveHistory } from '../input/history.ts';
import { runPrompt } from '../input/prompt.ts';
import { UsageError } from '../parsing/usageError.ts';

export const repl: CommandBody = {
  endsBySignal: true,
  notes: [
    'Ctrl-C stops the running command or clears the line. Ctrl-D or `exit` quits. With piped input, the exit code is that of the last failed command.',
  ],
  args: [],
  flags: {},
  async run(context) {
    if (context.isAtPrompt) throw new UsageError('walrus repl is already running');
    const historyPath = path.join(os.homedir(), '.walrus_history');
    const history = await fs.readFile(historyPath, 'utf8').catch(() => '');
    const isTerminal = process.stdin.isTTY;
    const end = await runPrompt({
      input: process.stdin,
      output: process.stdout,
      isTerminal,
      history: history.split('\n').filter((line) => line !== ''),
      signal: context.signal,
      complete: (line) => completeLine(line, completionSource(context)),
      run: (argv, signal, ask) => context.runLine(argv, signal, ask),
    });
    // In a pod, the home directory is read-only.
    if (end.history !== null) await saveHistory(historyPath, end.history).catch(() => undefined);
    return isTerminal ? 0 : end.failure;
  },
};
