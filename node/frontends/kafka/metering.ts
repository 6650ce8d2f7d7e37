/**
 * What a Kafka client's requests count against its quotas. As on Kafka, the byte rates apply to
 * Produce requests and Fetch responses only, so they never delay a connection to the group
 * coordinator. The request rate applies to all, but throttles such a connection only briefly.
 */
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { ClientStream } from '../clientStream.ts';
import { fetchNothing } from './fetch.ts';
import type { FetchRequest } from './fetchSession.ts';
import type { Served } from './handlers.ts';
import { shareFetch } from './shareFetch.ts';

/** What a member sends to its coordinator to stay in a group. */
const URGENT_NAMES = [
  'ApiVersions',
  'Metadata',
  'FindCoordinator',
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'LeaveGroup',
  'OffsetCommit',
  'OffsetFetch',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
] as const;
const URGENT_KEYS: ReadonlySet<number> = new Set(URGENT_NAMES.map((name) => KAFKA_APIS[name].key));
const NO_KEY = -1;

function keyOf(frame: Uint8Array): number {
  const high = frame[0];
  const low = frame[1];
  return high === undefined || low === undefined ? NO_KEY : (high << 8) | low;
}

function producedBytesOf(frame: Uint8Array): number {
  return keyOf(frame) === KAFKA_APIS.Produce.key ? frame.length : 0;
}

/** Whether the response to a request with this key counts against the consume quota. */
export function isConsuming(key: number): boolean {
  return key === KAFKA_APIS.Fetch.key || key === KAFKA_APIS.ShareFetch.key;
}

/** Serves a Fetch whose quota is used up for longer than a client would wait for a response. */
export const DEFERRED_FETCH: Served = {
  name: 'Fetch',
  api: KAFKA_APIS.Fetch,
  versions: [0, 0],
  isBeforeAuthentication: false,
  serve: (request, call) => Promise.resolve(fetchNothing(request as FetchRequest, call)),
};

/** The same for a ShareFetch, whose acknowledgements still count. */
export const DEFERRED_SHARE_FETCH: Served = {
  ...DEFERRED_FETCH,
  name: 'ShareFetch',
  api: KAFKA_APIS.ShareFetch,
  serve: (request, call) =>
    shareFetch({ ...(request as Parameters<typeof shareFetch>[0]), maxRecords: 0 }, call),
};

/** Adds up the requests of each chunk that a connection reads. */
export class RequestMeter {
  #count = 0;
  #isUrgent = true;
  #bytes = 0;
  /** Of the incomplete request, so that a large one is throttled while it arrives. */
  #chargedBytes = 0;

  /** A request is complete. */
  add(frame: Uint8Array): void {
    this.#count += 1;
    this.#isUrgent &&= URGENT_KEYS.has(keyOf(frame));
    this.#bytes += producedBytesOf(frame) - this.#chargedBytes;
    this.#chargedBytes = 0;
  }

  /** The chunk has been read. @param begun - What has arrived of the next request. */
  charge(stream: Pick<ClientStream, 'received' | 'requested'>, begun: Uint8Array): void {
    const begunBytes = producedBytesOf(begun);
    stream.received(this.#bytes + begunBytes - this.#chargedBytes);
    stream.requested(this.#count, this.#isUrgent);
    this.#count = 0;
    this.#isUrgent = true;
    this.#bytes = 0;
    this.#chargedBytes = begunBytes;
  }
}
