/**
 * Tracks when committed offsets last changed, as seen by this node: the metadata has no commit
 * times. Each scan visits only the groups that have committed since the previous one.
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import type { Offset } from '../../../base/units.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import type { PartitionOffset } from './unreadRecords.ts';

const SCAN_MS = 5000;
/** How many groups are scanned before yielding to the event loop. */
const SLICE_COUNT = 2000;

interface Seen {
  readonly offset: Offset | undefined;
  /** On the monotonic clock. */
  readonly sinceMs: number;
  /** false if it changed at an unknown time before `sinceMs`. */
  readonly hasMoved: boolean;
}

export interface Unmoved {
  readonly forMs: number;
  /** false if `forMs` is only a lower bound. */
  readonly isExact: boolean;
}

export interface MovesOptions {
  readonly clock: Clock;
  readonly metadata: {
    readonly state: IndexedMetadata;
    onApplied(listener: (change: MetadataChange) => void): void;
  };
  /** Whether this node has caught up with the metadata, rather than replaying old commands. */
  isCurrent(): boolean;
}

export class OffsetMoves {
  readonly #options: MovesOptions;
  /** By group, then by `topic/partition`. */
  readonly #seen = new Map<string, ReadonlyMap<string, Seen>>();
  readonly #touched = new Set<string>();
  /** When this node began to watch; null before that. */
  #beganMs: number | null = null;
  /** The applied index at the last scan. */
  #scannedIndex = 0;
  #timer: Timer | null = null;

  constructor(options: MovesOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.metadata.onApplied(({ groups, isRestored }) => {
      if (isRestored) for (const group of this.#seen.keys()) this.#touched.add(group);
      const touched = isRestored ? this.#options.metadata.state.groups.keys() : groups;
      for (const group of touched) this.#touched.add(group);
      if (this.#touched.size > 0) this.#scheduleScan();
    });
    this.#scheduleScan();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #scheduleScan(delayMs = SCAN_MS): void {
    this.#timer ??= this.#options.clock.setTimer(delayMs, () => {
      this.#timer = null;
      this.#scan();
    });
  }

  #scan(): void {
    const { clock, metadata } = this.#options;
    if (this.#beganMs === null) {
      if (!this.#options.isCurrent()) {
        this.#scheduleScan();
        return;
      }
      this.#beganMs = clock.monotonicMs();
      this.#scannedIndex = metadata.state.lastApplied;
      for (const group of metadata.state.groups.keys()) this.#touched.add(group);
    }
    let count = 0;
    for (const group of this.#touched) {
      this.#scanGroup(group);
      this.#touched.delete(group);
      count += 1;
      if (count === SLICE_COUNT) break;
    }
    if (this.#touched.size > 0) this.#scheduleScan(0);
    else this.#scannedIndex = metadata.state.lastApplied;
  }

  #scanGroup(group: string): void {
    const topics = this.#options.metadata.state.groups.get(group);
    if (topics === undefined) {
      this.#seen.delete(group);
      return;
    }
    const before = this.#seen.get(group);
    const nowMs = this.#options.clock.monotonicMs();
    const now = new Map<string, Seen>();
    for (const [topic, offsets] of topics) {
      for (const [partition, { offset, changedAt }] of offsets) {
        const key = `${topic}/${partition}`;
        const known = before?.get(key);
        if (known !== undefined && known.offset === offset) {
          now.set(key, known); // committing the same offset again is not progress
          continue;
        }
        const hasMoved = known !== undefined || changedAt > this.#scannedIndex;
        const sinceMs = hasMoved ? nowMs : (this.#beganMs ?? nowMs);
        now.set(key, { offset, sinceMs, hasMoved });
      }
    }
    this.#seen.set(group, now);
  }

  /** How long a committed offset has been unchanged. */
  unmoved(group: string, { topic, partition, offset }: PartitionOffset): Unmoved {
    const seen = this.#seen.get(group)?.get(`${topic}/${partition}`);
    if (seen === undefined) return { forMs: 0, isExact: false };
    if (seen.offset !== offset) return { forMs: 0, isExact: true }; // since the last scan
    return { forMs: this.#options.clock.monotonicMs() - seen.sinceMs, isExact: seen.hasMoved };
  }
}
