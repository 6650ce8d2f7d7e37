/**
 * Finds the first committed record of a segment at or after a time. A node with a complete replica
 * uses its index. Only the leader knows where an open segment ends.
 */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import { offset } from '../../../base/units.ts';
import { FIND_TIME } from '../../../protocol/peer/replicas.ts';
import type { FindTimeRequest, FindTimeResponse } from '../../../protocol/peer/replicas.ts';
import {
  baseOffsetOf,
  batchSizeOf,
  latestTimestampOf,
  nextOffsetOf,
} from '../../../protocol/recordBatch.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import { isMember, partitionRecord } from '../../state/queries.ts';
import { localStartOf } from '../../state/tiering/remoteLog.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { LogReader } from './logReader.ts';
import type { PartitionName, Router } from '../router.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'host' | 'remote' | 'rpc' | 'segments' | 'self' | 'session'>;

const REQUEST_TIMEOUT_MS = 1000;
/** How many bytes of a replica on another node are searched at a time. */
const SCAN_BYTES = 1024 * 1024;

export interface TimeSearchServices {
  readonly context: Context;
  readonly router: Router;
  readonly reader: LogReader;
}

export class TimeSearch {
  readonly #services: TimeSearchServices;

  constructor(services: TimeSearchServices) {
    this.#services = services;
    services.context.rpc.handle(FIND_TIME, (request) => this.#serve(request));
  }

  /** @throws {WalrusError} REPLICA_UNKNOWN if no node can tell now. */
  async search(segment: SegmentRecord, timestampMs: number): Promise<FindTimeResponse> {
    const found = await this.#searchHere(segment, timestampMs);
    if (found !== null) return found;
    const { context, router } = this.#services;
    const { segmentId } = segment;
    let isAnyBusy = false;
    for (const { address, diskId } of router.remoteReplicas(segment)) {
      try {
        const request = { segmentId, diskId, timestampMs };
        return await context.rpc.call(address, FIND_TIME, request, REQUEST_TIMEOUT_MS);
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        isAnyBusy ||= error.code === 'TIMED_OUT' && this.#isAlive(segment, diskId);
      }
    }
    // A busy replica finishes its search, and has the answer for a retry. A scan would add to its
    // load.
    if (segment.endOffset !== null && !isAnyBusy) return await this.#scan(segment, timestampMs);
    throw searchUnavailable(segment);
  }

  #isAlive({ ensemble }: SegmentRecord, diskId: string): boolean {
    const { aliveNodeIds } = this.#services.context.session;
    return ensemble.some((place) => place.diskId === diskId && aliveNodeIds.has(place.nodeId));
  }

  /**
   * Searches the records that only the object store has, or whose segments have left or entered
   * the disks since a search of those began.
   * @param searchedFrom - Where that search began.
   * @throws {WalrusError} REPLICA_UNKNOWN, CORRUPT_SEGMENT
   */
  async searchStore(
    name: PartitionName,
    timestampMs: number,
    searchedFrom: Offset,
  ): Promise<Offset | null> {
    const {
      context,
      router: { metadata },
    } = this.#services;
    const record = partitionRecord(metadata, name.topic, name.partition);
    if (record === undefined) return null;
    const range = {
      from: record.logStartOffset,
      to: offset(Math.max(searchedFrom, localStartOf(metadata, record))),
    };
    const batch =
      range.from < range.to ? await context.remote.reader.findTime(name, range, timestampMs) : null;
    return batch === null ? null : offset(Math.max(range.from, firstSince(batch, 0, timestampMs)));
  }

  /** @throws {WalrusError} REPLICA_UNKNOWN */
  async #serve({ segmentId, diskId, timestampMs }: FindTimeRequest): Promise<FindTimeResponse> {
    const { context, router } = this.#services;
    const segment = router.metadata.segments.get(segmentId);
    const isHere = segment !== undefined && diskId === context.self.diskId;
    const found = isHere ? await this.#searchHere(segment, timestampMs) : null;
    if (found === null) throw searchUnavailable({ segmentId });
    return found;
  }

  /** null: this node cannot tell. */
  #searchHere({ segmentId }: SegmentRecord, timestampMs: number): Promise<FindTimeResponse | null> {
    const { context, router } = this.#services;
    return context.host.deviceReads.run(() => {
      const segment = router.metadata.segments.get(segmentId);
      return segment === undefined ? null : this.#searchReplica(segment, timestampMs);
    });
  }

  #searchReplica(segment: SegmentRecord, timestampMs: number): FindTimeResponse | null {
    const { host, self } = this.#services.context;
    const replica = host.replica(segment.segmentId);
    const end = segment.endOffset ?? host.highWatermark(segment);
    if (replica === undefined || !isMember(segment, self.diskId)) return null;
    if (replica.damage !== null || replica.tail < end) return null;
    try {
      const batchAt = replica.findByTime(timestampMs);
      if (batchAt !== null && batchAt < end) {
        const { bytes } = host.read(segment, batchAt, { maxBytes: 1 });
        return { isFound: true, offset: firstSince(bytes, 0, timestampMs) };
      }
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return null;
    }
    const isEndKnown = segment.endOffset !== null || this.#namesEnd(segment);
    return isEndKnown ? { isFound: false, offset: end } : null;
  }

  #namesEnd(segment: SegmentRecord): boolean {
    const { context, router } = this.#services;
    return router.isMine(segment) && context.segments.namesEnd(segment);
  }

  /** Searches a sealed segment that no replica can search: it may be rewritten, or uploaded. */
  async #scan(segment: SegmentRecord, timestampMs: number): Promise<FindTimeResponse> {
    const end = segment.endOffset ?? segment.baseOffset;
    for (let from = segment.baseOffset; from < end;) {
      const { reader } = this.#services;
      const { bytes, nextOffset } = await reader.readElsewhere(segment, from, SCAN_BYTES);
      for (let at = 0; at < bytes.length; at += batchSizeOf(bytes, at)) {
        if (latestTimestampOf(bytes, at) < timestampMs) continue;
        return { isFound: true, offset: firstSince(bytes, at, timestampMs) };
      }
      from = nextOffset;
    }
    return { isFound: false, offset: end };
  }
}

/**
 * Searches a batch whose header has that time or a later one. If the records cannot be read,
 * returns the first one.
 */
function firstSince(bytes: Uint8Array, at: number, timestampMs: number): Offset {
  try {
    const records = new RecordIterator(bytes, at);
    while (records.next()) if (records.timestampMs >= timestampMs) return records.offset;
    return nextOffsetOf(bytes, at); // the header is wrong
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return baseOffsetOf(bytes, at);
  }
}

function searchUnavailable({ segmentId }: Pick<SegmentRecord, 'segmentId'>): WalrusError {
  const what = `segment ${segmentId} by timestamp`;
  return new WalrusError('REPLICA_UNKNOWN', `Cannot search ${what} now: try again`);
}
