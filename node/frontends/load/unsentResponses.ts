/** The responses that one connection has written, and that the operating system has yet to take. */
import { OWN_BYTES_MAX, type TransferMemory } from '../../../base/scheduling/transferMemory.ts';
import { TransferPace } from '../../../base/scheduling/transferPace.ts';
import type { ResponseAccount } from '../../log/read/responseMemory.ts';
import type { NodeMemory, Transfer, TransferOwner } from './nodeMemory.ts';
import { type Releasable, SpilledResponses } from './spilledResponses.ts';

export class UnsentResponses implements ResponseAccount, Transfer {
  readonly pool: TransferMemory;
  readonly pace = new TransferPace();
  readonly owner: TransferOwner;
  readonly stallReason = 'its client has stopped reading responses';
  readonly #node: NodeMemory;
  #writtenBytes = 0;
  #lastSpilled: SpilledResponses | null = null;
  /** What it has added to the pool. */
  #heldBytes = 0;
  /** The most that was unsent during this transfer; 0 if there is none. */
  #peakBytes = 0;
  /**
   * A client that pipelines may always have unsent bytes. So a transfer is what had been written at
   * its first review, and ends at this value of `#writtenBytes`.
   */
  #transferEnd: number | null = null;
  #isClosed = false;

  constructor(node: NodeMemory, owner: TransferOwner) {
    this.pool = node.responses;
    this.owner = owner;
    this.#node = node;
  }

  /** Whether the client must read its responses before it gets more, even small ones. */
  get isBacklogged(): boolean {
    if (this.#heldBytes === 0) return false;
    if (this.#spilled !== null) return true;
    return this.pace.isSlow ? this.pool.isContended : this.pool.isFull;
  }

  get pendingBytes(): number {
    return this.#spilled?.unsentBytes ?? this.owner.stream.pendingBytes;
  }

  get spilledBytes(): number {
    return this.#spilled === null ? 0 : this.#spilled.unsentBytes - this.#spilled.memoryBytes;
  }

  get #spilled(): SpilledResponses | null {
    return this.#lastSpilled?.isEmpty === false ? this.#lastSpilled : null;
  }

  /** @param buffers - Released early if the response is spilled. */
  write(bytes: Uint8Array, onSent?: () => void, buffers?: Releasable): void {
    const detour = this.#detour();
    if (detour === null) this.owner.stream.write(bytes, onSent);
    else detour.write(bytes, onSent, buffers);
    this.#noteWritten(bytes);
  }

  /** As `ByteStream.writeLast`. */
  writeLast(bytes: Uint8Array): void {
    const { stream } = this.owner;
    if (stream.writeLast === undefined || this.#detour() !== null) {
      this.write(bytes);
      return;
    }
    stream.writeLast(bytes);
    this.#noteWritten(bytes);
  }

  /** Sends what is written, then closes. */
  end(): void {
    (this.#spilled ?? this.owner.stream).end();
  }

  /** Counts what is unsent now. */
  update(): void {
    const pendingBytes = this.#isClosed ? 0 : this.pendingBytes;
    if (pendingBytes <= OWN_BYTES_MAX && this.#peakBytes === 0) return;
    const memoryBytes = pendingBytes - this.spilledBytes;
    const heldBytes = memoryBytes <= OWN_BYTES_MAX ? 0 : memoryBytes;
    if (this.#peakBytes === 0) this.#node.watch(this);
    this.pool.add(this.pace, heldBytes - this.#heldBytes);
    this.#heldBytes = heldBytes;
    this.#peakBytes = Math.max(this.#peakBytes, pendingBytes);
    if (pendingBytes > OWN_BYTES_MAX || this.#spilled !== null) return;
    this.#node.unwatch(this);
    this.#finishTransfer(0);
  }

  review(): void {
    this.update();
    // Time in which the node waits for its disk is not the client's fault.
    if (this.#peakBytes > 0 && this.#spilled?.isSending !== false) this.#reviewTransfer();
    this.owner.onReview(false);
  }

  close(): void {
    this.#isClosed = true;
    this.#lastSpilled?.close();
    this.update();
  }

  /** @returns null if the next bytes go straight to the stream. */
  #detour(): SpilledResponses | null {
    if (!this.pool.mustSpill(this.pace)) return this.#spilled;
    const { owner } = this;
    const onShrunk = (): void => owner.onReview(false);
    return (this.#lastSpilled ??= new SpilledResponses(
      this.#node.spillFile,
      owner.stream,
      onShrunk,
    ));
  }

  #noteWritten(bytes: Uint8Array): void {
    this.#writtenBytes += bytes.length;
    this.update();
  }

  #reviewTransfer(): void {
    const sentBytes = this.#writtenBytes - this.pendingBytes;
    if (sentBytes >= (this.#transferEnd ?? Infinity)) this.#finishTransfer(this.pendingBytes);
    this.#transferEnd ??= this.#writtenBytes;
    const { stream } = this.owner;
    this.pace.review(this.#peakBytes, stream.sendProgress?.() ?? sentBytes);
    if (this.#heldBytes > 0) this.pool.reclassify(this.pace);
  }

  #finishTransfer(nextBytes: number): void {
    this.pace.finish(this.#peakBytes);
    this.#peakBytes = nextBytes;
    this.#transferEnd = null;
  }
}
