/**
 * Serves FirstUnread on a leader: the high watermark and, as far as they are found in time, the
 * offset and the append time of the oldest unread record.
 */
import { sleep } from '../../../base/system/clock.ts';
import { within } from '../../../base/scheduling/within.ts';
import { FIRST_UNREAD } from '../../../protocol/peer/lag.ts';
import type { UnreadRequest, UnreadResponse } from '../../../protocol/peer/lag.ts';
import { nextReadable } from '../../state/queries.ts';
import { UnreadSearch } from './unreadSearch.ts';
import type { SearchServices } from './unreadSearch.ts';

/** The time budget for searches. Shorter than the caller's timeout. */
const READ_MS_MAX = 500;
/** How long to read before yielding to the event loop. */
const SLICE_MS = 5;
/** How many slow searches run at once for one response. */
const CONCURRENT_COUNT_MAX = 16;
/** Beyond this, the oldest search is forgotten, and starts over if it is needed again. */
const REMEMBERED_COUNT_MAX = 10_000;

interface Lookup {
  /** Names the partition and the offset where the search began. */
  readonly key: string;
  readonly search: UnreadSearch;
}

export class UnreadResponder {
  readonly #services: SearchServices;
  /** Slow searches are not repeated, and a large aborted transaction takes several requests. */
  readonly #remembered = new Map<string, UnreadSearch>();

  constructor(services: SearchServices) {
    this.#services = services;
    const { rpc } = services.context;
    rpc.handle(FIRST_UNREAD, (request) => this.#serve(request));
  }

  async #serve({ offsets }: UnreadRequest): Promise<UnreadResponse> {
    const { clock } = this.#services.context;
    const untilMs = clock.monotonicMs() + READ_MS_MAX;
    const lookups: (Lookup | undefined)[] = [];
    let sliceMs = clock.monotonicMs();
    for (const committed of offsets) {
      const lookup = this.#lookupOf(committed);
      lookups.push(lookup);
      if (clock.monotonicMs() < untilMs) lookup?.search.begin();
      if (clock.monotonicMs() < sliceMs + SLICE_MS) continue;
      await sleep(clock, 0);
      sliceMs = clock.monotonicMs();
    }
    const slow = lookups.flatMap((each) => (each?.search.isDone === false ? each : []));
    if (slow.length > 0) {
      const queue = slow.values();
      const runs = Array.from({ length: CONCURRENT_COUNT_MAX }, () => this.#finish(queue, untilMs));
      await within(clock, Math.max(0, untilMs - clock.monotonicMs()), Promise.all(runs));
    }
    return {
      unread: lookups.map(
        (each) => each && { endOffset: each.search.range.endOffset, ...each.search.progress },
      ),
    };
  }

  /** undefined: another node may lead by now. */
  #lookupOf({ segmentId, offset }: UnreadRequest['offsets'][number]): Lookup | undefined {
    const { router, context } = this.#services;
    const segment = router.metadata.segments.get(segmentId);
    if (segment === undefined || !router.isMine(segment)) return undefined;
    if (!context.segments.namesEnd(segment)) return undefined;
    const { topic, topicId, partition } = segment;
    const firstOffset = nextReadable(router.metadata, segment, offset);
    const key = `${topicId}/${partition}/${firstOffset}`;
    const earlier = this.#remembered.get(key);
    const sinceMs = earlier?.range.sinceMs ?? context.clock.monotonicMs();
    const range = {
      topic,
      partition,
      sinceMs,
      endOffset: context.host.highWatermark(segment),
    };
    const progress = earlier?.progress ?? { firstOffset, isFinal: false };
    return { key, search: new UnreadSearch(this.#services, range, progress) };
  }

  async #finish(queue: Iterable<Lookup>, untilMs: number): Promise<void> {
    for (const { key, search } of queue) {
      if (this.#services.context.clock.monotonicMs() >= untilMs) return;
      await search.finish(untilMs);
      this.#remembered.set(key, search);
      const [oldest = ''] = this.#remembered.keys();
      if (this.#remembered.size > REMEMBERED_COUNT_MAX) this.#remembered.delete(oldest);
    }
  }
}
