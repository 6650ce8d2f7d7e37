/** A named reader of an embedded topic, whose committed offset survives restarts. */
import { checkArgument, wholeNumber } from '../../../base/arguments.ts';
import { isWalrusError, WalrusError } from '../../../base/errors.ts';
import { MIB, offset, type Offset } from '../../../base/units.ts';
import type { CursorState, Note } from './directory.ts';
import { RecordReader, signalOf, type EmbeddedRecord, type WaitOptions } from './reader.ts';
import type { TopicHost } from './topicHost.ts';
import type { TopicLog } from './topicLog.ts';

const COUNT = wholeNumber(1);
/** A `read()` ends once its keys and values have this size. */
const READ_BYTES_MAX = 16 * MIB;

export class EmbeddedCursor implements AsyncIterable<EmbeddedRecord> {
  readonly name: string;
  readonly #host: TopicHost;
  readonly #log: TopicLog;
  readonly #note: Note<CursorState>;
  readonly #reader: RecordReader;

  /** For its topic only. */
  constructor(host: TopicHost, log: TopicLog, note: Note<CursorState>) {
    this.name = note.state.cursor;
    this.#host = host;
    this.#log = log;
    this.#note = note;
    this.#reader = new RecordReader(host, log, offset(note.state.offset));
  }

  /** The offset of the next record to read. After a restart, it is the committed offset. */
  get position(): Offset {
    return this.#reader.position;
  }

  /** As of the last `commit()`, which is durable once its promise resolves. */
  get committedOffset(): Offset {
    return offset(this.#note.state.offset);
  }

  /** How many durable records the topic has from the committed offset on. */
  get backlog(): number {
    const { durableOffset, startOffset } = this.#log;
    return Math.max(0, durableOffset - Math.max(this.committedOffset, startOffset));
  }

  /**
   * Returns the next record without moving on; null if there is none yet.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE if it has been deleted; as `topic.read()`
   */
  peek(): EmbeddedRecord | null {
    return this.#reader.peek();
  }

  /** Returns the next records, up to about 16 MiB, and moves past them. Throws as `peek()`. */
  read(maxRecords = 1000): EmbeddedRecord[] {
    checkArgument('The maxRecords of read()', maxRecords, COUNT);
    const records: EmbeddedRecord[] = [];
    try {
      for (let bytes = 0; records.length < maxRecords && bytes < READ_BYTES_MAX;) {
        const record = this.#reader.next();
        if (record === null) break;
        records.push(record);
        bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      }
    } catch (error) {
      // The position is past these records, so they must be returned. The next call throws.
      if (records.length === 0 || !isWalrusError(error)) throw error;
    }
    return records;
  }

  /**
   * Resolves with true once there is a record to read, and with false after the signal or
   * `close()`.
   */
  wait(options: WaitOptions = {}): Promise<boolean> {
    return this.#reader.wait(signalOf('wait()', options));
  }

  /** Reads and waits for records until the signal or `close()`. It commits nothing. */
  follow(options: WaitOptions = {}): AsyncGenerator<EmbeddedRecord, void, undefined> {
    return this.#reader.follow(signalOf('follow()', options));
  }

  [Symbol.asyncIterator](): AsyncGenerator<EmbeddedRecord, void, undefined> {
    return this.follow();
  }

  /** Moves the position, but not the committed offset. @throws {WalrusError} OFFSET_OUT_OF_RANGE */
  seek(to: number): void {
    this.#reader.checkUsable();
    checkDurable(this.#log, 'seek()', to);
    this.#log.checkKept(to);
    this.#reader.seek(offset(to));
    this.#log.wake();
  }

  /**
   * Records that everything before an offset is done. The position moves forward to it, if it is
   * behind.
   * @param next - The offset at which to continue after a restart. Default: the position.
   * @returns the promise of this turn's appends.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE beyond the durable records, DISK_FAILED
   */
  commit(next: number = this.position): Promise<void> {
    this.#reader.checkUsable();
    checkDurable(this.#log, 'commit()', next);
    this.#host.change(this.#log);
    this.#host.directory.update(this.#note, { offset: next });
    if (next > this.position) this.#reader.seek(offset(next));
    return this.#host.changed();
  }

  /** For its topic only. */
  discard(): void {
    this.#reader.ended = new WalrusError('CONFLICT', `The cursor "${this.name}" has been deleted`);
    this.#log.wake();
  }
}

export const OFFSET = wholeNumber(0);

/** @throws {WalrusError} INVALID_CONFIG, OFFSET_OUT_OF_RANGE */
export function checkDurable({ durableOffset, name }: TopicLog, call: string, at: number): void {
  checkArgument(`The offset of ${call}`, at, OFFSET);
  if (at <= durableOffset) return;
  const message = `Cannot call ${call} with offset ${at}: topic "${name}" is only durable up to ${durableOffset}`;
  throw new WalrusError('OFFSET_OUT_OF_RANGE', message, { details: { durableOffset } });
}
