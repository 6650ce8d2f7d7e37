/** Remembers the records that a loop has put back, and warns a program that may not expect that. */
import { PutBackCounter, uncommittedWarning } from '../../base/scheduling/putBackCounter.ts';
import type { Offset } from '../../base/units.ts';
import type { ClientWorld } from '../world.ts';
import type { Cursor } from './cursor.ts';
import { keyOf } from './readPartition.ts';

/** The records from a cursor's position to before `to`. */
interface PutBack {
  readonly cursor: Cursor;
  readonly to: Offset;
  /** Names the first one in messages. */
  readonly place: string;
}

export class PutBacks {
  /** Until a loop continues, or the program commits or seeks past them. */
  last: PutBack | null = null;
  readonly #world: ClientWorld;
  readonly #counters = new WeakMap<Cursor, PutBackCounter>();
  /** The offset after the last record that a loop has put back, even once another continues. */
  readonly #ends = new WeakMap<Cursor, Offset>();
  /** Where the program has committed a part of a batch, and so knows that the rest is left out. */
  readonly #splits = new WeakMap<Cursor, Offset>();
  #hasWarnedOfCommit = false;

  constructor(world: ClientWorld) {
    this.#world = world;
  }

  add(cursor: Cursor, to: Offset): void {
    const place = `offset ${cursor.position} of ${keyOf(cursor.read)}`;
    this.last = { cursor, to, place };
    this.#ends.set(cursor, to);
    const counter =
      this.#counters.get(cursor) ?? new PutBackCounter((message) => this.#world.warn?.(message));
    this.#counters.set(cursor, counter);
    counter.count(place);
  }

  /** @param cursor - Default: any. */
  forgetLast(cursor?: Cursor): void {
    if (cursor === undefined || cursor === this.last?.cursor) this.last = null;
  }

  /** The partition continues at another offset. */
  forget(cursor: Cursor): void {
    this.forgetLast(cursor);
    this.#ends.delete(cursor);
  }

  /** The program commits some of the records that it has got, but not all. */
  noteSplit(cursor: Cursor, offset: Offset): void {
    this.#splits.set(cursor, offset);
  }

  /** Warns, once, that a commit leaves out the records that were put back. */
  warnOfCommit(): void {
    if (this.last === null || this.#hasWarnedOfCommit) return;
    this.#hasWarnedOfCommit = true;
    this.#world.warn?.(uncommittedWarning(this.last.place));
  }

  /** Warns of each partition in which the last commit leaves out a record that was returned. */
  warnOfClose(cursors: readonly Cursor[]): void {
    for (const cursor of cursors) {
      const { done, position, read } = cursor;
      const place = `offset ${done} of ${keyOf(read)}`;
      if (this.#splits.get(cursor) === done) continue;
      if (position > done) {
        this.#world.warn?.(
          `The record at ${place} is not done when its consumer closes, so it is not committed. ` +
            'If it is processed, call commit() first, or end the loop with stop()',
        );
      } else if ((this.#ends.get(cursor) ?? 0) > done)
        this.#world.warn?.(uncommittedWarning(place));
    }
  }
}
