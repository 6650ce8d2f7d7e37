/**
 * Joins the small messages that one callback sends to a peer, so that a request over a thousand
 * partitions costs a few frames, checksums and buffers instead of thousands (docs/adr/0230).
 *
 * Messages keep their order. The first one leaves as it is: most callbacks send no other, and it
 * shows whether the peer's queue is full. A bundle that is dropped later is like any lost message.
 */
import { copyBytes } from '../../base/binary/copy.ts';
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { ByteWriter } from '../../base/binary/bytes.ts';
import type { PeerTransport } from '../../base/system/network.ts';
import { KIB } from '../../base/units.ts';
import { addToBundle } from '../../protocol/peer/bundle.ts';

/** A larger message is not worth copying. */
export const BUNDLED_BYTES_MAX = 8 * KIB;
/** A bundle leaves when it has this size. */
export const BUNDLE_BYTES = 56 * KIB;

export interface BundlerOptions {
  readonly transport: Pick<PeerTransport, 'send'>;
  readonly buffers: BufferPool;
}

interface OpenBundle {
  address: string;
  readonly writer: ByteWriter;
}

export class Bundler {
  readonly #options: BundlerOptions;
  /** One for each peer that this callback has sent to. */
  readonly #open: OpenBundle[] = [];
  readonly #spare: OpenBundle[] = [];

  constructor(options: BundlerOptions) {
    this.#options = options;
  }

  /** As `PeerTransport.send`. */
  send(address: string, parts: readonly Uint8Array[], onReleased?: () => void): boolean {
    const { transport } = this.#options;
    const bundle = this.#open.find((each) => each.address === address);
    if (bundle === undefined) {
      const isTaken = transport.send(address, parts, onReleased);
      if (isTaken) this.#begin(address);
      return isTaken;
    }
    let sizeBytes = 0;
    for (const part of parts) sizeBytes += part.length;
    if (sizeBytes > BUNDLED_BYTES_MAX) {
      this.#flush(bundle);
      return transport.send(address, parts, onReleased);
    }
    addToBundle(bundle.writer, parts, sizeBytes);
    onReleased?.();
    if (bundle.writer.length >= BUNDLE_BYTES) this.#flush(bundle);
    return true;
  }

  #begin(address: string): void {
    const bundle = this.#spare.pop() ?? { address, writer: new ByteWriter() };
    bundle.address = address;
    if (this.#open.push(bundle) === 1) void Promise.resolve().then(() => this.#end());
  }

  #end(): void {
    for (let bundle = this.#open.pop(); bundle; bundle = this.#open.pop()) {
      this.#flush(bundle);
      this.#spare.push(bundle);
    }
  }

  #flush({ address, writer }: OpenBundle): void {
    const { length } = writer;
    if (length === 0) return;
    const { transport, buffers } = this.#options;
    const buffer = buffers.takeBriefly(length);
    copyBytes(buffer, writer.view());
    writer.clear();
    transport.send(address, [buffer.subarray(0, length)], () => buffers.give(buffer));
  }
}
