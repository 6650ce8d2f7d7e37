/** `walrus produce`: sends lines of standard input or of files, or whole files, as records. */
import fs from 'node:fs';
import { unknownSizeAdvice } from '../../base/net/frameLimit.ts';
import { causeCodeOf } from '../../base/errors.ts';
import { WalrusError, isWalrusError } from '../../client/index.ts';
import type { Acks, Compression, Producer, ProducerCounts } from '../../client/index.ts';
import type { CommandBody, CommandContext, Given } from '../command.ts';
import { argumentOf, integerOf, isGiven, textOf } from '../command.ts';
import { giveUpWhenStuck } from '../giveUpWhenStuck.ts';
import { STDIN_FILE, checkFiles, chunksOf, inputName } from '../input/inputFiles.ts';
import { bareReturnRemark, hasBareReturn, inputRemarks } from '../input/inputRemarks.ts';
import { JSON_EXPANSION_MAX } from '../input/jsonRecord.ts';
import { givenHeaders, givenJobTime, senderOf } from '../input/recordSender.ts';
import { EXIT } from '../output/output.ts';
import { partitionHint, unknownFlag } from '../parsing/parse.ts';
import { ProgressLine } from '../output/progress.ts';
import { RecordCutter } from '../input/recordCutter.ts';
import { conversionOf, encodingOf, mayBeUtf16 } from '../input/inputEncoding.ts';
import { utf8Chunks } from '../input/utf8Chunks.ts';
import { noteStalls } from '../output/stallNote.ts';
import { UsageError } from '../parsing/usageError.ts';
import { unlessAborted, untilAborted } from '../input/untilAborted.ts';
import { delimiterBytes, progressText } from '../parsing/values.ts';
import {
  ENCODE_FLAGS,
  ENCODE_NOTE,
  checkEncodeFlags,
  openEncoder,
} from '../schemas/encodeFlags.ts';
import type { RecordEncoder } from '../schemas/recordEncoding.ts';

const WAITING =
  'walrus: interrupted, waiting for the nodes to store what was read; press Ctrl-C again to stop at once';
const CRLF = Buffer.from('\r\n');
const GIVEN_UP = 'Interrupted while no node acknowledged a record';

