/** One run of a node as a child process. nodeMain.ts is the other side. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
// Not the globals, which a test may have replaced with fake timers.
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import { fileURLToPath } from 'node:url';
import { WalrusError } from '../../base/errors.ts';
import type { LivenessView } from '../../node/main.ts';
import { EXIT } from '../output/output.ts';

/** Longer than the shutdown timeout of the nodes and the time to close. */
const KILL_AFTER_MS = 20_000;
const VIEW_TIMEOUT_MS = 1000;
const STDERR_LENGTH_MAX = 2000;

export type EndSignal = 'SIGTERM' | 'SIGKILL';

/** An exit that the parent did not ask for. */
export interface NodeExit {
  readonly id: number;
  readonly ranMs: number;
  /** Whether the node reported an error, rather than being stopped or killed. */
  readonly hasFailed: boolean;
  readonly hasInvalidConfig: boolean;
  /** Names the node and the cause. */
  readonly error: Error;
}

export interface NodeProcessOptions {
  readonly id: number;
  readonly flags: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** What the node deletes if this process ends first; null if the cluster keeps its data. */
  readonly throwawayDirectory: string | null;
  readonly onExit: (exit: NodeExit) => void;
}

/** Describes how a node's process ended. */
export function exitText(code: number | null, signal: string | null): string {
  return code === EXIT.ok ? 'stopped' : `died (${signal ?? `code ${code}`})`;
}

function fromRoot(name: string): string {
  const root = import.meta.url.endsWith('.ts') ? '../..' : '../../..';
  return fileURLToPath(new URL(`${root}/${name}`, import.meta.url));
}

/** Nodes run on Node.js, whatever runs the tests. */
function nodeProgram(): string {
  return 'bun' in process.versions || 'deno' in process.versions ? 'node' : process.execPath;
}

export class NodeProcess {
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #viewWaiters = new Set<(view: LivenessView | null) => void>();
  #state: 'running' | 'ending' | 'exited' = 'running';

  /** Starts the process. */
  constructor({ id, flags, env, throwawayDirectory, onExit }: NodeProcessOptions) {
    const args = [fromRoot('cli/walrus.mjs'), 'dev-node', throwawayDirectory ?? '', ...flags];
    const child = spawn(nodeProgram(), args, {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env,
      // It serves the teardown of tests after Ctrl-C, and cleans up if their group is killed.
      detached: throwawayDirectory !== null,
      windowsHide: true,
    });
    this.#child = child;
    const startMs = performance.now();
    let stderr = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-STDERR_LENGTH_MAX);
    });
    child.on('error', (error) => (stderr = error.message));
    child.on('message', ({ view }: { view: LivenessView | null }) => this.#settleViews(view));
    this.#exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        const wasAsked = this.#state === 'ending';
        this.#state = 'exited';
        this.#settleViews(null);
        resolve();
        if (wasAsked) return;
        const hasFailed = stderr !== '';
        const hasInvalidConfig = code === EXIT.usage;
        const message = `node ${id} ${exitText(code, signal)}${hasFailed ? `: ${stderr.trim()}` : ''}`;
        const error = hasInvalidConfig
          ? new WalrusError('INVALID_CONFIG', message)
          : new Error(message);
        onExit({ id, ranMs: performance.now() - startMs, hasFailed, hasInvalidConfig, error });
      });
    });
    if (throwawayDirectory !== null) this.#unref();
  }

  /** A test that forgets its cluster still ends. Other runtimes lack some of these methods. */
  #unref(): void {
    const handles = [this.#child, this.#child.channel, this.#child.stderr];
    for (const handle of handles) (handle as Partial<Socket> | undefined)?.unref?.();
  }

  get isRunning(): boolean {
    return this.#state === 'running';
  }

  /** @returns null if the node is not ready, or does not respond in time. */
  view(): Promise<LivenessView | null> {
    if (!this.isRunning || !this.#child.connected) return Promise.resolve(null);
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#settleViews(null), VIEW_TIMEOUT_MS);
      this.#viewWaiters.add((view) => {
        clearTimeout(timer);
        resolve(view);
      });
      this.#child.send('view', () => undefined); // it fails if the node exits, which `close` reports
    });
  }

  #settleViews(view: LivenessView | null): void {
    for (const waiter of this.#viewWaiters) waiter(view);
    this.#viewWaiters.clear();
  }

  /** Ends the process, by force if that takes too long. */
  async end(signal: EndSignal): Promise<void> {
    if (this.#state === 'exited') return;
    this.#state = 'ending';
    this.#child.kill(signal);
    const killer = setInterval(() => this.#child.kill('SIGKILL'), KILL_AFTER_MS);
    await this.#exited;
    clearInterval(killer);
  }
}
