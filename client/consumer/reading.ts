/**
 * Gives the records of partitions to a program, each once and in order, and knows how far it is:
 * what the program has got, and what it has finished.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { ConsumedBatch } from './consumedBatch.ts';
import type { ConsumedRecord, FetchedBatch } from './consumedBatch.ts';
import type { FetchSettings, SkippedRecords } from './consumerOptions.ts';
import { FetchAhead } from './fetchAhead.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { readPartition } from './readPartition.ts';
import type { ReadPartition } from './readPartition.ts';

/** Where reading a partition begins. */
export interface NewCursor {
  readonly topic: string;
  readonly partition: number;
  readonly start: Offset;
  /** Whether the program has named this offset. */
  readonly isNamed: boolean;
  /** Older records are skipped. In ms since 1970. */
  readonly sinceMs: number;
}

/** How far a program is in a partition. */
export interface Cursor {
  readonly read: ReadPartition;
  /** The next record to return. */
  position: Offset;
  /** The first record that the program may not have finished: it has not asked for more since. */
  done: Offset;
  /** The first record that no commit covers. An aborted transaction returns here. */
  settled: Offset;
  readonly sinceMs: number;
}

export interface ReadingSettings extends FetchSettings {
  readonly onSkipped?: (skipped: SkippedRecords) => unknown;
  /** Called when a position has moved without a record. */
  readonly onPassed?: (() => void) | undefined;
  /** Called after `rewind`. */
  readonly onRewound?: () => void;
}

export class Reading {
  readonly #context: SenderContext;
  readonly #options: ReadingSettings;
  readonly #partitions: ReadPartition[] = [];
  readonly #cursors = new Map<string, Cursor>();
  readonly ahead: FetchAhead;
  /** Of the last records that the program has got. */
  #current: Cursor | null = null;
  /** The program is busy with them, and will ask for more. */
  #isInLoop = false;
  /** Called once, when that changes. */
  readonly #onTurn: (() => void)[] = [];

  constructor(context: SenderContext, options: ReadingSettings) {
    this.#context = context;
    this.#options = options;
    this.ahead = new FetchAhead(context, options, this.#partitions);
  }

  /** In the order in which they were added. */
  get partitions(): readonly ReadPartition[] {
    return this.#partitions;
  }

  get cursors(): readonly Cursor[] {
    return [...this.#cursors.values()];
  }

  /** `ahead.changed` begins to fetch. */
  add({ start, sinceMs, ...place }: NewCursor): Cursor {
    const nowMs = this.#context.world.clock.monotonicMs();
    const read = readPartition({ ...place, start, nowMs });
    const cursor = { read, position: start, done: start, settled: start, sinceMs };
    this.#cursors.set(keyOf(place), cursor);
    this.#partitions.push(read);
    return cursor;
  }

  /** Returns nothing more of a partition. */
  remove({ read }: Cursor): void {
    this.#cursors.delete(keyOf(read));
    this.#partitions.splice(this.#partitions.indexOf(read), 1);
    this.ahead.drop(read);
  }

  /** Returns the records again that no commit covers. */
  rewind(): void {
    for (const cursor of this.cursors.filter(({ position, settled }) => position !== settled)) {
      const { topic, partition, end } = cursor.read;
      const { settled: start, sinceMs } = cursor;
      this.remove(cursor);
      this.add({ topic, partition, start, sinceMs, isNamed: false }).read.end = end;
    }
    this.#options.onRewound?.();
    this.ahead.changed();
  }

  /** Returns nothing more: the loop throws this error. */
  fail(error: WalrusError): void {
    for (const { read } of this.cursors) read.isOver = true;
    this.ahead.stop();
    this.ahead.fail(error);
  }

  /** Whether the program is busy with records of a partition. */
  isInHand(cursor: Cursor): boolean {
    return this.#isInLoop && this.#current === cursor;
  }

  /** Resolves once the program asks for more records, or has left its loop, or the time is over. */
  async untilTurn(withinMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.#context.world.clock.setTimer(withinMs, resolve);
      this.#onTurn.push(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** Returns whole batches. */
  async *batches(): AsyncGenerator<ConsumedBatch, void, undefined> {
    try {
      for (;;) {
        const batch = await this.#next();
        if (batch === null) return;
        yield batch;
      }
    } finally {
      this.#turn(false);
    }
  }

  /** Returns single records. */
  async *records(): AsyncGenerator<ConsumedRecord, void, undefined> {
    for (;;) {
      const batch = await this.#next();
      if (batch === null) return;
      const { bytes, topic, partition, nextOffset } = batch;
      const cursor = assertDefined(this.#current, 'A batch that is handed out has a cursor');
      let position = batch.firstOffset;
      try {
        const records = batch.toRecords();
        let next = records.next();
        for (; next.done !== true && !cursor.read.isOver; next = records.next()) {
          cursor.position = position = (next.value.offset + 1) as Offset;
          yield next.value;
          cursor.done = position;
        }
        if (!cursor.read.isOver) position = nextOffset;
      } finally {
        cursor.position = position;
        this.#turn(false);
        // If the program leaves the loop, the next loop begins with the rest of the batch.
        const rest = { bytes, topic, partition, firstOffset: position, nextOffset };
        if (position < nextOffset && !cursor.read.isOver) this.ahead.putBack(rest);
      }
    }
  }

  #turn(isInLoop: boolean): void {
    this.#isInLoop = isInLoop;
    for (const tell of this.#onTurn.splice(0)) tell();
  }

  /** Who asks for more has finished what came before. */
  async #next(): Promise<ConsumedBatch | null> {
    if (this.#current !== null) this.#current.done = this.#current.position;
    this.#current = null;
    this.#turn(false);
    for (;;) {
      const next = await this.ahead.next();
      if (next === null) return null;
      const cursor = assertDefined(
        this.#cursors.get(keyOf(next)),
        'Only own partitions are fetched',
      );
      if ('bytes' in next) {
        const batch = this.#handOut(next, cursor);
        if (batch !== null) {
          this.#current = cursor;
          this.#isInLoop = true;
          return batch;
        }
      } else {
        if ('count' in next) await this.#options.onSkipped?.(next);
        if (cursor.settled === cursor.position) cursor.settled = next.to;
        cursor.position = next.to;
        this.#options.onPassed?.();
      }
      cursor.done = cursor.position;
    }
  }

  /** @returns null if no record of the batch is wanted. */
  #handOut(fetched: FetchedBatch, cursor: Cursor): ConsumedBatch | null {
    assert(cursor.position <= fetched.firstOffset, 'Records are handed out once, in order');
    const batch = new ConsumedBatch(fetched, {
      sinceMs: cursor.sinceMs,
      onUnreadable: (error) => {
        // Later ones may have been returned in the meantime.
        cursor.position = Math.min(cursor.position, fetched.firstOffset) as Offset;
        this.ahead.stop();
        this.ahead.fail(error);
      },
    });
    cursor.position = batch.nextOffset;
    return batch.firstOffset < batch.nextOffset ? batch : null;
  }
}

/** Names a partition in maps. */
export function keyOf({ topic, partition }: Pick<NewCursor, 'topic' | 'partition'>): string {
  return `${topic}/${partition}`;
}