export const produce: CommandBody = {
  endsBySignal: true,
  args: [
    { name: 'TOPIC', description: 'the topic, which must exist' },
    {
      name: 'FILE',
      description: 'files to read instead of standard input; - is standard input',
      isOptional: true,
      isList: true,
    },
  ],
  flags: {
    format: {
      kind: 'text',
      value: 'FORMAT',
      description: 'Whether a line is a value, or a record as `consume --json` writes it.',
      choices: ['value', 'json'],
      default: 'value',
    },
    header: {
      kind: 'text',
      value: 'NAME=VALUE',
      description: 'Adds a header to every record. Repeatable.',
    },
    delay: {
      kind: 'text',
      value: 'TIME',
      description: 'A scheduled queue runs each job this much later, as in `30s` or `7d`.',
    },
    'run-at': {
      kind: 'text',
      value: 'DATE',
      description:
        'A scheduled queue runs the jobs then, within a year, as in `2027-06-30T09:00Z`.',
    },
    compression: {
      kind: 'text',
      value: 'CODEC',
      description: 'Compresses the batches.',
      choices: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
      default: 'none',
    },
    delimiter: {
      kind: 'text',
      value: 'TEXT',
      description: 'Splits the input here, and keeps its bytes. Escapes: \\n \\r \\t \\0 \\xNN.',
      default: 'LF or CRLF',
    },
    'key-separator': {
      kind: 'text',
      value: 'TEXT',
      description: 'Separates key and value. A record without it has no key.',
    },
    'null-marker': {
      kind: 'text',
      value: 'TEXT',
      description: 'With `--key-separator`: a value equal to this is sent as a tombstone.',
    },
    'keep-delimiter': {
      kind: 'switch',
      description: 'Keeps the delimiter in the records (see below).',
    },
    'whole-files': { kind: 'switch', description: 'Sends each file as one record.' },
    acks: {
      kind: 'text',
      value: 'WHO',
      description:
        "Replicas that must store a record before it is acknowledged. Kafka's acks=1 and acks=all are both quorum.",
      choices: ['leader', 'quorum', 'all'],
      default: 'quorum',
    },
    partition: { kind: 'integer', value: 'N', description: 'Sends everything to this partition.' },
    'linger-ms': {
      kind: 'integer',
      value: 'MS',
      description: 'How long a batch waits for more records.',
      default: '5',
    },
    'delivery-timeout-ms': {
      kind: 'integer',
      value: 'MS',
      min: 1,
      description: 'How long a record is retried before it fails.',
      default: '120000',
    },
    ...ENCODE_FLAGS,
  },
  notes: [
    '`walrus consume a --json | walrus produce b --format json` copies keys, values, headers and timestamps. A line needs `value` (null is a tombstone) or `valueBase64`. Records of the HTTP API work too. `partition` chooses the partition, unless the line has an `offset` or `--partition` is given. `topic` is ignored. `--json` formats only the output. An invalid line ends the command.',
    ENCODE_NOTE,
    'On Ctrl-C or SIGTERM, stops reading, flushes complete records and exits with 130. If the flush makes no progress for 8 s, it reports the unacknowledged count and exits with 4.',
    'In `walrus repl`, FILE is required, because commands use standard input.',
    'Records must be slightly smaller than `maxFrameBytes` (default 1 MiB, at most 64 MiB). Raise the limit with `walrus topic alter --max-record-bytes`; from 8 MiB, also set `walrus node --max-frame-bytes` on every node. An oversized record fails immediately, with the count of acknowledged records.',
    'By default, the input is lines of text, which end with LF or CRLF. Byte-order marks are not stored, and a file with that of UTF-16 is converted to UTF-8. Other UTF-16 is rejected. Any other encoding is stored as it is.',
    "With `--delimiter`, `--keep-delimiter` or `--whole-files`, records are stored byte for byte: `--delimiter '\\n'` keeps a CR, and `--delimiter '\\r'` splits at bare CRs. Only with `--delimiter '\\r\\n'` and `--key-separator`, a byte-order mark is not part of the first key.",
    'Data after the last delimiter is also a record. `consume` appends a delimiter to every record; use `consume --no-final-delimiter` if the file did not end with one.',
    '`produce --keep-delimiter` and `consume --format raw` reproduce any file. Use a single partition to preserve the order.',
  ],
  async run(context) {
    checkInput(context);
    const { signal, output } = context;
    const opened = await unlessAborted(Promise.all([open(context), openEncoder(context)]), signal);
    if (opened === null) {
      output.warn('interrupted before a node responded: no record was sent');
      return EXIT.interrupted;
    }
    const [producer, encoder] = opened;
    const counts = (): { records: number; bytes: number } => ({
      records: producer.counts.acknowledgedRecords,
      bytes: producer.counts.acknowledgedBytes,
    });
    const progress = new ProgressLine(output.isJson, (seconds) => progressText(counts(), seconds));
    const stopWatching = giveUpWhenStuck(signal, {
      progress: () => producer.counts.acknowledgedRecords,
      onSlow: () => output.note(WAITING),
      giveUp: () => producer.abort(givenUp(producer.retryCause)),
    });
    const stopNoting = noteStalls(
      output,
      () => (producer.bufferedBytes > 0 ? counts().records : null),
      () => producer.retryCause,
    );
    const failure = await sendAndClose({ context, producer, encoder });
    stopNoting();
    stopWatching();
    progress.end();
    if (failure !== null) throw withCounts(failure, producer.counts);
    const { records } = counts();
    if (output.isJson) output.result({ topic: argumentOf(context, 0), records }, []);
    return signal.aborted ? EXIT.interrupted : EXIT.ok;
  },
};

async function open(context: CommandContext): Promise<Producer> {
  const client = await context.client();
  const partition = integerOf(context, 'partition');
  return await client.producer({
    topic: argumentOf(context, 0),
    acks: (textOf(context, 'acks') ?? 'quorum') as Acks,
    ...(partition === undefined ? {} : { partition }),
    compression: (textOf(context, 'compression') ?? 'none') as Compression,
    lingerMs: integerOf(context, 'linger-ms') ?? 5,
    deliveryTimeoutMs: integerOf(context, 'delivery-timeout-ms') ?? 120_000,
  });
}

/** @returns the first failure. Records that were read before it are still stored if possible. */
async function sendAndClose(target: Target): Promise<unknown> {
  let failure: unknown = null;
  for (const step of [() => sendAll(target), () => target.producer.close()]) {
    try {
      await step();
    } catch (error) {
      failure ??= error;
    }
  }
  return failure;
}

function givenUp(cause: WalrusError | null): WalrusError {
  if (cause === null) return new WalrusError('TIMED_OUT', GIVEN_UP);
  const details = { cause: causeCodeOf(cause) };
  return new WalrusError('TIMED_OUT', `${GIVEN_UP}: ${cause.message}`, { details, cause });
}

