/**
 * Memory for the messages that clients are sending, or have yet to read (docs/adr/0410).
 *
 * | clients               | may fill together |
 * |-----------------------|-------------------|
 * | slow                  | 3/4 of the limit  |
 * | slow and unproven     | the limit         |
 * | all, with prompt ones | 3/2 of the limit  |
 *
 * - A client gets at most half of what the others leave free, so a smaller message still fits.
 * - For each pace, one message that does not fit is held as an overdraft, outside these parts. The
 *   oldest waiter gets it, so every size has its turn.
 *
 * So grants add up to at most `capacityBytes` and three messages. Whoever takes or adds bytes
 * releases them exactly once, and holds none for a message while it waits for more.
 */
import { assert } from '../assert.ts';
import type { Clock } from '../system/clock.ts';
import { KIB } from '../units.ts';
import { IDLE_MS_MAX, type Pace, type TransferPace } from './transferPace.ts';

/** What a connection may hold in each direction without asking: one TLS record. */
export const OWN_BYTES_MAX = 16 * KIB;
/** A message of up to this size never waits for its turn behind larger ones. */
export const SMALL_BYTES_MAX = 128 * KIB;
/** Prompt clients return their memory several times a second, so they need the smaller part. */
const FILL_MAX: Readonly<Record<Pace, number>> = { slow: 3 / 4, unproven: 1, prompt: 3 / 2 };
/** A message whose size the node chooses takes this much of what is free. */
const FREE_SHARE = 1 / 8;

interface Holding {
  readonly bytes: number;
  readonly pace: Pace;
  readonly isOverdraft: boolean;
}

interface Waiter {
  readonly client: TransferPace;
  readonly bytes: number;
  readonly sinceMs: number;
  readonly onGranted: () => void;
}

export interface TransferMemoryOptions {
  readonly limitBytes: number;
  readonly clock: Pick<Clock, 'defer' | 'monotonicMs'>;
  /** What else counts against the capacity. The owner calls `serveSoon` when it falls. */
  readonly otherBytes?: () => number;
  /** Treats all clients alike, which leaves one part and one overdraft. */
  readonly fixedPace?: Pace;
}

export class TransferMemory {
  readonly #options: TransferMemoryOptions;
  readonly #holdings = new Map<TransferPace, Holding>();
  readonly #parts = { prompt: emptyPart(), unproven: emptyPart(), slow: emptyPart() };
  /** Oldest first, and at most one for each pending request. */
  readonly #waiting = new Set<Waiter>();
  /** A slow client has waited long, so other slow ones no longer pass it. */
  #hasOverdueWaiter = false;
  #isServePlanned = false;

  constructor(options: TransferMemoryOptions) {
    assert(options.limitBytes > 0, 'There is memory to share');
    this.#options = options;
  }

  get capacityBytes(): number {
    return FILL_MAX.prompt * this.#options.limitBytes;
  }

