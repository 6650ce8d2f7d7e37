import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { lockFile, lockForReading } from './fileLock.ts';
import { RealDisk } from './realDisk.ts';

/** Takes the lock in a process of its own, keeps no reference to it, says so, and stays. */
const HOLDER = `
const { lockFile } = await import(process.argv[1]);
try {
  lockFile(process.argv[2]);
  gc();
  process.stdout.write('locked');
  setInterval(() => undefined, 1000);
} catch (error) {
  process.stdout.write(error.code);
}`;

let root = '';
let children: ChildProcess[] = [];

beforeEach(() => {
  root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-lock-'));
});

afterEach(async () => {
  for (const child of children) await kill(child);
  children = [];
  fs.rmSync(root, { recursive: true, force: true });
});

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
}

async function startHolder(): Promise<{ child: ChildProcess; said: string }> {
  const child = spawn(
    process.execPath,
    [
      '--expose-gc',
      '--input-type=module',
      '-e',
      HOLDER,
      path.join(__dirname, 'fileLock.ts'),
      `${root}/LOCK`,
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  children.push(child);
  const [said] = (await once(child.stdout, 'data')) as [Buffer];
  return { child, said: said.toString() };
}

describe('the lock of a data directory', () => {
  test('excludes another process, also a stopped one, and names it', async () => {
    const { child, said } = await startHolder();
    expect(said).toBe('locked');
    const disk = new RealDisk(root);
    expect(() => disk.lock('LOCK')).toThrow(
      `process ${String(child.pid)} on ${os.hostname()} uses this data directory`,
    );
    child.kill('SIGSTOP');
    expect(() => disk.lock('LOCK')).toThrow(expect.objectContaining({ code: 'DATA_DIR_LOCKED' }));
  });

  test('is free at once after kill -9, whatever the process ids are', async () => {
    const { child } = await startHolder();
    await kill(child);
    // The dead owner's pid now belongs to a living process: this one.
    fs.writeFileSync(
      `${root}/LOCK.owner`,
      JSON.stringify({ pid: process.pid, host: os.hostname() }),
    );
    const lock = new RealDisk(root).lock('LOCK');
    expect((await startHolder()).said).toBe('DATA_DIR_LOCKED');
    lock.release();
    lock.release();
    expect((await startHolder()).said).toBe('locked');
  });

  test('goes to exactly one of several processes that start together', async () => {
    const said = await Promise.all(
      Array.from({ length: 4 }, async () => (await startHolder()).said),
    );
    expect(said.sort()).toEqual([...Array<string>(3).fill('DATA_DIR_LOCKED'), 'locked']);
  });

  test('excludes a second holder in the same process', () => {
    const disk = new RealDisk(root);
    const lock = disk.lock('LOCK');
    expect(() => disk.lock('LOCK')).toThrow(expect.objectContaining({ code: 'DATA_DIR_LOCKED' }));
    lock.release();
    disk.lock('LOCK').release();
    expect(disk.list('')).toEqual(['LOCK']);
    expect(disk.open('LOCK').sizeBytes()).toBe(0);
  });

  test('reports an invalid lock file', () => {
    fs.writeFileSync(`${root}/LOCK`, 'x'.repeat(5000));
    expect(() => new RealDisk(root).lock('LOCK')).toThrow(
      expect.objectContaining({ code: 'DISK_FAILED' }),
    );
  });
});

test('the lock needs no disk space, apart from the optional name of its owner', () => {
  const lock = new RealDisk(root).lock('lock');
  const written = fs
    .readdirSync(root)
    .filter((name) => fs.statSync(path.join(root, name)).size > 0);
  lock.release();
  expect(written).toEqual(['lock.owner']);
});

(process.platform === 'linux' ? describe : describe.skip)('the id of a dead owner', () => {
  function nameOwner(pid: number | undefined): void {
    fs.writeFileSync(`${root}/LOCK.owner`, JSON.stringify({ pid, host: os.hostname() }));
  }

  /** Names a process that has the lock file open, and no lock on it. */
  function nameProcessWithFile(flags: 'r' | 'a' | 'r+'): void {
    fs.writeFileSync(`${root}/LOCK`, '');
    const descriptor = fs.openSync(`${root}/LOCK`, flags);
    const child = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore', descriptor] });
    fs.closeSync(descriptor);
    children.push(child);
    nameOwner(child.pid);
  }

  test("does not lock the directory once it belongs to one of the newcomer's threads", () => {
    const descriptor = fs.openSync(`${root}/LOCK`, 'w+');
    for (const threadId of fs.readdirSync('/proc/self/task')) {
      nameOwner(Number(threadId));
      expect(() => lockFile(`${root}/LOCK`).release()).not.toThrow();
    }
    fs.closeSync(descriptor);
  });

  test.each(['r', 'a'] as const)(
    'nor if a backup tool or a shell has it, with flags %s',
    (flags) => {
      nameProcessWithFile(flags);
      expect(() => lockFile(`${root}/LOCK`).release()).not.toThrow();
    },
  );

  test('differs from that of a living owner which has lost its lock', () => {
    nameProcessWithFile('r+');
    for (const lock of [lockFile, lockForReading])
      expect(() => lock(`${root}/LOCK`)).toThrow(
        expect.objectContaining({ code: 'DATA_DIR_LOCKED' }),
      );
  });
});
