/**
 * Zeroes what no replica owns in one chunk: its free blocks, and the rest of each block behind its
 * last frame. It reads first, so it writes only where there is something to erase, and fills no
 * holes. It yields its reads and writes, which the caller runs in the background or at once.
 *
 * - E1: Only bytes without an owner are zeroed. That is decided in the turn that queues the write,
 *   so any later owner writes after it. The allocator decides, and the replicas' records confirm.
 * - E2: A block is free only once its deletion is durable. Until then it stays whole, like those of
 *   a damaged replica, an unfinished repair, or a backup in progress.
 */
import { assert } from '../../../base/assert.ts';
import type { WriteOperation } from '../../../base/system/diskQueue.ts';
import { MIB } from '../../../base/units.ts';
import { ZEROS } from '../space/arenaSet.ts';
import { decodeBlockStart } from '../blocks/blockCheck.ts';
import { BLOCK_DATA_START, type BlockHeader } from '../blocks/blockHeader.ts';
import { decodeFrame, FRAME_PEEK_BYTES, newFrame } from '../blocks/frame.ts';
import { blockBytes, type ByteRange } from '../geometry.ts';
import type { StoredReplica } from '../replica/replica.ts';
import type { BlockRef, ReplicaRecord } from '../catalog/replicaRecord.ts';
import type { StorageContext } from '../storageContext.ts';

/** A slice is part of a group, so appends wait for it. */
export const SLICE_BYTES = MIB;
/** Each piece that is not zero already is one write. */
const PIECE_BYTES = ZEROS.length;

export type ErasureStep =
  | { readonly kind: 'read'; readonly address: number; readonly into: Uint8Array }
  /** The writes must be queued in this turn. No range is longer than `ZEROS`. */
  | { readonly kind: 'zero'; readonly ranges: readonly ByteRange[] }
  /** The same for zeros in the journal. */
  | { readonly kind: 'write'; readonly writes: readonly WriteOperation[] }
  | { readonly kind: 'pause' };

/** It is told whether each step has succeeded. */
export type Erasure<Result = void> = Generator<ErasureStep, Result, boolean>;

/** A block of a replica, as it was when the pass began. */
export interface Claim {
  readonly replica: StoredReplica;
  readonly sequence: number;
  readonly block: BlockRef;
}

export interface ErasureContext extends Pick<StorageContext, 'arenas' | 'allocator' | 'writer'> {
  /** The replica's record; null if it is deleted. */
  recordOf(replica: StoredReplica): Readonly<ReplicaRecord> | null;
  isDamaged(replica: StoredReplica): boolean;
}

/** A block that a replica has now. */
interface Owner {
  readonly block: BlockRef;
  /** The address behind its last frame; null if that is not certain. */
  readonly end: number | null;
}

export class ChunkErasure {
  readonly #context: ErasureContext;
  readonly #chunk: number;
  readonly #claims: readonly Claim[];
  /** The chunk's content, which only tells what is zero already. */
  readonly #bytes: Uint8Array;
  /** For blocks that do not know their ends: what the headers say. */
  readonly #foundEnds = new Map<Claim, number>();
  /** The addresses of blocks that are left whole. */
  readonly #doubted = new Set<number>();
  #isComplete = true;

  constructor(context: ErasureContext, chunk: number, claims: readonly Claim[], bytes: Uint8Array) {
    this.#context = context;
    this.#chunk = chunk;
    this.#claims = claims;
    this.#bytes = bytes;
  }

  /** Returns false if a part has to be tried again. */
  *run(): Erasure<boolean> {
    for (const claim of this.#claims) yield* this.#findEnd(claim);
    const ranges = this.#unowned(this.#owners());
    const start = ranges[0]?.address;
    const end = ranges.at(-1)?.end;
    if (start === undefined || end === undefined) return this.#isComplete;
    const into = this.#bytes.subarray(start - this.#chunk, end - this.#chunk).fill(0);
    if (!(yield { kind: 'read', address: start, into })) return false;
    this.#doubtEnds({ address: start, end });
    for (let address = start; address < end; address += SLICE_BYTES) {
      const pieces = this.#piecesToZero({ address, end: Math.min(end, address + SLICE_BYTES) });
      if (pieces.length > 0 && !(yield { kind: 'zero', ranges: pieces })) return false;
    }
    return this.#isComplete;
  }

  /** A block that the start has skipped ends where the next one's header says. */
  *#findEnd(claim: Claim): Erasure {
    const record = claim.block.end > 0 ? null : this.#context.recordOf(claim.replica);
    if (!record || !isSameBlock(record.blocks[claim.sequence], claim.block)) return;
    const copy = { ...record, blocks: [...record.blocks] }; // a deletion empties the record
    const header = yield* readHeader(copy, claim.sequence);
    const next = yield* readHeader(copy, claim.sequence + 1);
    if (header && next) this.#foundEnds.set(claim, next.sizeBefore - header.sizeBefore);
  }

