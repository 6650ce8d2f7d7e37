/**
 * The log of a replica that nobody uses, packed into numbers outside the heap. Unpacking reads
 * nothing from the disk, so it cannot fail. Its indexes are dropped, and lookups find them again.
 */
import { EarlierBlocks } from './earlierBlocks.ts';
import { ReplicaLog } from './replicaLog.ts';
import type { ReplicaRecord } from '../catalog/replicaRecord.ts';
import type { StorageContext } from '../storageContext.ts';

/** Positions of the numbers that are read without unpacking, and of the record after them. */
const TAIL = 0;
const SIZE_BYTES = 1;
const BASE_OFFSET = 2;
const RECORD = 3;
/** A token is stored as four numbers of eight hex digits. */
const TOKEN_DIGITS = 8;
const TOKEN_STARTS = [0, 8, 16, 24];

export class ColdLog {
  /** Empty, except in the newest segments of a partition. */
  producerSnapshot: Uint8Array;
  readonly #context: StorageContext;
  readonly #slot: number;

  /** @param log - It is at rest, and must not be used after this. */
  constructor(context: StorageContext, log: ReplicaLog) {
    const { segmentId, token, baseOffset, fenceEpoch, blocks, producerSnapshot } = log.record;
    const numbers = [log.tail, log.sizeBytes, baseOffset, segmentId];
    for (const at of TOKEN_STARTS) numbers.push(parseInt(token.slice(at, at + TOKEN_DIGITS), 16));
    numbers.push(fenceEpoch, blocks.length);
    for (const block of blocks) {
      numbers.push(block.address, block.blockClass, block.boot, block.count, block.end);
      context.blockIndexes.delete(block);
      context.writer.leave(block);
    }
    numbers.push(log.digest.high, log.digest.low, log.maxTimestamp, log.syncedPlace);
    this.producerSnapshot = producerSnapshot;
    this.#context = context;
    this.#slot = context.coldNumbers.add(numbers);
  }

  get tail(): number {
    return this.#at(TAIL);
  }

  get durableTail(): number {
    return this.tail;
  }

  get sizeBytes(): number {
    return this.#at(SIZE_BYTES);
  }

  get baseOffset(): number {
    return this.#at(BASE_OFFSET);
  }

  /** A copy. */
  get record(): ReplicaRecord {
    return this.#readRecord(this.#reader());
  }

  /** Returns the log. This object must not be used after that. */
  unpack(): ReplicaLog {
    const next = this.#reader();
    const log = new ReplicaLog(this.#context, this.#readRecord(next));
    log.tail = this.tail;
    log.durableTail = this.tail;
    log.sizeBytes = this.sizeBytes;
    log.digest.high = next();
    log.digest.low = next();
    log.maxTimestamp = next();
    log.syncedPlace = next();
    const all = { sequence: log.record.blocks.length, sizeBefore: log.sizeBytes };
    log.earlier = EarlierBlocks.skipping(this.#context, log, all);
    this.#context.coldNumbers.remove(this.#slot);
    return log;
  }

  #readRecord(next: () => number): ReplicaRecord {
    return {
      segmentId: next(),
      token: TOKEN_STARTS.map(() => next().toString(16).padStart(TOKEN_DIGITS, '0')).join(''),
      baseOffset: this.baseOffset,
      producerSnapshot: this.producerSnapshot,
      fenceEpoch: next(),
      blocks: Array.from({ length: next() }, () => ({
        address: next(),
        blockClass: next(),
        boot: next(),
        count: next(),
        end: next(),
      })),
    };
  }

  #reader(): () => number {
    let index = RECORD - 1;
    return () => this.#at((index += 1));
  }

  #at(index: number): number {
    return this.#context.coldNumbers.at(this.#slot, index);
  }
}
