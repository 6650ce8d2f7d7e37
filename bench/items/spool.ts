/** The embedded engine beside RocksDB and SQLite, on space that has been used before. */
import fs from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../base/errors.ts';
import { run } from '../../scripts/tools/commands.ts';
import { BUFFER_BYTES } from '../rawDisk.ts';
import { openSqlite } from '../spool/sqlite.ts';
import { openWalrus } from '../spool/walrus.ts';
import { MEAN_BYTES, SPACE_BYTES, measureWork, type Work } from '../spool/work.ts';
import type { BenchContext, Contest, Peer, Sample } from '../types.ts';
import { Unavailable } from '../types.ts';

const DRIVER_SOURCE = path.resolve(import.meta.dirname, '../spool/rocksDb.cc');
const DRIVER_MS_MAX = 300_000;

type Leg = (context: BenchContext) => Promise<Sample>;

function inFolder(leg: (folder: string, context: BenchContext) => Promise<Sample> | Sample): Leg {
  return async (context) => {
    using folder = fs.mkdtempDisposableSync(path.join(context.directory, 'spool-'));
    return await leg(folder.path, context);
  };
}

function legOf(open: typeof openWalrus, work: Work): Leg {
  return inFolder(async (folder, { seconds }) => {
    const spool = await open(folder, work !== 'unsynced');
    return await measureWork(spool, work, seconds).finally(() => spool.close());
  });
}

function sqlite(work: Work): Peer {
  return {
    baselineName: 'SQLite',
    prepare: () => Promise.resolve(),
    baseline: legOf(openSqlite, work),
  };
}

/** Compiles the driver, once for each run. @throws {Unavailable} */
async function buildDriver({ directory }: BenchContext): Promise<string> {
  const driver = path.join(directory, 'rocksDb');
  if (fs.existsSync(driver)) return driver;
  try {
    const args = ['-O2', '-std=c++20', DRIVER_SOURCE, '-o', driver, '-lrocksdb'];
    await run('c++', args, { timeoutMs: DRIVER_MS_MAX });
    return driver;
  } catch (error) {
    const needs = 'RocksDB needs a C++ compiler and, on Debian, librocksdb-dev';
    throw new Unavailable(`${needs}: ${messageOf(error)}`);
  }
}

function rocksDb(writers: number, targetRatio: number): Peer {
  return {
    baselineName: 'RocksDB',
    targetRatio,
    prepare: buildDriver,
    baseline: inFolder(async (folder, context) => {
      const driver = await buildDriver(context);
      const args = [folder, SPACE_BYTES, context.seconds, writers].map(String);
      return { rate: Number(await run(driver, args, { timeoutMs: DRIVER_MS_MAX })) };
    }),
  };
}

const RAW_WRITES: Peer = {
  baselineName: 'raw writes',
  prepare: () => Promise.resolve(),
  baseline: inFolder((folder) => {
    const fd = fs.openSync(path.join(folder, 'raw'), 'w');
    const buffer = Buffer.alloc(BUFFER_BYTES, 'walrus');
    const write = (): void => {
      for (let at = 0; at < SPACE_BYTES;) at += fs.writeSync(fd, buffer, 0, BUFFER_BYTES, at);
    };
    write();
    const startMs = performance.now();
    write();
    const ms = performance.now() - startMs;
    fs.closeSync(fd);
    return { rate: (1000 * SPACE_BYTES) / MEAN_BYTES / ms };
  }),
};

function contest(work: Work, title: string, peers: readonly Peer[]): Contest {
  return {
    kind: 'contest',
    name: `spool-${work}`,
    title: `embedded, ${title}`,
    unit: 'records/s',
    subject: legOf(openWalrus, work),
    peers,
  };
}

function synced(writers: number, targetRatio: number): Contest {
  const peers = [rocksDb(writers, targetRatio), { ...sqlite(writers), targetRatio }];
  return contest(writers, `synced appends, writers: ${writers}`, peers);
}

export const SPOOL_ITEMS: readonly Contest[] = [
  contest('unsynced', 'appends without sync', [rocksDb(0, 3), sqlite('unsynced'), RAW_WRITES]),
  synced(1, 1),
  synced(64, 3),
  contest('cursor', 'reading with a cursor', [{ ...sqlite('cursor'), targetRatio: 3 }]),
];
