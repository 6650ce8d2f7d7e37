/** The output of a command: results on stdout, everything else on stderr, as text or as JSON. */
import { causeCodeOf, isWalrusError, messageOf } from '../../base/errors.ts';
import type { ErrorCode, ErrorDetails } from '../../base/errors.ts';
import { escapeControls } from '../../base/text/quoting.ts';
import { UsageError } from '../parsing/usageError.ts';

/** The exit codes. They are also in docs/reference/cli.md. */
export const EXIT = {
  ok: 0,
  failure: 1,
  usage: 2,
  notFound: 3,
  unavailable: 4,
  incompatible: 5,
  interrupted: 130,
} as const;

/** The meaning of each exit code, for the documentation. */
export const EXIT_MEANINGS: Readonly<Record<keyof typeof EXIT, string>> = {
  ok: 'Success.',
  failure: 'Failure. The message says why.',
  usage: 'Invalid arguments or configuration.',
  notFound:
    'The topic, partition, segment, group, user, transactional id, schema or offset does not exist.',
  unavailable: 'The cluster is unreachable or temporarily unavailable. A retry may help.',
  incompatible: "A schema breaks its subject's compatibility level.",
  interrupted: 'Interrupted (Ctrl-C). The request may still take effect.',
};

const USAGE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'INVALID_CONFIG',
  'INVALID_TOPIC_NAME',
  'INVALID_REPLICATION',
  'INVALID_SCHEMA',
]);
const NOT_FOUND: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'TOPIC_NOT_FOUND',
  'PARTITION_NOT_FOUND',
  'SEGMENT_NOT_FOUND',
  'GROUP_NOT_FOUND',
  'NODE_NOT_FOUND',
  'USER_NOT_FOUND',
  'TRANSACTIONAL_ID_NOT_FOUND',
  'SCHEMA_NOT_FOUND',
  'OFFSET_OUT_OF_RANGE',
]);

/** The exit code for any error. */
export function exitCodeOf(error: unknown): number {
  if (error instanceof UsageError) return EXIT.usage;
  if (!isWalrusError(error)) return EXIT.failure;
  if (USAGE.has(error.code)) return EXIT.usage;
  if (NOT_FOUND.has(error.code)) return EXIT.notFound;
  if (error.code === 'INCOMPATIBLE_SCHEMA') return EXIT.incompatible;
  return error.retriable ? EXIT.unavailable : EXIT.failure;
}

/** What to do about a failure, by its code. */
export type Hints = Readonly<Partial<Record<ErrorCode, string>>>;

const HINTS: Hints = {
  CONNECTION_FAILED:
    'is a node running there? Start a cluster with `walrus dev`, or give --addr HOST:PORT',
  TLS_FAILED: 'see docs/security.md#tls',
  TOPIC_NOT_FOUND: 'create it with `walrus topic create NAME`, or see `walrus topic list`',
  NOT_ENOUGH_REPLICAS: 'too few nodes are up: see `walrus cluster status`',
  METADATA_UNAVAILABLE:
    'is a quorum of the nodes up? See `walrus cluster status`, and `walrus cluster recover --help` if their disks are lost',
  STORAGE_QUOTA_EXCEEDED:
    'see `walrus storage-quota list`; `walrus topic alter TOPIC --retention TIME` permanently deletes older records',
  DISK_FULL:
    'give the nodes more space, or delete records permanently: `walrus topic alter TOPIC --retention-bytes SIZE` keeps the newest SIZE of each partition, rounded up to whole segments, and `--retention TIME` the records of that age or less; `walrus topic delete-records TOPIC --before latest` keeps none',
  DISK_FAILED: 'see `walrus cluster status`, and look at the disk of the node that it names',
  TIMED_OUT: 'is a quorum of the nodes up? See `walrus cluster status`',
};

/** The error code from docs/reference/errors.md; null if it is not an error of Walrus. */
function describe(error: unknown): { code: ErrorCode | null; details: ErrorDetails } {
  if (isWalrusError(error)) return error;
  return { code: error instanceof UsageError ? 'INVALID_CONFIG' : null, details: {} };
}

/** How a node of any release refuses a request of another node that it does not know. */
const PEER_REFUSAL = /^This node does not serve requests \d+$/;

/** The message of an error. The refusal of a peer is reworded: "this node" would mislead. */
export function explainedMessage(error: unknown): string {
  if (!isWalrusError(error, 'UNKNOWN_COMMAND') || !PEER_REFUSAL.test(error.message)) {
    return messageOf(error);
  }
  return 'The request was forwarded to a node that runs an older version of Walrus and has to be upgraded first: see `walrus cluster upgrade`';
}

