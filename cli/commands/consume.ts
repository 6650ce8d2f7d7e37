/** `walrus consume`: records of a topic to standard output. */
import process from 'node:process';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type {
  ConsumedBatch,
  Consumer,
  SkippedRecords,
  Subscription,
  TopicPosition,
} from '../../client/index.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { argumentOf, integerOf, isGiven, textOf } from '../command.ts';
import { giveUpWhenStuck } from '../giveUpWhenStuck.ts';
import { EXIT } from '../output/output.ts';
import type { Output } from '../output/output.ts';
import { ProgressLine } from '../output/progress.ts';
import { NULL_MARKER_FLAG, checkFormat, formatterOf } from '../output/recordFormat.ts';
import type { Formatted } from '../output/recordFormat.ts';
import { noteReadStalls } from '../output/stallNote.ts';
import { unlessAborted } from '../input/untilAborted.ts';
import { UsageError } from '../parsing/usageError.ts';
import { POSITIONS, progressText, startPosition, withDateHint } from '../parsing/values.ts';
import { REGISTRY_FLAGS, checkNeeded } from '../schemas/registryFlags.ts';

const COMMIT_INTERVAL_MS = 1000;
const TRANSACTIONS_WAIT_MS_MAX = 500;
/** After this long without a record, a read to the end says if it may wait for a transaction. */
const HELD_CHECK_MS = 2000;
const HELD_BACK =
  'walrus: an open transaction may hold back newer records; see `walrus transaction list`, or use --read-uncommitted';
const POSITION_LOST =
  "Interrupted before the group's offsets were committed: the group will read its last records again";
const DECODE_FLAGS = ['decode', 'decode-keys'];
const BEHIND_HINT = 'to skip it, use --from OFFSET, or `walrus group set-offsets` for a group';

export const consume: CommandBody = {
  endsBySignal: true,
  args: [{ name: 'TOPIC', description: 'the topic' }],
  hints: {
    OFFSET_OUT_OF_RANGE:
      'give --from earliest to begin at the oldest record; for a group, use `walrus group reset-offsets`',
    CORRUPT_BATCH: BEHIND_HINT,
    TOO_LARGE: BEHIND_HINT,
    MALFORMED: BEHIND_HINT,
  },
  flags: {
    from: {
      kind: 'text',
      value: 'POSITION',
      description: `Where to start: ${POSITIONS}.`,
      default: 'earliest',
    },
    follow: {
      kind: 'switch',
      short: 'f',
      description: 'Waits for new records instead of stopping after the last one.',
    },
    'max-messages': {
      kind: 'integer',
      short: 'n',
      value: 'N',
      description: 'Stops after this many records.',
    },
    group: {
      kind: 'text',
      value: 'NAME',
      description:
        "Resumes from this group's committed offsets, and commits new ones. `--from` applies only if it has none in the topic.",
    },
    subscribe: {
      kind: 'switch',
      description:
        'Joins `--group` as a member and reads only the assigned partitions. Implies `--follow`.',
    },
    'fail-if-deleted': {
      kind: 'switch',
      description:
        'Fails if the next records were deleted, instead of skipping to the log start offset.',
    },
    'read-uncommitted': {
      kind: 'switch',
      description: 'Also reads the records of open and aborted transactions.',
    },
    'null-marker': NULL_MARKER_FLAG,
    partition: { kind: 'list', value: 'N[,N]', description: 'Reads only these partitions.' },
    format: {
      kind: 'text',
      value: 'FORMAT',
      description: 'Output format. raw is the value without a delimiter.',
      choices: ['value', 'key-value', 'json', 'raw'],
      default: 'value',
    },
    delimiter: {
      kind: 'text',
      value: 'TEXT',
      description: 'Written after every record.',
      default: '\\n',
    },
    'no-final-delimiter': {
      kind: 'switch',
      description: 'Writes the delimiter only between records.',
    },
    'key-separator': {
      kind: 'text',
      value: 'TEXT',
      description: 'Written between key and value.',
      default: '\\t',
    },
    decode: {
      kind: 'switch',
      description: 'Writes values as JSON, using their Avro, Protobuf or JSON schemas.',
    },
    'decode-keys': { kind: 'switch', description: 'The same for keys.' },
    ...REGISTRY_FLAGS,
  },
  notes: [
    'Without `--follow`, it reads every record that was committed when it started, and waits if one follows an open transaction. With `--follow`, Ctrl-C exits with 0.',
    'A terminal gets the control characters of records as escapes, such as `\\u001b`. A file or a pipe gets the exact bytes.',
    '`--decode` stops at a record that it cannot decode, and names its offset. Integers beyond 2^53, decimals and times become strings, and bytes base64. A value of an Avro union is written as `{"BRANCH": value}` where it could belong to another branch, and a Protobuf message has `"@type"` unless it is the first of its file. `produce --encode` accepts all of these.',
    'Times are ISO 8601: 2026-01-31 or 2026-01-31T12:00:05+09:00. The default zone is UTC on every machine, as in `--format json`.',
  ],
  async run(context) {
    checkFormat(context);
    checkShare(context);
    checkNeeded(context, Object.keys(REGISTRY_FLAGS), DECODE_FLAGS);
    try {
      return await writeRecords(context);
    } catch (error) {
      throw withDateHint(error, textOf(context, 'from') ?? '');
    }
  },
};

