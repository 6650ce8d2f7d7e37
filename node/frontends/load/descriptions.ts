/**
 * Paces requests that describe much, such as the metadata of all topics. Building such a response
 * takes far more time and memory than its size, so few are built at once, and they take turns.
 */
import { OWN_BYTES_MAX, type ResponseMemory } from '../../log/read/responseMemory.ts';
import type { NodeMemory } from './nodeMemory.ts';

/** How much more a byte of a description costs than a byte of records. */
const COST_FACTOR = 16;
/** A request that takes longer waits for another node, and must not hold up the line. */
const HOLD_MS_MAX = 50;
const DESCRIBING = /^(Metadata|OffsetFetch|FetchPositions|List.*|.*Describe.*)$/;

type QueueTime = Pick<ResponseMemory, 'queuedMs'>;

/** Of one connection. */
export class Descriptions {
  readonly #node: NodeMemory;
  /** The size of its last response of each type. Before that, another client's is the estimate. */
  #sizes: Map<string, number> | null = null;

  constructor(node: NodeMemory) {
    this.#node = node;
  }

  /** @returns null if the request may run now, or else the function to call when it is done. */
  admit(name: string, times: QueueTime): Promise<() => void> | null {
    const sizeBytes = this.#sizes?.get(name) ?? this.#node.descriptionSizes.get(name) ?? 0;
    return sizeBytes <= OWN_BYTES_MAX ? null : this.#wait(COST_FACTOR * sizeBytes, times);
  }

  noteResponse(name: string, parts: readonly Uint8Array[]): void {
    if (!DESCRIBING.test(name)) return;
    const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
    (this.#sizes ??= new Map()).set(name, sizeBytes);
    this.#node.descriptionSizes.set(name, sizeBytes);
  }

  async #wait(cost: number, times: QueueTime): Promise<() => void> {
    const { descriptions: pool, context } = this.#node;
    const startMs = context.clock.monotonicMs();
    if (pool.isFull) {
      await new Promise<void>((resolve) => {
        pool.enqueue(() => {
          pool.add(cost);
          resolve();
        });
      });
    } else pool.add(cost);
    const turn = context.turns.wait(true);
    if (turn !== null) await turn;
    context.turns.charge(cost);
    times.queuedMs += context.clock.monotonicMs() - startMs;
    let isHeld = true;
    const release = (): void => {
      timer.cancel();
      if (isHeld) pool.add(-cost);
      isHeld = false;
    };
    const timer = context.clock.setTimer(HOLD_MS_MAX, release);
    return release;
  }
}
