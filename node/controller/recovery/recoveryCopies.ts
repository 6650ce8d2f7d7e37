/**
 * The copies that a recovery makes before its seal (R5): from a member that has everything up to
 * the end, to others and to fresh disks, until W disks hold it durably. A disk counts only with the
 * digest of the end.
 */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import { COPY_SEGMENT } from '../../../protocol/peer/replicas.ts';
import type { CopySegmentResponse, ReadSegmentResponse } from '../../../protocol/peer/replicas.ts';
import { PIECE_TIMEOUT_MS, SegmentCopier } from '../../replication/segmentCopier.ts';
import type {
  CopySources,
  CopyTarget,
  SegmentCopierOptions,
} from '../../replication/segmentCopier.ts';
import { registeredAddress } from '../../state/queries.ts';
import type { ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import type { ReplicaTail } from '../../storage/types.ts';
import type { FenceEvidence } from './evidence.ts';
import type { MetadataService, Propose } from '../../metadata/types.ts';
import { isUnrecoverable } from '../../state/loss.ts';

/** Each copy has a piece in memory. The others wait, at most one for each recovery. */
const COPY_COUNT_MAX = 64;
const NO_BYTES = new Uint8Array(0);

export interface RecoveryCopiesOptions extends SegmentCopierOptions {
  readonly metadata: MetadataService;
  /**
   * Healthy disks that hold nothing of the segment, best first: for copies when members are missing
   * (R5).
   */
  freshPlaces(segment: SegmentRecord, holders: readonly ReplicaPlace[]): readonly ReplicaPlace[];
}

/** What a recovery has found out. */
export interface Found {
  readonly evidence: readonly FenceEvidence[];
  readonly end: ReplicaTail;
}

/** One segment's copying. */
interface Job {
  readonly segment: SegmentRecord;
  readonly end: ReplicaTail;
  /** Who has everything up to the end, as far as is known. */
  readonly holders: ReplicaPlace[];
}

export class RecoveryCopies {
  readonly #options: RecoveryCopiesOptions;
  readonly #copier: SegmentCopier;
  readonly #waiting: (() => void)[] = [];
  /** Copies that run or wait. */
  #count = 0;

  constructor(options: RecoveryCopiesOptions) {
    this.#options = options;
    this.#copier = new SegmentCopier(options);
  }

  /**
   * Resolves with the disks that hold everything up to the end durably, W or more.
   * @throws {WalrusError} NOT_ENOUGH_REPLICAS; NOT_LEADER; any rejection by the metadata
   */
  async make(
    segment: SegmentRecord,
    { evidence, end }: Found,
    propose: Propose,
  ): Promise<readonly ReplicaPlace[]> {
    const holders = evidence
      .filter(({ tail, digest }) => tail === end.tail && digest === end.digest)
      .map(({ place }) => place);
    const job: Job = { segment, end, holders };
    const behind = evidence.filter(({ tail }) => tail < end.tail);
    for (const { place, tail } of behind.sort((a, b) => b.tail - a.tail)) {
      if (holders.length < segment.ackQuorum) await this.#fill(job, place, tail);
    }
    // Fresh disks are never evidence, only targets for a replica. Each is tried once.
    const tried = new Set([...segment.ensemble, ...holders].map(({ diskId }) => diskId));
    while (holders.length < segment.ackQuorum) {
      const place = this.#options
        .freshPlaces(segment, holders)
        .find(({ diskId }) => !tried.has(diskId));
      if (place === undefined) break;
      tried.add(place.diskId);
      const { segmentId, baseOffset } = segment;
      await propose({ type: 'PlanCopies', segmentId, places: [place] });
      await this.#fill(job, place, baseOffset);
    }
    if (holders.length >= segment.ackQuorum) return holders;
    const have = `${holders.length} of ${segment.ackQuorum} disks hold it up to ${end.tail}`;
    throw new WalrusError(
      'NOT_ENOUGH_REPLICAS',
      `Cannot seal segment ${segment.segmentId}: ${have}`,
    );
  }

  /**
   * Copies to one disk from whichever holder can be read; it is a holder, too, once it has the end.
   */
  async #fill(job: Job, to: ReplicaPlace, from: Offset): Promise<void> {
    const { segment, end, holders } = job;
    const sources: CopySources = {
      places: holders,
      end: end.tail,
      work: () => 'recovery',
      // It says that it has it, and cannot give it: nothing to build a seal on.
      onFailure: (source: ReplicaPlace) => {
        if (holders.includes(source)) holders.splice(holders.indexOf(source), 1);
      },
    };
    const copy = this.#copyOn(job, to, from);
    this.#count += 1;
    if (this.#count > COPY_COUNT_MAX) await new Promise<void>((go) => this.#waiting.push(go));
    try {
      // S8: there may be no replica to read, not even an empty one.
      if (end.tail === segment.baseOffset && isUnrecoverable(this.#options.metadata.state, segment))
        await copy.take({ batches: NO_BYTES, nextOffset: end.tail, producerSnapshot: NO_BYTES });
      else await this.#copier.fill(segment, sources, copy);
      if (copy.next() === null) holders.push(to);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const { segmentId } = segment;
      const { nodeId } = to;
      this.#options.logger.log('warn', 'copying to a replica failed', {
        segmentId,
        peerNodeId: nodeId,
        why: error.message,
      });
    } finally {
      this.#count -= 1;
      this.#waiting.shift()?.();
    }
  }

  /** Another node's disk, as what is copied to. */
  #copyOn({ segment, end }: Job, to: ReplicaPlace, from: Offset): CopyTarget {
    let next: Offset | null = from;
    return {
      next: () => next,
      take: async (piece) => {
        const { durableTail, digest } = await this.#write(segment, to, { end: end.tail, piece });
        if (durableTail >= end.tail) {
          if (digest !== end.digest) {
            throw useless(`its digest at ${end.tail} is ${digest}, not ${end.digest}`);
          }
          next = null;
        } else {
          if (next === null || durableTail <= next) throw useless(`it does not get beyond ${next}`);
          next = durableTail;
        }
      },
    };
  }

  async #write(
    { segmentId, token, epoch }: SegmentRecord,
    to: ReplicaPlace,
    { end: endOffset, piece }: { readonly end: Offset; readonly piece: ReadSegmentResponse },
  ): Promise<CopySegmentResponse> {
    const { rpc, metadata } = this.#options;
    const { diskId } = to;
    const address = registeredAddress(metadata.state, to);
    if (address === null) throw useless(`disk ${diskId} no longer belongs to its node`);
    const { producerSnapshot, batches } = piece;
    const request = { segmentId, token, diskId, epoch, producerSnapshot, endOffset, batches };
    return await rpc.call(address, COPY_SEGMENT, request, PIECE_TIMEOUT_MS);
  }
}

function useless(why: string): WalrusError {
  return new WalrusError('REPLICA_UNKNOWN', why);
}
