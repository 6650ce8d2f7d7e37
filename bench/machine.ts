/** Control over Linux's page cache and cores. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';

/** Makes Linux forget the pages of the arenas below a directory. */
export function dropArenasFromCache(directory: string): void {
  for (const name of fs.globSync('**/storage/arena-*', { cwd: directory })) {
    const input = `if=${path.join(directory, name)}`;
    execFileSync('dd', [input, 'iflag=nocache', 'count=0', 'status=none']);
  }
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
