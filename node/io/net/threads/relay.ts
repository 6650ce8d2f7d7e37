/**
 * An I/O thread's end of one connection. It owns the real stream, reads as far as the event loop
 * has given it credit, and decides nothing. A TLS socket also delivers what it has decrypted beyond
 * that, as it does on the event loop.
 */
import { assertDefined } from '../../../../base/assert.ts';
import type { BufferPool } from '../../../../base/binary/bufferPool.ts';
import { copyBytes } from '../../../../base/binary/copy.ts';
import { RunningChecksum } from '../../../../base/binary/runningChecksums.ts';
import { isWalrusError } from '../../../../base/errors.ts';
import type { Clock } from '../../../../base/system/clock.ts';
import { resetStream } from '../../../../base/system/network.ts';
import type { ByteStream, StreamHandlers } from '../../../../base/system/network.ts';
import type { Message, Received } from './channel.ts';
import { COMMAND, FIRST_CREDIT_BYTES, GRANT_BYTES_MIN, REPORT } from './messages.ts';
import type { ClonedError, Command, Report, ThreadChannel } from './messages.ts';
import { COPIED_BYTES_MIN } from './threadWrites.ts';

/** Fewer sent bytes are not worth waking the event loop: they cannot fill its window. */
const URGENT_SENT_BYTES = COPIED_BYTES_MIN / 2;

export interface RelayLink {
  readonly channel: ThreadChannel;
  readonly region: Uint8Array;
  readonly checksumNotes: Int32Array;
  /** For the copies of bytes that are not in the region. */
  readonly buffers: BufferPool;
  readonly clock: Pick<Clock, 'defer'>;
  /** Publishes the channel at the end of this turn, after the relay's `reportSent`. */
  planReport(relay: Relay, isUrgent: boolean): void;
  /** Calls the relay's `reportFilled` within some milliseconds. */
  planProgress(relay: Relay): void;
  forget(id: number): void;
}

/** What is still empty of the buffer that the event loop has lent. */
interface Target {
  readonly bytes: Uint8Array;
  readonly checksum: RunningChecksum;
}

export class Relay implements StreamHandlers {
  readonly #id: number;
  readonly #link: RelayLink;
  #socket: ByteStream | undefined;
  #readBytes = 0;
  /** The position up to which it may read. */
  #limit = FIRST_CREDIT_BYTES;
  #target: Target | null = null;
  /** What it has put into that buffer, and not reported. */
  #filledBytes = 0;
  #sentBytes = 0;
  #reportedSentBytes = 0;
  #isClosed = false;

  constructor(id: number, link: RelayLink) {
    this.#id = id;
    this.#link = link;
  }

  attach(stream: ByteStream): void {
    this.#socket = stream;
  }

