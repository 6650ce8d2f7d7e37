/** `walrus dev -- COMMAND`: runs a program against a throwaway cluster. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import process from 'node:process';
import { isatty } from 'node:tty';
import { NO_CONTEXT } from '../contexts.ts';
import { EXIT } from '../output/output.ts';
import type { Output } from '../output/output.ts';
import type { LocalCluster } from './localCluster.ts';
import { nodeSetupOf } from './nodeSetup.ts';
import { START_TIMEOUT_MS, ThrowawayCluster } from './throwawayCluster.ts';
import type { ThrowawayOptions } from './throwawayCluster.ts';
import { batchCommandLine } from './windowsCommand.ts';

/** As a shell reports them. */
const SHELL_EXIT = { notExecutable: 126, notFound: 127, signalBase: 128 };
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

interface CommandCluster extends Pick<ThrowawayOptions, 'count' | 'basePort' | 'topics'> {
  readonly nodeFlags: readonly string[];
  readonly signal: AbortSignal;
}

/** Leaves standard input and output to the program. @returns its exit code. */
export async function runCommand(
  line: readonly string[],
  options: CommandCluster,
  output: Output,
): Promise<number> {
  let cluster: ThrowawayCluster | null = null;
  try {
    cluster = await ThrowawayCluster.start({
      ...options,
      users: [],
      timeoutMs: START_TIMEOUT_MS,
      setupIn: () => nodeSetupOf(options.nodeFlags, process.env),
      warn: (message) => output.warn(message),
    });
    options.signal.throwIfAborted();
    return await runProgram(line, cluster.nodes, output);
  } catch (error) {
    if (options.signal.aborted) return EXIT.interrupted;
    throw error;
  } finally {
    await cluster?.stop();
  }
}

async function runProgram(
  [program = '', ...args]: readonly string[],
  nodes: LocalCluster,
  output: Output,
): Promise<number> {
  const addresses = nodes.addresses.join(',');
  const env = {
    // A program that has a registry of its own keeps it.
    SCHEMA_REGISTRY_URL: nodes.registryUrlOf(1),
    ...process.env,
    KAFKA_BOOTSTRAP_SERVERS: addresses,
    WALRUS_ADDR: addresses,
    WALRUS_CONTEXT: NO_CONTEXT, // an inherited one would send `walrus` commands to another cluster
  };
  const batch =
    process.platform === 'win32'
      ? batchCommandLine([program, ...args], process.env, existsSync)
      : null;
  const child =
    batch === null
      ? spawn(program, args, { stdio: 'inherit', env })
      : spawn(batch, { stdio: 'inherit', env, shell: true });
  const forward = (signal: NodeJS.Signals): void => {
    // A terminal has sent its Ctrl-C to the program too.
    if (signal !== 'SIGINT' || !isatty(0)) child.kill(signal);
  };
  const restoreSignals = takeOverSignals(forward);
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
    return code ?? SHELL_EXIT.signalBase + constants.signals[signal];
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    output.error(
      new Error(`Cannot run "${program}": ${code === 'ENOENT' ? 'command not found' : message}`),
    );
    return code === 'ENOENT' ? SHELL_EXIT.notFound : SHELL_EXIT.notExecutable;
  } finally {
    restoreSignals();
  }
}

/**
 * Suspends the listeners of cli/main.ts, which exit at the second signal. The program may survive
 * that one, and wrappers such as npm and timeout deliver a single signal twice.
 * @returns a function that restores them.
 */
function takeOverSignals(listener: (signal: NodeJS.Signals) => void): () => void {
  const suspended = SIGNALS.flatMap((signal) =>
    process.listeners(signal).map((other) => ({ signal, other })),
  );
  // Add before removing: without any listener, a signal ends the process.
  for (const signal of SIGNALS) process.on(signal, listener);
  for (const { signal, other } of suspended) process.off(signal, other);
  return () => {
    for (const { signal, other } of suspended) process.on(signal, other);
    for (const signal of SIGNALS) process.off(signal, listener);
  };
}
