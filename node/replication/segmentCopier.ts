/**
 * Copies a segment piece by piece, each from the first source that has it: to this node's disk for
 * a repair (S2), to another node's before a recovery's seal (R5). A source that cannot give a piece
 * goes to the end of the line; when none can, the copy ends with REPLICA_UNKNOWN, and what was
 * copied stays. Each piece waits for its turn in the background budgets of this node and its
 * source.
 *
 * The bytes of a recovery pass the metadata leader, since released nodes take such a copy only by
 * CopySegment, which brings the bytes, and know no request to fetch them from a member.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { ResponseBuffers } from '../../base/binary/responseBuffers.ts';
import { KIB, MIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { READ_IN_BACKGROUND } from '../../protocol/peer/replicas.ts';
import type { BackgroundWork, ReadSegmentResponse } from '../../protocol/peer/replicas.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';
import { registeredAddress } from '../state/queries.ts';
import type { ReplicaPlace, SegmentRecord } from '../state/types.ts';
import type { BackgroundBudget, FetchTurn } from './budget/backgroundBudget.ts';

export const PIECE_BYTES_MAX = MIB;
/** Even an empty segment costs a request. */
const PIECE_BYTES_MIN = 4 * KIB;
/** A piece is at least a whole batch, which may be large. */
export const PIECE_TIMEOUT_MS = 10_000;

export interface SegmentCopierOptions {
  readonly logger: Logger;
  readonly metadata: Pick<MetadataService, 'state'>;
  readonly rpc: PeerRpc;
  /** Where pieces are kept. */
  readonly buffers: BufferPool;
  readonly background: Pick<BackgroundBudget, 'fetch'>;
}

/** What is copied from. */
export interface CopySources {
  readonly places: readonly ReplicaPlace[];
  /** Where the copy is to end. */
  readonly end: Offset;
  /** What the next piece is for. */
  readonly work: () => BackgroundWork;
  /** Default: PIECE_BYTES_MAX. */
  readonly pieceBytesMax?: number;
  /** Told of each that could not give a piece. */
  readonly onFailure?: (place: ReplicaPlace) => void;
}

/** What is copied to. */
export interface CopyTarget {
  /** Where its next piece begins; null once it has everything. */
  next(): Promise<Offset | null> | Offset | null;
  /**
   * Stores a piece, which is empty for an empty segment. Its memory is reused afterwards.
   * @throws {WalrusError} CORRUPT_BATCH for a piece that is wrong; anything else ends the copy
   */
  take(piece: ReadSegmentResponse): Promise<void> | void;
  /**
   * For a target on this disk: calls back once what it has taken is synced, or cannot be. A piece
   * counts as in flight until then, but the copy does not wait for it.
   */
  whenSynced?(callback: () => void): void;
}

/** A piece that a source was asked for. */
interface Read {
  readonly place: ReplicaPlace;
  readonly from: Offset;
  /** Never rejects: a failure counts only if the piece is still wanted. */
  readonly piece: Promise<ReadSegmentResponse | Error>;
  readonly turn: Promise<FetchTurn>;
  /** Of the piece. Released once it is stored: before that, it may still be on its way. */
  readonly buffers: ResponseBuffers;
}

interface Copy {
  readonly segment: SegmentRecord;
  readonly sources: CopySources;
  readonly target: CopyTarget;
}

export class SegmentCopier {
  readonly #options: SegmentCopierOptions;

  constructor(options: SegmentCopierOptions) {
    this.#options = options;
  }

  /**
   * Copies until the target has everything. While the target stores a piece, the next one is on its
   * way.
   * @throws {WalrusError} REPLICA_UNKNOWN when no source can give what comes next; what the target
   *   throws.
   */
  async fill(segment: SegmentRecord, sources: CopySources, target: CopyTarget): Promise<void> {
    const copy = { segment, sources, target };
    const line = [...sources.places];
    let failures = 0;
    let ahead: Read | null = null;
    try {
      for (let from = await target.next(); from !== null;) {
        const [place] = line;
        if (place === undefined || failures === line.length) throw unreadable(segment, from);
        const read = this.#reuseOrRead(copy, { place, from }, ahead);
        ahead = await this.#readAhead(copy, read);
        const isTaken = await this.#pass(copy, read);
        const next = await target.next();
        if (isTaken && next !== from) failures = 0;
        else {
          failures += 1;
          line.push(...line.splice(0, 1));
          sources.onFailure?.(place);
        }
        from = next;
      }
    } finally {
      if (ahead !== null) void endTurn(ahead);
    }
  }

