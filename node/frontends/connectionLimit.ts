/**
 * Limits how many clients may be connected: by `maxConnections`, and by the memory limit of the
 * container. A connection beyond either gets an error in its own protocol, as long as there is
 * capacity even for that. Each one is counted, and logged from time to time.
 */
import { assert } from '../../base/assert.ts';
import { LogThrottle } from '../../base/scheduling/logThrottle.ts';
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { KIB } from '../../base/units.ts';
import { type ProcessMemory, memoryPressure } from '../config/memoryLimit.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { FrontendContext } from '../server/serverContext.ts';

/**
 * How many connections over the limit may be open at once while they get their error. More are
 * closed at once.
 */
export const REFUSALS_COUNT_MAX = 100;
/** How many connections of administrators get in while others are rejected for memory. */
export const ADMIN_COUNT_MAX = 64;
/** What a TLS connection takes once it has been used. */
const CONNECTION_BYTES = 128 * KIB;
/** If connections take less of the memory limit, rejecting them would hurt and save little. */
const HARMLESS_SHARE = 1 / 8;
/** The shortest pause between two log lines about rejected connections. */
const LOG_EVERY_MS = 10_000;

export interface ConnectionLimitOptions extends Pick<FrontendContext, 'noteBound'> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly maxConnections: number;
  readonly processMemory?: ProcessMemory | undefined;
}

export class ConnectionLimit {
  readonly #options: ConnectionLimitOptions;
  #count = 0;
  /** The most connections that the memory has allowed at once. */
  #peakCount = 0;
  readonly #logThrottle = new LogThrottle(LOG_EVERY_MS);

  constructor(options: ConnectionLimitOptions) {
    this.#options = options;
  }

  /** @returns why one more connection does not fit; null if it does. It or another is closed. */
  refusal(openCount: number): WalrusError | null {
    const { maxConnections } = this.#options;
    if (openCount < maxConnections) return null;
    this.refused();
    return new WalrusError(
      'OVERLOADED',
      `overloaded: this node already has ${maxConnections} connections (maxConnections); try again, or use another node`,
    );
  }

  /**
   * A process seldom shrinks when connections close, but new ones reuse their memory. So under high
   * pressure, a connection may still replace one that has left, and under critical pressure, once
   * half have left.
   * @returns why the memory allows no further connection; null if it does.
   */
  memoryRefusal(servedCount: number): WalrusError | null {
    const { processMemory: memory, noteBound } = this.#options;
    assert(servedCount >= 0, 'A connection is forgotten only once');
    if (memory === undefined || servedCount * CONNECTION_BYTES < HARMLESS_SHARE * memory.limitBytes)
      return null;
    const pressure = memoryPressure(memory);
    if (pressure === 'Low') this.#peakCount = Math.max(this.#peakCount, servedCount + 1);
    if (servedCount < (pressure === 'Critical' ? this.#peakCount / 2 : this.#peakCount))
      return null;
    noteBound('ConnectionMemory');
    this.#note('the node is near its memory limit', {
      connections: servedCount,
      usedBytes: memory.usedBytes(),
      limitBytes: memory.limitBytes,
    });
    return new WalrusError(
      'OVERLOADED',
      `overloaded: this node is near its memory limit, with ${servedCount} connections; try again, or use another node`,
    );
  }

  /** A connection was rejected, or closed at once. */
  refused(): void {
    this.#note('the connection limit is reached', { maxConnections: this.#options.maxConnections });
  }

  #note(reason: string, fields: Readonly<Record<string, number>>): void {
    const { clock, logger, metrics } = this.#options;
    metrics.connectionRefused();
    this.#count += 1;
    if (!this.#logThrottle.allows(clock.monotonicMs())) return;
    logger.log('warn', `rejecting connections: ${reason}`, { refused: this.#count, ...fields });
    this.#count = 0;
  }
}
