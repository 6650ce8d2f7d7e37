/** Writes random records with real clients: the warm-up, the measured run, and their limits. */
import { randomFillSync } from 'node:crypto';
import { assert } from '../../base/assert.ts';
import { KIB, MIB, sizeText } from '../../base/units.ts';
import type { Client } from '../../client/index.ts';
import { systemWorld } from '../../client/io/system.ts';
import type { CommandContext } from '../command.ts';
import { ProgressLine } from '../output/progress.ts';
import { unlessAborted } from '../input/untilAborted.ts';
import { progressText } from '../parsing/values.ts';
import { withClients } from './cluster.ts';
import { Load } from './load.ts';
import type { Connection, LoadPlan, LoadResult } from './load.ts';
import type { BenchOptions } from './options.ts';

/** The values are cut from this many random bytes, so that they repeat only after many batches. */
const RANDOM_BYTES = 8 * MIB;
/** Each value is an object on the heap, so tiny values use fewer of those bytes. */
const VALUES_COUNT_MAX = 100_000;
const BURST_BYTES = 256 * KIB;
/** The buffer of one producer, and those of all together, unless their batches need more. */
const BUFFER_BYTES_MAX = 16 * MIB;
const BUFFERS_BYTES_MAX = 128 * MIB;
/** A record that takes longer ends the benchmark with an error. */
const DELIVERY_TIMEOUT_MS = 30_000;
const WRITTEN_BYTES_DEFAULT = 4e9;
/** The part of the limit of bytes that the warm-up may take. */
const WARM_UP_SHARE = 0.25;
/**
 * Node.js compiles a function after some thousand calls. Large batches are too few for that, so the
 * warm-up begins with small ones.
 */
const WARM_UP_BATCH_BYTES = 4 * KIB;
/** A large buffer of small batches would take long to empty. */
const WARM_UP_BUFFER_BYTES = MIB;
/** About what a record takes in a batch beside its value. */
const RECORD_OVERHEAD_BYTES = 10;

/** What to write, and where. */
export interface Writing extends BenchOptions {
  readonly topic: string;
  readonly isOneByOne: boolean;
  /** Names the measured run in the progress line. */
  readonly label: string;
}

type Limits = Pick<LoadPlan, 'durationMs' | 'recordsMax'>;

interface Written extends LoadResult {
  readonly warmUpRecords: number;
}

/**
 * Warms up, then measures.
 * @returns null if it was interrupted before the measurement.
 */
export function write(context: CommandContext, writing: Writing): Promise<Written | null> {
  return withClients(context, writing.connections, async (clients) => {
    const { recordBytes, records, maxBytes, durationMs } = writing;
    const connections = await unlessAborted(connectionsOf(clients, writing), context.signal);
    if (connections === null) return null;

    const limitBytes = maxBytes ?? WRITTEN_BYTES_DEFAULT;
    let remaining = Math.max(1, Math.floor(limitBytes / (recordBytes + RECORD_OVERHEAD_BYTES)));
    const wanted = records ?? Infinity;
    const recordsMax = Math.min(Math.floor(remaining * WARM_UP_SHARE), wanted);
    const warmUpRecords = await warmUp(context, { clients, connections }, writing, recordsMax);
    remaining -= warmUpRecords;
    if (context.signal.aborted) return null;
    if (maxBytes === null && records !== null) remaining = records;
    const limits = { durationMs, recordsMax: Math.min(remaining, wanted) };
    const result = await runLoad(context, connections, writing, limits);
    if (result.records === remaining && remaining < wanted) {
      context.output.warn(
        `ended early, at the limit of ${sizeText(limitBytes)}: raise --max-bytes for a longer run`,
      );
    }
    return { ...result, warmUpRecords };
  });
}

/**
 * Writes small batches for the first half of the time, and then with the connections that are
 * measured. @returns the number of records.
 */
async function warmUp(
  context: CommandContext,
  {
    clients,
    connections,
  }: { readonly clients: readonly Client[]; readonly connections: readonly Connection[] },
  writing: Writing,
  recordsMax: number,
): Promise<number> {
  const { warmUpMs, isOneByOne, batchBytes, recordBytes } = writing;
  if (warmUpMs === 0) return 0;
  const run = async (used: readonly Connection[] | null, limits: Limits): Promise<number> => {
    if (used === null || context.signal.aborted) return 0;
    return (await runLoad(context, used, { ...writing, label: 'warming up' }, limits)).records;
  };
  const small = { ...writing, batchBytes: WARM_UP_BATCH_BYTES + recordBytes };
  if (isOneByOne || batchBytes <= small.batchBytes) {
    return await run(connections, { durationMs: warmUpMs, recordsMax });
  }
  const durationMs = warmUpMs / 2;
  const connecting = connectionsOf(clients, small, WARM_UP_BUFFER_BYTES);
  const first = await run(await unlessAborted(connecting, context.signal), {
    durationMs,
    recordsMax: Math.floor(recordsMax / 2),
  });
  return first + (await run(connections, { durationMs, recordsMax: recordsMax - first }));
}

async function runLoad(
  { output, signal }: CommandContext,
  connections: readonly Connection[],
  { label, recordBytes, isOneByOne, rate }: Writing,
  limits: Limits,
): Promise<LoadResult> {
  const burstRecords = Math.ceil(BURST_BYTES / (recordBytes + RECORD_OVERHEAD_BYTES));
  const plan = { isOneByOne, rate, burstRecords, ...limits };
  const load = new Load(systemWorld().clock, connections, plan);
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

async function connectionsOf(
  clients: readonly Client[],
  writing: Writing,
  bufferBytes = BUFFER_BYTES_MAX,
): Promise<Connection[]> {
  const { topic, acks, batchBytes, recordBytes } = writing;
  const shareBytes = Math.min(bufferBytes, Math.floor(BUFFERS_BYTES_MAX / clients.length));
  const maxBufferedBytes = Math.max(shareBytes, 2 * batchBytes);
  const lingerMs = writing.isOneByOne ? 0 : writing.lingerMs;
  const options = { topic, acks, batchBytes, lingerMs, maxBufferedBytes };
  const producers = await Promise.all(
    clients.map((client) =>
      client.producer({ ...options, deliveryTimeoutMs: DELIVERY_TIMEOUT_MS }),
    ),
  );
  const values = randomValues(recordBytes);
  return producers.map((producer) => ({
    get acknowledgedRecords() {
      return producer.counts.acknowledgedRecords;
    },
    get isFull() {
      return producer.bufferedBytes >= maxBufferedBytes;
    },
    send: (count) => producer.sendValues(values(count)),
    deliver: () => producer.deliver({ value: values(1)[0] ?? null }),
    flush: () => producer.flush(),
  }));
}

/** Gives values by turns. They are made in advance, so that the run does not measure that. */
function randomValues(recordBytes: number): (wanted: number) => Uint8Array[] {
  const count = Math.min(VALUES_COUNT_MAX, Math.ceil(RANDOM_BYTES / recordBytes));
  const random = randomFillSync(new Uint8Array(count * recordBytes));
  const values = Array.from({ length: count }, (_, i) =>
    random.subarray(i * recordBytes, (i + 1) * recordBytes),
  );
  let index = 0;
  return (wanted) => {
    assert(wanted <= count, 'There are more values than a burst has');
    index = index + wanted <= count ? index + wanted : wanted;
    return values.slice(index - wanted, index);
  };
}
