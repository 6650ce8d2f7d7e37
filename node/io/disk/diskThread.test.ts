import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { SharedRegion } from '../../../base/binary/sharedRegion.ts';
import { replacementOf, writeOf } from '../../../base/system/diskQueue.ts';
import type {
  CommitResult,
  DiskOperation,
  MeasureOperation,
  OpenOperation,
  ReadOperation,
} from '../../../base/system/diskQueue.ts';
import { between, pick, randomBytes, SeededRandom } from '../../../base/system/random.ts';
import { MIB } from '../../../base/units.ts';
import { ThreadedDisk } from './diskThread.ts';

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-thread-'));
const region = new SharedRegion(MIB);
const queue = new ThreadedDisk(root, region).openQueue();

afterAll(async () => {
  await queue.close();
  fs.rmSync(root, { recursive: true });
});

function commit(operations: DiskOperation[], syncPaths: string[] = []): Promise<CommitResult> {
  return new Promise((resolve) => queue.commit(operations, syncPaths, resolve));
}

test('commits of any size and number of writes reach their files in order', async () => {
  const random = new SeededRandom(1);
  const source = Buffer.alloc(10 * MIB, randomBytes(random, 4099));
  const files = ['a', 'b', 'c'].map((name) => ({ name, bytes: new Uint8Array(32 * MIB), end: 0 }));
  const commits = [commit(files.map(({ name }) => ({ kind: 'create', path: name })))];
  for (const [count, partBytesMax] of [
    [4, 9 * MIB],
    [5000, 50],
    [60, 200_000],
  ] as const) {
    const writes = Array.from({ length: count }, (): DiskOperation => {
      const file = pick(random, files);
      const position = between(random, 0, MIB);
      const parts = [0, 1, 2].map(() =>
        source.subarray(between(random, 0, 99), between(random, 50, 99 + partBytesMax)),
      );
      const whole = Buffer.concat(parts);
      file.bytes.set(whole, position);
      file.end = Math.max(file.end, position + whole.length);
      return { kind: 'write', path: file.name, position, parts };
    });
    commits.push(commit(writes, ['a', 'b', 'c']));
  }
  expect(await Promise.all(commits)).toMatchObject(
    [3, 4, 5000, 60].map((doneCount) => ({ error: null, doneCount })),
  );
  for (const { name, bytes, end } of files)
    expect(crc32c(fs.readFileSync(path.join(root, name)))).toBe(crc32c(bytes.subarray(0, end)));
});

test('parts in the shared region are lent until their commit is done', async () => {
  const shared = region.take(MIB)!;
  shared.set(randomBytes(new SeededRandom(2), MIB));
  const small = [Uint8Array.of(1, 2, 3), shared.subarray(7), new Uint8Array(0), shared];
  // With this much to copy, the write takes several rounds, and nothing of it is lent.
  const large = [shared.subarray(0, 5000), new Uint8Array(9 * MIB).fill(4)];
  const position = Buffer.concat(small).length;
  await commit([{ kind: 'create', path: 'lent' }]);
  const done = commit([
    { kind: 'write', path: 'lent', position: 0, parts: small },
    { kind: 'write', path: 'lent', position, parts: large },
  ]);
  region.give(shared);
  expect(region.take(MIB)).toBeNull();
  expect(await done).toMatchObject({ error: null, doneCount: 2 });
  const stored = fs.readFileSync(path.join(root, 'lent'));
  expect(stored.equals(Buffer.concat([...small, ...large]))).toBe(true);
  expect(region.take(MIB) === shared).toBe(true);
});

test('operations return their results', async () => {
  const read: ReadOperation = { kind: 'read', path: './kept', position: 1, length: 9 };
  const open: OpenOperation = { kind: 'open', path: './kept' };
  const measure: MeasureOperation = { kind: 'measure', paths: ['./kept'] };
  await commit([...replacementOf('./kept', './new', Uint8Array.of(1, 2, 3)), read, open, measure]);
  expect([[...read.bytes!], open.file?.sizeBytes(), measure.takenBytes?.length]).toEqual([
    [2, 3],
    3,
    1,
  ]);
  expect(measure.freeBytes).toBeGreaterThan(0);
  open.file?.close();
});

test('the first failure ends a commit', async () => {
  const missing = writeOf('missing', Uint8Array.of(1), 0);
  const result = await commit([
    { kind: 'create', path: 'before' },
    missing,
    { kind: 'create', path: 'after' },
  ]);
  expect(result).toMatchObject({
    doneCount: 1,
    error: { code: 'DISK_FAILED', details: { errno: 'ENOENT' } },
  });
  expect(fs.existsSync(path.join(root, 'after'))).toBe(false);
});

test('a queue can write more files than it keeps open', async () => {
  const names = Array.from({ length: 140 }, (_, index) => `file-${index}`);
  await commit(names.map((name) => ({ kind: 'create', path: name })));
  for (const at of [0, 1])
    await commit(names.map((name) => writeOf(name, Uint8Array.of(65 + at), at)));
  expect(new Set(names.map((name) => fs.readFileSync(path.join(root, name), 'utf8')))).toEqual(
    new Set(['AB']),
  );
});

test('the thread does not run the preloads of its process', () => {
  const preload = path.join(root, 'agent.cjs');
  fs.writeFileSync(preload, `require('node:fs').writeSync(1, 'loaded;');`);
  const program = `import('./node/io/disk/diskThread.ts').then(({ ThreadedDisk }) =>
    new ThreadedDisk(process.argv[1]).openQueue().close())`;
  const env = { ...process.env, NODE_OPTIONS: `--require ${JSON.stringify(preload)}` };
  expect(String(execFileSync(process.execPath, ['-e', program, root], { env }))).toBe('loaded;');
});

test.each([
  [100, { status: 3 }],
  [5000, { signal: 'SIGKILL' }],
])('a process that exits %i ms into a commit ends with %j', (elapsedMs, end) => {
  const program = `import('./node/io/disk/diskThread.ts').then(({ ThreadedDisk }) => {
    performance.now = () => 0;
    new ThreadedDisk(process.argv[1]).openQueue().commit([], [], () => {});
    performance.now = () => ${elapsedMs};
    process.exit(3);
  })`;
  expect(spawnSync(process.execPath, ['-e', program, root])).toMatchObject(end);
});

// Linux rejects a sync of /dev/null, which shows from outside that the sync was made.
(process.platform === 'linux' ? test : test.skip).each([
  ['alone', ['null'], 1],
  ['first of several', ['null', 'plain'], 1],
  ['last of several', ['plain', 'null'], 1],
  ['after several rounds', ['null'], 9 * MIB],
])('a commit ends only with the sync of each file: %s', async (name, files, sizeBytes) => {
  const directory = path.join(root, name);
  const own = new ThreadedDisk(directory).openQueue();
  fs.symlinkSync('/dev/null', path.join(directory, 'null'));
  fs.writeFileSync(path.join(directory, 'plain'), '');
  const writes = files.map((file) => writeOf(file, new Uint8Array(sizeBytes), 0));
  const result = await new Promise<CommitResult>((resolve) => own.commit(writes, files, resolve));
  await own.close();
  expect(result.doneCount).toBe(files.length);
  expect(result.error?.message).toMatch(/^Cannot sync .*null: EINVAL/);
});
