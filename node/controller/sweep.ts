/** Walks a large, changing Set or Map in rounds, a bounded slice at a time. */
export class Sweep<T> {
  #source: unknown = null;
  #rest: Iterator<T> | null = null;

  /** Whether the last slice completed a round, so that the next one starts over. */
  get isAtEnd(): boolean {
    return this.#rest === null;
  }

  /** Continues where the caller stopped. Starts over if `source` is another collection. */
  *next(source: { values(): Iterator<T> }, countMax: number): Generator<T> {
    if (this.#rest === null || source !== this.#source) this.#rest = source.values();
    this.#source = source;
    for (let count = 0; count < countMax; count += 1) {
      const item = this.#rest.next();
      if (item.done === true) {
        this.#rest = null;
        return;
      }
      yield item.value;
    }
  }
}
