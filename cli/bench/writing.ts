/** Writes random records with real clients: the warm-up, the measured run, and their limits. */
import { randomFillSync } from 'node:crypto';
import { KIB, MIB, sizeText } from '../../base/units.ts';
import type { Client } from '../../client/index.ts';
import { systemWorld } from '../../client/io/system.ts';
import type { CommandContext } from '../command.ts';
import { ProgressLine } from '../progress.ts';
import { unlessAborted } from '../untilAborted.ts';
import { progressText } from '../values.ts';
import { withClients } from './cluster.ts';
import { Load } from './load.ts';
import type { Connection, LoadPlan, LoadResult } from './load.ts';
import type { BenchOptions } from './options.ts';

/** The values are cut from this many random bytes, so that they repeat only after many batches. */
const RANDOM_BYTES = 8 * MIB;
const BURST_BYTES = 256 * KIB;
/** The buffer of one producer, and those of all together, unless their batches need more. */
const BUFFER_BYTES_MAX = 16 * MIB;
const BUFFERS_BYTES_MAX = 128 * MIB;
/** A record that takes longer ends the benchmark with an error. */
const DELIVERY_TIMEOUT_MS = 30_000;
const WRITTEN_BYTES_DEFAULT = 4e9;
/** The part of the limit of bytes that the warm-up may take. */
const WARM_UP_SHARE = 0.25;
/** About what a record takes in a batch beside its value. */
const RECORD_OVERHEAD_BYTES = 10;

/** What to write, and where. */
export interface Writing extends BenchOptions {
  readonly topic: string;
  readonly isOneByOne: boolean;
  /** Names the measured run in the progress line. */
  readonly label: string;
}

interface Written extends LoadResult {
  readonly warmUpRecords: number;
}

/**
 * Warms up, then measures.
 * @returns null if it was interrupted before the measurement.
 */
export function write(context: CommandContext, writing: Writing): Promise<Written | null> {
  return withClients(context, writing.connections, async (clients) => {
    const connections = await unlessAborted(connectionsOf(clients, writing), context.signal);
    return connections === null ? null : await warmUpAndMeasure(context, connections, writing);
  });
}

async function warmUpAndMeasure(
  context: CommandContext,
  connections: readonly Connection[],
  writing: Writing,
): Promise<Written | null> {
  const { isOneByOne, rate, records, recordBytes, maxBytes, warmUpMs, durationMs } = writing;
  const storedBytes = recordBytes + RECORD_OVERHEAD_BYTES;
  const limitBytes = maxBytes ?? WRITTEN_BYTES_DEFAULT;
  const plan = { isOneByOne, rate, burstRecords: Math.ceil(BURST_BYTES / storedBytes) };
  const run = (label: string, limits: Pick<LoadPlan, 'durationMs' | 'recordsMax'>) =>
    runLoad(context, new Load(systemWorld().clock, connections, { ...plan, ...limits }), {
      label,
      recordBytes,
    });

  let room = Math.max(1, Math.floor(limitBytes / storedBytes));
  const wanted = records ?? Infinity;
  let warmUpRecords = 0;
  if (warmUpMs > 0) {
    const recordsMax = Math.min(Math.floor(room * WARM_UP_SHARE), wanted);
    warmUpRecords = (await run('warming up', { durationMs: warmUpMs, recordsMax })).records;
    room -= warmUpRecords;
  }
  if (context.signal.aborted) return null;
  if (maxBytes === null && records !== null) room = records;
  const result = await run(writing.label, { durationMs, recordsMax: Math.min(room, wanted) });
  if (result.records === room && room < wanted) {
    context.output.warn(
      `ended early, at the limit of ${sizeText(limitBytes)}: raise --max-bytes for a longer run`,
    );
  }
  return { ...result, warmUpRecords };
}

async function runLoad(
  { output, signal }: CommandContext,
  load: Load,
  { label, recordBytes }: Pick<Writing, 'label' | 'recordBytes'>,
): Promise<LoadResult> {
  const progress = new ProgressLine(output.isJson, (seconds) => {
    const { records } = load;
    return `${label}: ${progressText({ records, bytes: records * recordBytes }, seconds)}`;
  });
  try {
    await unlessAborted(load.run(), signal);
  } catch (error) {
    load.end(); // the other connections stop, too
    throw error;
  } finally {
    progress.end();
  }
  return load.end();
}

async function connectionsOf(clients: readonly Client[], writing: Writing): Promise<Connection[]> {
  const { topic, acks, batchBytes, recordBytes } = writing;
  const shareBytes = Math.min(BUFFER_BYTES_MAX, Math.floor(BUFFERS_BYTES_MAX / clients.length));
  const maxBufferedBytes = Math.max(shareBytes, 2 * batchBytes);
  const lingerMs = writing.isOneByOne ? 0 : writing.lingerMs;
  const options = { topic, acks, batchBytes, lingerMs, maxBufferedBytes };
  const producers = await Promise.all(
    clients.map((client) =>
      client.producer({ ...options, deliveryTimeoutMs: DELIVERY_TIMEOUT_MS }),
    ),
  );
  const random = randomFillSync(new Uint8Array(RANDOM_BYTES + recordBytes));
  let start = 0;
  const nextStart = (): number => (start = (start + recordBytes) % RANDOM_BYTES);
  return producers.map((producer) => ({
    get acknowledgedRecords() {
      return producer.counts.acknowledgedRecords;
    },
    get isFull() {
      return producer.bufferedBytes >= maxBufferedBytes;
    },
    send: () => producer.sendRange(random, nextStart(), recordBytes),
    deliver: () => {
      const at = nextStart();
      return producer.deliver({ value: random.subarray(at, at + recordBytes) });
    },
    flush: () => producer.flush(),
  }));
}
