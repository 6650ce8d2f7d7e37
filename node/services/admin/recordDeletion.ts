/**
 * DeleteRecords: moves the beginning of a partition forward. The metadata accepts a beginning up to
 * the end of the sealed segments. For an offset beyond that, the open segment is closed first.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import type {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
} from '../../../protocol/client/deleteRecords.ts';
import { ROLL_SEGMENT } from '../../../protocol/peer/replicas.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { OffsetServices, OffsetLookup } from '../../log/read/offsetLookup.ts';

const ROLL_TIMEOUT_MS = 1000;
/** Between two requests to close the segment. */
const RETRY_MS = 200;

export class RecordDeletion {
  readonly #services: OffsetServices;
  readonly #offsets: OffsetLookup;

  constructor(services: OffsetServices, offsets: OffsetLookup) {
    this.#services = services;
    this.#offsets = offsets;
  }

  /**
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, OFFSET_OUT_OF_RANGE,
   *   METADATA_UNAVAILABLE, TIMED_OUT
   */
  async delete(request: DeleteRecordsRequest): Promise<DeleteRecordsResponse> {
    const { clock, limits } = this.#services.context;
    const deadlineMs = clock.monotonicMs() + limits.requestTimeoutMs;
    const { beforeOffset } = request;
    await this.#services.router.findPartition(request);
    // The request waits, and meanwhile its topic may be replaced by another of the same name.
    const { topicId } = this.#openSegment(request);
    await this.#checkEnd(request);
    for (;;) {
      const { logStartOffset } = await this.#services.router.findPartition(request);
      const open = this.#openSegment(request);
      if (open.topicId !== topicId) throw topicDeleted(request.topic);
      if (beforeOffset <= logStartOffset) return { logStartOffset };
      if (beforeOffset <= open.baseOffset) await this.#advance(request, topicId);
      else if (clock.monotonicMs() >= deadlineMs) throw notClosed(open);
      else await this.#close(open);
    }
  }

  async #checkEnd({ topic, partition, beforeOffset }: DeleteRecordsRequest): Promise<void> {
    const { logStartOffset } = await this.#services.router.findPartition({ topic, partition });
    if (beforeOffset <= logStartOffset) return; // the leader does not have to be asked
    const { offset: end } = await this.#offsets.list({ topic, partition, at: { type: 'latest' } });
    if (beforeOffset <= end) return;
    throw new WalrusError(
      'OFFSET_OUT_OF_RANGE',
      `Cannot delete the records of ${topic}/${partition} before ${beforeOffset}: it ends at ${end}`,
      { details: { topic, partition, logStartOffset, endOffset: end } },
    );
  }

  #openSegment({ topic, partition }: DeleteRecordsRequest): SegmentRecord {
    const segment = unsealedSegment(this.#services.router.metadata, topic, partition);
    if (segment !== undefined) return segment;
    throw topicDeleted(topic);
  }

  async #advance(request: DeleteRecordsRequest, topicId: number): Promise<void> {
    const { topic, partition, beforeOffset: logStartOffset } = request;
    const { metadata } = this.#services.context;
    const result = await metadata.propose({
      type: 'AdvanceLogStart',
      topic,
      topicId,
      partition,
      logStartOffset,
    });
    // Another request may have deleted more in the meantime; the next look shows it.
    if (result.ok || this.#startOf(request) >= logStartOffset) return;
    throw new WalrusError(result.code, result.message);
  }

  #startOf({ topic, partition }: DeleteRecordsRequest): Offset | -1 {
    const record = this.#services.router.metadata.topics.get(topic)?.partitions[partition];
    return record?.logStartOffset ?? -1;
  }

  /** Asks the leader to close its segment, and waits until the topic advances, or for a moment. */
  async #close(segment: SegmentRecord): Promise<void> {
    const { context, router, progress } = this.#services;
    const address = router.addressOf(segment.leader.nodeId);
    if (address !== null) {
      const request = { segmentId: segment.segmentId };
      context.rpc.call(address, ROLL_SEGMENT, request, ROLL_TIMEOUT_MS).catch((error: unknown) => {
        context.logger.log('info', 'cannot request a segment rollover', {
          ...request,
          error: String(error),
        });
      });
    }
    await progress.moved(segment.topic, RETRY_MS, context.clock);
  }
}

function topicDeleted(topic: string): WalrusError {
  return new WalrusError('TOPIC_NOT_FOUND', `Topic ${topic} has been deleted`);
}

function notClosed({ topic, partition }: SegmentRecord): WalrusError {
  const what = `the open segment of ${topic}/${partition} could not be closed in time`;
  return new WalrusError('TIMED_OUT', `Cannot delete records: ${what}`);
}
