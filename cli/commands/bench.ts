/**
 * `walrus bench produce|consume|latency`: measures a cluster from this machine. `--json` prints one
 * `Report` (cli/bench/report.ts). The exit code is 0 even if a rate is not reached, and 130 after
 * Ctrl-C.
 */
import { withTopic } from '../bench/cluster.ts';
import { FLAGS, optionsOf, refuseWithTopic } from '../bench/options.ts';
import { checkReaders, read, warmUp } from '../bench/reading.ts';
import { reportLines, reportOf } from '../bench/report.ts';
import type { Measurement } from '../bench/report.ts';
import { write } from '../bench/writing.ts';
import type { CommandBody, CommandContext, FlagSpec } from '../command.ts';
import { integerOf, textOf } from '../command.ts';
import { EXIT } from '../output/output.ts';

/** Without `--records`, `bench consume` fills its topic up to the first of these. */
const FILL_RECORDS_MAX = 5_000_000;
const FILL_BYTES_MAX = 500e6;

const TARGET = {
  name: 'TOPIC',
  description: 'an existing topic, which keeps the test records; default: a temporary topic',
  isOptional: true,
};

const TEMPORARY_NOTE =
  'The temporary topic, `walrus-bench-...`, is deleted afterwards; no other topic ever is. Nodes reuse its space, but their files do not shrink. Ctrl-C prints partial results, deletes the temporary topic and exits with 130.';
const WRITING_NOTE =
  'Values are random bytes. Every replica stores them all, so `--max-bytes` bounds the usage per disk; the warm-up takes at most a quarter. The command fails if a record is unacknowledged after 30 s.';
const SCHEDULE_NOTE =
  "With `--rate`, latency is measured from each record's scheduled send time, which corrects for coordinated omission. Records still pending at the end count with their wait so far. The rate is reached if the run ends within 2 % or 50 ms of its schedule; the exit code is 0 either way.";
const TIMER_NOTE =
  'Timers have 1 ms resolution. A record sent early counts from its actual send time. Timer lateness is included in the corrected latencies and also reported separately.';
const RUNTIME_NOTE =
  'Unlike a program that uses the library, this command tunes the garbage collector, which can double high read rates. For the same effect, start Node.js with `--heap-growing-percent=300` and `--external-memory-accounted-in-global-limit`.';
const JSON_NOTE =
  '`--json` prints one object with `mode`, `topic`, `records`, `bytes`, `seconds`, `recordsPerSecond`, `megabytesPerSecond`, `latencyMs`, `uncorrectedLatencyMs`, `targetRate`, `isRateReached` and `warmUpRecords`. Latencies have `p50`, `p90`, `p99`, `p999` and `max`. Fields that do not apply are null. Only values count as bytes, and a megabyte is 1,000,000 bytes.';

export const benchProduce: CommandBody = {
  endsBySignal: true,
  args: [TARGET],
  flags: FLAGS,
  notes: [
    'The first half of the warm-up uses small batches, so that per-batch code is JIT-compiled.',
    'Only acknowledged records count. Latency is reported only with `--rate`, since the buffers are otherwise always full. It is sampled evenly, up to 5000 records per second, and includes `--linger`. All connections share one thread, so use several machines to load a large cluster.',
    'Records have no keys, and go through `producer.sendValues`. A program that calls `send` for each record, or uses a Kafka client, is slower.',
    RUNTIME_NOTE,
    TEMPORARY_NOTE,
    WRITING_NOTE,
    SCHEDULE_NOTE,
    TIMER_NOTE,
    JSON_NOTE,
  ],
  run: (context) => measureWriting(context, 'produce'),
};

export const benchLatency: CommandBody = {
  endsBySignal: true,
  args: [TARGET],
  flags: Object.fromEntries(
    Object.entries<FlagSpec>(FLAGS).filter(([name]) => !['batch-bytes', 'linger'].includes(name)),
  ),
  notes: [
    'Each connection keeps one record in flight. Without `--rate`, corrected latencies are estimates: as in wrk and HdrHistogram, a slow response adds one sample per mean send interval. Use `--rate` for exact values.',
    SCHEDULE_NOTE,
    TIMER_NOTE,
    RUNTIME_NOTE,
    TEMPORARY_NOTE,
    WRITING_NOTE,
    JSON_NOTE,
  ],
  run: (context) => measureWriting(context, 'latency'),
};

