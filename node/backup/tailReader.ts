/** Reads and verifies the tails of a restore point, for both kinds of restore and for audits. */
import { assertDefined } from '../../base/assert.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { allInOrder } from '../../base/scheduling/inOrder.ts';
import type { ByteRange, StoreReader } from '../../base/system/objectStore.ts';
import { KIB, offset } from '../../base/units.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import { markerBatch } from '../../protocol/marker.ts';
import type { OwedMarker, TailObject } from '../../protocol/peer/cuts.ts';
import {
  filterBatches,
  leaderEpochOf,
  nextOffsetOf,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from '../../protocol/recordBatch.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';
import { intactContent } from '../tiering/intactContent.ts';
import { decodeVersioned } from '../tiering/layout.ts';
import { isPending } from './coverage.ts';
import { TAIL_INDEX, tailKey } from './cutLayout.ts';
import type { Piece, Span } from './cutLayout.ts';

const REQUESTS_AT_ONCE = 16;
/** Other records between two pieces that are cheaper to download than a second request. */
const SKIPPED_BYTES_MAX = 256 * KIB;

interface Point {
  readonly clusterId: string;
  readonly state: Metadata;
  readonly manifest: { readonly spans: readonly Span[] };
}

export interface StoredPiece extends Piece {
  readonly key: string;
  readonly cut: number;
}

export type SegmentSpans = ReadonlyMap<SegmentId, Span & { readonly segment: SegmentRecord }>;

/**
 * What only the tails have, of one topic or of all. An unclean seal may have cut some of it off.
 */
export function neededSpans({ state, manifest }: Point, topic?: string): SegmentSpans {
  return new Map(
    manifest.spans.flatMap((span) => {
      const segment = state.segments.get(span.segmentId);
      if (segment === undefined || segment.topic !== (topic ?? segment.topic)) return [];
      const to = offset(Math.min(span.to, segment.endOffset ?? Infinity));
      return isPending(state, span.segmentId) && to > segment.baseOffset
        ? [[span.segmentId, { ...span, to, segment }] as const]
        : [];
    }),
  );
}

/** The batches of a piece, or CORRUPT_SEGMENT with the object in `details.key`. */
export type PieceContent = Uint8Array | WalrusError;

/** What the indexes of tails have. */
export interface TailIndex {
  readonly pieces: ReadonlyMap<SegmentId, readonly StoredPiece[]>;
  /** It matters only for a segment whose pieces do not cover its span. */
  readonly damage: readonly { readonly cut: number; readonly error: WalrusError }[];
}

/** Returns a failure that is damage, and throws any other. */
export function asDamage(error: unknown): WalrusError {
  if (isWalrusError(error, 'CORRUPT_SEGMENT')) return error;
  throw error;
}

/** The marker that a restore appends for a transaction that was decided before the cut (C7). */
export function owedMarkerAt(owed: OwedMarker, at: Offset, atMs: number): Uint8Array {
  const marker = markerBatch(owed, atMs);
  setBaseOffset(marker, 0, at);
  setPartitionLeaderEpoch(marker, 0, leaderEpochOf(owed.segmentId));
  return marker;
}

/** Groups the pieces that are near each other in a tail. Each group takes one request. */
export function requestsFor(pieces: readonly StoredPiece[]): StoredPiece[][] {
  const requests: StoredPiece[][] = [];
  for (const ofTail of Map.groupBy(pieces, ({ key }) => key).values()) {
    let end = -Infinity;
    for (const piece of ofTail.sort((a, b) => a.position - b.position)) {
      if (piece.position - end > SKIPPED_BYTES_MAX) requests.push([]);
      requests.at(-1)?.push(piece);
      end = piece.position + piece.sizeBytes;
    }
  }
  return requests;
}

/** Its methods throw CORRUPT_SEGMENT, or a `storeError`. */
export class TailReader {
  readonly spans: SegmentSpans;
  readonly #store: StoreReader;
  readonly #clusterId: string;

  constructor(store: StoreReader, point: Point, topic?: string) {
    this.#store = store;
    this.#clusterId = point.clusterId;
    this.spans = neededSpans(point, topic);
  }

  /** The needed pieces of a tail. Those of all tails, in order, continue each segment. */
  async piecesOf(tail: TailObject): Promise<StoredPiece[]> {
    if (this.spans.size === 0) return [];
    const key = tailKey(this.#clusterId, tail);
    const [index] = await this.#download(key, [
      { position: tail.indexAt, sizeBytes: tail.indexBytes, crc: tail.indexCrc },
    ]);
    return decodeVersioned(TAIL_INDEX, assertDefined(index, 'It was downloaded'), 'index of a tail')
      .filter(({ segmentId, from }) => {
        const span = this.spans.get(segmentId);
        return span !== undefined && tail.cut >= span.firstCut && from < span.to;
      })
      .map((piece) => ({ ...piece, key, cut: tail.cut }));
  }

  /** Reads the indexes of all tails, and passes over damaged ones. */
  async index(tails: readonly TailObject[]): Promise<TailIndex> {
    const read = await allInOrder(tails, REQUESTS_AT_ONCE, async (tail) => ({
      cut: tail.cut,
      found: await this.piecesOf(tail).catch(asDamage),
    }));
    const intact = read.flatMap(({ found }) => (isWalrusError(found) ? [] : found));
    return {
      pieces: Map.groupBy(intact, ({ segmentId }) => segmentId),
      damage: read.flatMap(({ cut, found }) => (isWalrusError(found) ? { cut, error: found } : [])),
    };
  }

  /** As `read`, but damage to one piece does not cost the others. */
  async readEach(pieces: readonly StoredPiece[]): Promise<[StoredPiece, PieceContent][]> {
    const all = await this.read(pieces).catch(asDamage);
    if (!isWalrusError(all))
      return pieces.map((piece, at) => [piece, assertDefined(all[at], 'It was read').batches]);
    if (pieces.length === 1 || all.details['found'] === 'missing')
      return pieces.map((piece) => [piece, all]);
    return (await allInOrder(pieces, REQUESTS_AT_ONCE, (piece) => this.readEach([piece]))).flat();
  }

  /** Gets the batches of pieces of one tail, with one request. */
  async read(
    pieces: readonly StoredPiece[],
  ): Promise<(Piece & { readonly batches: Uint8Array })[]> {
    if (pieces[0] === undefined) return [];
    const contents = await this.#download(pieces[0].key, pieces);
    return pieces.map((piece, at) => {
      const end = this.spans.get(piece.segmentId)?.to ?? 0;
      const content = assertDefined(contents[at], 'Each piece was downloaded');
      return {
        ...piece,
        batches: filterBatches(content, (bytes, position) => nextOffsetOf(bytes, position) <= end),
      };
    });
  }

  async #download(
    key: string,
    spots: readonly (ByteRange & { readonly crc: number })[],
  ): Promise<Uint8Array[]> {
    const { position } = assertDefined(spots[0], 'Something is wanted');
    const last = assertDefined(spots.at(-1), 'Something is wanted');
    const range = { position, sizeBytes: last.position + last.sizeBytes - position };
    const found = await intactContent(
      key,
      () => this.#store.get(key, range),
      (bytes) => {
        const parts = spots.map((spot) =>
          bytes.subarray(spot.position - position).subarray(0, spot.sizeBytes),
        );
        return parts.every((part, at) => crc32c(part) === spots[at]?.crc) ? parts : null;
      },
    );
    if (typeof found === 'string')
      throw new WalrusError('CORRUPT_SEGMENT', `${key} is ${found}`, { details: { key, found } });
    return found;
  }
}
