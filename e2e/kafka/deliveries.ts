/** What the members of a group got, and what Kafka does not allow of it. */
import type { Printed } from './groupClients.ts';

/** By partition, the next record that the group has to read. */
export type Positions = ReadonlyMap<number, number>;

export class Deliveries {
  readonly #places = new Map<string, string>();
  /** By member and partition: the offset after the last one that it got. */
  readonly #nextOffsets = new Map<string, number>();
  /** Positions that were committed before everything that comes from now on. */
  #committed: Positions = new Map();
  #newest: Positions = new Map();
  repeatsCount = 0;
  readonly problems: string[] = [];

  get count(): number {
    return this.#places.size;
  }

  add({ partition, offset, value }: Printed, member = 0): void {
    const reader = `${member}/${partition}`;
    const isContinued = this.#nextOffsets.get(reader) === offset;
    this.#nextOffsets.set(reader, offset + 1);
    const place = `${partition}/${offset}`;
    const before = this.#places.get(value);
    this.#places.set(value, place);
    if (before === undefined) return;
    if (before !== place) {
      this.problems.push(`${value} is stored twice: at ${before} and ${place}`);
      return;
    }
    this.repeatsCount += 1;
    const committed = this.#committed.get(partition) ?? 0;
    // A member whose session has expired reads on until it learns that. It must never start here.
    if (offset >= committed || isContinued) return;
    this.problems.push(`${place} came again after the group had committed ${committed}`);
  }

  /**
   * Tells what the group has committed. It counts from the next call on: by then, all has been read
   * that consumers printed before they committed.
   */
  committed(positions: Positions): void {
    this.#committed = this.#newest;
    this.#newest = positions;
  }

  /** Those of the values that nobody got. */
  missing(values: readonly string[]): string[] {
    return values.filter((value) => !this.#places.has(value));
  }
}