  /** A frame of the block behind its end would show that the end is wrong. */
  #doubtEnds(read: ByteRange): void {
    const bytes = this.#bytes;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (const { block, end } of this.#owners().values()) {
      if (end === null || end < read.address || end + FRAME_PEEK_BYTES > read.end) continue;
      const place = { position: end - block.address, capacity: blockBytes(block.blockClass) };
      if (decodeFrame({ bytes, view, at: end - this.#chunk, epoch: block, ...place }, newFrame()))
        this.#doubted.add(block.address);
    }
  }

  /** By the address at which each block enters the chunk. */
  #owners(): Map<number, Owner> {
    const owners = new Map<number, Owner>();
    for (const claim of this.#claims) {
      const block = this.#context.recordOf(claim.replica)?.blocks[claim.sequence];
      if (!block || !isSameBlock(block, claim.block)) continue;
      const length = block.end > 0 ? block.end : (this.#foundEnds.get(claim) ?? 0);
      const isCertain =
        length >= BLOCK_DATA_START &&
        !this.#context.isDamaged(claim.replica) &&
        !this.#doubted.has(block.address);
      const end = isCertain ? block.address + length : null;
      owners.set(Math.max(this.#chunk, block.address), { block, end });
    }
    return owners;
  }

  /** In the order of their addresses. */
  #unowned(owners: ReadonlyMap<number, Owner>): ByteRange[] {
    const { arenas, allocator } = this.#context;
    // The arena is lost, or an embedded store has cut the chunk off its file.
    if (!arenas.holds(this.#chunk) || arenas.isFresh(this.#chunk)) return [];
    const ranges: ByteRange[] = [];
    for (const { address, end, isFree } of allocator.blocksOf(this.#chunk)) {
      const ownedEnd = isFree ? address : (owners.get(address)?.end ?? null);
      if (ownedEnd === null) this.#isComplete = false;
      else if (ownedEnd < end) ranges.push({ address: Math.max(address, ownedEnd), end });
    }
    return ranges;
  }

  #piecesToZero(slice: ByteRange): ByteRange[] {
    const owners = this.#owners();
    const pieces = this.#unowned(owners)
      .flatMap((range) => piecesWithin(range, slice))
      .filter(({ address, end }) => !isZero(this.#bytes, address - this.#chunk, end - address));
    for (const owner of owners.values()) {
      const { address, blockClass } = owner.block;
      const whole = { address, end: address + blockBytes(blockClass) };
      const owned = { address, end: owner.end ?? whole.end };
      assert(!overlaps(pieces, owned), 'E1: the records of a replica are never zeroed');
      if (overlaps(pieces, whole)) this.#context.writer.leave(owner.block);
    }
    return pieces;
  }
}

function* readHeader(record: ReplicaRecord, sequence: number): Erasure<BlockHeader | null> {
  const block = record.blocks[sequence];
  const into = new Uint8Array(BLOCK_DATA_START);
  if (!block || !(yield { kind: 'read', address: block.address, into })) return null;
  return decodeBlockStart(into, record, sequence).header;
}

function isSameBlock(block: BlockRef | undefined, other: BlockRef): boolean {
  return block?.boot === other.boot && block.count === other.count;
}

function overlaps(ranges: readonly ByteRange[], other: ByteRange): boolean {
  return ranges.some(({ address, end }) => address < other.end && other.address < end);
}

function piecesWithin(range: ByteRange, slice: ByteRange): ByteRange[] {
  const pieces: ByteRange[] = [];
  const last = Math.min(range.end, slice.end);
  for (let address = Math.max(range.address, slice.address); address < last;) {
    const end = Math.min(last, address - (address % PIECE_BYTES) + PIECE_BYTES);
    pieces.push({ address, end });
    address = end;
  }
  return pieces;
}

/** Frames, and so all ranges, are aligned to 8 bytes. */
function isZero(bytes: Uint8Array, start: number, length: number): boolean {
  const words = new Int32Array(bytes.buffer, bytes.byteOffset + start, length / 4);
  for (let index = words.length - 1; index >= 0; index -= 1) if (words[index] !== 0) return false;
  return true;
}
