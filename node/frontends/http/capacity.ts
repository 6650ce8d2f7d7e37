/** What the HTTP requests of a node share. Each class of request has a budget of its own. */
import { WalrusError } from '../../../base/errors.ts';
import { KeyedSemaphore } from '../../../base/scheduling/keyedSemaphore.ts';
import { OVERLOADED_MESSAGE } from '../../server/serverContext.ts';
import type { NodeMemory } from '../load/nodeMemory.ts';

const CLASSES = {
  records: { countMax: 1024, connectionShare: 1 / 4, what: 'requests for records' },
  waiting: { countMax: 4096, connectionShare: 1 / 2, what: 'waiting requests' },
  stream: { countMax: 64, connectionShare: 1 / 4, what: 'event streams' },
  other: { countMax: 128, connectionShare: 1 / 2, what: 'administrative requests' },
} as const;
export type RequestClass = keyof typeof CLASSES;

/** Reads in progress. A topic without a leader can hold only its share. */
const READ_COUNT_MAX = 64;
const TOPIC_READ_COUNT_MAX = 8;
/** From this share of a budget on, stalled clients are disconnected. */
const SCARCE_SHARE = 3 / 4;

export class Capacity {
  readonly memory: NodeMemory;
  readonly reads = new KeyedSemaphore(READ_COUNT_MAX);
  readonly topicReads = new KeyedSemaphore(TOPIC_READ_COUNT_MAX);
  readonly exclusive = new KeyedSemaphore(1);
  readonly #connectionCountMax: number;
  readonly #counts = { records: 0, waiting: 0, stream: 0, other: 0 };

  constructor(memory: NodeMemory, connectionCountMax: number) {
    this.memory = memory;
    this.#connectionCountMax = connectionCountMax;
  }

  isScarce(name: RequestClass): boolean {
    return this.#counts[name] > SCARCE_SHARE * this.#countMaxOf(name);
  }

  /** Leaves half of the spill file to the client port. */
  canSpill(sizeBytes: number): boolean {
    const file = this.memory.spillFile;
    return file.usedBytes + sizeBytes <= file.limitBytes / 2 && file.hasFreeSpace(sizeBytes);
  }

  fits(name: RequestClass, weight: number): boolean {
    return this.#counts[name] + weight <= this.#countMaxOf(name);
  }

  /** @returns a function that gives the share back. @throws {WalrusError} OVERLOADED */
  take(name: RequestClass, weight: number): () => void {
    if (!this.fits(name, weight))
      throw this.overloaded(
        `overloaded: this node already serves ${this.#countMaxOf(name)} ${CLASSES[name].what}`,
      );
    this.#counts[name] += weight;
    return () => void (this.#counts[name] -= weight);
  }

  /** Makes the error for a bound, which `walrus doctor` then reports. */
  overloaded(message = OVERLOADED_MESSAGE): WalrusError {
    this.memory.context.noteBound('HttpRequests');
    return new WalrusError('OVERLOADED', message);
  }

  #countMaxOf(name: RequestClass): number {
    const { countMax, connectionShare } = CLASSES[name];
    return Math.min(countMax, Math.floor(this.#connectionCountMax * connectionShare));
  }
}
