/** What the HTTP requests of a node share. Each class of request has a budget of its own. */
import { WalrusError } from '../../../base/errors.ts';
import { KeyedSemaphore } from '../../../base/scheduling/keyedSemaphore.ts';
import { MemoryPool } from '../../../base/scheduling/memoryPool.ts';
import { MIB } from '../../../base/units.ts';
import type { FrontendContext } from '../../server/serverContext.ts';
import type { SpillFile, SpilledMessage } from '../load/spillFile.ts';

const CLASSES = {
  records: { countMax: 1024, connectionShare: 1 / 4, what: 'requests for records' },
  waiting: { countMax: 4096, connectionShare: 1 / 2, what: 'waiting requests' },
  stream: { countMax: 64, connectionShare: 1 / 4, what: 'event streams' },
  other: { countMax: 128, connectionShare: 1 / 2, what: 'administrative requests' },
} as const;
export type RequestClass = keyof typeof CLASSES;

/** For bodies and unsent responses. It is apart from the client port's, and cannot starve that. */
const MEMORY_BYTES_MAX = 64 * MIB;
/** Reads in progress. A topic without a leader can hold only its share. */
const READ_COUNT_MAX = 64;
const TOPIC_READ_COUNT_MAX = 8;
/** From this share of a budget on, messages are spilled, and stalled clients disconnected. */
const SCARCE_SHARE = 3 / 4;

export class Capacity {
  readonly memory: MemoryPool;
  /** For the responses of waiting requests, which may all come at once. */
  readonly waitingMemory: MemoryPool;
  readonly reads = new KeyedSemaphore(READ_COUNT_MAX);
  readonly topicReads = new KeyedSemaphore(TOPIC_READ_COUNT_MAX);
  readonly #context: FrontendContext;
  readonly #connectionCountMax: number;
  readonly #spillFile: SpillFile;
  readonly #counts = { records: 0, waiting: 0, stream: 0, other: 0 };

  constructor(context: FrontendContext, spillFile: SpillFile, connectionCountMax: number) {
    const memoryBytes = Math.min(MEMORY_BYTES_MAX, context.limits.maxNodeInFlightBytes);
    this.memory = new MemoryPool(memoryBytes);
    this.waitingMemory = new MemoryPool(memoryBytes);
    this.#spillFile = spillFile;
    this.#context = context;
    this.#connectionCountMax = connectionCountMax;
  }

  isScarce(budget: MemoryPool | RequestClass): boolean {
    return typeof budget === 'string'
      ? this.#counts[budget] > SCARCE_SHARE * this.#countMaxOf(budget)
      : budget.usedBytes > SCARCE_SHARE * budget.limitBytes;
  }

  /** Leaves half of the spill file to the client port. @returns null if it does not fit. */
  spill(sizeBytes: number): SpilledMessage | null {
    const file = this.#spillFile;
    return file.usedBytes + sizeBytes <= file.limitBytes / 2 ? file.allocate(sizeBytes) : null;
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
  overloaded(message: string): WalrusError {
    this.#context.noteBound('HttpRequests');
    return new WalrusError('OVERLOADED', message);
  }

  #countMaxOf(name: RequestClass): number {
    const { countMax, connectionShare } = CLASSES[name];
    return Math.min(countMax, Math.floor(this.#connectionCountMax * connectionShare));
  }
}
