/**
 * Opens, continues and closes a connection's fetch session. It has at most one, which ends with it,
 * so no client can use or evict another's. To a client that reconnects, this is like an eviction.
 */
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { Services } from '../../services/services.ts';
import { FetchSession } from './fetchSession.ts';
import type { FetchRequest } from './fetchSession.ts';

/** From this version on, topics are named by their ids. */
const FIRST_WITH_IDS = 13;
const INITIAL_EPOCH = 0;
const FINAL_EPOCH = -1;
const INT32_MAX = 2 ** 31 - 1;
/** The memory of all sessions of a node, as a share of `maxNodeInFlightBytes`. */
const MEMORY_SHARE = 0.5;

export class FetchSessionSlot {
  readonly #services: Services;
  #session: FetchSession | null = null;
  #chargedBytes = 0;
  #lastId = 0;
  #isClosed = false;

  constructor(services: Services) {
    this.#services = services;
  }

  /** @returns the session with the request applied, or an error code. */
  enter(request: FetchRequest, version: number): FetchSession | number {
    const { sessionId, sessionEpoch } = request;
    const hasTopicIds = version >= FIRST_WITH_IDS;
    if (sessionEpoch === INITIAL_EPOCH || sessionEpoch === FINAL_EPOCH) {
      return this.#begin(request, hasTopicIds);
    }
    const session = this.#session;
    if (session?.id !== sessionId) return KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND;
    if (session.epoch !== sessionEpoch) return KAFKA_ERROR.INVALID_FETCH_SESSION_EPOCH;
    if (session.hasTopicIds !== hasTopicIds) return KAFKA_ERROR.FETCH_SESSION_TOPIC_ID_ERROR;
    session.epoch = successorOf(sessionEpoch);
    session.update(request);
    const fits = this.#charge(session.sizeBytes);
    if (!fits || session.sizeBytes === 0) this.#drop();
    return fits ? session : KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND;
  }

  /** The connection has closed. Requests that it left behind open no session. */
  close(): void {
    this.#isClosed = true;
    this.#drop();
  }

  #begin(request: FetchRequest, hasTopicIds: boolean): FetchSession {
    const isWanted = request.sessionEpoch === INITIAL_EPOCH && !this.#isClosed;
    if (isWanted || request.sessionId === this.#session?.id) this.#drop();
    const session = new FetchSession(this.#services, hasTopicIds);
    session.update(request);
    if (isWanted && this.#charge(session.sizeBytes)) {
      this.#lastId = successorOf(this.#lastId);
      session.id = this.#lastId;
      this.#session = session;
    }
    return session;
  }

  #drop(): void {
    this.#session?.close();
    this.#session = null;
    this.#charge(0);
  }

  #charge(sizeBytes: number): boolean {
    const { budget, limits } = this.#services.context;
    const totalBytes = budget.fetchSessionBytes + sizeBytes - this.#chargedBytes;
    if (totalBytes > MEMORY_SHARE * limits.maxNodeInFlightBytes) return false;
    budget.fetchSessionBytes = totalBytes;
    this.#chargedBytes = sizeBytes;
    return true;
  }
}

function successorOf(value: number): number {
  return (value % INT32_MAX) + 1;
}
