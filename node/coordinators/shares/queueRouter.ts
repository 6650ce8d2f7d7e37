/**
 * Serves a whole queue through any node. A receive takes records from one leader after the other.
 * It waits for all of them at once, but without locking: it could not cancel the slower ones.
 */
import { sleep } from '../../../base/system/clock.ts';
import { supports } from '../../../base/cluster/features.ts';
import { WalrusError } from '../../../base/errors.ts';
import { KeyedSemaphore } from '../../../base/scheduling/keyedSemaphore.ts';
import { MIB, type NodeId } from '../../../base/units.ts';
import { within } from '../../../base/scheduling/within.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { Api } from '../../../protocol/client/codec.ts';
import type {
  AcknowledgeRequest,
  AcknowledgeResponse,
  FailJobRequest,
  FailedAction,
  FailedJob,
  FailedResolution,
  ReceiveRequest,
  ReceiveResponse,
  ShareDelivery,
} from '../../../protocol/client/queues.ts';
import {
  ACQUIRE_SHARES,
  AWAIT_SHARES,
  type AcquireRequest,
  FIND_UPCOMING,
  RESOLVE_CHOSEN,
  RESOLVE_LISTED,
  RESOLVE_SHARE,
  UPCOMING_JOBS,
} from '../../../protocol/peer/shares.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import { isAwaited } from '../../log/outage.ts';
import type { FetchServices } from '../../log/read/fetchState.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { ShareName } from '../../state/shares.ts';
import { shareConfigsOf } from '../groups/groupConfigs.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { FailedSelection } from './failedRecords.ts';
import type { LocalShares } from './localShares.ts';
import { ShareAdmin } from './shareAdmin.ts';
import { shareLeaderOf } from './shareLeader.ts';
import { STORE_MS_MAX } from './shareStore.ts';
import { type UnsentOutcome, holdUntilSent, toAcks } from './unsentJobs.ts';

type Context = ServerContext<
  'drain' | 'health' | 'metadata' | 'rpc' | 'self' | 'session' | 'starvation'
>;

const WAIT_MS_MAX = 60_000;
const WATCH_MS = 1000;
const RETRY_MS = 100;
/** A request to a leader outlasts its write, unless the leader is declared dead before. */
const CALL_MS = STORE_MS_MAX + 2000;
const LIVENESS_CHECK_MS = 250;
/** Only a response of one record exceeds this. */
const RESPONSE_BYTES = MIB;
/** How many idle receives of a queue wake together. The next ones follow while records are left. */
const WAKE_COUNT_MAX = 8;

export interface ReceiveSpec extends ReceiveRequest {
  /** For operators. */
  readonly worker?: string;
  /** Runs each attempt to lock records, once the front end has capacity for them. */
  readonly admit?: <Result>(attempt: () => Promise<Result>) => Promise<Result>;
}

/** The partitions of a queue that one node leads. */
interface Led extends Pick<AcquireRequest, 'group' | 'topic' | 'partitions'> {
  readonly leader: NodeId | null;
}

interface Locks {
  readonly lockId: string;
  readonly deliveries: readonly Omit<ShareDelivery, 'batches'>[];
}

export class QueueRouter {
  readonly #context: Context;
  readonly #router: Router;
  readonly #local: LocalShares;
  readonly #admin: ShareAdmin;
  /** All receives of a queue share one watch for each leader. */
  readonly #watches = new Map<string, Promise<Led['leader']>>();
  readonly #watchers = new KeyedSemaphore(WAKE_COUNT_MAX);
  #receiveCount = 0;