/** Formats at most `max` records of a batch, in one piece or several. */
type Format = (batch: ConsumedBatch, max: number) => Iterable<Formatted> | AsyncIterable<Formatted>;

async function chooseFormat(context: CommandContext): Promise<Format> {
  if (!DECODE_FLAGS.some((flag) => isGiven(context, flag))) {
    const format = formatterOf(context);
    return (batch, max) => [format(batch, max)];
  }
  const { DecodingFormatter } = await import('../schemas/recordDecoding.ts');
  const formatter = await DecodingFormatter.open(context);
  return (batch, max) => formatter.format(batch, max);
}

async function writeRecords(context: CommandContext): Promise<number> {
  const { signal } = context;
  const format = await chooseFormat(context);
  const opening = open(context, (skipped) => consumption.skip(skipped));
  const consumer = await unlessAborted(opening, signal);
  if (consumer === null) return EXIT.interrupted;
  signal.addEventListener('abort', () => {
    consumer.stop();
  });
  const consumption = new Consumption(context, consumer, format);
  const stopNoting = noteReadStalls(context.output, () => consumer.retryCause);
  const isEndless = isGiven(context, 'follow') || isGiven(context, 'subscribe');
  const stopWatching = isEndless ? undefined : watchTransactions(context, consumption);
  const isWhole = await runToEnd(context, consumption).finally(() => {
    stopNoting();
    stopWatching?.();
  });
  if (isWhole && !isEndless && !signal.aborted && !isGiven(context, 'max-messages'))
    await noteOpenTransactions(context);
  const isDone = isWhole && (!signal.aborted || isEndless);
  return isDone ? EXIT.ok : EXIT.interrupted;
}

/**
 * Explains the first long pause: committed records may follow an open transaction.
 * @returns a function that stops watching.
 */
function watchTransactions(context: CommandContext, consumption: Consumption): () => void {
  let lastCount = 0;
  const timer = setInterval(() => {
    if (consumption.recordsCount === lastCount && !consumption.isWriting) {
      clearInterval(timer);
      void noteOpenTransactions(context);
    }
    lastCount = consumption.recordsCount;
  }, HELD_CHECK_MS).unref();
  return () => clearInterval(timer);
}

/** Otherwise, the records of an open transaction would seem to be lost. */
async function noteOpenTransactions(context: CommandContext): Promise<void> {
  if (isGiven(context, 'read-uncommitted')) return;
  const { admin } = await context.client();
  // The records are written, so a missing ACL or metadata leader is no reason to fail or to wait.
  const listing = admin.listTransactions().catch(() => []);
  const found = await unlessAborted(listing, AbortSignal.timeout(TRANSACTIONS_WAIT_MS_MAX));
  const topic = argumentOf(context, 0);
  const isHeld = found?.some(({ partitions }) => partitions.some((each) => each.topic === topic));
  if (isHeld === true) context.output.note(HELD_BACK);
}

async function open(
  context: CommandContext,
  onSkipped: (skipped: SkippedRecords) => void,
): Promise<Consumer | Subscription> {
  const client = await context.client();
  const topic = argumentOf(context, 0);
  const group = textOf(context, 'group');
  const partitions = context.flags.get('partition')?.map(partitionNumber);
  const options = {
    from: startPosition(textOf(context, 'from') ?? 'earliest', Date.now()),
    failIfDeleted: isGiven(context, 'fail-if-deleted'),
    onSkipped,
    isolationLevel: isGiven(context, 'read-uncommitted') ? 'read_uncommitted' : 'read_committed',
  } as const;
  if (isGiven(context, 'subscribe') && group !== undefined) {
    return await client.subscribe({ ...options, group, topics: [topic] });
  }
  return await client.consumer({
    ...options,
    topic,
    until: isGiven(context, 'follow') ? 'never' : 'latest',
    ...(group === undefined ? {} : { group }),
    ...(partitions === undefined ? {} : { partitions }),
  });
}

