/**
 * The memory that the connections of the client port share (docs/adr/0410). While it is short, the
 * connections that hold some are reviewed, so that no wait depends on a client that has stalled.
 */
import { LogThrottle } from '../../../base/scheduling/logThrottle.ts';
import { MemoryPool } from '../../../base/scheduling/memoryPool.ts';
import type { FrontendContext } from '../../start/serverContext.ts';
import { RequestDoor } from './requestDoor.ts';

export const REVIEW_MS = 250;
/** With more connections, each reads little at a time, and keeps no buffer between requests. */
const UNCROWDED_COUNT_MAX = 128;
/** Only responses whose size nobody could foresee fill the pool further. */
const FILL_MAX = 2;
const DESCRIPTION_SHARE = 1 / 4;
const LOG_EVERY_MS = 10_000;

export type MemoryContext = Pick<
  FrontendContext,
  'clock' | 'logger' | 'limits' | 'budget' | 'turns' | 'noteBound'
>;

export class NodeMemory {
  /** Responses that are being built, or are not sent yet. */
  readonly responses: MemoryPool;
  /** Large descriptions that are being built, and the last size of each type. */
  readonly descriptions: MemoryPool;
  readonly descriptionSizes = new Map<string, number>();
  readonly door: RequestDoor;
  /** The open connections. */
  readonly connections = new Set<{ review(): void }>();
  readonly context: MemoryContext;
  /** When a sender was last closed after the longest silence that is allowed. */
  silenceFoundMs = -Infinity;
  readonly #logThrottle = new LogThrottle(LOG_EVERY_MS);
  #isReviewPlanned = false;

  constructor(context: MemoryContext) {
    const { maxNodeInFlightBytes } = context.limits;
    this.context = context;
    this.responses = new MemoryPool(maxNodeInFlightBytes, () => this.planReview());
    this.descriptions = new MemoryPool(DESCRIPTION_SHARE * maxNodeInFlightBytes);
    this.door = new RequestDoor(context.budget, maxNodeInFlightBytes, context.clock);
  }

  get isCrowded(): boolean {
    return this.connections.size > UNCROWDED_COUNT_MAX;
  }

  /** Leaves out a connection's own bytes, because one stored batch may exceed any limit. */
  isOverdrawnBeside(ownBytes: number): boolean {
    return this.responses.usedBytes - ownBytes > FILL_MAX * this.responses.limitBytes;
  }

  /** Whether unread responses keep others waiting: they also hold up the requests behind them. */
  get needsReaders(): boolean {
    const isDoorShut = this.door.waitingCount > 0 && this.context.budget.isExhausted;
    return isDoorShut || this.responses.waitingCount > 0;
  }

  planReview(): void {
    if (this.#isReviewPlanned) return;
    this.#isReviewPlanned = true;
    this.context.clock.setTimer(REVIEW_MS, () => {
      this.#isReviewPlanned = false;
      for (const connection of this.connections) connection.review();
      this.door.serve();
      if (this.responses.isFull || this.door.waitingCount > 0) this.planReview();
    });
  }

  noteEviction(peer: string, heldBytes: number): void {
    const { clock, logger } = this.context;
    this.context.noteBound('StalledClients');
    if (this.#logThrottle.allows(clock.monotonicMs()))
      logger.log('warn', 'closing a stalled connection: others need its memory', {
        peer,
        heldBytes,
      });
  }
}