function withCounts(failure: unknown, counts: ProducerCounts): unknown {
  if (!isWalrusError(failure)) return failure;
  const { acknowledgedRecords, failedRecords } = counts;
  const { code, cause } = failure;
  // The library speaks of one batch, but users would take it for the whole input.
  const message =
    acknowledgedRecords > 0
      ? failure.message.replace('Nothing was stored', 'Some records were not stored')
      : failure.message;
  const details = { ...failure.details, acknowledgedRecords, failedRecords };
  const outcome =
    `${acknowledgedRecords} records are acknowledged, ${failedRecords} are not, and the rest of the input ` +
    'was not sent';
  return new WalrusError(code, `${message}; ${outcome}`, { details, cause });
}

/** Flags that have no effect when a file is one record. */
const CUTTING_FLAGS = ['delimiter', 'keep-delimiter', 'key-separator'];
/** The same when the input is JSON. */
const VALUE_FLAGS = ['whole-files', 'keep-delimiter', 'key-separator', 'null-marker'];

/** Checks everything before anything is sent. */
function checkInput(context: CommandContext): void {
  const files = context.args.slice(1);
  const flag = files.find((file) => /^-[a-z]/i.test(file) && !fs.existsSync(file));
  if (flag !== undefined) throw unknownFlag({ ...produce, name: 'produce' }, flag);
  const partition = files.find(
    (file) => partitionHint(produce, file) !== '' && !fs.existsSync(file),
  );
  if (partition !== undefined) {
    throw new UsageError(`There is no file ${partition}${partitionHint(produce, partition)}`);
  }
  checkFiles(files);
  checkRecordFlags(context);
  checkEncodeFlags(context);
  if (context.isAtPrompt && (files.length === 0 || files.includes(STDIN_FILE))) {
    throw new UsageError(
      'produce needs a FILE here, because the prompt reads commands; to append one record, use put',
    );
  }
  if (!isGiven(context, 'whole-files')) return;
  if (files.length === 0) throw new UsageError('--whole-files needs at least one FILE');
  const unused = CUTTING_FLAGS.find((flag) => isGiven(context, flag));
  if (unused === undefined) return;
  throw new UsageError(`--${unused} has no meaning with --whole-files: leave one of them out`);
}

function isJsonInput(given: Given): boolean {
  return textOf(given, 'format') === 'json';
}

/** Whether the input is lines of text, as opposed to bytes that must not change. */
function isText(given: Given): boolean {
  return !isGiven(given, 'delimiter') && !isGiven(given, 'keep-delimiter');
}

function checkRecordFlags(given: Given): void {
  givenHeaders(given);
  givenJobTime(given);
  const unused = VALUE_FLAGS.find((flag) => isJsonInput(given) && isGiven(given, flag));
  if (unused !== undefined) {
    throw new UsageError(`--${unused} has no meaning with --format json: leave one of them out`);
  }
  if (!isGiven(given, 'null-marker') || isGiven(given, 'key-separator')) return;
  throw new UsageError('--null-marker needs --key-separator: a tombstone deletes a key');
}

async function sendAll(target: Target): Promise<void> {
  const { context } = target;
  const files = context.args.slice(1);
  const send = isGiven(context, 'whole-files') ? sendWhole : sendRecords;
  for (const file of files.length === 0 ? [STDIN_FILE] : files) {
    if (context.signal.aborted) return;
    await send({ ...target, file });
  }
}

interface Target {
  readonly context: CommandContext;
  readonly producer: Producer;
  readonly encoder: RecordEncoder | null;
}

interface Sending extends Target {
  readonly file: string;
}

/** Sends a file as one record. */
async function sendWhole({ context, producer, encoder, file }: Sending): Promise<void> {
  const maxBytes = producer.maxValueBytes;
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of untilAborted(chunksOf(file), context.signal)) {
    sizeBytes += chunk.length;
    if (sizeBytes > maxBytes) throw fileTooLarge(file, maxBytes);
    chunks.push(Buffer.from(chunk));
  }
  if (context.signal.aborted) return; // it may be incomplete
  await senderOf(context, producer, encoder)(Buffer.concat(chunks, sizeBytes), 0, sizeBytes);
}

