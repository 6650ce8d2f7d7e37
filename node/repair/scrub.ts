/**
 * The scrub reads this disk's replicas of sealed segments in the background, at a low rate, and
 * verifies every checksum. So damage is found while other replicas are intact, not when a reader
 * needs the last one. The storage records it like any other damage, and repair.ts repairs it. The
 * scrub owns no data, and has one timer at rest.
 */
import type { Clock, Timer } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import { between } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { ReplicaHost } from '../replication/replicaHost.ts';
import { Loading } from '../storage/deviceReads.ts';
import { isMember } from '../state/queries.ts';
import type { MetadataService } from '../metadata/types.ts';
import { PIECE_BYTES, checkPiece } from './copyCheck.ts';

/** The shortest pause between two pieces, however small they are. */
const REST_MS_MIN = 1;

export interface ScrubSettings {
  /** The pause between two passes over all replicas. */
  readonly intervalMs: number;
  /** Bytes that a pass reads per second; 0: no scrub. */
  readonly bytesPerSecond: number;
}

export interface ScrubOptions {
  readonly diskId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly metadata: MetadataService;
  readonly host: ReplicaHost;
  readonly metrics: Metrics;
  readonly settings: ScrubSettings;
}

export class Scrub {
  readonly #options: ScrubOptions;
  /** How many passes are complete, for tests. */
  passCount = 0;
  #queue: SegmentId[] = [];
  /** Where the next piece of the first segment in the queue begins; null at its base. */
  #at: Offset | null = null;
  #timer: Timer | null = null;

  constructor(options: ScrubOptions) {
    this.#options = options;
  }

  /** Begins the first pass; called once the node is registered. */
  start(): void {
    if (this.#options.settings.bytesPerSecond > 0) this.#beginPass();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Begins at a random replica, so that a node that restarts often still reaches all of them. */
  #beginPass(): void {
    const { metadata, diskId, random } = this.#options;
    const ids = [...(metadata.state.segmentsByDisk.get(diskId) ?? [])];
    const first = ids.length === 0 ? 0 : between(random, 0, ids.length - 1);
    this.#queue = [...ids.slice(first), ...ids.slice(0, first)].reverse();
    this.#at = null;
    this.#scheduleNextStep(0);
  }

  #scheduleNextStep(bytes: number): void {
    const { clock, settings } = this.#options;
    const restMs = Math.max(REST_MS_MIN, (bytes / settings.bytesPerSecond) * 1000);
    this.#timer = clock.setTimer(restMs, () => this.#step());
  }

  #step(): void {
    const segmentId = this.#queue.at(-1);
    if (segmentId === undefined) {
      this.passCount += 1;
      const { clock, settings } = this.#options;
      this.#timer = clock.setTimer(settings.intervalMs, () => this.#beginPass());
      return;
    }
    const bytes = this.#options.host.deviceReads.attempt(() => this.#verify(segmentId));
    if (bytes instanceof Loading) {
      void bytes.done.then(() => {
        if (this.#timer !== null) this.#step();
      });
      return;
    }
    this.#options.metrics.scrubbed(bytes);
    this.#scheduleNextStep(bytes);
  }

  /** Verifies the next piece; returns how many bytes were read. */
  #verify(segmentId: SegmentId): number {
    const { metadata, host, diskId } = this.#options;
    const segment = metadata.state.segments.get(segmentId);
    const replica = host.replica(segmentId);
    const isSealedHere = segment?.state === 'SEALED' && isMember(segment, diskId);
    if (!isSealedHere || replica?.damage !== null) {
      this.#nextCopy();
      return 0;
    }
    try {
      const at = this.#at ?? replica.baseOffset;
      const { bytes, nextOffset } = checkPiece(replica, segment, at);
      this.#at = nextOffset;
      if (nextOffset >= replica.tail || nextOffset === at) this.#nextCopy();
      return bytes.length;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#nextCopy(); // the replica has recorded the damage, and the repair knows of it
      return PIECE_BYTES;
    }
  }

  #nextCopy(): void {
    this.#queue.pop();
    this.#at = null;
  }
}