  /** Registers the peer request handlers. */
  constructor({ context, router }: FetchServices, local: LocalShares, admin: ShareAdmin) {
    this.#context = context;
    this.#router = router;
    this.#local = local;
    this.#admin = admin;
    const { rpc } = context;
    rpc.handle(ACQUIRE_SHARES, (request) => this.#acquireHere(request));
    rpc.handle(AWAIT_SHARES, (request) =>
      local.whenAvailable(namesOf(request), WATCH_MS).then(() => null),
    );
    rpc.handle(RESOLVE_SHARE, (request) => local.resolveFailed(request, request.action));
    rpc.handle(RESOLVE_LISTED, (request) =>
      local.resolveFailed(request, request.action, { listed: request.listed }),
    );
    rpc.handle(RESOLVE_CHOSEN, (request) => local.resolveFailed(request, request.action, request));
    rpc.handle(FIND_UPCOMING, (request) => local.upcoming(request, request.key));
    rpc.handle(UPCOMING_JOBS, (request) => local.upcoming(request));
    rpc.handle(APIS.FailJob, (request) => local.fail(request));
    rpc.handle(APIS.Acknowledge, async (request) => ({
      lost: await local.acknowledge(request, request.acks, { mayLinger: request.mayLinger }),
      lockDurationMs: shareConfigsOf(router.metadata, request.group).lockMs,
    }));
  }

  /** @throws {WalrusError} As `ShareAdmin.start`; a retriable error if no leader responds. */
  async receive(request: ReceiveSpec, reservation: Reservation): Promise<ReceiveResponse> {
    const { group, topic, maxWaitMs } = request;
    const admit: ReceiveSpec['admit'] = request.admit ?? ((attempt) => attempt());
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + Math.min(maxWaitMs, WAIT_MS_MAX);
    const nothing = { lockId: '', lockDurationMs: 0, nodeId: 0, deliveries: [] };
    let waker: Led['leader'] = null;
    for (let { mayCreate } = request; ; mayCreate = false) {
      await this.#admin.start(group, topic, mayCreate ? 'walrus' : 'none');
      if (request.maxRecords === 0 || !reservation.mayWait) return nothing;
      const leaders = this.#leadersOf(request, waker);
      const result = await admit(() => this.#acquireFromAny(leaders, request, reservation));
      if (result === null) continue; // the next attempt waits for that memory
      if (!Array.isArray(result)) return { ...result, mayPostpone: true };
      const leftMs = deadlineMs - clock.monotonicMs();
      const failure = result.find(
        ({ retriable }) => !retriable || (leftMs <= 0 && result.length === leaders.length),
      );
      if (failure !== undefined) throw failure;
      if (leftMs <= 0) return nothing;
      const permit = this.#watchers.request(`${topic}/${group}`);
      const woken = permit.granted.then(async () => {
        if (result.length > 0) await sleep(clock, RETRY_MS);
        else waker = await Promise.race(leaders.map((each) => this.#watch(each)));
      });
      await reservation.until(clock, Math.ceil(leftMs), woken);
      clock.defer(() => permit.release()); // so that the next one sees what this one leaves
    }
  }

  /**
   * Each receive begins with another partition. The step is irrational, so no rhythm starves one.
   * @param waker - The leader that has ended the wait, which is asked before the others.
   */
  #leadersOf({ group, topic }: ReceiveRequest, waker: Led['leader']): Led[] {
    const count = this.#router.knownTopic(topic)?.partitions.length ?? 0;
    this.#receiveCount += 1;
    const first = Math.floor(((this.#receiveCount * Math.SQRT2) % 1) * count);
    const all = Array.from({ length: count }, (_, at) => (first + at) % count);
    const byLeader = Map.groupBy(all, (partition) =>
      shareLeaderOf(this.#context, { topic, partition }),
    );
    return [...byLeader]
      .map(([leader, partitions]) => ({ group, topic, partitions, leader }))
      .sort((a, b) => Number(b.leader === waker) - Number(a.leader === waker));
  }

  /** @returns the first records, or else the failures; null if they need more memory. */
  async #acquireFromAny(
    leaders: readonly Led[],
    { maxRecords, maxWaitMs, freeSlots, worker }: ReceiveSpec,
    reservation: Reservation,
  ): Promise<ReceiveResponse | WalrusError[] | null> {
    const wantedBytes = Math.min(RESPONSE_BYTES, reservation.wantedBytesMax);
    await reservation.take({ leastBytes: wantedBytes, wantedBytes });
    const grant = reservation.reserve(wantedBytes);
    if (grant !== null) await grant;
    const maxBytes = Math.min(wantedBytes, reservation.shareBytes);
    const failures: WalrusError[] = [];
    let withoutSlots: ReceiveResponse | undefined;
    for (const led of reservation.hasClientLeft ? [] : leaders) {
      const request = {
        ...led,
        maxRecords,
        maxBytes,
        confirmsEnd: maxWaitMs === 0,
        freeSlots,
        worker,
      };
      const onLate = (late: ReceiveResponse): Promise<void> =>
        this.#acknowledgeAll(led, late, 'return');
      const result = await this.#call(led.leader, ACQUIRE_SHARES, request, onLate).catch(
        asWalrusError,
      );
      if (result instanceof WalrusError) failures.push(result);
      else if (result.deliveries.length > 0) {
        if (await this.#hold(led, result, reservation)) return result;
        reservation.end();
        return null;
      } else if (result.lacksSlots === true) withoutSlots = result;
    }
    reservation.settle(0);
    reservation.keep(0);
    return withoutSlots ?? failures;
  }

  /** The size is known only now. @returns false if it does not fit, and the jobs were returned. */
  async #hold(led: Led, response: ReceiveResponse, reservation: Reservation): Promise<boolean> {
    const bytes = response.deliveries.reduce((sum, { batches }) => sum + batches.length, 0);
    const { lockId } = response;
    // Without the batches, whose memory is free sooner.
    const deliveries = response.deliveries.map(({ partition, ranges }) => ({ partition, ranges }));
    if (!reservation.tryHold(bytes)) {
      await this.#acknowledgeAll(led, { lockId, deliveries }, 'return');
      return false;
    }
    reservation.settle(bytes);
    holdUntilSent({
      clock: this.#context.clock,
      configs: shareConfigsOf(this.#router.metadata, led.group),
      reservation,
      acknowledge: (outcome) => void this.#acknowledgeAll(led, { lockId, deliveries }, outcome),
    });
    return true;
  }

  /** For records that no worker has received. If this fails, the locks expire. */
  async #acknowledgeAll(
    { group, topic }: Pick<ShareName, 'group' | 'topic'>,
    { lockId, deliveries }: Locks,
    outcome: UnsentOutcome,
  ): Promise<void> {
    await Promise.all(
      deliveries.map(({ partition, ranges }) =>
        this.acknowledge({ group, topic, partition, acks: toAcks(ranges, lockId, outcome) }).catch(
          asWalrusError,
        ),
      ),
    );
  }

  async #acquireHere(request: AcquireRequest): Promise<ReceiveResponse> {
    const { group, topic, maxRecords: records, maxBytes: bytes, confirmsEnd } = request;
    await this.#admin.start(group, topic, 'none'); // this node may not have applied the start yet
    const lockId = this.#local.newLockId();
    const lockDurationMs = shareConfigsOf(this.#router.metadata, group).lockMs;
    const found = await this.#local.acquire(namesOf(request), {
      lockId,
      state: 'Locked',
      records,
      bytes,
      confirmsEnd,
      mayLockEarly: !confirmsEnd,
      freeSlots: request.freeSlots,
      worker: request.worker,
      maxWaitMs: 0,
      onLocked: (_, delivery) => () =>
        void this.#acknowledgeAll(
          request,
          { lockId: delivery.lockId, deliveries: [delivery] },
          'return',
        ),
    });
    const results = [...found.results.values()];
    const deliveries = results.flatMap((each) => (each instanceof WalrusError ? [] : each));
    if (deliveries.length === 0 && results[0] instanceof WalrusError) throw results[0];
    const { nodeId } = this.#context.self;
    return {
      lockId: deliveries[0]?.lockId ?? lockId,
      lockDurationMs,
      nodeId,
      deliveries,
      lacksSlots: found.lacksSlots,
    };
  }

  #watch(led: Led): Promise<Led['leader']> {
    const key = `${led.leader ?? 0}/${led.topic}/${led.group}`;
    const run = async (): Promise<Led['leader']> => {
      const failure = await this.#call(led.leader, AWAIT_SHARES, led).catch(asWalrusError);
      if (failure !== null) await sleep(this.#context.clock, RETRY_MS);
      this.#watches.delete(key);
      return failure === null ? led.leader : null;
    };
    return this.#watches.getOrInsertComputed(key, run);
  }

  /**
   * Retries while the leader changes, which is safe: a lock id is used for one delivery.
   * @throws {WalrusError} GROUP_NOT_FOUND, PARTITION_NOT_FOUND; a retriable error.
   */
  acknowledge(request: AcknowledgeRequest): Promise<AcknowledgeResponse> {
    return this.#callLeader(APIS.Acknowledge, request);
  }

  /** @throws {WalrusError} As `acknowledge`; OFFSET_OUT_OF_RANGE if the job is not pending. */
  fail(request: FailJobRequest): Promise<FailedJob> {
    return this.#callLeader(APIS.FailJob, request);
  }

  /**
   * The earliest jobs that wait in a scheduled partition. @throws {WalrusError} As `acknowledge`.
   */
  upcoming(
    name: ShareName,
    key?: Uint8Array,
  ): Promise<Readonly<ReturnType<Dispatcher['upcoming']>>> {
    if (key === undefined) return this.#callLeader(UPCOMING_JOBS, name);
    checkChosenJobs(this.#router.metadata);
    return this.#callLeader(FIND_UPCOMING, { ...name, key });
  }

  /** Redrives or discards a partition's failed records. @throws {WalrusError} As `acknowledge`. */
  resolveFailed(
    { group, topic, partition }: ShareName,
    action: FailedAction,
    { listed, offsets }: FailedSelection = {},
  ): Promise<FailedResolution> {
    const request = { group, topic, partition, action };
    if (offsets !== undefined) {
      checkChosenJobs(this.#router.metadata);
      return this.#callLeader(RESOLVE_CHOSEN, { ...request, listed, offsets });
    }
    return listed === undefined
      ? this.#callLeader(RESOLVE_SHARE, request)
      : this.#callLeader(RESOLVE_LISTED, { ...request, listed });
  }

  async #callLeader<Request extends ShareName, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { clock, starvation } = this.#context;
    const deadlineMs = clock.monotonicMs() + STORE_MS_MAX + starvation.ownGraceMs;
    for (;;) {
      if (this.#router.metadata.shares.get(request) === undefined) {
        await this.#router.findPartition(request);
        await this.#admin.start(request.group, request.topic, 'none');
      }
      const result = await this.#call(shareLeaderOf(this.#context, request), api, request).catch(
        asWalrusError,
      );
      if (!(result instanceof WalrusError)) return result;
      if (!result.retriable || clock.monotonicMs() >= deadlineMs) throw result;
      await sleep(clock, RETRY_MS);
    }
  }

  /** @param onLate - Gets a response that arrives after the leader was given up on. */
  async #call<Request, Response>(
    leader: NodeId | null,
    api: Api<Request, Response>,
    request: Request,
    onLate?: (response: Response) => Promise<void>,
  ): Promise<Response> {
    const { clock, rpc, health, session, self } = this.#context;
    const address = leader === null ? null : this.#router.addressOf(leader);
    if (leader !== null && address !== null) {
      const response = rpc.call(address, api, request, CALL_MS);
      // A node that leads although it is bypassed has the only replica.
      const isOnlyChoice = health.isBypassed(leader);
      const mayRespond = (): boolean =>
        isOnlyChoice ? session.aliveNodeIds.has(leader) : isAwaited(leader, this.#context);
      do {
        if (await within(clock, LIVENESS_CHECK_MS, response)) return await response;
      } while (mayRespond() || leader === self.nodeId);
      void response.then(onLate, asWalrusError);
    }
    throw new WalrusError('NOT_LEADER', 'A partition of the queue has no leader at the moment');
  }
}

/** A leader of the previous release does not know those requests. */
function checkChosenJobs(cluster: { readonly featureLevel: number }): void {
  if (supports(cluster, 'chosenJobs')) return;
  const message = 'Choosing single jobs needs feature level 11 (`walrus cluster upgrade`)';
  throw new WalrusError('FEATURE_UNAVAILABLE', message);
}

function namesOf({ group, topic, partitions }: Omit<Led, 'leader'>): ShareName[] {
  return partitions.map((partition) => ({ group, topic, partition }));
}