  /** Takes a command of the event loop about this stream. */
  take({ kind, a, b, c, bytes }: Received<Command>): void {
    const stream = this.#stream;
    switch (kind) {
      case COMMAND.CREDIT:
        this.#limit = a;
        if (a > this.#readBytes) stream.resume();
        break;
      case COMMAND.READ_INTO:
        // What it has read from position `a` on is in the channel, and the owner copies that.
        if (a + c > this.#readBytes) this.#readInto(b + this.#readBytes - a, b + c);
        break;
      case COMMAND.WRITE:
        this.#writeCopy(bytes);
        break;
      case COMMAND.WRITE_FROM:
        stream.write(this.#link.region.subarray(a, a + b), () => this.#noteSent(b));
        break;
      case COMMAND.REPORT_PROGRESS:
        this.#reportProgress();
        break;
      case COMMAND.END:
        stream.end();
        if (this.#readBytes >= this.#limit) stream.pause();
        break;
      default:
        // Earlier writes get their attempt first, as they would have on the event loop.
        this.#link.clock.defer(() => this.#abort(kind === COMMAND.RESET));
    }
  }

  readBytesMax(): number {
    return this.#readBytes < this.#limit ? this.#limit - this.#readBytes : GRANT_BYTES_MIN;
  }

  readsAfterEnd(): boolean {
    return true;
  }

  onOpen(): void {
    this.#report({ kind: REPORT.OPENED, id: this.#id });
  }

  onData(chunk: Uint8Array): void {
    this.#readBytes += chunk.length;
    const rest = this.#target === null ? chunk : this.#fill(this.#target, chunk);
    if (rest.length > 0) {
      this.#link.channel.sendBytes({ kind: REPORT.DATA, id: this.#id }, rest);
      this.#link.planReport(this, true);
    }
    if (this.#readBytes < this.#limit) return;
    this.reportFilled();
    this.#stream.pause();
  }

  onDrain(): void {
    // Each write reports itself.
  }

  onEnd(): void {
    this.reportFilled();
    this.#report({ kind: REPORT.ENDED, id: this.#id });
  }

  onClose(error: Error | null): void {
    this.reportFilled();
    this.reportSent();
    this.#isClosed = true;
    this.#link.forget(this.#id);
    this.#link.channel.sendValue({ kind: REPORT.CLOSED, id: this.#id }, error && cloned(error));
    this.#link.planReport(this, true);
  }

  reportFilled(): void {
    if (this.#filledBytes === 0) return;
    this.#report({ kind: REPORT.FILLED, id: this.#id, a: this.#filledBytes });
    this.#filledBytes = 0;
  }

  reportSent(): void {
    if (this.#sentBytes === this.#reportedSentBytes || this.#isClosed) return;
    this.#reportedSentBytes = this.#sentBytes;
    this.#link.channel.send({ kind: REPORT.SENT, id: this.#id, a: this.#sentBytes });
  }

  get #stream(): ByteStream {
    return assertDefined(this.#socket, 'A relay has its stream before it is used');
  }

  #readInto(start: number, end: number): void {
    const { region, checksumNotes } = this.#link;
    const checksum = new RunningChecksum(region, checksumNotes, start);
    this.#target = { bytes: region.subarray(start, end), checksum };
  }

  /** @returns the bytes that lie behind the lent buffer. */
  #fill({ bytes: target, checksum }: Target, chunk: Uint8Array): Uint8Array {
    const length = Math.min(chunk.length, target.length);
    // The sockets of Node.js cannot read into shared memory themselves.
    copyBytes(target, length < chunk.length ? chunk.subarray(0, length) : chunk);
    checksum.extendTo(target.byteOffset + length);
    this.#filledBytes += length;
    this.#target = length < target.length ? { bytes: target.subarray(length), checksum } : null;
    // The owner can do nothing with a part of a frame, except to see that it is arriving.
    if (this.#target === null) this.reportFilled();
    else this.#link.planProgress(this);
    return chunk.subarray(length);
  }

  #writeCopy(bytes: Uint8Array): void {
    const { buffers } = this.#link;
    const { length } = bytes;
    const buffer = buffers.takeBriefly(length);
    copyBytes(buffer, bytes);
    this.#stream.write(length < buffer.length ? buffer.subarray(0, length) : buffer, () => {
      buffers.give(buffer);
      this.#noteSent(length);
    });
  }

  #noteSent(length: number): void {
    this.#sentBytes += length;
    this.#link.planReport(this, this.#sentBytes - this.#reportedSentBytes >= URGENT_SENT_BYTES);
  }

  #reportProgress(): void {
    const a = this.#stream.sendProgress?.() ?? this.#sentBytes;
    const b = this.#stream.receiveProgress?.() ?? this.#readBytes;
    this.#link.channel.send({ kind: REPORT.PROGRESS, id: this.#id, a, b });
    this.#link.planReport(this, false);
  }

  #abort(isReset: boolean): void {
    if (this.#isClosed) return;
    if (isReset) resetStream(this.#stream);
    else this.#stream.destroy();
  }

  #report(message: Message<Report>): void {
    this.#link.channel.send(message);
    this.#link.planReport(this, true);
  }
}

function cloned(error: Error): ClonedError {
  const { code, details } = isWalrusError(error)
    ? error
    : ({ code: 'CONNECTION_FAILED', details: {} } as const);
  return { code, message: error.message, details };
}
