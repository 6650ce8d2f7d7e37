/** Questions on a terminal. */
import process from 'node:process';
import readline from 'node:readline';

/** Asks on an open interface. The answer is empty after Ctrl-D or the signal. */
export function askOn(
  terminal: readline.Interface,
  question: string,
  signal: AbortSignal,
): Promise<string> {
  return new Promise((resolve) => {
    const finish = (answer: string): void => {
      terminal.off('close', giveUp);
      signal.removeEventListener('abort', giveUp);
      resolve(answer);
    };
    const giveUp = (): void => finish('');
    terminal.on('close', giveUp);
    signal.addEventListener('abort', giveUp);
    terminal.question(question, { signal }, finish);
  });
}

/** Asks on standard error. The terminal stays in line mode, so Ctrl-C remains a signal. */
export async function askOnTerminal(question: string, signal: AbortSignal): Promise<string> {
  const { stdin: input, stderr: output } = process;
  using terminal = readline.createInterface({ input, output, terminal: false });
  return await askOn(terminal, question, signal);
}
