/** Packs the records of many segments into few objects, and uploads several at once. */
import { crc32c } from '../../base/binary/crc32c.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { ResponseBuffers } from '../../base/binary/responseBuffers.ts';
import type { SegmentRange, TailObject } from '../../protocol/peer/cuts.ts';
import { encodeVersioned, joined } from '../tiering/layout.ts';
import { putPatiently } from '../tiering/patientPut.ts';
import type { WriterServices } from '../tiering/objectWriter.ts';
import { TAIL_INDEX, tailKey } from './cutLayout.ts';
import type { Piece } from './cutLayout.ts';

export class TailWriter {
  readonly #services: WriterServices;
  readonly #name: Pick<TailObject, 'folder' | 'cut' | 'nodeId'>;
  readonly #nextNumber: () => number;
  readonly #tails: TailObject[] = [];
  readonly #puts: Promise<void>[] = [];
  #pieces: Piece[] = [];
  #content: Uint8Array[] = [];
  #buffers: ResponseBuffers;
  #position = 0;
  #failure: WalrusError | null = null;

  /** @param nextNumber - Shared by a node's writers of one cut, so that no key is used twice. */
  constructor(
    services: WriterServices,
    { folder, cut }: Pick<TailObject, 'folder' | 'cut'>,
    nextNumber: () => number,
  ) {
    this.#nextNumber = nextNumber;
    this.#services = services;
    this.#name = { folder, cut, nodeId: services.self.nodeId };
    this.#buffers = new ResponseBuffers(services.buffers);
  }

  get hasFailed(): boolean {
    return this.#failure !== null;
  }

  /** Copies batches. It waits while the budget is in use. */
  async add(range: SegmentRange, batches: Uint8Array): Promise<void> {
    const { budget, settings } = this.#services;
    if (this.#position === 0) await budget.take(settings.tailBytes);
    this.#content.push(joined([batches], this.#buffers));
    this.#pieces.push({
      ...range,
      position: this.#position,
      sizeBytes: batches.length,
      crc: crc32c(batches),
    });
    this.#position += batches.length;
    if (this.#position >= settings.tailBytes) this.#send();
  }

  /** Resolves once the store has every tail. @throws {WalrusError} A `storeError`, or CONFLICT. */
  async finish(): Promise<readonly TailObject[]> {
    if (this.#position > 0) this.#send();
    await Promise.all(this.#puts);
    if (this.#failure !== null) throw this.#failure;
    return this.#tails;
  }

  #send(): void {
    const index = encodeVersioned(TAIL_INDEX, this.#pieces);
    const tail = {
      ...this.#name,
      number: this.#nextNumber(),
      indexAt: this.#position,
      indexBytes: index.length,
      indexCrc: crc32c(index),
    };
    this.#tails.push(tail);
    this.#puts.push(this.#put(tail, [...this.#content, index], this.#buffers));
    this.#buffers = new ResponseBuffers(this.#services.buffers);
    this.#pieces = [];
    this.#content = [];
    this.#position = 0;
  }

  async #put(
    tail: TailObject,
    content: readonly Uint8Array[],
    buffers: ResponseBuffers,
  ): Promise<void> {
    const { metadata, budget, settings, stores, clock } = this.#services;
    try {
      await putPatiently(
        { stores, clock, checkWanted: () => this.#checkFolder() },
        tailKey(metadata.state.clusterId, tail),
        content,
        buffers,
      );
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#failure = error;
    }
    budget.release(settings.tailBytes);
  }

  /** A folder is emptied only once, so a tail that came after that would stay forever. */
  #checkFolder(): void {
    const { backups } = this.#services.metadata.state.tiering;
    if (backups.at(-1)?.folders.includes(this.#name.folder) !== true)
      throw new WalrusError('CONFLICT', 'Another backup has begun');
  }
}
