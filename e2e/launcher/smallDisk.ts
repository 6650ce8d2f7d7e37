/**
 * A disk of one node's own, which a run can fill: a filesystem in a file. It is mounted in a mount
 * namespace of the run's own, so that nothing stays mounted, however the run ends.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';

/** Only what is written takes room: the file is sparse, and what fills it is never written. */
const SIZE_BYTES = 64 * 2 ** 30;
/** Set for a process that has a mount namespace of its own. */
const INSIDE = 'CHAOS_MOUNTS';
const UNSHARE = ['unshare', '--mount', '--propagation', 'private'];

/**
 * Continues as a program that may mount, which begins again with the same arguments. Returns when
 * it is that program, or when this user may not mount.
 */
export function enterMountNamespace(): void {
  if (process.env[INSIDE] !== undefined) return;
  const [command = '', ...args] = UNSHARE;
  if (process.platform !== 'linux' || spawnSync(command, [...args, 'true']).status !== 0) return;
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [INSIDE]: '1' };
  process.execve?.('/usr/bin/env', ['env', ...UNSHARE, ...self], env);
}

export class SmallDisk {
  /** For the node. */
  readonly dataDir: string;
  readonly #mountPoint: string;
  readonly #filler: string;

  private constructor(mountPoint: string) {
    this.#mountPoint = mountPoint;
    this.dataDir = path.join(mountPoint, 'data');
    this.#filler = path.join(mountPoint, 'filler');
  }

  /** @throws {Error} when the machine lacks what it takes. */
  static mount(directory: string): SmallDisk {
    if (process.env[INSIDE] === undefined) throw new Error('it takes root on Linux');
    const image = path.join(directory, 'disk.ext4');
    const mountPoint = path.join(directory, 'disk');
    fs.mkdirSync(mountPoint, { recursive: true });
    fs.writeFileSync(image, '');
    fs.truncateSync(image, SIZE_BYTES);
    const run = (command: string, ...args: string[]): void => {
      execFileSync(command, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    };
    run('mkfs.ext4', '-q', '-F', '-m', '0', image);
    run('mount', '-o', 'loop', image, mountPoint);
    return new SmallDisk(mountPoint);
  }

  /** Leaves so much room. */
  fill(leftBytes: number): void {
    const { bavail, bsize } = fs.statfsSync(this.#mountPoint);
    const sizeBytes = Math.max(1, bavail * bsize - leftBytes);
    // It ends with an error when the last blocks go to what describes the file.
    spawnSync('fallocate', ['--length', String(sizeBytes), this.#filler]);
  }

  free(): void {
    fs.rmSync(this.#filler, { force: true });
  }

  /** What it holds stays in the file. */
  unmount(): void {
    execFileSync('umount', [this.#mountPoint]);
  }
}
