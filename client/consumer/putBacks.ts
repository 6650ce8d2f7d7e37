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
  #hasProgressed = false;
  #hasWarned = false;

  constructor(world: ClientWorld) {
    this.#world = world;
  }

  add(cursor: Cursor, to: Offset): void {
    const place = `offset ${cursor.position} of ${keyOf(cursor.read)}`;
    this.last = { cursor, to, place };
    const counter =
      this.#counters.get(cursor) ?? new PutBackCounter((message) => this.#world.warn?.(message));
    this.#counters.set(cursor, counter);
    counter.count(place);
  }

  /** @param cursor - Default: any. */
  forget(cursor?: Cursor): void {
    if (cursor === undefined || cursor === this.last?.cursor) this.last = null;
  }

  /** The program has finished a record. */
  noteProgress(): void {
    this.#hasProgressed = true;
  }

  /** Warns, once, that a commit leaves out the records that were put back. */
  warnOfCommit(): void {
    if (this.last === null || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#world.warn?.(uncommittedWarning(this.last.place));
  }

  /** The same at the end, if the group's next run would begin where this one did. */
  warnIfStuck(): void {
    if (!this.#hasProgressed) this.warnOfCommit();
  }
}
