/**
 * Copies a segment piece by piece, each from the first source that has it: to this node's disk for
 * a repair (S2), to another node's before a recovery's seal (R5). A source that cannot give a piece
 * goes to the end of the line; when none can, the copy ends with REPLICA_UNKNOWN, and what was
 * copied stays.
 *
 * The bytes of a recovery pass the metadata leader, since released nodes take such a copy only by
 * CopySegment, which brings the bytes, and know no request to fetch them from a member.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { ResponseBuffers } from '../../base/binary/responseBuffers.ts';
import { MIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { READ_SEGMENT } from '../../protocol/peer/replicas.ts';
import type { ReadSegmentResponse } from '../../protocol/peer/replicas.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';
import { registeredAddress } from '../state/queries.ts';
import type { ReplicaPlace, SegmentRecord } from '../state/types.ts';

export const PIECE_BYTES_MAX = MIB;
/** A piece is at least a whole batch, which may be large. */
export const PIECE_TIMEOUT_MS = 10_000;

export interface SegmentCopierOptions {
  readonly logger: Logger;
  readonly metadata: Pick<MetadataService, 'state'>;
  readonly rpc: PeerRpc;
  /** Where pieces are kept. */
  readonly buffers: BufferPool;
}

export interface PieceRequest {
  readonly maxBytes: number;
  readonly onArrival?: (sizeBytes: number) => void;
}

/** What is copied from. */
export interface CopySources {
  readonly places: readonly ReplicaPlace[];
  /** Where the copy is to end. */
  readonly end: Offset;
  /** How large the next piece should be, if not PIECE_BYTES_MAX. */
  readonly nextPiece?: () => PieceRequest;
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
}

/** A piece that a source was asked for. */
interface Read {
  readonly place: ReplicaPlace;
  readonly from: Offset;
  /** Never rejects: a failure counts only if the piece is still wanted. */
  readonly piece: Promise<ReadSegmentResponse | Error>;
  /** Of the piece. Released once it is stored: before that, it may still be on its way. */
  readonly buffers: ResponseBuffers;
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
    const { places, onFailure } = sources;
    const line = [...places];
    let failures = 0;
    let ahead: Read | null = null;
    for (let from = await target.next(); from !== null;) {
      const [place] = line;
      if (place === undefined || failures === line.length) throw unreadable(segment, from);
      const isAhead = ahead?.place === place && ahead.from === from;
      const read: Read =
        isAhead && ahead !== null ? ahead : this.#read(segment, { place, from }, sources);
      ahead = await this.#readAhead(segment, read, sources);
      const isTaken = await this.#pass(segment, read, target);
      const next = await target.next();
      if (isTaken && next !== from) failures = 0;
      else {
        failures += 1;
        line.push(...line.splice(0, 1));
        onFailure?.(place);
      }
      from = next;
    }
  }

  /** Asks for the piece after this one, once that has arrived; null if there is none. */
  async #readAhead(segment: SegmentRecord, read: Read, sources: CopySources): Promise<Read | null> {
    const piece = await read.piece;
    if (piece instanceof Error) return null;
    const { nextOffset: from } = piece;
    if (from <= read.from || from >= sources.end) return null;
    return this.#read(segment, { place: read.place, from }, sources);
  }

  #read(
    { segmentId }: SegmentRecord,
    { place, from }: Pick<Read, 'place' | 'from'>,
    { end, nextPiece }: CopySources,
  ): Read {
    const { metadata, rpc } = this.#options;
    const buffers = new ResponseBuffers(this.#options.buffers);
    const address = registeredAddress(metadata.state, place);
    const { diskId } = place;
    const { maxBytes, onArrival }: PieceRequest = nextPiece?.() ?? { maxBytes: PIECE_BYTES_MAX };
    const request = { segmentId, diskId, from, limit: end, maxBytes };
    const piece =
      address === null
        ? Promise.resolve(new WalrusError('REPLICA_UNKNOWN', `Disk ${diskId} is not registered`))
        : rpc
            .call(address, READ_SEGMENT, request, { timeoutMs: PIECE_TIMEOUT_MS, buffers })
            .catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))));
    void piece.then((arrived) => {
      if (!(arrived instanceof Error)) onArrival?.(arrived.batches.length);
    });
    return { place, from, piece, buffers };
  }

  /** Passes one piece on. @returns whether the source could give it */
  async #pass(segment: SegmentRecord, read: Read, target: CopyTarget): Promise<boolean> {
    const { place, from } = read;
    const piece = await read.piece;
    const isRead = !(piece instanceof Error);
    try {
      if (!isRead) throw piece;
      await target.take(piece);
      read.buffers.release();
      return true;
    } catch (error) {
      if (!isWalrusError(error) || (isRead && error.code !== 'CORRUPT_BATCH')) throw error;
      const details = {
        segmentId: segment.segmentId,
        nodeId: place.nodeId,
        from,
        code: error.code,
      };
      this.#options.logger.log(isRead ? 'warn' : 'info', 'cannot copy from a replica', details);
      return false;
    }
  }
}

function unreadable({ segmentId }: SegmentRecord, from: Offset): WalrusError {
  const message = `No replica of segment ${segmentId} can serve offset ${from} now`;
  return new WalrusError('REPLICA_UNKNOWN', message);
}
