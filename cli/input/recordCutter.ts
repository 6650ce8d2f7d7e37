/**
 * Splits a byte stream into records at a delimiter. What follows the last delimiter is a record
 * too, unless it is empty. All chunks go through one buffer. This copies each byte once, but
 * creates no garbage, however long the stream is.
 */
import { WalrusError } from '../../base/errors.ts';
import { unknownSizeAdvice } from '../../base/net/frameLimit.ts';

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const UTF8_MARK = Buffer.from('\uFEFF');

export interface RecordCutterOptions {
  /** At least one byte. */
  readonly delimiter: Uint8Array;
  /** Leaves the delimiter at the end of each record. */
  readonly keepsDelimiter: boolean;
  /**
   * Leaves out a CR at the end of a record, and byte-order marks at its start. Files that were
   * joined have a mark in the middle.
   */
  readonly isText?: boolean;
  readonly maxRecordBytes: number;
  /** By what factor the input of a record may be longer than the record. Default 1. */
  readonly expansionMax?: number;
  /** The name of the file, for messages. */
  readonly name: string;
}

export class RecordCutter {
  /** The present record is a range of `bytes`, once `next()` has returned true. */
  bytes: Buffer = Buffer.alloc(0);
  start = 0;
  length = 0;
  /** The number of the record, from 1. */
  number = 0;
  readonly #options: RecordCutterOptions;
  readonly #delimiter: Buffer;
  /** Bytes that were added but not split yet are in `#at .. #end` of the buffer. */
  #buffer: Buffer = Buffer.alloc(0);
  #at = 0;
  #end = 0;

  constructor(options: RecordCutterOptions) {
    this.#options = options;
    this.#delimiter = Buffer.from(options.delimiter);
  }

  /**
   * Adds the next chunk and copies it. Call it after `next()` has returned false. The present
   * record is no longer valid then.
   */
  push(chunk: Uint8Array): void {
    const rest = this.#end - this.#at;
    const needed = rest + chunk.length;
    const old = this.#buffer;
    if (needed > old.length) this.#buffer = Buffer.allocUnsafeSlow(needed + chunk.length);
    this.#buffer.set(old.subarray(this.#at, this.#end), 0);
    this.#buffer.set(chunk, rest);
    this.#at = 0;
    this.#end = needed;
  }

  /** Moves to the next complete record. */
  next(): boolean {
    const end = this.#buffer.indexOf(this.#delimiter, this.#at);
    const next = end + this.#delimiter.length;
    // There may be bytes of earlier chunks after the end.
    if (end < 0 || next > this.#end) {
      const trimmedBytesMax = this.#options.isText === true ? UTF8_MARK.length + 1 : 0;
      this.#checkSize(this.#end - this.#at - trimmedBytesMax, this.number + 1);
      return false;
    }
    this.#set(this.#options.keepsDelimiter ? next : end);
    this.#at = next;
    return true;
  }

  /** Removes the first bytes of the present record. */
  skip(count: number): void {
    this.start += count;
    this.length -= count;
  }

  /** Moves to the rest after the end of the stream. */
  last(): boolean {
    if (this.#at >= this.#end) return false;
    this.#set(this.#end);
    this.#at = this.#end;
    return this.start < this.#end; // an empty text file can have a mark
  }

  #set(end: number): void {
    this.bytes = this.#buffer;
    this.start = this.#at;
    this.length = end - this.#at;
    this.number += 1;
    if (this.#options.isText === true) this.#trim();
    this.#checkSize(this.length, this.number);
  }

  #trim(): void {
    while (this.#beginsWithMark()) this.skip(UTF8_MARK.length);
    const last = this.bytes[this.start + this.length - 1];
    if (this.length > 0 && last === CARRIAGE_RETURN) this.length -= 1;
  }

  #beginsWithMark(): boolean {
    const { bytes, start, length } = this;
    if (length < UTF8_MARK.length || bytes[start] !== UTF8_MARK[0]) return false;
    return UTF8_MARK.compare(bytes, start, start + UTF8_MARK.length) === 0;
  }

  #checkSize(sizeBytes: number, number: number): void {
    const { maxRecordBytes, name, expansionMax = 1 } = this.#options;
    if (sizeBytes <= maxRecordBytes * expansionMax) return;
    const noun = this.#delimiter.at(-1) === LINE_FEED ? 'Line' : 'Record';
    const message =
      `${noun} ${number} of ${name} is larger than the ${maxRecordBytes} bytes that the nodes accept: ` +
      unknownSizeAdvice('choose another --delimiter', maxRecordBytes);
    throw new WalrusError('TOO_LARGE', message, { details: { maxRecordBytes, name, number } });
  }
}