/**
 * After an interruption, neither a slow reader of the output nor the nodes can delay the end for
 * long.
 * @returns whether all of the output was written.
 */
function runToEnd(context: CommandContext, consumption: Consumption): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const stopWatching = giveUpWhenStuck(context.signal, {
      progress: () => consumption.recordsCount,
      onSlow: () => undefined,
      giveUp: () => {
        if (consumption.isWriting) resolve(false);
        else reject(new WalrusError('TIMED_OUT', POSITION_LOST));
      },
    });
    consumption
      .run()
      .then(() => resolve(true), reject)
      .finally(stopWatching);
  });
}

function checkShare(context: CommandContext): void {
  if (!isGiven(context, 'subscribe')) return;
  if (!isGiven(context, 'group')) {
    throw new UsageError('--subscribe needs --group NAME');
  }
  if (isGiven(context, 'partition')) {
    throw new UsageError('--subscribe and --partition are mutually exclusive');
  }
}

function partitionNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new UsageError(`--partition takes numbers, not "${text}"`);
  return Number(text);
}

class Consumption {
  readonly #consumer: Consumer | Subscription;
  readonly #format: Format;
  readonly #output: Output;
  readonly #hasGroup: boolean;
  readonly #isMember: boolean;
  readonly #topic: string;
  readonly #progress: ProgressLine;
  readonly #written = new Map<number, TopicPosition>();
  /** Whether it is waiting until the output accepts more. */
  isWriting = false;
  #left: number;
  #records = 0;
  #bytes = 0;
  #committedMs = performance.now();

  constructor(context: CommandContext, consumer: Consumer | Subscription, format: Format) {
    this.#consumer = consumer;
    this.#format = format;
    this.#output = context.output;
    this.#topic = argumentOf(context, 0);
    this.#hasGroup = isGiven(context, 'group');
    this.#isMember = isGiven(context, 'subscribe');
    this.#left = integerOf(context, 'max-messages') ?? Infinity;
    const isQuiet = context.output.isJson || process.stdout.isTTY;
    this.#progress = new ProgressLine(isQuiet, (seconds) =>
      progressText({ records: this.#records, bytes: this.#bytes }, seconds),
    );
  }

  /** Records that have been deleted. The group continues after them. */
  skip({ topic, partition, from, to, count }: SkippedRecords): void {
    const place = `${topic}/${partition}, offsets ${from} to ${to - 1}`;
    this.#output.note(`walrus: skipped ${count} deleted records (${place})`);
    this.#written.set(partition, { topic, partition, offset: to });
  }

  get recordsCount(): number {
    return this.#records;
  }

  async run(): Promise<void> {
    try {
      if (this.#left > 0) await this.#writeAll();
      await this.#commit(0);
      if (this.#isMember) await this.#consumer.close(); // others continue at once
    } catch (error) {
      // Commit what is written, so that it is not repeated if the next run ends at the same record.
      if (isWalrusError(error) && !error.retriable) await this.#commit(0).catch(() => undefined);
      throw error;
    } finally {
      this.#consumer.abort();
      this.#progress.end();
    }
  }

  async #writeAll(): Promise<void> {
    const starts = new Map(this.#consumer.positions.map((each) => [each.partition, each.offset]));
    for await (const batch of this.#consumer.batches()) {
      for await (const piece of this.#format(batch, this.#left)) await this.#write(batch, piece);
      await this.#commit(COMMIT_INTERVAL_MS);
      if (this.#left <= 0) return;
    }
    // The positions have also passed the markers after the last record.
    for (const { partition, offset } of this.#consumer.positions) {
      const place = { topic: this.#topic, partition, offset };
      if (offset > (starts.get(partition) ?? 0)) this.#written.set(partition, place);
    }
  }

  async #write({ topic, partition }: ConsumedBatch, piece: Formatted): Promise<void> {
    const { bytes, count, nextOffset } = piece;
    this.#records += count;
    this.#bytes += bytes.length;
    this.#left -= count;
    this.isWriting = true;
    // A failure ends the process (main.ts).
    if (bytes.length > 0) await this.#output.bytes(bytes);
    this.isWriting = false;
    this.#written.set(partition, { topic, partition, offset: nextOffset });
  }

  /** Commits the group's offset after the written records. */
  async #commit(intervalMs: number): Promise<void> {
    const nowMs = performance.now();
    if (!this.#hasGroup || this.#written.size === 0 || nowMs - this.#committedMs < intervalMs)
      return;
    this.#committedMs = nowMs;
    await this.#consumer.commit([...this.#written.values()]);
    this.#written.clear();
  }
}
