/**
 * Carries the batches of one connection over changes of the leader, so that its client sees a pause
 * instead of an error. Each new segment has another leader. Kafka changes leaders only when brokers
 * stop, and kafkajs can lose or double records whenever it repeats a request (docs/kafka.md).
 *
 * Invariants: the batches of a partition are stored in the order of their arrival, and none is
 * stored twice. For that, they go in rounds: the next one begins when each batch of the last has an
 * answer. A round has all that waits, but only one batch for a segment that has not answered yet:
 * its leader may refuse the first ones, learn that it leads, and take the others.
 */
import type { Clock } from '../../../base/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { ErrorCode, WalrusError } from '../../../base/errors.ts';
import { leavesDoubt, toldAtEnd } from '../../../base/lastingFailure.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { ProduceRequest, ProduceResponse } from '../../../protocol/client/produce.ts';
import { BATCH_HEADER_BYTES, batchSizeOf, producerIdOf } from '../../../protocol/recordBatch.ts';
import type { ProduceService } from '../services/produceService.ts';
import type { PartitionName } from '../services/router.ts';

/** For how long after its arrival a batch is sent again. Then the client may try another node. */
export const RELAY_MS_MAX = 5000;
/** The pause before a repeat. It doubles while nothing is stored. */
const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 200;

/** Nothing was stored, and another node leads, or will in a moment. */
const MOVED: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['NOT_LEADER', 'SEGMENT_SEALED']);
const OUT_OF_TURN: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'OUT_OF_ORDER_SEQUENCE',
  'UNKNOWN_PRODUCER',
]);

type Outcome = PromiseSettledResult<ProduceResponse>;

interface Relayed {
  readonly request: ProduceRequest;
  readonly cameAtMs: number;
  /** An attempt may have stored it. */
  isInDoubt: boolean;
  readonly resolve: (response: ProduceResponse) => void;
  readonly reject: (error: unknown) => void;
}

export interface RelayServices {
  readonly produce: Pick<ProduceService, 'produce'>;
  readonly router: { leadership(partition: PartitionName): Led | undefined };
}

interface Led {
  readonly segment: { readonly segmentId: SegmentId };
}

export class Relay {
  readonly #services: RelayServices;
  readonly #clock: Clock;
  /** What waits for the next round, for each partition that has a round under way. */
  readonly #waiting = new Map<string, Relayed[]>();

  constructor(services: RelayServices, clock: Clock) {
    this.#services = services;
    this.#clock = clock;
  }

  /** Appends a copy of the batches. @throws {WalrusError} as `ProduceService.produce`. */
  produce(given: ProduceRequest): Promise<ProduceResponse> {
    return new Promise((resolve, reject) => {
      const request = { ...given, batches: given.batches.slice() };
      const cameAtMs = this.#clock.monotonicMs();
      const relayed = { request, cameAtMs, isInDoubt: false, resolve, reject };
      const waiting = this.#waiting.get(keyOf(request));
      if (waiting === undefined) void this.#run(request, [relayed]);
      else waiting.push(relayed);
    });
  }

  async #run(partition: PartitionName, first: Relayed[]): Promise<void> {
    const key = keyOf(partition);
    let waiting = first;
    let pauseMs = PAUSE_MS_MIN;
    let answeredIn: SegmentId | undefined;
    while (waiting.length > 0) {
      const segmentId = this.#services.router.leadership(partition)?.segment.segmentId;
      const isProven = segmentId !== undefined && segmentId === answeredIn;
      const round = waiting.splice(0, isProven ? waiting.length : 1);
      this.#waiting.set(key, waiting);
      const outcomes = await Promise.allSettled(round.map((each) => this.#attempt(each)));
      const again = this.#answer(round, outcomes);
      answeredIn = again.length === 0 ? segmentId : undefined;
      if (again.length < round.length) pauseMs = PAUSE_MS_MIN;
      if (again.length === 0) continue;
      await new Promise<void>((resolve) => this.#clock.setTimer(pauseMs, resolve));
      pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
      waiting = again.concat(waiting);
    }
    this.#waiting.delete(key);
  }

  #attempt({ request, cameAtMs }: Relayed): Promise<ProduceResponse> {
    const leftMs = cameAtMs + request.timeoutMs - this.#clock.monotonicMs();
    return this.#services.produce.produce({
      ...request,
      timeoutMs: Math.max(0, Math.ceil(leftMs)),
    });
  }

  /** Answers what is settled. @returns the rest, in order. */
  #answer(round: readonly Relayed[], outcomes: readonly Outcome[]): Relayed[] {
    const nowMs = this.#clock.monotonicMs();
    // A repeat of this batch would be stored twice, and one of an earlier batch behind it.
    const lastStored = round.findLastIndex((each, i) => mayBeStored(each.request, outcomes[i]));
    const again: Relayed[] = [];
    for (const [index, relayed] of round.entries()) {
      const outcome = outcomes[index];
      if (outcome?.status === 'fulfilled') {
        relayed.resolve(outcome.value);
        continue;
      }
      const error: unknown = outcome?.reason;
      const { request, cameAtMs } = relayed;
      const hasTime = nowMs - cameAtMs < Math.min(request.timeoutMs, RELAY_MS_MAX);
      if (!isWalrusError(error)) {
        relayed.reject(error);
      } else if (index > lastStored && hasTime && isPassing(error, again.length > 0)) {
        relayed.isInDoubt ||= leavesDoubt(error);
        again.push(relayed);
      } else {
        relayed.reject(toldAtEnd(error, relayed.isInDoubt));
      }
    }
    return again;
  }
}

function keyOf({ topic, partition }: PartitionName): string {
  return `${topic}/${partition}`;
}

/** Whether the batch is stored, or may be while the log would not know a repeat of it. */
function mayBeStored({ batches }: ProduceRequest, outcome: Outcome | undefined): boolean {
  if (outcome?.status !== 'rejected' || !isOneBatch(batches)) return true;
  const error: unknown = outcome.reason;
  return isWalrusError(error) && leavesDoubt(error) && producerIdOf(batches, 0) < 0;
}

/**
 * Whether another attempt can help.
 * @param isBehindRepeat - An earlier batch is sent again, so this one came before its turn.
 */
function isPassing(error: WalrusError, isBehindRepeat: boolean): boolean {
  if (MOVED.has(error.code) || leavesDoubt(error)) return true;
  return isBehindRepeat && OUT_OF_TURN.has(error.code);
}

/** Kafka's clients send no more for a partition. Of several, some may be stored and some not. */
function isOneBatch(bytes: Uint8Array): boolean {
  return bytes.length >= BATCH_HEADER_BYTES && batchSizeOf(bytes, 0) === bytes.length;
}