  /** Includes the overdrafts. */
  get usedBytes(): number {
    return Object.values(this.#parts).reduce((sum, one) => sum + one.bytes + one.overdraftBytes, 0);
  }

  /** Whether bytes that nobody asked for have used up the capacity. */
  get isFull(): boolean {
    return this.#freeBytes('prompt') <= 0;
  }

  /** Whether slow and unproven clients have begun to take the part of the prompt ones. */
  get isContended(): boolean {
    return this.#freeBytes('unproven') <= 0;
  }

  get longestWaitMs(): number {
    const [oldest] = this.#waiting;
    return oldest === undefined ? 0 : this.#options.clock.monotonicMs() - oldest.sinceMs;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  heldBytes(client: TransferPace): number {
    return this.#holdings.get(client)?.bytes ?? 0;
  }

  /**
   * Suggests the size of a message that the node may cut short. A client keeps the size that it has
   * proved. It tries a larger one only within the part for clients that may be slow.
   */
  shareBytes(client: TransferPace): number {
    if (this.#holdings.size === 0) return this.#options.limitBytes;
    const { slow, unproven } = this.#parts;
    const keptBytes = Math.min(client.provenBytes, FREE_SHARE * this.#freeBytes('prompt'));
    const spareBytes = FREE_SHARE * this.#freeBytes(client.predict(Infinity));
    const evenBytes = spareBytes / (1 + slow.count + unproven.count);
    const grownBytes = Math.min(spareBytes, client.trustedBytes);
    return Math.floor(Math.max(OWN_BYTES_MAX, keptBytes, evenBytes, grownBytes));
  }

  /** Takes `bytes` more, if it may. @param messageBytes - What the same message already holds. */
  tryTake(client: TransferPace, bytes: number, messageBytes = 0): boolean {
    assert(bytes > 0, 'A grant has a size');
    const held = this.#holdings.get(client);
    const totalBytes = this.heldBytes(client) + bytes;
    const pace = this.#predict(client, totalBytes);
    const isBehind = pace === 'slow' && this.#hasOverdueWaiter && totalBytes > SMALL_BYTES_MAX;
    // A message that outgrows its grant has been read already, so only its growth must fit.
    if (!isBehind && fits(totalBytes - messageBytes, this.#freeBytes(pace, held) - messageBytes)) {
      this.#set(client, { bytes: totalBytes, pace, isOverdraft: false });
      assert(this.#freeBytes(pace) >= 0, 'A grant stays within its part');
      return true;
    }
    if (this.heldBytes(client) > messageBytes) return false;
    if (held?.isOverdraft === true) this.add(client, bytes);
    else if (this.#mayOverdraw(pace))
      this.#set(client, { bytes: totalBytes, pace, isOverdraft: true });
    else return false;
    return true;
  }

  /** Takes `bytes` in a later turn, after `tryTake` has failed. @returns how to stop waiting. */
  wait(client: TransferPace, bytes: number, onGranted: () => void): () => void {
    const waiter = { client, bytes, onGranted, sinceMs: this.#options.clock.monotonicMs() };
    this.#waiting.add(waiter);
    return () => {
      this.serveSoon();
      this.#waiting.delete(waiter);
    };
  }

  /** Counts bytes that exist already, or releases them if `bytes` is negative. */
  add(client: TransferPace, bytes: number): void {
    if (bytes === 0) return;
    const held = this.#holdings.get(client);
    this.#set(client, {
      bytes: (held?.bytes ?? 0) + bytes,
      pace: held?.pace ?? this.#predict(client, bytes),
      isOverdraft: held?.isOverdraft ?? false,
    });
    if (bytes < 0) this.serveSoon();
  }

  /** Moves what a client holds to the slow part, if its transfer has turned out slow. */
  reclassify(client: TransferPace): void {
    const held = this.#holdings.get(client);
    if (!client.isSlow || held === undefined || held.pace === 'slow') return;
    if (this.#options.fixedPace !== undefined) return;
    if (held.isOverdraft && this.#parts.slow.overdraftBytes > 0) return;
    this.#set(client, { ...held, pace: 'slow' });
    this.serveSoon();
  }

  /** Finds the stalled clients whose memory would let others continue, and no more than that. */
  findObstacles(): TransferPace[] {
    if (this.#waiting.size === 0) return [];
    const stalled = [...this.#holdings]
      .filter(([client]) => client.isStalled)
      .sort(([, a], [, b]) => b.bytes - a.bytes);
    const overdrafts = new Map(
      stalled.flatMap(([client, held]) => (held.isOverdraft ? [[held.pace, client] as const] : [])),
    );
    const others = stalled.filter(([, held]) => !held.isOverdraft);
    const stalledBytes = others.reduce((sum, [, held]) => sum + held.bytes, 0);
    const obstacles: TransferPace[] = [];
    let promisedBytes = 0;
    let missingBytes = 0;
    for (const { client, bytes } of this.#waiting) {
      if (this.#holdings.has(client)) continue; // it may be waiting for itself
      const pace = this.#predict(client, bytes);
      const freeBytes = this.#freeBytes(pace) - promisedBytes;
      const overdraft = overdrafts.get(pace);
      if (fits(bytes, freeBytes + stalledBytes)) {
        missingBytes = Math.max(missingBytes, neededBytes(bytes) - freeBytes);
        promisedBytes += bytes;
      } else if (overdraft !== undefined) {
        obstacles.push(overdraft);
        overdrafts.delete(pace);
      }
    }
    for (const [client, held] of others) {
      if (missingBytes <= 0) break;
      obstacles.push(client);
      missingBytes -= held.bytes;
    }
    return obstacles;
  }

  /** Looks at all waiters, so it does that once for the releases of a turn. */
  serveSoon(): void {
    if (this.#isServePlanned || this.#waiting.size === 0) return;
    this.#isServePlanned = true;
    this.#options.clock.defer(() => this.#serve());
  }

  #serve(): void {
    this.#isServePlanned = false;
    this.#hasOverdueWaiter = false;
    const overdueMs = this.#options.clock.monotonicMs() - IDLE_MS_MAX;
    for (const waiter of this.#waiting) {
      if (this.tryTake(waiter.client, waiter.bytes)) {
        this.#waiting.delete(waiter);
        waiter.onGranted();
      } else if (waiter.sinceMs < overdueMs)
        this.#hasOverdueWaiter ||= this.#awaitsSlowPart(waiter);
    }
  }

  #awaitsSlowPart({ client, bytes }: Waiter): boolean {
    if (this.#holdings.has(client) || this.#predict(client, bytes) !== 'slow') return false;
    return fits(bytes, FILL_MAX.slow * this.#options.limitBytes);
  }

  #predict(client: TransferPace, bytes: number): Pace {
    return this.#options.fixedPace ?? client.predict(bytes);
  }

  /** An overdraft that has just ended belongs to those who wait. */
  #mayOverdraw(pace: Pace): boolean {
    if (this.#isServePlanned || this.#parts[pace].overdraftBytes > 0) return false;
    return (this.#options.otherBytes?.() ?? 0) < this.#options.limitBytes;
  }

  /** @param own - Counts as free. */
  #freeBytes(pace: Pace, own?: Holding): number {
    const { limitBytes, otherBytes } = this.#options;
    const slowBytes = this.#partBytes('slow', own);
    const doubtfulBytes = slowBytes + this.#partBytes('unproven', own);
    const allBytes = doubtfulBytes + this.#partBytes('prompt', own) + (otherBytes?.() ?? 0);
    return Math.min(
      this.capacityBytes - allBytes,
      pace === 'prompt' ? Infinity : FILL_MAX.unproven * limitBytes - doubtfulBytes,
      pace === 'slow' ? FILL_MAX.slow * limitBytes - slowBytes : Infinity,
    );
  }

  #partBytes(pace: Pace, own: Holding | undefined): number {
    return this.#parts[pace].bytes - (own?.pace === pace && !own.isOverdraft ? own.bytes : 0);
  }

  #set(client: TransferPace, holding: Holding): void {
    assert(holding.bytes >= 0, 'Memory is released only once');
    const before = this.#holdings.get(client);
    if (before !== undefined) this.#count(before, -1);
    if (holding.bytes === 0) {
      this.#holdings.delete(client);
      return;
    }
    if (holding.isOverdraft)
      assert(this.#parts[holding.pace].overdraftBytes === 0, 'Each pace has one overdraft');
    this.#holdings.set(client, holding);
    this.#count(holding, 1);
  }

  #count({ bytes, pace, isOverdraft }: Holding, sign: 1 | -1): void {
    const part = this.#parts[pace];
    part.count += sign;
    if (isOverdraft) part.overdraftBytes += sign * bytes;
    else part.bytes += sign * bytes;
  }
}

function emptyPart(): { count: number; bytes: number; overdraftBytes: number } {
  return { count: 0, bytes: 0, overdraftBytes: 0 };
}

/** A grant leaves as much free as it takes. */
function neededBytes(bytes: number): number {
  return 2 * bytes;
}

function fits(bytes: number, freeBytes: number): boolean {
  return neededBytes(bytes) <= freeBytes;
}
