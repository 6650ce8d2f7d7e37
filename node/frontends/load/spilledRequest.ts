/** The rest of a request, which gathers in the spill file until it is complete. */
import { ByteWriter } from '../../../base/binary/bytes.ts';
import type { SpilledMessage } from './spillFile.ts';

export class SpilledRequest {
  missingBytes: number;
  /** What has happened to the connection after its last byte, in order. */
  readonly onDelivered: (() => void)[] = [];
  readonly #message: SpilledMessage;
  readonly #onWritten: (isStored: boolean) => void;
  /** Less than a piece; or once it is complete, what has arrived behind it. */
  #unwritten = new ByteWriter();
  #writeCount = 0;

  constructor(
    message: SpilledMessage,
    missingBytes: number,
    onWritten: (isStored: boolean) => void,
  ) {
    this.#message = message;
    this.missingBytes = missingBytes;
    this.#onWritten = onWritten;
  }

  get isWriting(): boolean {
    return this.#writeCount > 0;
  }

  get pieceBytes(): number {
    return this.#message.pieceBytes;
  }

  /** Copies the chunk. */
  push(chunk: Uint8Array): void {
    const own = chunk.subarray(0, this.missingBytes);
    this.missingBytes -= own.length;
    this.#unwritten.raw(own);
    const isDue = this.missingBytes === 0 || this.#unwritten.length >= this.pieceBytes;
    if (own.length > 0 && isDue) void this.#write();
    this.#unwritten.raw(chunk.subarray(own.length));
  }

  /** @returns all that was pushed, or null if the disk has lost it. */
  async readAll(): Promise<Uint8Array[] | null> {
    const bytes = await this.#message.read(Infinity);
    if (bytes === null) return null;
    return this.#unwritten.length === 0 ? [bytes] : [bytes, this.#unwritten.finish()];
  }

  /** It has been delivered, or never will be. */
  end(): void {
    this.#message.free();
    for (const callback of this.onDelivered.splice(0)) callback();
  }

  async #write(): Promise<void> {
    const stored = this.#message.append([this.#unwritten.finish()]);
    this.#unwritten = new ByteWriter();
    this.#writeCount += 1;
    const isStored = await stored;
    this.#writeCount -= 1;
    this.#onWritten(isStored);
  }
}
