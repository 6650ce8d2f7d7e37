/** Runs `kubectl port-forward`, and opens a browser. */
import { spawn } from 'node:child_process';
import process from 'node:process';
import readline from 'node:readline';

const PROBLEM_LENGTH_MAX = 1000;
const OPENERS: Readonly<Record<string, string>> = { darwin: 'open', win32: 'explorer' };

export interface Forward {
  /** They choose the API server. */
  readonly kubectlFlags: readonly string[];
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
  /** undefined: any free one. */
  readonly localPort: number | undefined;
}

/** Forwards a port of 127.0.0.1 until the signal. @throws {Error} if kubectl ends before that. */
export function portForward(
  { kubectlFlags, namespace, pod, port, localPort }: Forward,
  signal: AbortSignal,
  onListening: (address: string) => void,
): Promise<void> {
  const args = [
    'port-forward',
    ...kubectlFlags,
    '--address',
    '127.0.0.1',
    '-n',
    namespace,
    `pod/${pod}`,
    `${localPort ?? ''}:${port}`,
  ];
  const child = spawn('kubectl', args, { signal, stdio: ['ignore', 'pipe', 'pipe'] });
  let problem = '';
  child.stderr.on(
    'data',
    (chunk) => (problem = (problem + String(chunk)).slice(-PROBLEM_LENGTH_MAX)),
  );
  child.on('error', ({ message }) => (problem = `cannot run kubectl: ${message}`));
  readline.createInterface({ input: child.stdout }).on('line', (line) => {
    const [, address] = /^Forwarding from (127\.0\.0\.1:\d+)/.exec(line) ?? [];
    if (address !== undefined) onListening(address);
  });
  return new Promise((resolve, reject) => {
    child.on('close', (code) => {
      if (signal.aborted || code === 0) resolve();
      else reject(new Error(`The port-forward to ${pod} has ended: ${problem.trim()}`));
    });
  });
}

/** Opens a URL with `$BROWSER` or the system's default. */
export function openBrowser(url: string, onFailure: () => void): void {
  const command = process.env['BROWSER'] || (OPENERS[process.platform] ?? 'xdg-open');
  spawn(command, [url], { stdio: 'ignore', detached: true }).on('error', onFailure).unref();
}
