/** Queues, which Kafka calls share groups: receiving and acknowledging records. */
import { WalrusError } from '../../base/errors.ts';
import {
  type AcknowledgeRequest,
  type AcknowledgeResponse,
  POSTPONE_MS_MAX,
  type ReceiveResponse,
  type ShareAck,
  type ShareDelivery,
} from '../../protocol/client/queues.ts';
import { shareConfigsOf } from '../coordinators/groups/groupConfigs.ts';
import type { ReceiveSpec } from '../coordinators/shares/queueRouter.ts';
import type { LockRequest } from '../coordinators/shares/localShares.ts';
import type { Demand } from '../coordinators/shares/demand.ts';
import type {
  SessionClaim,
  SessionPartitionId,
  SessionProblem,
  ShareSession,
} from '../coordinators/shares/shareSessions.ts';
import { holdUntilSent, toAcks } from '../coordinators/shares/unsentJobs.ts';
import { asWalrusError } from '../log/append/appender.ts';
import { partitionNotFound } from '../log/read/logReader.ts';
import type { Reservation } from '../log/read/responseBudget.ts';
import type { PartitionName } from '../log/router.ts';
import type { Needs } from '../security/authorizer.ts';
import { onGroup, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import type { ShareName } from '../state/shares.ts';
import { checkMayStart, grantHolds } from './queueHolds.ts';
import { Service } from './service.ts';

/** An acquisition that takes longer is a long poll, which holds no memory. */
const GRANT_MS_MAX = 100;
/** Each lock stores its worker. */
const USER_LENGTH_MAX = 64;

/** What a Kafka client can do in its share session. Each topic needs Read. */
export interface SessionHandle {
  readonly partitions: readonly SessionPartitionId[];
  readonly lockDurationMs: number;
  /** Applies all in this turn, or none. @returns whether the session held their locks. */
  acknowledge(
    name: PartitionName,
    acks: readonly Omit<ShareAck, 'lockId' | 'reason'>[],
  ): Promise<boolean>;
  /** @returns a result for each partition; undefined where there are no records. */
  acquire(
    names: readonly PartitionName[],
    wanted: Demand & { readonly maxWaitMs: number },
  ): Promise<(ShareDelivery | WalrusError | undefined)[]>;
  close(): void;
}

export class QueueService extends Service {
  /** Locks records of any partition, with a long poll. */
  async receive(
    principal: Principal,
    request: ReceiveSpec,
    reservation: Reservation,
  ): Promise<ReceiveResponse> {
    const needs = toReceive(request);
    this.guard.authorize(principal, 'Receive', needs);
    const isValid = this.guard.validity(principal);
    if (request.mayCreate) {
      await checkMayStart(this.backend, this.guard, principal, request);
      await this.backend.shareAdmin.start(request.group, request.topic, 'walrus');
      await grantHolds(this.backend, this.guard, principal, request);
    }
    const admitted: ReceiveSpec['admit'] = request.admit ?? ((attempt) => attempt());
    // A long poll may outlast the right to read, so each attempt checks it.
    const admit: ReceiveSpec['admit'] = (attempt) =>
      admitted(async () => {
        if (!isValid()) this.guard.authorize(principal, 'Receive', needs);
        return await attempt();
      });
    return await this.backend.queues.receive(
      { ...request, admit, worker: workerOf(principal) },
      reservation,
    );
  }

  /** Resolves once the outcomes are durable. */
  async acknowledge(
    principal: Principal,
    request: AcknowledgeRequest,
  ): Promise<AcknowledgeResponse> {
    this.guard.authorize(principal, 'Acknowledge', toReceive(request));
    if (request.acks.some(({ delayMs = 0 }) => delayMs > POSTPONE_MS_MAX))
      throw new WalrusError('MALFORMED', `A job can be postponed by at most ${POSTPONE_MS_MAX} ms`);
    return await this.backend.queues.acknowledge(request);
  }

  /** Opens or continues a session for the partitions that this node leads. */
  session(
    principal: Principal,
    claim: SessionClaim,
    reservation: Reservation,
  ): SessionHandle | SessionProblem {
    const { group } = claim;
    this.guard.authorize(principal, 'Receive', [onGroup('Read', group)]);
    const { shares, shareSessions, router } = this.backend;
    const isValid = this.guard.validity(principal);
    const session = shareSessions.enter(claim, reservation);
    if (typeof session === 'string') return session;
    const { lockId, close } = session;
    return {
      partitions: [...session.partitions.values()],
      lockDurationMs: shareConfigsOf(router.metadata, group).lockMs,
      close,
      acknowledge: async (name, acks) => {
        this.guard.authorize(principal, 'Acknowledge', [onTopic('Read', name.topic)]);
        if (!router.knowsPartition(name)) throw partitionNotFound(name);
        const lost = await shares.acknowledge(
          { ...name, group },
          acks.map((each) => ({ ...each, lockId, reason: '' })),
          { isAtomic: true },
        );
        return lost.length === 0;
      },
      acquire: async (partitions, wanted) => {
        const names = partitions.map(({ topic, partition }) => ({ group, topic, partition }));
        const failures = await this.#failuresOf(principal, names);
        const ready = names.filter((name) => !failures.has(name));
        const maxWaitMs = ready.length === names.length ? wanted.maxWaitMs : 0;
        const denialOf = (name: ShareName): WalrusError | null =>
          isValid() ? null : this.guard.denial(principal, 'Receive', toReceive(name));
        const request = { ...wanted, maxWaitMs, denialOf, worker: workerOf(principal) };
        const results = await this.#acquire(ready, request, session, reservation);
        return names.map((name) => failures.get(name) ?? results.get(name));
      },
    };
  }

  /** Locks only what the node has memory for. If no job fits, it waits for a grant and retries. */
  async #acquire(
    names: readonly ShareName[],
    wanted: Pick<LockRequest, keyof Demand | 'maxWaitMs' | 'denialOf' | 'worker'>,
    { lockId, returns }: ShareSession,
    reservation: Reservation,
  ): Promise<ReadonlyMap<ShareName, ShareDelivery | WalrusError>> {
    const { shares, router, context } = this.backend;
    const { clock } = context;
    for (let { maxWaitMs } = wanted; ; maxWaitMs = 0) {
      const grant = reservation.reserve(wanted.bytes);
      if (grant !== null) await grant;
      let lockedBytes = 0;
      const expiry =
        reservation.isLight || maxWaitMs === 0
          ? null
          : clock.setTimer(GRANT_MS_MAX, () => reservation.shrink(lockedBytes));
      const { results, lacksMemory } = await shares.acquire(names, {
        ...wanted,
        maxWaitMs,
        lockId,
        state: 'InSession',
        confirmsEnd: wanted.maxWaitMs === 0,
        reservation,
        onLocked: (name, { ranges, batches }) => {
          lockedBytes += batches.length;
          return holdUntilSent({
            clock,
            configs: shareConfigsOf(router.metadata, name.group),
            reservation,
            returns,
            acknowledge: (outcome) =>
              void shares.acknowledge(name, toAcks(ranges, lockId, outcome)).catch(asWalrusError),
          });
        },
      });
      expiry?.cancel();
      if (results.size > 0 || !lacksMemory) {
        reservation.settle(lockedBytes);
        return results;
      }
      reservation.shrink(0);
    }
  }

  /** A session may have thousands of partitions, so one that is ready costs only a lookup. */
  async #failuresOf(
    principal: Principal,
    names: readonly ShareName[],
  ): Promise<Map<ShareName, WalrusError>> {
    const { shares } = this.backend.router.metadata;
    const unready = [...Map.groupBy(names, ({ topic }) => topic)].flatMap(([topic, some]) =>
      this.guard.permits(principal, onTopic('Read', topic))
        ? some.filter((name) => shares.get(name) === undefined)
        : some,
    );
    const failures = new Map<ShareName, WalrusError>();
    await Promise.all(
      unready.map((name) =>
        this.#prepare(principal, name).catch((error: unknown) =>
          failures.set(name, asWalrusError(error)),
        ),
      ),
    );
    return failures;
  }

  async #prepare(principal: Principal, name: ShareName): Promise<null> {
    this.guard.authorize(principal, 'Receive', [onTopic('Read', name.topic)]);
    const { router, shareAdmin } = this.backend;
    if (router.metadata.shares.get(name) !== undefined) return null;
    await router.findPartition(name);
    await checkMayStart(this.backend, this.guard, principal, name);
    await shareAdmin.start(name.group, name.topic, 'kafka');
    if (name.partition === 0) await grantHolds(this.backend, this.guard, principal, name);
    return null;
  }
}

function toReceive({ group, topic }: Pick<ShareName, 'group' | 'topic'>): Needs {
  return [onGroup('Read', group), onTopic('Read', topic)];
}

function workerOf({ caller: { user, address } }: Principal): string {
  return `${user.slice(0, USER_LENGTH_MAX).toWellFormed()}@${address}`;
}
