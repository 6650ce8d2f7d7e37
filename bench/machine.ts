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
