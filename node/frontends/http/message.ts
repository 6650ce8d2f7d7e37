/** A body or a response in transit. It is spilled once its memory is scarce (docs/adr/0410). */
import { ByteWriter } from '../../../base/binary/bytes.ts';
import type { MemoryPool } from '../../../base/scheduling/memoryPool.ts';
import { OWN_BYTES_MAX } from '../../../base/scheduling/transferMemory.ts';
import { OVERLOADED_MESSAGE } from '../../server/serverContext.ts';
import type { SpilledMessage } from '../load/spillFile.ts';
import type { Capacity } from './capacity.ts';

/** A client that moves no byte for longer is stalled. */
export const HTTP_IDLE_MS_MAX = 30_000;

class Message {
  protected readonly capacity: Capacity;
  protected readonly pool: MemoryPool;
  protected spilled: SpilledMessage | null = null;
  #heldBytes = 0;

  constructor(capacity: Capacity, pool: MemoryPool) {
    this.capacity = capacity;
    this.pool = pool;
  }

  get isSpilled(): boolean {
    return this.spilled !== null;
  }

  release(): void {
    this.spilled?.free();
    this.hold(0);
  }

  protected hold(bytes: number): void {
    const addedBytes = bytes - this.#heldBytes;
    this.#heldBytes = bytes;
    this.pool.add(addedBytes);
  }

  protected spillIfScarce(bytesMax: number): void {
    if (this.#heldBytes > OWN_BYTES_MAX && this.capacity.isScarce(this.pool))
      this.spilled ??= this.capacity.spill(bytesMax);
  }
}

/** Only bytes that have arrived take memory, since announced ones may never come. */
export class Body extends Message {
  /** A list of tiny chunks would take far more memory than their bytes. */
  #bytes = new ByteWriter();

  /** @param bytesMax - Of the whole body. @throws {WalrusError} OVERLOADED */
  async append(chunk: Uint8Array, bytesMax: number): Promise<void> {
    const wasFull = this.pool.isFull;
    this.#bytes.raw(chunk);
    this.hold(this.#bytes.length);
    if (this.#bytes.length <= OWN_BYTES_MAX) return;
    this.spillIfScarce(bytesMax);
    if (this.spilled !== null) await this.#flush(this.spilled);
    else if (wasFull) throw this.capacity.overloaded(OVERLOADED_MESSAGE);
  }

  /** @throws {WalrusError} OVERLOADED, and as `awaitMemory`. */
  async finish(awaitMemory: (pool: MemoryPool) => Promise<void>): Promise<Uint8Array> {
    const { spilled, pool } = this;
    if (spilled === null) return this.#bytes.finish();
    await this.#flush(spilled);
    while (pool.isFull) await awaitMemory(pool);
    this.hold(spilled.unreadBytes);
    const bytes = await spilled.read(Infinity);
    if (bytes === null) throw this.capacity.overloaded(OVERLOADED_MESSAGE);
    return bytes;
  }

  async #flush(spilled: SpilledMessage): Promise<void> {
    if (!(await spilled.append([this.#bytes.finish()])))
      throw this.capacity.overloaded(OVERLOADED_MESSAGE);
    this.#bytes = new ByteWriter();
    this.hold(0);
  }
}

/** A response or an event. Its sender keeps no other reference to the bytes. */
export class Reply extends Message {
  /** Empty once they are spilled. */
  #parts: Uint8Array[];

  constructor(capacity: Capacity, pool: MemoryPool, bytes: Uint8Array) {
    super(capacity, pool);
    this.#parts = [bytes];
    this.hold(bytes.length);
    this.spillIfScarce(bytes.length);
  }

  /** Yields null if the disk has lost the rest. */
  async *pieces(): AsyncGenerator<Uint8Array | null> {
    const { spilled } = this;
    if (spilled === null || !(await this.#store(spilled))) {
      yield* this.#parts;
      return;
    }
    while (spilled.unreadBytes > 0) yield await spilled.read();
  }

  async #store(spilled: SpilledMessage): Promise<boolean> {
    if (!(await spilled.append(this.#parts))) return false;
    this.#parts = [];
    this.hold(0);
    return true;
  }
}