  #reuseOrRead(copy: Copy, wanted: Pick<Read, 'place' | 'from'>, ahead: Read | null): Read {
    if (ahead?.place === wanted.place && ahead.from === wanted.from) return ahead;
    if (ahead !== null) void endTurn(ahead);
    return this.#read(copy, wanted);
  }

  /** Asks for the piece after this one, once that has arrived; null if there is none. */
  async #readAhead(copy: Copy, read: Read): Promise<Read | null> {
    const piece = await read.piece;
    if (piece instanceof Error) return null;
    const { nextOffset: from } = piece;
    if (from <= read.from || from >= copy.sources.end) return null;
    return this.#read(copy, { place: read.place, from });
  }

  #read(copy: Copy, { place, from }: Pick<Read, 'place' | 'from'>): Read {
    const { work, pieceBytesMax = PIECE_BYTES_MAX } = copy.sources;
    const buffers = new ResponseBuffers(this.#options.buffers);
    // A small segment claims little of the budget, but enough to come in one piece.
    const segmentBytes = PIECE_BYTES_MIN + 2 * (copy.segment.sizeBytes ?? Infinity);
    const bytesMax = Math.min(pieceBytesMax, segmentBytes);
    const turn = this.#options.background.fetch(work(), bytesMax, place.nodeId);
    const piece = turn.then(async (granted) => {
      try {
        const response = await this.#request(copy, { place, from, buffers }, granted);
        granted.arrived(response.batches.length);
        // Any other target may take long, for reasons that must not hold up other work.
        if (copy.target.whenSynced === undefined) granted.end();
        return response;
      } catch (error) {
        granted.end();
        return error instanceof Error ? error : new Error(String(error));
      }
    });
    return { place, from, piece, turn, buffers };
  }

  async #request(
    { segment: { segmentId }, sources }: Copy,
    { place, from, buffers }: Pick<Read, 'place' | 'from' | 'buffers'>,
    { bytes: maxBytes, purpose }: FetchTurn,
  ): Promise<ReadSegmentResponse> {
    const { metadata, rpc } = this.#options;
    const { diskId } = place;
    const address = registeredAddress(metadata.state, place);
    if (address === null)
      throw new WalrusError('REPLICA_UNKNOWN', `Disk ${diskId} is not registered`);
    const request = { segmentId, diskId, from, limit: sources.end, maxBytes };
    const options = { timeoutMs: PIECE_TIMEOUT_MS, buffers };
    return await rpc.call(address, READ_IN_BACKGROUND, { ...request, ...purpose }, options);
  }

  /** Passes one piece on. @returns whether the source could give it */
  async #pass({ segment, target }: Copy, read: Read): Promise<boolean> {
    const { place, from } = read;
    const piece = await read.piece;
    const isRead = !(piece instanceof Error);
    try {
      if (!isRead) throw piece;
      await target.take(piece);
      read.buffers.release();
      target.whenSynced?.(() => void endTurn(read));
      return true;
    } catch (error) {
      void endTurn(read);
      if (!isWalrusError(error) || (isRead && error.code !== 'CORRUPT_BATCH')) throw error;
      const details = {
        segmentId: segment.segmentId,
        peerNodeId: place.nodeId,
        from,
        code: error.code,
      };
      this.#options.logger.log(isRead ? 'warn' : 'info', 'cannot copy from a replica', details);
      return false;
    }
  }
}

async function endTurn({ piece, turn }: Read): Promise<void> {
  await piece;
  (await turn).end();
}

function unreadable({ segmentId }: SegmentRecord, from: Offset): WalrusError {
  const message = `No replica of segment ${segmentId} can serve offset ${from} now`;
  return new WalrusError('REPLICA_UNKNOWN', message);
}
