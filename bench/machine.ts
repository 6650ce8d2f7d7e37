/** Control over Linux's page cache and cores. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';

/** Makes Linux forget the pages of the arenas below a directory. */
export function dropArenasFromCache(directory: string): void {
  dropFromCache(directory, ['**/storage/arena-*']);
}

/** The same for the files that match any of these patterns. */
export function dropFromCache(directory: string, patterns: string[]): void {
  for (const name of fs.globSync(patterns, { cwd: directory })) {
    const input = `if=${path.join(directory, name)}`;
    execFileSync('dd', [input, 'iflag=nocache', 'count=0', 'status=none']);
  }
}

/** What all processes have written to a directory's device, without flushes; NaN if it has none. */
export function readDeviceWrites(directory: string): { count: number; bytes: number } {
  const { dev } = fs.statSync(directory);
  const file = `/sys/dev/block/${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}/stat`;
  const fields = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim().split(/\s+/) : [];
  const { 4: writes, 6: sectors, 15: flushes = 0 } = fields;
  return { count: Number(writes) - Number(flushes), bytes: 512 * Number(sectors) };
}

/** Runs work while one child process has the last core to itself, and the others share the rest. */
export async function withOwnCore<Result>(
  pid: number,
  work: () => Promise<Result>,
): Promise<Result> {
  const status = fs.readFileSync('/proc/self/status', 'utf8');
  const all = BigInt(
    `0x${/^Cpus_allowed:\s*(\S+)/m.exec(status)?.[1]?.replaceAll(',', '') ?? '0'}`,
  );
  const last = 1n << BigInt(all.toString(2).length - 1);
  if (all <= last) throw new Error('this row needs two cores');
  const children = execFileSync('pgrep', ['-P', String(process.pid)], { encoding: 'utf8' })
    .trim()
    .split('\n');
  const pin = (child: string, cores: bigint): void =>
    void execFileSync('taskset', ['-ap', cores.toString(16), child]);
  for (const child of children) pin(child, Number(child) === pid ? last : all - last);
  try {
    return await work();
  } finally {
    for (const child of children) pin(child, all);
  }
}

const CPU_GROUPS = '/sys/fs/cgroup/cpu';
const PERIOD_US = 16_000;
const SHARE_OF_CORE = 1 / 8;
/** A runtime's compilers and collectors. They serve no request, and pause the threads that do. */
const RUNTIME_THREAD = /Compiler|^GC Thread|^G1 |^VM |V8Worker/;

/**
 * Runs work while each thread of some processes has an eighth of a core. The busiest thread is then
 * the limit, as on a host with many cores. Needs root, and the CPU controller of cgroup v1.
 */
export async function withSlowThreads<Result>(
  pids: readonly number[],
  which: 'all' | 'main',
  work: () => Promise<Result>,
): Promise<Result> {
  using groups = new DisposableStack();
  const patterns = pids.map((pid) => `/proc/${pid}/task/${which === 'all' ? '*' : pid}`);
  for (const folder of fs.globSync(patterns)) {
    try {
      if (!RUNTIME_THREAD.test(fs.readFileSync(`${folder}/comm`, 'utf8')))
        limitThread(path.basename(folder), groups);
    } catch (error) {
      if (fs.existsSync(folder)) throw error; // otherwise, the thread has just ended
    }
  }
  return await work();
}

function limitThread(id: string, groups: DisposableStack): void {
  const group = path.join(CPU_GROUPS, `walrus-bench-${id}`);
  fs.mkdirSync(group);
  groups.defer(() => {
    // A thread that was started meanwhile is in the group of its parent.
    for (const each of fs.readFileSync(`${group}/tasks`, 'utf8').match(/\d+/g) ?? [])
      fs.writeFileSync(`${CPU_GROUPS}/tasks`, each);
    fs.rmdirSync(group);
  });
  fs.writeFileSync(`${group}/cpu.cfs_period_us`, String(PERIOD_US));
  fs.writeFileSync(`${group}/cpu.cfs_quota_us`, String(SHARE_OF_CORE * PERIOD_US));
  fs.writeFileSync(`${group}/tasks`, id);
}