function fileTooLarge(file: string, maxRecordBytes: number): WalrusError {
  const name = inputName(file);
  const message =
    `Cannot send ${name} as one record: the nodes accept up to ${maxRecordBytes}; ` +
    unknownSizeAdvice('split it', maxRecordBytes);
  return new WalrusError('TOO_LARGE', message, { details: { maxRecordBytes, name } });
}

/** Sends each record of a file. */
async function sendRecords(sending: Sending): Promise<void> {
  const { context, producer, file } = sending;
  const cutter = new RecordCutter({
    delimiter: delimiterBytes(textOf(context, 'delimiter') ?? '\\n'),
    keepsDelimiter: isGiven(context, 'keep-delimiter'),
    isText: isText(context),
    maxRecordBytes: producer.maxValueBytes,
    expansionMax: isJsonInput(context) || sending.encoder !== null ? JSON_EXPANSION_MAX : 1,
    name: inputName(file),
  });
  const send = lineSender(sending, cutter);
  for await (const chunk of watchedChunks(sending, cutter)) {
    cutter.push(chunk);
    while (cutter.next()) {
      const backpressure = send();
      if (backpressure !== undefined) await backpressure;
    }
  }
  if (context.signal.aborted) return; // the rest may be the beginning of a record only
  if (cutter.last()) await send();
}

/** Reads a file, and warns if only bare CRs divide it, also if it then fails for its size. */
async function* watchedChunks(
  { context, file }: Sending,
  cutter: RecordCutter,
): AsyncGenerator<Uint8Array> {
  const chunks = isText(context) ? utf8Chunks(chunksOf(file), inputName(file)) : chunksOf(file);
  let isSeen = false;
  try {
    for await (const chunk of untilAborted(chunks, context.signal)) {
      isSeen ||= isText(context) && cutter.number === 0 && hasBareReturn(chunk);
      yield chunk;
    }
  } finally {
    if (isSeen && cutter.number <= 1) context.output.warn(bareReturnRemark(inputName(file)));
  }
}

/** Returns a function that sends the cutter's present record. */
function lineSender(
  { context, producer, encoder, file }: Sending,
  cutter: RecordCutter,
): () => Promise<void> | undefined {
  const send = senderOf(context, producer, encoder);
  const withLine = (cause: unknown): never => {
    // The producer also throws the failures of earlier records.
    if (!isWalrusError(cause) || producer.counts.failedRecords > 0) throw cause;
    const message = `Line ${cutter.number} of ${inputName(file)}: ${cause.message}`;
    throw new WalrusError(cause.code, message, { details: cause.details, cause });
  };
  const isLine = isText(context);
  return () => {
    try {
      if (isLine) checkNotUtf16(cutter);
      if (cutter.number === 1 && !isJsonInput(context)) lookAtFirst(context, cutter, file);
      return send(cutter.bytes, cutter.start, cutter.length)?.catch(withLine);
    } catch (cause) {
      return withLine(cause);
    }
  };
}

/** UTF-16 is not converted without a mark at the file's start, as after PowerShell's `>>`. */
function checkNotUtf16({ bytes, start, length }: RecordCutter): void {
  if (!mayBeUtf16(bytes, start)) return;
  const encoding = encodingOf(bytes.subarray(start, start + length));
  if (encoding.name === 'UTF-8') return;
  const message = `it is in ${encoding.name}: convert it with ${conversionOf(encoding)}, or keep its bytes with --delimiter '\\n'`;
  throw new WalrusError('INVALID_CONFIG', message);
}

/** Prints remarks about an unusual file. Keyed lines that end with CRLF lose their mark. */
function lookAtFirst(context: CommandContext, cutter: RecordCutter, file: string): void {
  const first = (): Buffer => cutter.bytes.subarray(cutter.start, cutter.start + cutter.length);
  // With --keep-delimiter, the user wants the bytes unchanged.
  if (isGiven(context, 'keep-delimiter')) return;
  const text = textOf(context, 'delimiter');
  const delimiter = text === undefined ? undefined : delimiterBytes(text);
  if (isGiven(context, 'key-separator') && delimiter !== undefined && CRLF.equals(delimiter)) {
    const { name, markBytes } = encodingOf(first());
    if (name === 'UTF-8') cutter.skip(markBytes);
  }
  // With --encode, the bytes are not stored as they are.
  if (isGiven(context, 'encode')) return;
  const input = {
    name: inputName(file),
    delimiter,
    hasFormat: isGiven(context, 'format'),
    hasJsonOutput: context.output.isJson,
  };
  for (const remark of inputRemarks(first(), input)) context.output.warn(remark);
}