export const benchConsume: CommandBody = {
  endsBySignal: true,
  args: [
    {
      name: 'TOPIC',
      description: 'the topic to read; default: a temporary topic, which is filled first',
      isOptional: true,
    },
  ],
  flags: {
    connections: {
      ...FLAGS.connections,
      description: 'Number of independent clients, which share the partitions.',
    },
    'warm-up': {
      ...FLAGS['warm-up'],
      description: 'Warm-up time. Also caches the records that it reads.',
      default: '0',
    },
    records: {
      ...FLAGS.records,
      description: 'Number of records in the temporary topic.',
      default: 'enough for 500MB, up to 5000000',
    },
    'record-bytes': FLAGS['record-bytes'],
    'batch-bytes': FLAGS['batch-bytes'],
    partitions: FLAGS.partitions,
    'replication-factor': FLAGS['replication-factor'],
  },
  notes: [
    'Reads every value up to the current high watermark, without joining a group or committing offsets. Filling the temporary topic is not timed. Disk reads can be several times slower than cached reads: read a TOPIC twice to measure the cache, or use an older TOPIC to measure the disks.',
    'Reads with `consumer.batches()`. A program that iterates over single records, or uses a Kafka client, is slower.',
    RUNTIME_NOTE,
    TEMPORARY_NOTE,
    JSON_NOTE,
  ],
  async run(context) {
    refuseWithTopic(context, [
      'records',
      'record-bytes',
      'batch-bytes',
      'partitions',
      'replication-factor',
    ]);
    const options = optionsOf(context);
    const isTemporary = context.args.length === 0;
    if (isTemporary) checkReaders(options.connections, integerOf(context, 'partitions') ?? 1);
    const fitting = Math.min(FILL_RECORDS_MAX, Math.ceil(FILL_BYTES_MAX / options.recordBytes));
    const fill = { records: options.records ?? fitting, durationMs: Infinity, warmUpMs: 0 };
    return await measure(context, async (topic) => {
      if (isTemporary) {
        await write(context, { ...options, ...fill, topic, isOneByOne: false, label: 'filling' });
      }
      if (textOf(context, 'warm-up') !== undefined) await warmUp(context, topic, options.warmUpMs);
      if (context.signal.aborted) return null;
      const result = await read(context, topic, options.connections);
      return { ...result, mode: 'consume', topic, targetRate: null };
    });
  },
};

async function measureWriting(
  context: CommandContext,
  mode: 'produce' | 'latency',
): Promise<number> {
  refuseWithTopic(context, ['partitions', 'replication-factor']);
  const options = optionsOf(context);
  return await measure(context, async (topic) => {
    if (context.args.length > 0) {
      context.output.warn(
        `writing junk records into ${topic}: they are kept, and its consumers will see them`,
      );
    }
    const isOneByOne = mode === 'latency';
    const result = await write(context, { ...options, topic, isOneByOne, label: 'measuring' });
    if (result === null) return null;
    const bytes = result.records * options.recordBytes;
    return { ...result, mode, topic, bytes, targetRate: options.rate };
  });
}

/** @param work - Returns null if it was interrupted before it measured anything. */
async function measure(
  context: CommandContext,
  work: (topic: string) => Promise<Measurement | null>,
): Promise<number> {
  const { output, signal } = context;
  // The topic is deleted first: if Ctrl-C has ended the reader of the output, printing ends the
  // process.
  const measurement = await withTopic(context, work);
  if (measurement === null) {
    output.warn('interrupted before the measurement began');
    return EXIT.interrupted;
  }
  if (signal.aborted) output.warn('interrupted: the result covers what was measured so far');
  output.result(reportOf(measurement), reportLines(measurement));
  return signal.aborted ? EXIT.interrupted : EXIT.ok;
}
