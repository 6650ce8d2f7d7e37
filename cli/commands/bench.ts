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
  description: 'an existing topic, which keeps the junk records; default: a temporary topic',
  isOptional: true,
};

const TEMPORARY_NOTE =
  'Without TOPIC, the command creates a topic `walrus-bench-...` and deletes it at the end. The nodes reuse its space, but their files do not shrink. It never deletes another topic. After Ctrl-C it prints what it has measured so far, deletes its topic too, and exits with 130.';
const WRITING_NOTE =
  'The values are random bytes. Each replica stores all of them, so `--max-bytes` limits what one disk has to hold. The warm-up takes at most a quarter of it. A record that is not acknowledged within 30 s ends the command with an error.';
const SCHEDULE_NOTE =
  'With `--rate`, records follow a fixed schedule, and each latency counts from when the record was due. This corrects for coordinated omission: a stall counts for every record that it delays. Records that are still waiting at the end count with their wait so far. The rate is reached if the run ends at most 2 % or 50 ms behind its schedule. The exit code is 0 either way.';
const TIMER_NOTE =
  'Timers count whole milliseconds. So a record goes out up to 1 ms early, and then counts from when it was sent. If the timer fires late, as on a busy machine, that delay stays in the corrected latencies. The result says how large it was.';
const JSON_NOTE =
  '`--json` prints one object with `mode`, `topic`, `records`, `bytes`, `seconds`, `recordsPerSecond`, `megabytesPerSecond`, `latencyMs`, `uncorrectedLatencyMs`, `targetRate`, `isRateReached` and `warmUpRecords`. Latencies have `p50`, `p90`, `p99`, `p999` and `max`. What does not apply is null. Only values count as bytes, and a megabyte is 1,000,000 bytes.';

export const benchProduce: CommandBody = {
  endsBySignal: true,
  args: [TARGET],
  flags: FLAGS,
  notes: [
    'The first half of the warm-up writes small batches, so that Node.js compiles the code that runs once for each batch.',
    'Only acknowledged records count. Without `--rate`, the buffers are always full, so the command reports no latency. With it, the command times up to 5000 records a second, evenly spread, including their wait for `--linger`. All connections share one thread: to load a large cluster, run the command on several machines.',
    ...[TEMPORARY_NOTE, WRITING_NOTE, SCHEDULE_NOTE, TIMER_NOTE, JSON_NOTE],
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
    'Each connection sends one record and waits for its acknowledgement before it sends the next. Without `--rate`, a slow answer holds back records that would have been slow too. The corrected latencies add them, as wrk and HdrHistogram do: one for each mean interval between two records. That is an estimate. For exact values, give `--rate`.',
    ...[SCHEDULE_NOTE, TIMER_NOTE, TEMPORARY_NOTE, WRITING_NOTE, JSON_NOTE],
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
      description: 'How long to read first, which also brings those records into memory.',
      default: '0',
    },
    records: {
      ...FLAGS.records,
      description: 'Number of records in the temporary topic.',
      default: 'as many as make 500MB, up to 5000000',
    },
    'record-bytes': FLAGS['record-bytes'],
    'batch-bytes': FLAGS['batch-bytes'],
    partitions: FLAGS.partitions,
    'replication-factor': FLAGS['replication-factor'],
  },
  notes: [
    'The command reads from the start of the topic to its present end, and takes the value of every record. It joins no group and saves no position. Filling the temporary topic is not timed. The nodes may read its records from memory or from their disks. A read from the disks can be several times slower. To measure reads from memory, read a TOPIC twice. To measure the disks, give an older TOPIC.',
    ...[TEMPORARY_NOTE, JSON_NOTE],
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
        `writing junk records into ${topic}: they stay, and its readers get them`,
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