/** Why standard output accepts no more, for people. */
export function outputFailure(error: NodeJS.ErrnoException): Error {
  const why = error.code === 'ENOSPC' ? 'no space is left there' : error.message;
  return new Error(`Cannot write to standard output: ${why}`, { cause: error });
}

/** Asks the user. The answer is empty if none comes before the signal. */
export type Ask = (question: string, signal: AbortSignal) => Promise<string>;

export interface Streams {
  /** @param done - Called when the bytes may be changed. */
  out(content: string | Uint8Array, done?: () => void): void;
  err(text: string): void;
  /** Whether `out` is a terminal. Very long names are only cut there. */
  readonly isTerminal?: boolean;
  /** Absent if nobody is there to answer. */
  readonly ask?: Ask | undefined;
}

/** The widest column of a table, because a name may have 249 characters. */
const COLUMN_WIDTH_MAX = 48;
const CUT = '...';
/** It replaces invalid bytes, some of which a terminal would obey. */
const UTF8 = new TextDecoder();

function cut(cell: string): string {
  if (cell.length <= COLUMN_WIDTH_MAX) return cell;
  return `${cell.slice(0, COLUMN_WIDTH_MAX - CUT.length)}${CUT}`;
}

/** A cell stays on its line, whatever its text. */
function alignColumns(given: readonly (readonly string[])[]): string[] {
  const rows = given.map((row) => row.map((cell) => escapeControls(cell).replaceAll('\n', '\\n')));
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.min(COLUMN_WIDTH_MAX, Math.max(...rows.map((row) => (row[column] ?? '').length))),
  );
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}

export class Output {
  readonly isJson: boolean;
  /** undefined in scripts, which `--json` implies. */
  readonly ask: Ask | undefined;
  readonly #streams: Streams;

  constructor(streams: Streams, isJson: boolean) {
    this.#streams = streams;
    this.isJson = isJson;
    this.ask = isJson ? undefined : streams.ask;
  }

  /** Prints a result: `value` as JSON, or the text. */
  result(value: unknown, text: string | readonly string[]): void {
    if (this.isJson) {
      this.#print(JSON.stringify(value));
      return;
    }
    const lines = typeof text === 'string' ? [text] : text;
    if (lines.length > 0) this.#print(lines.join('\n'));
  }

  /** Others have chosen names and schemas. A file gets them unchanged, and a terminal as text. */
  #print(text: string): void {
    this.#streams.out(`${this.#streams.isTerminal === true ? escapeControls(text) : text}\n`);
  }

  #tell(text: string): void {
    this.#streams.err(`${escapeControls(text)}\n`);
  }

  /** Prints records: unchanged, except to a terminal. Resolves when the bytes may be changed. */
  bytes(bytes: Uint8Array): Promise<void> {
    const content = this.#streams.isTerminal === true ? escapeControls(UTF8.decode(bytes)) : bytes;
    return new Promise((resolve) => this.#streams.out(content, resolve));
  }

  /** Prints a result as a table. */
  table(value: unknown, rows: readonly (readonly string[])[]): void {
    const shown = this.#streams.isTerminal === true ? rows.map((row) => row.map(cut)) : rows;
    this.result(value, alignColumns(shown));
  }

  /** Prints a table as a remark, after an empty line. Prints nothing without rows. */
  noteTable(head: readonly string[], rows: readonly (readonly string[])[]): void {
    if (rows.length > 0) this.note(['', ...alignColumns([head, ...rows])].join('\n'));
  }

  /** Prints a remark for people. */
  note(text: string): void {
    if (!this.isJson) this.#tell(text);
  }

  /** Prints a warning: it worked, but may not be what the user wants. */
  warn(message: string): void {
    this.#tell(this.isJson ? JSON.stringify({ warning: { message } }) : `walrus: ${message}`);
  }

  /** @param hints - Those of the command. They take precedence over the general ones. */
  error(error: unknown, hints: Hints = {}): void {
    const message = explainedMessage(error);
    if (this.isJson) {
      const { code, details } = describe(error);
      this.#tell(JSON.stringify({ error: { code, message, details } }));
      return;
    }
    const hint = isWalrusError(error) ? { ...HINTS, ...hints }[causeCodeOf(error)] : undefined;
    const code = isWalrusError(error) ? ` (${error.code})` : '';
    this.#tell(`walrus: ${message}${code}${hint === undefined ? '' : `; ${hint}`}`);
  }
}
