/**
 * The async iterators over one reader. They share its position, so one that has been abandoned
 * while it waits must not take the next record.
 *
 * - `return()` and `throw()` end the wait. Those of a plain generator would queue behind it.
 * - Some owners call neither until they get a record, as `pipeline(cursor, socket)` does. So an
 *   iterator that has waited since before a `seek()` gives way to those that began after it.
 * - A record is done when its iterator is asked for the next one, or when the program commits or
 *   seeks. An iterator that ends otherwise puts it back.
 */
import { withExclusiveNext } from '../../base/scheduling/exclusiveNext.ts';
import { PutBackCounter, uncommittedWarning } from '../../base/scheduling/putBackCounter.ts';
import type { Offset } from '../../base/units.ts';
import type { EmbeddedRecord, RecordReader } from './reader.ts';
import type { TopicLog } from './topicLog.ts';

type Records = AsyncGenerator<EmbeddedRecord, void, undefined>;

interface Follower {
  isEnded: boolean;
  /** The offset of the record that it has returned, until that is done. */
  held: Offset | null;
}

export class Followers {
  readonly #reader: RecordReader;
  readonly #log: TopicLog;
  readonly #warn: (message: string) => void;
  readonly #putBacks: PutBackCounter;
  readonly #running = new Set<Follower>();
  /** The last record that was put back. */
  #putBack: Offset | null = null;
  #hasWarned = false;
  #seekCount = 0;
  /** The running iterators that began after the most seeks. */
  #newest = { seekCount: 0, count: 0 };

  constructor(reader: RecordReader, log: TopicLog, warn: (message: string) => void) {
    this.#warn = warn;
    this.#putBacks = new PutBackCounter(warn);
    this.#reader = reader;
    this.#log = log;
  }

  onSeek(): void {
    this.#seekCount += 1;
    this.#putBack = null;
    for (const each of this.#running) each.held = null;
  }

  /** The records before this offset are done. */
  onCommit(next: number): void {
    for (const each of this.#running) if (each.held !== null && each.held < next) each.held = null;
  }

  /** Warns, once, if a commit of the position leaves out a record that was put back. */
  warnOfCommit(): void {
    if (this.#putBack !== this.#reader.position || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#warn(uncommittedWarning(this.#nameOf(this.#reader.position)));
  }

  #nameOf(at: Offset): string {
    return `offset ${at} of topic "${this.#log.name}"`;
  }

  #putBackHeld({ held }: Follower): void {
    if (held === null) return;
    if (held < this.#reader.position) this.#reader.seek(held);
    this.#putBack = held;
    this.#putBacks.count(this.#nameOf(held));
  }

  add(signal: AbortSignal | undefined): Records {
    const state: Follower = { isEnded: false, held: null };
    const records = this.#follow(state, signal);
    const endingFirst =
      <Value, Result>(call: (value: Value) => Result) =>
      (value: Value): Result => {
        state.isEnded = true;
        this.#log.wake();
        return call(value);
      };
    records.return = endingFirst(records.return.bind(records));
    records.throw = endingFirst(records.throw.bind(records));
    return withExclusiveNext(records, () => void records.return());
  }

  async *#follow(state: Follower, signal: AbortSignal | undefined): Records {
    const reader = this.#reader;
    let seekCount = this.#seekCount;
    if (seekCount > this.#newest.seekCount) this.#newest = { seekCount, count: 0 };
    const peers = this.#newest;
    peers.count += 1;
    this.#running.add(state);
    try {
      while (!state.isEnded && !reader.isOver(signal)) {
        if (reader.isTurnUsedUp) {
          await reader.nextTurn();
          continue;
        }
        const givesWay = this.#newest.count > 0 && this.#newest.seekCount > seekCount;
        const record = givesWay ? null : reader.next();
        if (record) {
          this.#putBack = null;
          state.held = record.offset;
          yield record;
          state.held = null;
          seekCount = this.#seekCount;
        } else await reader.changed(signal);
      }
    } finally {
      peers.count -= 1;
      this.#running.delete(state);
      this.#putBackHeld(state);
      this.#log.wake();
    }
  }
}
