/**
 * Sends a consumer's fetches. The head of a response says where the next fetch begins, so that one
 * leaves while the records still arrive. The node then reads while the client receives.
 *
 * An early fetch is only a guess. Its answer is used if the consumer then asks the same node for
 * the same partitions and offsets. Otherwise it is dropped.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { fetchHeadBytes, readFetchHead } from '../../protocol/client/fetch.ts';
import type { FetchResponse, PartitionHead } from '../../protocol/client/fetch.ts';
import type { FetchSettings } from './consumerOptions.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { ANSWER_EXTRA_MS } from '../net/pool.ts';
import type { ConnectionPool } from '../net/pool.ts';
import type { ReadPartition } from './readPartition.ts';

/** How long a node waits for more records at what may be the end. */
const UNKNOWN_END_WAIT_MS = 250;
/**
 * No fetch is sent early if a response takes longer than this to arrive. On a slow link it would
 * gain nothing, and the answers behind it, such as those to heartbeats, could time out.
 */
export const ARRIVAL_MS_MAX = 250;

interface Wanted {
  readonly read: ReadPartition;
  readonly offset: Offset;
}

interface SentFetch {
  readonly wanted: readonly Wanted[];
  readonly answer: Promise<FetchResponse>;
  /** false for an early fetch until the consumer asks for the same. */
  isAsked: boolean;
  /** null until it has arrived, and if it has a failure. */
  head: readonly PartitionHead[] | null;
}

export class FetchPipeline {
  readonly #pool: ConnectionPool;
  readonly #clock: Clock;
  readonly #options: FetchSettings;
  readonly #freeBytes: () => number;
  /** By the address of the node. */
  readonly #early = new Map<string, SentFetch>();
  /** How fast the last response of each node arrived that came in pieces. */
  readonly #bytesPerMs = new Map<string, number>();

  /** @param freeBytes - How much more the consumer may buffer now. */
  constructor(
    { pool, world }: Pick<SenderContext, 'pool' | 'world'>,
    options: FetchSettings,
    freeBytes: () => number,
  ) {
    this.#pool = pool;
    this.#clock = world.clock;
    this.#options = options;
    this.#freeBytes = freeBytes;
  }

  /** Asks a node for the records from each partition's `fetchOffset`. */
  ask(route: string, partitions: readonly ReadPartition[]): Promise<FetchResponse> {
    const wanted = partitions.map((read) => ({ read, offset: read.fetchOffset }));
    const early = this.#early.get(route);
    this.#early.delete(route);
    const isGuessed = early !== undefined && isSame(early.wanted, wanted);
    const sent = isGuessed ? early : this.#send(route, wanted);
    sent.isAsked = true;
    this.#continue(route, sent);
    return sent.answer;
  }

  /** Drops the early fetches. */
  clear(): void {
    this.#early.clear();
  }

  #send(route: string, wanted: readonly Wanted[]): SentFetch {
    const { fetchBytes: maxBytes, until, requestTimeoutMs } = this.#options;
    const isEndUnknown = until === 'latest' && wanted.some(({ read }) => read.end === Infinity);
    const longestMs = isEndUnknown ? UNKNOWN_END_WAIT_MS : Infinity;
    const maxWaitMs = Math.min(this.#options.maxWaitMs, longestMs);
    const partitions = wanted.map(({ read: { topic, partition }, offset }) => ({
      topic,
      partition,
      offset,
    }));
    const readsUncommitted = this.#options.isolationLevel === 'read_uncommitted';
    const request = { maxWaitMs, minBytes: 1, maxBytes, partitions, readsUncommitted };
    const timeoutMs = maxWaitMs + requestTimeoutMs + ANSWER_EXTRA_MS;
    const answer = this.#pool.to(route).request(APIS.Fetch, request, timeoutMs, {
      head: {
        sizeBytes: fetchHeadBytes(wanted.length),
        onArrived: (bytes) => {
          sent.head = readFetchHead(bytes, wanted.length);
          this.#continue(route, sent);
          if (sent.head !== null) this.#measure(route, answer, bytesOf(sent.head));
        },
      },
    });
    const sent: SentFetch = { wanted, answer, isAsked: false, head: null };
    return sent;
  }

  /** A response has begun to arrive. */
  #measure(route: string, answer: Promise<unknown>, sizeBytes: number): void {
    const startMs = this.#clock.monotonicMs();
    answer.then(
      () => {
        const ms = Math.max(1, this.#clock.monotonicMs() - startMs);
        this.#bytesPerMs.set(route, sizeBytes / ms);
      },
      () => this.#bytesPerMs.delete(route),
    );
  }

  /** Sends the fetch that follows a response, if the node has more and the consumer has room. */
  #continue(route: string, { wanted: before, isAsked, head }: SentFetch): void {
    if (!isAsked || head === null || this.#pool.isClosed) return;
    const quickBytes = (this.#bytesPerMs.get(route) ?? 0) * ARRIVAL_MS_MAX;
    if (bytesOf(head) >= Math.min(quickBytes, this.#freeBytes())) return;
    const wanted: Wanted[] = [];
    let hasMore = false;
    for (const [index, { nextOffset: offset, highWatermark }] of head.entries()) {
      const { read } = before[index] as Wanted;
      if (offset >= read.end || read.isOver) continue;
      wanted.push({ read, offset });
      hasMore ||= offset < highWatermark;
    }
    if (!hasMore) return;
    const early = this.#send(route, wanted);
    early.answer.catch(() => undefined); // whoever asks for it gets the failure
    this.#early.set(route, early);
  }
}

function bytesOf(head: readonly PartitionHead[]): number {
  return head.reduce((sum, { length }) => sum + length, 0);
}

function isSame(a: readonly Wanted[], b: readonly Wanted[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ read, offset }, i) => read === b[i]?.read && offset === b[i].offset)
  );
}
