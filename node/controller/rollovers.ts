/** Seals a segment that its leader has closed, and opens its successor. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { SegmentId } from '../../base/units.ts';
import type { CloseSegmentRequest } from '../../protocol/peer/requests.ts';
import { hasLostQuorum } from '../state/loss.ts';
import { successorOf } from '../state/queries.ts';
import type { SegmentRecord } from '../state/types.ts';
import type { Planner } from './placement/planner.ts';
import type { MetadataService, Propose } from '../metadata/types.ts';

interface RolloversOptions {
  readonly metadata: MetadataService;
  readonly planner: Planner;
  readonly wallMs: () => number;
  readonly recover: (segment: SegmentRecord) => void;
}

export class Rollovers {
  readonly #options: RolloversOptions;
  readonly #closing = new Map<SegmentId, Promise<SegmentId>>();

  constructor(options: RolloversOptions) {
    this.#options = options;
  }

  /**
   * A leader closes its segment: one command seals it and opens the next one. Retries get the same
   * response.
   */
  close(request: CloseSegmentRequest): Promise<SegmentId> {
    const propose = this.#options.metadata.asLeader();
    return this.#closing.getOrInsertComputed(request.segmentId, () =>
      this.#sealAndOpen(request, propose).finally(() => {
        this.#closing.delete(request.segmentId);
      }),
    );
  }

  async #sealAndOpen(request: CloseSegmentRequest, propose: Propose): Promise<SegmentId> {
    const { segmentId, token, endOffset, digest } = request;
    const metadata = this.#options.metadata.state;
    const segment = metadata.segments.get(segmentId);
    if (segment === undefined) {
      throw new WalrusError('SEGMENT_NOT_FOUND', `There is no segment ${segmentId} to close`);
    }
    if (
      segment.state === 'SEALED' &&
      segment.endOffset === endOffset &&
      segment.digest === digest
    ) {
      return successorOf(metadata, segment)?.segmentId ?? segmentId;
    }
    try {
      const value = await propose({
        type: 'SealAndOpen',
        segmentId,
        expected: { state: 'OPEN', token },
        endOffset,
        digest,
        replicas: segment.ensemble,
        lossy: null,
        next: this.#options.planner.successor(segment),
        nowMs: this.#options.wallMs(),
      });
      return value.type === 'Segment' ? value.nextSegmentId : segmentId;
    } catch (error) {
      // Leaders do not close a segment without capacity for the next one. One that had already
      // begun to close never continues (ADR 0112), so a recovery has to end it. The same goes for
      // one whose followers' disks are lost.
      if (isWalrusError(error, 'LIMIT_REACHED') || hasLostQuorum(metadata, segment))
        this.#options.recover(segment);
      throw error;
    }
  }
}
