/** The share sessions of Kafka clients (KIP-932). One ends with the connection that opened it. */
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { LocalShares } from './localShares.ts';

const SESSION_COUNT_MAX = 10_000;
/** Of all sessions on a node together. */
const PARTITION_COUNT_MAX = 500_000;
const EPOCH_MAX = 2 ** 31 - 1;

/** A partition as a Kafka client names it. */
export interface SessionPartitionId {
  readonly topicId: string;
  readonly partitionIndex: number;
}

/** What a request says about its session. */
export interface SessionClaim {
  readonly group: string;
  readonly memberId: string;
  /** 0 opens a session, and -1 is its last request. */
  readonly epoch: number;
  readonly added: readonly SessionPartitionId[];
  readonly forgotten: readonly SessionPartitionId[];
}

export type SessionProblem =
  | 'SHARE_SESSION_NOT_FOUND'
  | 'INVALID_SHARE_SESSION_EPOCH'
  | 'SHARE_SESSION_LIMIT_REACHED';

export interface ShareSession {
  readonly lockId: string;
  readonly partitions: Map<string, SessionPartitionId>;
  /** Each returns the jobs of a response that has not left the node. */
  readonly returns: Set<() => void>;
  /** Releases its locks. */
  readonly close: () => void;
  nextEpoch: number;
}

/** Returns a key for maps. */
export function sessionPartitionKey({ topicId, partitionIndex }: SessionPartitionId): string {
  return `${topicId}/${partitionIndex}`;
}

export class ShareSessions {
  readonly #shares: LocalShares;
  readonly #sessions = new Map<string, ShareSession>();
  #partitionCount = 0;

  constructor(shares: LocalShares) {
    this.#shares = shares;
  }

  /** Opens or continues a session. */
  enter(
    { group, memberId, epoch, added, forgotten }: SessionClaim,
    connection: Reservation,
  ): ShareSession | SessionProblem {
    const key = `${memberId.length}/${memberId}${group}`;
    // A client that starts over has dropped its acknowledgements.
    if (epoch === 0) this.#sessions.get(key)?.close();
    const isFull = epoch === 0 && this.#sessions.size >= SESSION_COUNT_MAX;
    if (isFull || this.#partitionCount + added.length > PARTITION_COUNT_MAX)
      return 'SHARE_SESSION_LIMIT_REACHED';
    const session = epoch === 0 ? this.#open(key, group, connection) : this.#sessions.get(key);
    if (session === undefined) return 'SHARE_SESSION_NOT_FOUND';
    if (![session.nextEpoch, -1].includes(epoch)) return 'INVALID_SHARE_SESSION_EPOCH';
    session.nextEpoch = (session.nextEpoch % EPOCH_MAX) + 1;
    const { partitions } = session;
    this.#partitionCount -= partitions.size;
    for (const { topicId, partitionIndex } of added) {
      partitions.set(sessionPartitionKey({ topicId, partitionIndex }), { topicId, partitionIndex });
    }
    for (const each of forgotten) partitions.delete(sessionPartitionKey(each));
    this.#partitionCount += partitions.size;
    return session;
  }

  #open(key: string, group: string, connection: Reservation): ShareSession | undefined {
    if (!connection.mayWait) return undefined;
    const lockId = this.#shares.newLockId();
    const close = (): void => {
      if (this.#sessions.get(key) !== session) return;
      unsubscribe();
      this.#sessions.delete(key);
      this.#partitionCount -= session.partitions.size;
      for (const giveBack of session.returns) giveBack();
      this.#shares.endSession(group, lockId);
    };
    // A node that stops leaves its locks to the next leader, so that no job fails because of it.
    const unsubscribe = connection.onWaitsEnd(() => {
      if (!connection.isOpen) close();
    });
    const session: ShareSession = {
      lockId,
      partitions: new Map(),
      returns: new Set(),
      close,
      nextEpoch: 0,
    };
    this.#sessions.set(key, session);
    this.#shares.sessionIds.add(lockId);
    return session;
  }
}
