/** The engine in this process beside RocksDB's `db_bench`. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { parseDbBench } from '../peers/dbBenchOutput.ts';
import { PREPARED_FILES, ROCKSDB_WORK } from '../peers/differences.ts';
import { Unavailable, problemOf } from '../peers/fetch.ts';
import { quietOutputOf, startProgram } from '../processes.ts';
import { UNSYNCED_BYTES_MAX } from '../rawDisk.ts';
import type { BenchContext, Contest, Peer } from '../types.ts';
import { GROUP_BYTES, appendDurably, appendUnsynced } from './embedded.ts';

const VERSION_COMMAND = ['db_bench', '--version'] as const;
const INSTALL_COMMAND = ['apt-get', 'install', '--yes', '--no-install-recommends', 'rocksdb-tools'];
/** How much longer than a leg `db_bench` may run. */
const EXTRA_MS_MAX = 120_000;
/** Writes a second, batches or single ones, that the first leg expects. */
const FIRST_GUESS = { synced: 1000, batched: 50 };

/** Installs `db_bench` if it is not there and apt-get may. @throws {Unavailable} */
function installDbBench(context: BenchContext): void {
  if (problemOf(VERSION_COMMAND) !== null) {
    context.say('installs rocksdb-tools with apt-get');
    const problem = problemOf(['apt-get', 'update']) ?? problemOf(INSTALL_COMMAND);
    if (problem !== null) {
      throw new Unavailable(
        `RocksDB needs db_bench; install it, on Debian with \`sudo apt-get install rocksdb-tools\`: ${problem}`,
      );
    }
  }
  const version = execFileSync(VERSION_COMMAND[0], VERSION_COMMAND.slice(1), { encoding: 'utf8' });
  context.note(`RocksDB: ${version.trim()}.`);
}

/** `fillseq` ignores `--duration`, so each leg writes as much as the one before it could. */
function rocksDb(recordBytes: number, kind: keyof typeof FIRST_GUESS): Peer {
  const batchCount = kind === 'synced' ? 1 : Math.ceil(GROUP_BYTES / recordBytes);
  let rate = FIRST_GUESS[kind] * batchCount;
  return {
    baselineName: 'RocksDB',
    prepare: (context) => Promise.resolve(context).then(installDbBench),
    async baseline({ directory, seconds }) {
      const store = path.join(directory, 'rocksdb');
      const count = Math.ceil(Math.min(rate * seconds, UNSYNCED_BYTES_MAX / recordBytes));
      const command = [
        'db_bench',
        '--benchmarks=fillseq',
        `--db=${store}`,
        '--compression_type=none',
        `--num=${count}`,
        '--key_size=8',
        `--value_size=${recordBytes}`,
        ...(kind === 'synced' ? ['--sync=1', '--histogram=1'] : [`--batch_size=${batchCount}`]),
      ];
      const child = startProgram(
        command,
        ['ignore', 'pipe', 'pipe'],
        1000 * seconds + EXTRA_MS_MAX,
      );
      try {
        const sample = parseDbBench(await quietOutputOf(child, 'db_bench'));
        rate = sample.rate;
        return sample;
      } finally {
        fs.rmSync(store, { recursive: true, force: true });
      }
    },
  };
}

const COMMON = {
  kind: 'contest' as const,
  unit: 'records/s',
  figure: 'rate' as const,
  hasWarmUp: true,
  isAlone: true,
  differences: [PREPARED_FILES, ROCKSDB_WORK],
};

function batched(name: string, size: string, recordBytes: number): Contest {
  return {
    ...COMMON,
    name: `peers-embedded-${name}`,
    title: `embedded, batched without syncs, ${size}`,
    subject: (context) => appendUnsynced(context, recordBytes),
    peers: [rocksDb(recordBytes, 'batched')],
  };
}

export const EMBEDDED_PEER_ITEMS: readonly Contest[] = [
  {
    ...COMMON,
    name: 'peers-embedded-synced',
    title: 'embedded, each record synced, 100 B',
    subject: (context) => appendDurably(context, 1),
    peers: [rocksDb(100, 'synced')],
  },
  batched('100', '100 B', 100),
  batched('1k', '1 KB', 1000),
];
