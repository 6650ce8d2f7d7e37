/** Starts load generators, and measures what processes use. */
import { spawn } from 'node:child_process';
import type { ChildProcess, StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { ServerProcess } from '../e2e/launcher/serverProcess.ts';

/** How the kernel counts processor time: ticks of 10 ms. */
const TICK_MS = 10;
/**
 * Where in /proc/PID/stat, counted from what follows the name, the ticks of user and kernel are.
 */
const USER_TICKS_AT = 11;
const KERNEL_TICKS_AT = 12;

const running = new Set<ChildProcess>();

/** Starts a program that generates load. The caller ends it. */
export function startProgram(
  [program = '', ...args]: readonly string[],
  stdio: StdioOptions,
): ChildProcess {
  const child = spawn(program, args, { stdio });
  running.add(child);
  child.once('close', () => running.delete(child));
  return child;
}

/** Whether a process has ended. */
function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

/** Ends a process at once, and waits for that. */
export async function kill(child: ChildProcess): Promise<void> {
  if (hasEnded(child)) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

/** Ends all programs that still run: the benchmark was interrupted. */
export function stopAll(): void {
  for (const child of running) child.kill('SIGKILL');
  void ServerProcess.killAll();
}

/** The processor time that a process has used so far. */
export function processorMs(pid: number): number {
  return processorMsIn(fs.readFileSync(`/proc/${pid}/stat`, 'utf8'));
}

/** The same for each thread. A JVM's compilers are left out: they serve no request. */
export function threadMs(pids: readonly number[]): Map<string, number> {
  const threads = pids.flatMap((pid) => fs.globSync(`/proc/${pid}/task/*/stat`));
  const times = new Map<string, number>();
  for (const file of threads) {
    try {
      const stat = fs.readFileSync(file, 'utf8');
      if (!stat.includes('CompilerThre')) times.set(file, processorMsIn(stat));
    } catch {
      // The thread has just ended.
    }
  }
  return times;
}

function processorMsIn(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return TICK_MS * (Number(fields[USER_TICKS_AT]) + Number(fields[KERNEL_TICKS_AT]));
}

/** What a process has sent to the disk so far, or made dirty in the page cache. */
export function writtenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)$/m.exec(fs.readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
}

/** What a process has read so far: from files, cached or not, and from sockets. */
export function readBytes(pid: number): number {
  return Number(/^rchar: (\d+)$/m.exec(fs.readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
}

/** The memory of a process that is in use now, or the most that ever was, in MiB. */
export function residentMebibytes(pid: number, field: 'VmRSS' | 'VmHWM' = 'VmRSS'): number {
  const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]) / 1024;
}

/** What a directory occupies on the disk, in MiB. */
export function occupiedMebibytes(directory: string): number {
  const files = fs.readdirSync(directory, { recursive: true, withFileTypes: true });
  const blocks = files
    .filter((entry) => entry.isFile())
    .map((entry) => fs.statSync(path.join(entry.parentPath, entry.name)).blocks);
  return blocks.reduce((sum, count) => sum + 512 * count, 0) / 2 ** 20;
}
