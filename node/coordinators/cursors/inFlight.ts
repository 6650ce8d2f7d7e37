/**
 * The records that a partition's shared cursor has handed out, until delivery is confirmed.
 *
 * Invariant: they all belong to one taker, the node that passes them to its clients. No other taker
 * gets records meanwhile, so released records are redelivered before newer ones.
 */
import { assert } from '../../../base/assert.ts';
import type { NodeId, Offset } from '../../../base/units.ts';

/** Identifies a taker's request. Ordered by boot epoch, then by sequence. */
export interface TakeCall {
  readonly bootEpoch: number;
  readonly sequence: number;
  /** The last request of the same process whose response it received and kept; 0 for none. */
  readonly received: number;
}

interface Held {
  readonly dueMs: number;
  /** The request that took it. */
  readonly sequence: number;
}

export class InFlight {
  /** In delivery order, which is also the order of their deadlines. */
  readonly #held = new Map<Offset, Held>();
  /** The latest request of each other node. */
  readonly #calls = new Map<NodeId, TakeCall>();
  #taker: NodeId | null = null;

  get size(): number {
    return this.#held.size;
  }

  /** When the oldest record expires; null if there is none. */
  get oldestDueMs(): number | null {
    for (const { dueMs } of this.#held.values()) return dueMs;
    return null;
  }

  /** The lowest offset, or `bound` if all are above it. */
  lowestBelow(bound: Offset): Offset {
    let lowest = bound;
    for (const at of this.#held.keys()) if (at < lowest) lowest = at;
    return lowest;
  }

  /** Whether a taker may get more records. */
  mayTake(taker: NodeId): boolean {
    return this.#held.size === 0 || this.#taker === taker;
  }

  /** Whether a request of another node is its latest one. */
  isCurrent(taker: NodeId, { bootEpoch, sequence }: TakeCall): boolean {
    const last = this.#calls.get(taker);
    return last?.bootEpoch === bootEpoch && last.sequence === sequence;
  }

  /**
   * Registers a peer's request.
   * @returns the records lost with the previous response; null if the request is stale.
   */
  begin(taker: NodeId, call: TakeCall): Offset[] | null {
    const last = this.#calls.get(taker);
    if (last !== undefined && !isAfter(call, last)) return null;
    this.#calls.set(taker, call);
    if (last === undefined || this.#taker !== taker) return [];
    // Records of a process that has ended are lost, whatever it received.
    const isRestarted = call.bootEpoch !== last.bootEpoch;
    if (!isRestarted && call.received === last.sequence) return [];
    return this.#offsetsWhere(({ sequence }) => isRestarted || sequence === last.sequence);
  }

  add(at: Offset, taker: NodeId, dueMs: number): void {
    assert(this.mayTake(taker), 'Records are in flight through one node at a time');
    this.#taker = taker;
    this.#held.set(at, { dueMs, sequence: this.#calls.get(taker)?.sequence ?? 0 });
  }

  /** @returns whether the taker had it. */
  remove(at: Offset, taker: NodeId): boolean {
    return this.#taker === taker && this.#held.delete(at);
  }

  /** Removes and returns the expired records. */
  removeDue(nowMs: number): Offset[] {
    const due = this.#offsetsWhere(({ dueMs }) => dueMs <= nowMs);
    for (const at of due) this.#held.delete(at);
    return due;
  }

  clear(): void {
    this.#held.clear();
  }

  #offsetsWhere(matches: (held: Held) => boolean): Offset[] {
    return [...this.#held].filter(([, held]) => matches(held)).map(([at]) => at);
  }
}

function isAfter(call: TakeCall, last: TakeCall): boolean {
  if (call.bootEpoch !== last.bootEpoch) return call.bootEpoch > last.bootEpoch;
  return call.sequence > last.sequence;
}
