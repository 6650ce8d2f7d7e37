/**
 * Requests of operators about the cluster: MarkDiskLost, TransferLeadership, SealUnclean. Any node
 * accepts them and passes them to the metadata leader; elections in between are hidden.
 */
import { WalrusError } from '../../../base/errors.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type {
  MarkDiskLostRequest,
  MarkDiskLostResponse,
} from '../../../protocol/client/markDiskLost.ts';
import type {
  SealUncleanRequest,
  SealUncleanResponse,
} from '../../../protocol/client/sealUnclean.ts';
import type {
  TransferLeadershipRequest,
  TransferLeadershipResponse,
} from '../../../protocol/client/transferLeadership.ts';
import { inTurns, visitEach } from '../../../base/scheduling/sliced.ts';
import { transferLeadership } from '../../controller/leadershipTransfer.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import { isMember, segmentsOnDisk } from '../../state/queries.ts';
import { callLeader, isLeaderless } from './leaderRequests.ts';
import type { LeaderCall } from './leaderRequests.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'controller' | 'metadata' | 'raft' | 'rpc'>;

/** Fences and replicas take their time. */
const SEAL_TIMEOUT_MS = 30_000;
const LEADER_TIMEOUT_MS = 6000;

export class ClusterAdmin {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    const { rpc, controller, raft } = context;
    rpc.handle(APIS.SealUnclean, async ({ segmentId, confirmedEnd }) => {
      const end = confirmedEnd ?? null;
      const { endOffset, lossy } = await controller.sealUnclean(segmentId, end);
      return { endOffset, lossy: lossy ?? undefined };
    });
    rpc.handle(APIS.MarkDiskLost, (request) => this.#markAsLeader(request));
    rpc.handle(APIS.TransferLeadership, async ({ nodeId }) => ({
      nodeId: await transferLeadership(raft, controller.sessions, nodeId ?? null),
    }));
  }

  /**
   * Gives up what the reachable replicas of a segment do not hold (S4).
   * @throws {WalrusError} METADATA_UNAVAILABLE, SEGMENT_NOT_FOUND, CONFLICT, REPLICA_UNKNOWN,
   *   NOT_LEADER
   */
  async sealUnclean(request: SealUncleanRequest): Promise<SealUncleanResponse> {
    return await this.#callLeader(
      { api: APIS.SealUnclean, request },
      { timeoutMs: SEAL_TIMEOUT_MS, isRepeatable: request.confirmedEnd === undefined },
    );
  }

  /**
   * @throws {WalrusError} METADATA_UNAVAILABLE; DISK_REFUSED for an unknown disk; CONFLICT while it
   *   is in use.
   */
  async markDiskLost(request: MarkDiskLostRequest): Promise<MarkDiskLostResponse> {
    return await this.#callLeader(
      { api: APIS.MarkDiskLost, request },
      { timeoutMs: LEADER_TIMEOUT_MS, isRepeatable: true },
    );
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE, and as `transferLeadership` */
  async transferLeadership(
    request: TransferLeadershipRequest,
  ): Promise<TransferLeadershipResponse> {
    // After a first attempt without a target, the new leader would pass the leadership on.
    const isRepeatable = request.nodeId !== undefined;
    return await this.#callLeader(
      { api: APIS.TransferLeadership, request },
      { timeoutMs: LEADER_TIMEOUT_MS, isRepeatable },
    );
  }

  /**
   * Tries again if there was no leader. After an unknown outcome, only retries what is safe to
   * retry.
   */
  async #callLeader<Request, Response>(
    call: LeaderCall<Request, Response>,
    { timeoutMs, isRepeatable }: { readonly timeoutMs: number; readonly isRepeatable: boolean },
  ): Promise<Response> {
    return await callLeader(this.#context, call, {
      timeoutMs,
      isRetried: (error) => isLeaderless(error) || (isRepeatable && error.code === 'TIMED_OUT'),
    });
  }

  async #markAsLeader({ diskId, confirm }: MarkDiskLostRequest): Promise<MarkDiskLostResponse> {
    const { metadata, controller } = this.#context;
    const propose = metadata.asLeader();
    const disk = metadata.state.disks.get(diskId);
    if (disk === undefined) {
      const message = `Cannot mark disk ${diskId} lost: the cluster does not know it`;
      throw new WalrusError('DISK_REFUSED', `${message}; see \`walrus cluster status\``);
    }
    const { nodeId } = disk;
    const isLost = disk.state === 'LOST';
    const counts = isLost ? { segments: 0, blocked: 0 } : await this.#countOn(diskId);
    if (confirm && !isLost && controller.sessions.isAlive(nodeId)) {
      const why = `node ${nodeId} is up and uses it; stop that node first`;
      throw new WalrusError('CONFLICT', `Cannot mark disk ${diskId} lost: ${why}`);
    }
    if (confirm && !isLost) await propose({ type: 'MarkDiskLost', diskId });
    return { nodeId, isLost, ...counts };
  }

  async #countOn(diskId: string): Promise<Pick<MarkDiskLostResponse, 'segments' | 'blocked'>> {
    const { metadata, controller } = this.#context;
    let segments = 0;
    const work = visitEach(segmentsOnDisk(metadata.state, diskId), (segment) => {
      if (isListed(segment) && isMember(segment, diskId)) segments += 1;
    });
    await inTurns(this.#context.clock, work);
    // A fresh count of very many segments would outlast the request, but a retry finds this one.
    let { status } = await controller.census.countPromptly();
    if (status.disks.length === 0 || status.unreportedNodes.length > 0)
      ({ status } = await controller.census.recount());
    const risk = status.disks.find((each) => each.diskId === diskId);
    return { segments, blocked: risk?.irreplaceable.segments ?? segments };
  }
}
