/**
 * When the positions of groups have changed, as this node has seen it: the metadata keep no times.
 * A look costs something only for groups that have committed since the last one.
 */
import type { Clock, Timer } from '../../../base/clock.ts';
import type { Offset } from '../../../base/units.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import type { PositionOf } from './unreadRecords.ts';

const LOOK_MS = 5000;
/** How many groups are looked at without a pause for other work. */
const SLICE_COUNT = 2000;

interface Seen {
  readonly offset: Offset | undefined;
  /** On the monotonic clock. */
  readonly sinceMs: number;
  /** Whether it changed then. If not, it did so at some earlier time. */
  readonly hasMoved: boolean;
}

export interface Unmoved {
  readonly forMs: number;
  /** Whether the position changed then. If not, it did so at some earlier time. */
  readonly isExact: boolean;
}

export interface MovesOptions {
  readonly clock: Clock;
  readonly metadata: {
    readonly metadata: IndexedMetadata;
    onApplied(listener: (change: MetadataChange) => void): void;
  };
  /** Whether this node has the present metadata. Before that, it applies old commands. */
  isCurrent(): boolean;
}

export class OffsetMoves {
  readonly #options: MovesOptions;
  /** By group, then by `topic/partition`. */
  readonly #seen = new Map<string, ReadonlyMap<string, Seen>>();
  readonly #touched = new Set<string>();
  /** When this node began to watch; null before that. */
  #beganMs: number | null = null;
  /** The last command before the last look. */
  #lookedAt = 0;
  #timer: Timer | null = null;

  constructor(options: MovesOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.metadata.onApplied(({ groups, isRestored }) => {
      if (isRestored) for (const group of this.#seen.keys()) this.#touched.add(group);
      const touched = isRestored ? this.#options.metadata.metadata.groups.keys() : groups;
      for (const group of touched) this.#touched.add(group);
      if (this.#touched.size > 0) this.#lookLater();
    });
    this.#lookLater();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #lookLater(delayMs = LOOK_MS): void {
    this.#timer ??= this.#options.clock.setTimer(delayMs, () => {
      this.#timer = null;
      this.#look();
    });
  }

  #look(): void {
    const { clock, metadata } = this.#options;
    if (this.#beganMs === null) {
      if (!this.#options.isCurrent()) {
        this.#lookLater();
        return;
      }
      this.#beganMs = clock.monotonicMs();
      this.#lookedAt = metadata.metadata.lastApplied;
      for (const group of metadata.metadata.groups.keys()) this.#touched.add(group);
    }
    let count = 0;
    for (const group of this.#touched) {
      this.#lookAt(group);
      this.#touched.delete(group);
      count += 1;
      if (count === SLICE_COUNT) break;
    }
    if (this.#touched.size > 0) this.#lookLater(0);
    else this.#lookedAt = metadata.metadata.lastApplied;
  }

  #lookAt(group: string): void {
    const topics = this.#options.metadata.metadata.groups.get(group);
    if (topics === undefined) {
      this.#seen.delete(group);
      return;
    }
    const before = this.#seen.get(group);
    const nowMs = this.#options.clock.monotonicMs();
    const now = new Map<string, Seen>();
    for (const [topic, positions] of topics) {
      for (const [partition, { offset, changedAt }] of positions) {
        const key = `${topic}/${partition}`;
        const known = before?.get(key);
        if (known !== undefined && known.offset === offset) {
          now.set(key, known); // a repeated commit of the same offset is no move
          continue;
        }
        const hasMoved = known !== undefined || changedAt > this.#lookedAt;
        const sinceMs = hasMoved ? nowMs : (this.#beganMs ?? nowMs);
        now.set(key, { offset, sinceMs, hasMoved });
      }
    }
    this.#seen.set(group, now);
  }

  /** How long a position has been the same. */
  unmoved(group: string, { topic, partition, offset }: PositionOf): Unmoved {
    const seen = this.#seen.get(group)?.get(`${topic}/${partition}`);
    if (seen === undefined) return { forMs: 0, isExact: false };
    if (seen.offset !== offset) return { forMs: 0, isExact: true }; // since the last look
    return { forMs: this.#options.clock.monotonicMs() - seen.sinceMs, isExact: seen.hasMoved };
  }
}
