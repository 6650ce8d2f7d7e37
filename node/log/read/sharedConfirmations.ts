/**
 * Lets fetches share their requests for high watermarks. Those that arrive while one is in flight
 * to a leader share the next.
 *
 * Invariant: a caller gets the response to a request that was sent after its call. An earlier one
 * may lack a record that was acknowledged in between.
 */
import { within } from '../../../base/scheduling/within.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import type { SegmentId } from '../../../base/units.ts';

/** The longest wait for the request in flight, which may be lost, or on a slow link. */
export const QUEUED_MS_MAX = 5;

type Ends<End> = ReadonlyMap<SegmentId, End | undefined>;
/** Resolves within the timeout, with an end for each segment in order, or with none. */
type Send<Segment, End> = (
  address: string,
  segments: readonly Segment[],
  timeoutMs: number,
) => Promise<readonly (End | undefined)[]>;

interface Queued<Segment, End> extends PromiseWithResolvers<Ends<End>> {
  readonly segments: Map<SegmentId, Segment>;
  readonly timer: Timer;
  timeoutMs: number;
}

export class SharedConfirmations<Segment extends { readonly segmentId: SegmentId }, End> {
  readonly #clock: Clock;
  readonly #send: Send<Segment, End>;
  /** By the leader's address: the latest request, and the next one. */
  readonly #inFlight = new Map<string, Promise<Ends<End>>>();
  readonly #queued = new Map<string, Queued<Segment, End>>();

  constructor(clock: Clock, send: Send<Segment, End>) {
    this.#clock = clock;
    this.#send = send;
  }

  /** @returns the ends that the leader has confirmed in time. */
  request(address: string, segments: readonly Segment[], timeoutMs: number): Promise<Ends<End>> {
    const inFlight = this.#inFlight.get(address);
    if (inFlight === undefined) return this.#start(address, segments, timeoutMs);
    return this.#joinNext(address, segments, timeoutMs);
  }

  #start(address: string, segments: readonly Segment[], timeoutMs: number): Promise<Ends<End>> {
    const response: Promise<Ends<End>> = this.#send(address, segments, timeoutMs).then((ends) => {
      if (this.#inFlight.get(address) === response) this.#startNext(address);
      return new Map(segments.map(({ segmentId }, at) => [segmentId, ends[at]]));
    });
    this.#inFlight.set(address, response);
    return response;
  }

  async #joinNext(
    address: string,
    segments: readonly Segment[],
    timeoutMs: number,
  ): Promise<Ends<End>> {
    const next = this.#queued.getOrInsertComputed(address, () => ({
      ...Promise.withResolvers<Ends<End>>(),
      segments: new Map<SegmentId, Segment>(),
      timer: this.#clock.setTimer(QUEUED_MS_MAX, () => this.#startNext(address)),
      timeoutMs,
    }));
    next.timeoutMs = Math.max(next.timeoutMs, timeoutMs);
    for (const segment of segments) next.segments.set(segment.segmentId, segment);
    return (await within(this.#clock, timeoutMs, next.promise)) ? await next.promise : new Map();
  }

  #startNext(address: string): void {
    const next = this.#queued.get(address);
    this.#inFlight.delete(address);
    this.#queued.delete(address);
    if (next === undefined) return;
    next.timer.cancel();
    next.resolve(this.#start(address, [...next.segments.values()], next.timeoutMs));
  }
}
