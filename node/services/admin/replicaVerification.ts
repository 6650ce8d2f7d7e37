/** VerifySegment: any node passes it to the node with the disk, which reads its replica again. */
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { MIB } from '../../../base/units.ts';
import { DutyCycle } from './dutyCycle.ts';
import type { SegmentId } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type {
  VerifySegmentRequest,
  VerifySegmentResponse,
} from '../../../protocol/client/verifySegment.ts';
import { checkPiece } from '../../repair/copyCheck.ts';
import { isMember } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'host' | 'rpc' | 'self'>;

/** For one request, also from a slow disk. */
const LEADER_TIMEOUT_MS = 3000;
/** A request reads pieces up to either of these, so that a distant client is not much slower. */
const REQUEST_BYTES_MAX = 8 * MIB;
const REQUEST_MS_MAX = 250;
/** Reads block the node, so all verifications together get only this share of its time. */
const TIME_SHARE = 0.25;

export class ReplicaVerification {
  readonly #context: Context;
  readonly #router: Router;
  readonly #duty: DutyCycle;

  constructor(context: Context, router: Router) {
    this.#context = context;
    this.#router = router;
    this.#duty = new DutyCycle(context.clock, TIME_SHARE);
    context.rpc.handle(APIS.VerifySegment, (request) => this.#verifyHere(request));
  }

  /**
   * @throws {WalrusError} DISK_REFUSED if no node uses the disk; REPLICA_UNKNOWN if its node does
   *   not respond.
   */
  async verify(request: VerifySegmentRequest): Promise<VerifySegmentResponse> {
    const { disks, nodes } = this.#router.metadata;
    const node = nodes.get(disks.get(request.diskId)?.nodeId ?? (0 as never));
    if (node?.diskId !== request.diskId) {
      throw new WalrusError('DISK_REFUSED', `No node uses disk ${request.diskId} any more`);
    }
    const { rpc } = this.#context;
    try {
      return await rpc.call(node.peerAddress, APIS.VerifySegment, request, LEADER_TIMEOUT_MS);
    } catch (cause) {
      if (!isWalrusError(cause, 'TIMED_OUT')) throw cause;
      const message = `Node ${node.nodeId} does not respond at ${node.peerAddress}`;
      throw new WalrusError('REPLICA_UNKNOWN', message, { cause });
    }
  }

  async #verifyHere(request: VerifySegmentRequest): Promise<VerifySegmentResponse> {
    const { segmentId, diskId } = request;
    const { clock } = this.#context;
    // The change that sealed it, or that gave it to this disk, may not be applied here yet.
    if (!isCopyOf(this.#segment(segmentId), diskId)) await this.#router.barrier();
    const untilMs = clock.monotonicMs() + REQUEST_MS_MAX;
    for (let { from } = request, readBytes = 0; ;) {
      await sleep(clock, this.#duty.restMs);
      const piece = await this.#context.host.deviceReads.run(() =>
        this.#duty.run(() => this.#verifyPiece({ segmentId, diskId, from })),
      );
      readBytes += piece.readBytes;
      from = piece.nextOffset;
      const isOver =
        piece.state !== 'SOUND' ||
        piece.readBytes === 0 ||
        from >= (this.#segment(segmentId)?.endOffset ?? from);
      if (
        isOver ||
        readBytes >= REQUEST_BYTES_MAX ||
        clock.monotonicMs() + this.#duty.restMs >= untilMs
      )
        return { ...piece, readBytes };
    }
  }

  /** The replica may have been moved or deleted since the last piece. */
  #verifyPiece(request: VerifySegmentRequest): VerifySegmentResponse {
    const { segmentId, diskId, from } = request;
    const segment = this.#segment(segmentId);
    if (!isCopyOf(segment, diskId) || diskId !== this.#context.self.diskId) {
      return { state: 'GONE', nextOffset: from, readBytes: 0, problem: '' };
    }
    return this.#verifyCopy(segment, request);
  }

  #segment(segmentId: SegmentId): SegmentRecord | undefined {
    return this.#router.metadata.segments.get(segmentId);
  }

  #verifyCopy(
    segment: SealedSegment,
    { from }: Pick<VerifySegmentRequest, 'from'>,
  ): VerifySegmentResponse {
    const { metrics, host } = this.#context;
    const { segmentId, baseOffset, endOffset } = segment;
    const replica = host.replica(segmentId);
    const answer = { nextOffset: from, readBytes: 0, problem: '' };
    if (replica !== undefined && replica.damage !== null) {
      return { ...answer, state: 'DAMAGED', problem: replica.damage.message };
    }
    // Of an empty segment a member may have nothing.
    if (endOffset === baseOffset) return { ...answer, state: 'SOUND', nextOffset: endOffset };
    if (replica === undefined || replica.tail < endOffset) {
      const problem = `it has ${baseOffset}..${replica?.tail ?? baseOffset} of ${baseOffset}..${endOffset}`;
      return { ...answer, state: 'INCOMPLETE', problem };
    }
    try {
      const { bytes, nextOffset } = checkPiece(replica, segment, from);
      metrics.scrubbed(bytes.length);
      return { ...answer, state: 'SOUND', nextOffset, readBytes: bytes.length };
    } catch (error) {
      if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
      return { ...answer, state: 'DAMAGED', problem: error.message };
    }
  }
}

type SealedSegment = SegmentRecord & {
  readonly endOffset: NonNullable<SegmentRecord['endOffset']>;
};

/** Whether a segment is sealed, and a disk counts as one of its replicas. */
function isCopyOf(segment: SegmentRecord | undefined, diskId: string): segment is SealedSegment {
  return segment?.state === 'SEALED' && segment.endOffset !== null && isMember(segment, diskId);
}
