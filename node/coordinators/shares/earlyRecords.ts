/**
 * Q10: the records that this node's replica has beyond the high watermark. A waiting worker's lock
 * on them is stored while they are replicated, and the worker gets them once both are durable.
 */
import { isWalrusError } from '../../../base/errors.ts';
import { KIB, offset } from '../../../base/units.ts';
import { supports } from '../../../base/cluster/features.ts';
import { runAtMsOf } from '../../../protocol/jobTime.ts';
import { isOfTransaction } from '../../../protocol/marker.ts';
import { splitBatches } from '../../../protocol/recordBatch.ts';
import type { LogProgress } from '../../log/read/progress.ts';
import type { PartitionName } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { EarlyLock } from '../../state/shares.ts';
import type { Replica } from '../../storage/types.ts';
import { Loading } from '../../storage/read/deviceReads.ts';
import { type ChunkRecord, chunkOf } from './chunk.ts';

type Context = ServerContext<'host' | 'metadata'>;

/** With more records than this on their way, a queue gains more from larger deliveries. */
const RECORD_COUNT_MAX = 100;
const READ_BYTES = 64 * KIB;
/** How long a delivery waits for its commit. It must end before the shortest lock does (Q6). */
export const COMMIT_WAIT_MS = 500;

/** Consecutive records that may yet be cut off. */
export interface EarlyRun {
  readonly segmentId: EarlyLock['segmentId'];
  readonly records: readonly ChunkRecord[];
}

export class EarlyRecords {
  readonly #context: Context;
  readonly #progress: LogProgress;

  constructor(context: Context, progress: LogProgress) {
    this.#context = context;
    this.#progress = progress;
  }

  /**
   * The uncommitted records, if they begin at an offset, and any queue could deliver them as soon
   * as they are committed. All others are left to the ordinary read, as are its failures.
   * A `read_committed` queue stops at an open transaction, so it never gets here behind one.
   */
  read({ topic, partition }: PartitionName, from: number): EarlyRun | null {
    const { host, metadata, clock } = this.#context;
    const segment = unsealedSegment(metadata.state, topic, partition);
    if (segment?.state !== 'OPEN' || !supports(metadata.state, 'earlyLocks')) return null;
    const replica = host.replicaBeyond(segment.segmentId, from);
    if (replica === null || replica.tail - from > RECORD_COUNT_MAX) return null;
    const records = recordsOf(replica, from);
    const wallMs = clock.wallMs();
    const isDue = (each: ChunkRecord): boolean => runAtMsOf(each) <= wallMs;
    const isWhole = records.length === replica.tail - from;
    return isWhole && records.every(isDue) ? { segmentId: segment.segmentId, records } : null;
  }

  /** @returns false if the records were cut off, or are not known to be committed in time. */
  async whenCommitted({ topic }: PartitionName, lock: EarlyLock): Promise<boolean> {
    const { host, metadata, clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + COMMIT_WAIT_MS;
    for (;;) {
      const segment = metadata.state.segments.get(lock.segmentId);
      if (segment === undefined) return false;
      if (segment.endOffset !== null) return segment.endOffset >= lock.endOffset;
      if (host.highWatermark(segment) >= lock.endOffset) return true;
      const leftMs = Math.ceil(deadlineMs - clock.monotonicMs());
      if (leftMs <= 0) return false;
      await this.#progress.moved(topic, leftMs, clock);
    }
  }
}

/** None if a transaction has any of them, or they are not in memory. */
function recordsOf(replica: Replica, from: number): readonly ChunkRecord[] {
  try {
    const read = replica.deviceReads.attempt(() =>
      replica.read(offset(from), replica.tail, READ_BYTES),
    );
    if (read instanceof Loading) return [];
    if (splitBatches(read.bytes).some((batch) => isOfTransaction(batch))) return [];
    return chunkOf(from, { batches: read.bytes, nextOffset: read.nextOffset }).records;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return [];
  }
}
