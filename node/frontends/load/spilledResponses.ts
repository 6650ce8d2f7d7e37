/** Responses that leave by way of the spill file, and those behind them on their connection. */
import { resetStream } from '../../../base/system/network.ts';
import { OWN_BYTES_MAX } from '../../../base/scheduling/transferMemory.ts';
import type { ByteStream } from '../../../base/system/network.ts';
import type { SpillFile, SpilledMessage } from './spillFile.ts';

/** What a response is made of. */
export interface Releasable {
  release(): void;
}

/** What was written in one go. */
interface Entry {
  sizeBytes: number;
  /** Empty once they are spilled. */
  parts: Uint8Array[];
  readonly buffers: Releasable[];
  readonly onSent: (() => void)[];
  message: SpilledMessage | null;
  readonly stored: Promise<void>;
}

type Output = Pick<ByteStream, 'write' | 'end' | 'destroy' | 'reset'>;

export class SpilledResponses {
  /** What the operating system has yet to take, and how much of that is not spilled. */
  unsentBytes = 0;
  memoryBytes = 0;
  /** Whether it waits for the client, and not for the disk. */
  isSending = false;
  readonly #file: SpillFile;
  readonly #stream: Output;
  readonly #onShrunk: () => void;
  readonly #entries: Entry[] = [];
  #open: Entry | null = null;
  #isEnding = false;
  #isClosed = false;

  constructor(file: SpillFile, stream: Output, onShrunk: () => void) {
    this.#file = file;
    this.#stream = stream;
    this.#onShrunk = onShrunk;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  write(bytes: Uint8Array, onSent?: () => void, buffers?: Releasable): void {
    if (bytes.length === 0) return;
    const entry = (this.#open ??= this.#begin());
    entry.parts.push(bytes);
    if (onSent !== undefined) entry.onSent.push(onSent);
    if (buffers !== undefined) entry.buffers.push(buffers);
    entry.sizeBytes += bytes.length;
    this.unsentBytes += bytes.length;
    this.memoryBytes += bytes.length;
  }

  /** Ends the stream after the last response. */
  end(): void {
    this.#isEnding = true;
  }

  close(): void {
    this.#isClosed = true;
    for (const { message } of this.#entries.splice(0)) message?.free();
  }

  #begin(): Entry {
    const stored = Promise.resolve().then(() => this.#store(entry));
    const entry: Entry = {
      sizeBytes: 0,
      parts: [],
      buffers: [],
      onSent: [],
      message: null,
      stored,
    };
    if (this.#entries.push(entry) === 1) void this.#send(entry);
    return entry;
  }

  /** What cannot be spilled stays in memory, where it is counted already. */
  async #store(entry: Entry): Promise<void> {
    this.#open = null;
    if (this.#isClosed || entry.sizeBytes <= OWN_BYTES_MAX) return;
    entry.message = this.#file.allocate(entry.sizeBytes);
    if ((await entry.message?.append(entry.parts)) !== true) {
      entry.message?.free();
      entry.message = null;
      return;
    }
    entry.parts = [];
    for (const buffers of entry.buffers) buffers.release();
    this.memoryBytes -= entry.sizeBytes;
    this.#notify();
  }

  async #send(entry: Entry): Promise<void> {
    await entry.stored;
    const { message } = entry;
    if (message === null) {
      await this.#write(entry.parts, entry.sizeBytes);
      this.memoryBytes -= entry.sizeBytes;
    }
    while (message !== null && message.unreadBytes > 0) {
      const piece = await message.read();
      if (piece === null) {
        resetStream(this.#stream);
        return;
      }
      await this.#write([piece], piece.length);
    }
    message?.free();
    this.#entries.shift();
    const [next] = this.#entries;
    if (next !== undefined) void this.#send(next);
    else if (this.#isEnding) this.#stream.end();
    for (const onSent of entry.onSent) onSent();
    this.#notify();
  }

  /** Never resolves if the stream closes first. */
  async #write(parts: readonly Uint8Array[], sizeBytes: number): Promise<void> {
    this.isSending = true;
    await new Promise<void>((resolve) => {
      for (const [at, part] of parts.entries())
        this.#stream.write(part, at === parts.length - 1 ? resolve : undefined);
    });
    this.isSending = false;
    this.unsentBytes -= sizeBytes;
  }

  #notify(): void {
    if (!this.#isClosed) this.#onShrunk();
  }
}
