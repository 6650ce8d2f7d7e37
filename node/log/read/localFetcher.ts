/** Reads a fetch's partitions from local replicas, and names the nodes that have the others. */
import type { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { MIB, offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import type { FetchPartition, FetchedPartition } from '../../../protocol/client/fetch.ts';
import { isFound } from '../../tiering/cachedObjects.ts';
import { Loading } from '../../storage/read/deviceReads.ts';
import { partitionNotFound } from './logReader.ts';
import type { LocalRead } from './logReader.ts';
import type { Router } from '../router.ts';
import { endUnconfirmed } from './unconfirmedReads.ts';
import { NO_BATCHES, bytesOf, isBehind, lacksEnd, partitionAt } from './fetchState.ts';
import type { FetchServices, PartitionRead, PartitionFetch, FetchSpec } from './fetchState.ts';
import { lowestValidOffset } from '../../state/gaps.ts';

/** How much the last batch may exceed the wanted size if it is not the only one. */
const EXCESS_BYTES_MAX = MIB;
/** Other clients wait while a fetch reads. It stops after this time, once it has this much. */
const TURN_MS_MAX = 5;
const TURN_BYTES_MIN = 4 * MIB;

export class LocalFetcher {
  readonly #services: FetchServices;
  /** Rotates the partition that is read first. */
  #readCount = 0;

  constructor(services: FetchServices) {
    this.#services = services;
  }

  /**
   * Returns the first batch whatever its size, and further ones while they fit. Each call starts at
   * a different partition, so that none starves.
   * @param buffers - null for a peer, which is sent to no other node.
   * @param unchanged - Results that still hold, by index.
   */
  readAll(
    request: FetchSpec,
    maxBytes: number,
    buffers: ResponseBuffers | null,
    unchanged: readonly (PartitionRead | undefined)[],
  ): PartitionRead[] {
    const { partitions } = request;
    const reads = partitions.map((_, index) => unchanged[index]);
    const first = this.#readCount % Math.max(1, partitions.length);
    this.#readCount += 1;
    let left = maxBytes;
    let isLoading = false;
    const { clock } = this.#services.context;
    const untilMs = clock.monotonicMs() + TURN_MS_MAX;
    for (let i = 0; i < partitions.length && left > 0; i += 1) {
      const index = (first + i) % partitions.length;
      if (reads[index] !== undefined) continue;
      const wanted = partitionAt({ partitions }, index);
      const wantedBytes = Math.min(left, wanted.maxBytes ?? left);
      const read: PartitionRead =
        this.#validate(request, wanted) ??
        this.#readOrFail(wanted, wantedBytes, buffers, isLoading);
      isLoading ||= 'loaded' in read;
      const bytes = bytesOf([read]);
      // It will be returned when it comes first.
      if (left < maxBytes && bytes > left + EXCESS_BYTES_MAX) break;
      reads[index] = read;
      left -= bytes;
      if (maxBytes - left >= TURN_BYTES_MIN && clock.monotonicMs() >= untilMs) break;
    }
    return partitions.map(
      (wanted, index) => reads[index] ?? this.#validate(request, wanted) ?? this.#unread(wanted),
    );
  }

  /** The result for a partition that the response has no space for. */
  #unread(wanted: PartitionFetch): FetchedPartition & { readonly isCutShort: true } {
    return { ...this.result(wanted, wanted.offset, NO_BATCHES), isCutShort: true };
  }

  /** Validates the offset against the confirmed end, never the local one, which may lag. */
  #validate(request: FetchSpec, wanted: PartitionFetch): WalrusError | null {
    const { router, reader } = this.#services;
    const record = router.knownTopic(wanted.topic)?.partitions[wanted.partition];
    if (record === undefined) return partitionNotFound(wanted);
    if (wanted.offset < lowestValidOffset(record) || isBeyondEnd(wanted))
      return this.#outOfRange(wanted);
    if (!lacksEnd(request, wanted)) return null;
    return reader.watermarks.isOffline(wanted) ? null : endUnconfirmed(wanted);
  }

  #readOrFail(
    wanted: PartitionFetch,
    maxBytes: number,
    buffers: ResponseBuffers | null,
    isLoading: boolean,
  ): PartitionRead {
    const { deviceReads } = this.#services.context.host;
    try {
      const read = deviceReads.attempt(() => this.#read(wanted, maxBytes, buffers), isLoading);
      return read instanceof Loading ? { ...this.#unread(wanted), loaded: read.done } : read;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return error;
    }
  }

  #read(wanted: PartitionFetch, maxBytes: number, buffers: ResponseBuffers | null): PartitionRead {
    const { reader } = this.#services;
    let at = wanted.offset;
    for (;;) {
      const found = reader.readHere(wanted, at, maxBytes, buffers ?? undefined);
      const loss = this.#lossOf(found, at);
      if (loss !== null) return loss;
      switch (found.type) {
        case 'Removed':
          return this.#outOfRange(wanted);
        case 'Skip':
          if (found.to === at) return this.result(wanted, at, NO_BATCHES);
          at = found.to;
          break;
        case 'Elsewhere':
          if (found.isInStore === true) return this.#fromStore(wanted, at, maxBytes, buffers);
          return this.#redirectToReplicas(found.segment, buffers === null);
        case 'End':
          // A lagging replica must not hold its readers back.
          if (isBehind(wanted, at))
            return this.#redirectToReplicas(found.segment, buffers === null);
          return this.result(wanted, at, NO_BATCHES);
        case 'Batches': {
          const { bytes, nextOffset } = found.read;
          return { ...this.result(wanted, nextOffset, bytes), isCutShort: found.isCutShort };
        }
      }
    }
  }

  #lossOf(found: LocalRead, at: Offset): WalrusError | null {
    return 'segment' in found ? this.#services.reader.losses.errorAt(found.segment, at) : null;
  }

  /** Never waits, so that a slow store does not hold up the other partitions of a fetch. */
  #fromStore(
    wanted: PartitionFetch,
    at: Offset,
    maxBytes: number,
    buffers: ResponseBuffers | null,
  ): PartitionRead {
    const { context, progress } = this.#services;
    const found = context.remote.reader.peek(wanted, at, maxBytes, buffers ?? undefined);
    if (isFound(found))
      return { ...this.result(wanted, found.nextOffset, found.bytes), isCutShort: true };
    if (found instanceof WalrusError) return found;
    progress.wakeAfter(found.wait(), wanted);
    return { ...this.result(wanted, at, NO_BATCHES), isDownloading: true };
  }

  #redirectToReplicas(
    segment: Parameters<Router['remoteReplicas']>[0],
    isPeer: boolean,
  ): PartitionRead {
    const holders = this.#services.router.remoteReplicas(segment);
    if (holders.length === 0 || isPeer) {
      const what = `segment ${segment.segmentId}`;
      return new WalrusError('REPLICA_UNKNOWN', `This node cannot read ${what} now: try again`);
    }
    return { holders };
  }

  #outOfRange({ topic, partition, offset: wanted }: FetchPartition): WalrusError {
    const { highWatermark, logStartOffset } = this.#bounds({ topic, partition });
    const range = `it holds ${logStartOffset} to ${highWatermark}`;
    return new WalrusError(
      'OFFSET_OUT_OF_RANGE',
      `Cannot read ${topic}/${partition} from offset ${wanted}: ${range}`,
      // The keys of `details` are sent to clients, so this one keeps its released name.
      { details: { logStartOffset, committedOffset: highWatermark } },
    );
  }

  #bounds({ topic, partition, end }: Pick<PartitionFetch, 'topic' | 'partition' | 'end'>): {
    highWatermark: Offset;
    logStartOffset: Offset;
  } {
    const { router, reader } = this.#services;
    const known = reader.watermarks.known({ topic, partition });
    const record = router.knownTopic(topic)?.partitions[partition];
    return {
      highWatermark: offset(Math.max(end?.highWatermark ?? 0, known)),
      logStartOffset: record?.logStartOffset ?? offset(0),
    };
  }

  /** Builds a partition's result, with its log start offset and high watermark. */
  result(wanted: PartitionFetch, nextOffset: Offset, batches: Uint8Array): FetchedPartition {
    const { highWatermark, logStartOffset } = this.#bounds(wanted);
    return { highWatermark, logStartOffset, nextOffset, batches };
  }

  /** A node with an old segment may know little about the open one. */
  withKnownEnd(wanted: PartitionFetch, result: FetchedPartition): FetchedPartition {
    const known = this.#bounds(wanted).highWatermark;
    return { ...result, highWatermark: offset(Math.max(result.highWatermark, known)) };
  }
}

function isBeyondEnd({ offset: at, end }: PartitionFetch): boolean {
  return at > (end?.logEndOffset ?? Infinity);
}
