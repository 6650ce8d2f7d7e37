/**
 * The async iterators over one reader. They share its position, so one that has been abandoned
 * while it waits must not take the next record.
 *
 * - `return()` and `throw()` end the wait. Those of a plain generator would queue behind it.
 * - Some owners call neither until they get a record, as `pipeline(cursor, socket)` does. So an
 *   iterator that has waited since before a `seek()` gives way to those that began after it.
 */
import type { EmbeddedRecord, RecordReader } from './reader.ts';
import type { TopicLog } from './topicLog.ts';

type Records = AsyncGenerator<EmbeddedRecord, void, undefined>;

export class Followers {
  readonly #reader: RecordReader;
  readonly #log: TopicLog;
  #seekCount = 0;
  /** The running iterators that began after the most seeks. */
  #newest = { seekCount: 0, count: 0 };

  constructor(reader: RecordReader, log: TopicLog) {
    this.#reader = reader;
    this.#log = log;
  }

  onSeek(): void {
    this.#seekCount += 1;
  }

  add(signal: AbortSignal | undefined): Records {
    const state = { isEnded: false };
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
    return records;
  }

  async *#follow(state: { readonly isEnded: boolean }, signal: AbortSignal | undefined): Records {
    const reader = this.#reader;
    let seekCount = this.#seekCount;
    if (seekCount > this.#newest.seekCount) this.#newest = { seekCount, count: 0 };
    const peers = this.#newest;
    peers.count += 1;
    try {
      while (!state.isEnded && !reader.isOver(signal)) {
        if (reader.isTurnUsedUp) {
          await reader.nextTurn();
          continue;
        }
        const givesWay = this.#newest.count > 0 && this.#newest.seekCount > seekCount;
        const record = givesWay ? null : reader.next();
        if (record) {
          yield record;
          seekCount = this.#seekCount;
        } else await reader.changed(signal);
      }
    } finally {
      peers.count -= 1;
      this.#log.wake();
    }
  }
}
