/** Runs a Bash command in a session of its own, so that its children can be stopped with it. */
import { spawn } from 'node:child_process';
import fs from 'node:fs';

const KILL_GRACE_MS = 10_000;

export interface ShellOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** The output is appended to this file. */
  readonly log: string;
  readonly signal: AbortSignal;
}

/** @returns Why the command failed, or null. */
export async function shell(command: string, options: ShellOptions): Promise<string | null> {
  const { cwd, env, log, signal } = options;
  if (options.signal.aborted) return String(signal.reason);
  // The trap keeps Bash waiting while the command handles SIGTERM.
  const script = `trap 'exit 143' TERM\n${command}`;
  const output = fs.openSync(log, 'a');
  fs.writeSync(output, `$ ${command}\n`);
  const child = spawn('bash', ['-c', script], {
    cwd,
    env,
    detached: true,
    stdio: ['ignore', output, output],
  });
  fs.closeSync(output);

  let killTimer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    killGroup(child.pid, 'SIGTERM');
    killTimer = setTimeout(() => killGroup(child.pid, 'SIGKILL'), KILL_GRACE_MS);
  };
  signal.addEventListener('abort', stop);
  const problem = await new Promise<string | null>((resolve) => {
    child.on('error', (error) => resolve(error.message));
    child.on('exit', (code, name) =>
      resolve(code === 0 ? null : (name ?? `exit code ${String(code)}`)),
    );
  });
  signal.removeEventListener('abort', stop);
  clearTimeout(killTimer);
  killGroup(child.pid, 'SIGKILL');
  return signal.aborted ? String(signal.reason) : problem;
}

function killGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Returns a signal that aborts after some minutes, with a reason that can be printed. */
export function deadline(minutes: number, what: string): AbortSignal {
  const controller = new AbortController();
  const reason = `${what} timed out after ${minutes} minutes`;
  setTimeout(() => controller.abort(reason), minutes * 60_000).unref();
  return controller.signal;
}
