/**
 * Removes aborted records from what was read of a partition, on any node (T6). The outcome of a
 * transactional batch is that of its producer's next marker: among the same batches, or found by a
 * replica of the segments that follow. An outcome that cannot be found now ends the result.
 */
import { concatBytes } from '../../../base/binary/bytes.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import { isOfTransaction, markerOf } from '../../../protocol/marker.ts';
import { NEXT_MARKERS } from '../../../protocol/peer/markers.ts';
import type { MarkerFinding } from '../../../protocol/peer/markers.ts';
import {
  baseOffsetOf,
  endOffsetOf,
  isControl,
  producerIdOf,
  someBatch,
  splitBatches,
} from '../../../protocol/recordBatch.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import {
  isMember,
  partitionRecord,
  registeredAddress,
  segmentContaining,
  successorOf,
} from '../../state/queries.ts';
import { isUploaded, remoteOf, uploadedTo } from '../../state/tiering/remoteLog.ts';
import type { ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import type { ReadResult } from '../../storage/types.ts';
import type { NodeSession } from '../types.ts';
import { MarkerScans, SEARCH_MS_MAX } from './markerScans.ts';
import type { MarkerScansOptions } from './markerScans.ts';

const REQUEST_TIMEOUT_MS = SEARCH_MS_MAX + 500;

export interface OutcomesOptions extends MarkerScansOptions {
  readonly self: ReplicaPlace;
  readonly rpc: PeerRpc;
  readonly metadata: Pick<MetadataService, 'state'>;
  readonly session: Pick<NodeSession, 'aliveNodeIds'>;
  readonly health: { isDegraded(nodeId: number): boolean };
  readonly remote: {
    readonly reader: {
      isCommitted(name: PartitionName, baseOffset: Offset): Promise<boolean | undefined>;
    };
  };
}

interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

/** Whether each producer's transaction has committed; a producer is missing if that is unknown. */
type Decisions = Map<number, boolean>;

export class Outcomes {
  readonly #options: OutcomesOptions;

  constructor(options: OutcomesOptions) {
    this.#options = options;
    const scans = new MarkerScans(options);
    options.rpc.handle(NEXT_MARKERS, async ({ segmentId, diskId, from, producerIds }) => {
      const segment = options.metadata.state.segments.get(segmentId);
      const isHere = segment !== undefined && isListed(segment) && isMember(segment, diskId);
      if (!isHere || diskId !== options.self.diskId) {
        throw new WalrusError(
          'REPLICA_UNKNOWN',
          `This node has no replica of segment ${segmentId}`,
        );
      }
      return { findings: await scans.search(segment, from, producerIds) };
    });
  }

  /**
   * The batches without the aborted ones, up to the first whose transaction is open or unknown.
   * Markers stay.
   * @param read - Batches of one segment. They must stay valid until this resolves.
   * @param stableOffset - If it is known. No outcome is looked up from there on.
   */
  async committedOf(
    name: PartitionName,
    read: ReadResult,
    stableOffset = Infinity,
  ): Promise<ReadResult> {
    if (!someBatch(read.bytes, isOfTransaction)) return read;
    const batches = splitBatches(read.bytes);
    const isCommitted = decideWithin(batches);
    const undecided = batches.filter(
      (batch, at) => isCommitted[at] === null && baseOffsetOf(batch) < stableOffset,
    );
    const later = await this.#lookUp(name, undecided, endOffsetOf(read.bytes));
    const kept: Uint8Array[] = [];
    let { nextOffset } = read;
    for (const [at, batch] of batches.entries()) {
      const outcome = isCommitted[at] ?? later.get(producerIdOf(batch));
      if (outcome === undefined) {
        nextOffset = baseOffsetOf(batch);
        break;
      }
      if (outcome) kept.push(batch);
    }
    return kept.length === batches.length ? read : { bytes: concatBytes(kept), nextOffset };
  }

  /** Follows the segments from `from` on, until each of the batches' producers has a marker. */
  async #lookUp(
    name: PartitionName,
    batches: readonly Uint8Array[],
    from: Offset,
  ): Promise<Decisions> {
    const metadata = this.#options.metadata.state;
    if (this.#wasEvicted(name, batches[0])) return await this.#askStore(name, batches);
    const first = batches[0] && segmentContaining(metadata, name, baseOffsetOf(batches[0]));
    // The batches then come from a segment that it has replaced, and their markers may be gone.
    if (first === undefined || first.isCompacted) return new Map();
    const decisions = await this.#follow(first, from, [
      ...new Set(batches.map((batch) => producerIdOf(batch))),
    ]);
    if (this.#hasStoredOutcomes(first)) {
      const rest = batches.filter((batch) => !decisions.has(producerIdOf(batch)));
      for (const [id, outcome] of await this.#askStore(name, rest)) decisions.set(id, outcome);
    }
    // Compaction removes no marker while an earlier segment has records of its transaction.
    const present = metadata.segments.get(first.segmentId);
    return present !== undefined && isListed(present) ? decisions : new Map();
  }

  /** An object has the outcome of each transaction in it, also once the marker is lost. */
  #hasStoredOutcomes(segment: SegmentRecord): boolean {
    const metadata = this.#options.metadata.state;
    return isUploaded(partitionRecord(metadata, segment.topic, segment.partition), segment);
  }

  /** After a restore, the marker may be lost although the store has the outcome. */
  #wasEvicted({ topic, partition }: PartitionName, batch: Uint8Array | undefined): boolean {
    const record = partitionRecord(this.#options.metadata.state, topic, partition);
    return (
      batch !== undefined &&
      baseOffsetOf(batch) < Math.min(remoteOf(record).evictedTo, uploadedTo(record))
    );
  }

  /** No marker follows these batches, so each producer's belong to one transaction. */
  async #askStore(name: PartitionName, batches: readonly Uint8Array[]): Promise<Decisions> {
    const decisions: Decisions = new Map();
    for (const batch of batches) {
      if (decisions.has(producerIdOf(batch))) continue;
      const outcome = await this.#options.remote.reader.isCommitted(name, baseOffsetOf(batch));
      if (outcome === undefined) break;
      decisions.set(producerIdOf(batch), outcome);
    }
    return decisions;
  }

  async #follow(first: SegmentRecord, from: Offset, producerIds: number[]): Promise<Decisions> {
    const decisions: Decisions = new Map();
    const atHole: MarkerFinding = this.#hasStoredOutcomes(first) ? 'Unknown' : 'Abort';
    let segment: SegmentRecord | undefined = first;
    for (let wanted = producerIds; segment !== undefined && wanted.length > 0;) {
      const start = offset(Math.max(from, segment.baseOffset));
      const findings = await this.#search(segment, start, wanted);
      // The marker may have gone into the hole, and the next one may be another transaction's (T4).
      const endsHere = segment.lossy !== null;
      for (const [at, id] of wanted.entries()) {
        const finding = findings[at] === 'None' && endsHere ? atHole : findings[at];
        if (finding === 'Commit' || finding === 'Abort') decisions.set(id, finding === 'Commit');
      }
      wanted = endsHere ? [] : wanted.filter((_, at) => findings[at] === 'None');
      segment = this.#after(segment);
    }
    return decisions;
  }

  #after({ segmentId }: SegmentRecord): SegmentRecord | undefined {
    const metadata = this.#options.metadata.state;
    const present = metadata.segments.get(segmentId);
    return present && successorOf(metadata, present);
  }

  /** Asks the replicas in turn: this disk's, then the leader's, then those of other live nodes. */
  async #search(
    segment: SegmentRecord,
    from: Offset,
    producerIds: number[],
  ): Promise<readonly MarkerFinding[]> {
    const { rpc, self, metadata, session, health } = this.#options;
    if (segment.isCompacted || from >= (segment.endOffset ?? Infinity))
      return producerIds.map(() => 'None');
    const rankOf = ({ nodeId }: ReplicaPlace): number => {
      if (nodeId === self.nodeId) return 0;
      if (!session.aliveNodeIds.has(nodeId)) return 4;
      return health.isDegraded(nodeId) ? 3 : 1 + Number(nodeId !== segment.leader.nodeId);
    };
    for (const place of segment.ensemble.toSorted((a, b) => rankOf(a) - rankOf(b))) {
      const address = registeredAddress(metadata.state, place);
      if (address === null) continue;
      const request = { segmentId: segment.segmentId, diskId: place.diskId, from, producerIds };
      try {
        const { findings } = await rpc.call(address, NEXT_MARKERS, request, REQUEST_TIMEOUT_MS);
        // Only a follower of an open segment may know less than the next replica.
        const mayLag = segment.state === 'OPEN' && place.diskId !== segment.leader.diskId;
        if (!mayLag || !findings.includes('Unknown')) return findings;
      } catch (error) {
        if (!isWalrusError(error)) throw error;
      }
    }
    return [];
  }
}

/**
 * Whether each batch stays, as far as the markers among the batches tell; null where they do not.
 */
function decideWithin(batches: readonly Uint8Array[]): (boolean | null)[] {
  const next: Decisions = new Map();
  return batches
    .toReversed()
    .map((batch) => {
      const marker = markerOf(batch);
      if (marker !== null) next.set(producerIdOf(batch), marker.isCommitted);
      return isOfTransaction(batch) && !isControl(batch)
        ? (next.get(producerIdOf(batch)) ?? null)
        : true;
    })
    .reverse();
}
