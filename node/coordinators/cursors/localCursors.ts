/**
 * The lifecycle of the shared cursors on the partitions that this node leads. Their offsets are
 * committed under the group `$text`, a name that no client can use.
 *
 * - A new leader resumes from the committed offset. The old leader commits before it proposes the
 *   seal, so its successor has that offset by the time it leads.
 * - Offsets are committed after delivery, so a crash can cause duplicates.
 */
import { isWalrusError } from '../../../base/errors.ts';
import { nodeId, offset } from '../../../base/units.ts';
import type { SegmentId } from '../../../base/units.ts';
import { CONFIRM_DELIVERY } from '../../../protocol/peer/requests.ts';
import { SHARED_GROUP } from '../../../protocol/topicName.ts';
import type { StandaloneCommit } from '../../state/commands.ts';
import { committedOffsetOf } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { LogReader } from '../../log/read/logReader.ts';
import { committedReads } from './committedReads.ts';
import { PartitionCursor } from './partitionCursor.ts';
import type { OffsetCommitter } from '../groups/offsetCommitter.ts';
import type { LogProgress } from '../../log/read/progress.ts';
import type { PartitionName, Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<
  'host' | 'identity' | 'metadata' | 'outcomes' | 'rpc' | 'segments' | 'self' | 'storage'
>;

/** How long a rollover waits for deliveries. Shorter than the timeout of `beforeClose` hooks. */
const DRAIN_MS_MAX = 500;
const COMMIT_RETRY_MS = 100;
/**
 * The interval between a cursor's commits, each of which costs an fsync on every voter. Records
 * delivered within it are redelivered after a crash.
 */
const COMMIT_PAUSE_MS = 50;

/** A cursor, for the lifetime of one open segment. */
export interface LocalCursor {
  readonly name: PartitionName;
  readonly topicId: number;
  readonly segment: SegmentRecord;
  readonly cursor: PartitionCursor;
  isCommitting: boolean;
}

export interface CursorServices {
  readonly context: Context;
  readonly router: Router;
  readonly reader: LogReader;
  readonly progress: LogProgress;
  readonly committer: OffsetCommitter;
}

export class LocalCursors {
  readonly #services: CursorServices;
  readonly #owned = new Map<string, LocalCursor>();
  /**
   * Segments that are being sealed. Their successor may already have records, so a cursor here
   * could wrongly report the end.
   */
  readonly #closing = new Set<SegmentId>();

  constructor(services: CursorServices) {
    this.#services = services;
    const { rpc, segments } = services.context;
    segments.beforeClose((segment) => this.#handOver(segment));
    rpc.handle(CONFIRM_DELIVERY, ({ topic, partition, deliveries }, from) => {
      const cursor = this.#owned.get(keyOf({ topic, partition }))?.cursor;
      const taker = nodeId(from.nodeId);
      for (const { offset: at, wasDelivered } of deliveries) {
        cursor?.settle(at, wasDelivered, taker);
      }
      return null;
    });
  }

  /** Drops all cursors at shutdown, without committing. */
  stop(): void {
    for (const { cursor } of this.#owned.values()) cursor.end();
    this.#owned.clear();
  }

  /**
   * The cursor of a partition that this node leads; null if it does not lead it, or may have been
   * replaced.
   */
  get(name: PartitionName): LocalCursor | null {
    const leadership = this.#services.router.leadership(name);
    const { segments } = this.#services.context;
    if (leadership?.type !== 'Here' || !segments.namesEnd(leadership.segment)) return null;
    if (this.#closing.has(leadership.segment.segmentId)) return null;
    const key = keyOf(name);
    const known = this.#owned.get(key);
    if (known?.segment.segmentId === leadership.segment.segmentId) return known;
    known?.cursor.end();
    const owned = this.#create(name, leadership.segment);
    this.#owned.set(key, owned);
    return owned;
  }

  #create(name: PartitionName, segment: SegmentRecord): LocalCursor {
    const { context, router, reader } = this.#services;
    const startOffset = committedOffsetOf(router.metadata, SHARED_GROUP, name) ?? offset(0);
    const owned: LocalCursor = {
      name,
      topicId: segment.topicId,
      segment,
      isCommitting: false,
      cursor: new PartitionCursor({
        clock: context.clock,
        startOffset,
        ...committedReads({ context, reader }, name),
        onDelivered: () => void this.#commit(owned),
        onDeleted: (from, to) => {
          const place = { ...name, from, to, count: to - from };
          context.logger.log(
            'warn',
            'GET skips records that were deleted before they were delivered',
            place,
          );
        },
        onUnreadable: (from, to, { code, message }) => {
          const place = { ...name, from, to };
          const what = 'GET skips stored records that no replica can read';
          context.logger.log('error', what, { ...place, code, reason: message });
          context.metrics.passedOver(to - from);
        },
      }),
    };
    return owned;
  }

  /**
   * What to commit for a cursor now; null if the metadata has it, or another cursor is in charge.
   */
  #commitOf(owned: LocalCursor): StandaloneCommit | null {
    if (this.#owned.get(keyOf(owned.name)) !== owned) return null;
    const { metadata } = this.#services.router;
    const { topic, partition } = owned.name;
    const delivered = owned.cursor.deliveredOffset;
    const committed = committedOffsetOf(metadata, SHARED_GROUP, owned.name) ?? offset(0);
    if (delivered <= committed) return null;
    const { topicId } = owned;
    const offsets = [{ topic, topicId, partition, offset: delivered }];
    return { group: SHARED_GROUP, unchangedSince: metadata.lastApplied, offsets };
  }

  /** Commits a cursor's offset at once, and then periodically while it advances. */
  async #commit(owned: LocalCursor): Promise<void> {
    if (owned.isCommitting) return;
    owned.isCommitting = true;
    while (this.#commitOf(owned) !== null) {
      try {
        await this.#services.committer.commit(1, () => this.#commitOf(owned));
        await this.#sleep(COMMIT_PAUSE_MS);
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        await this.#sleep(COMMIT_RETRY_MS);
      }
    }
    owned.isCommitting = false;
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#services.context.clock.setTimer(delayMs, resolve));
  }

  /** Stops the cursor and commits its offset before the seal is proposed. */
  async #handOver(segment: SegmentRecord): Promise<void> {
    this.#closing.add(segment.segmentId);
    const owned = this.#owned.get(keyOf(segment));
    if (owned?.segment.segmentId !== segment.segmentId) return;
    await new Promise<void>((resolve) => {
      const timer = this.#services.context.clock.setTimer(DRAIN_MS_MAX, resolve);
      owned.cursor.close(() => {
        timer.cancel();
        resolve();
      });
    });
    await this.#services.committer.commit(1, () => this.#commitOf(owned));
  }

  /** Forgets the cursors of segments that this node no longer leads. @param changed - null: any. */
  dropStale(changed: Iterable<SegmentId> | null): void {
    const { metadata } = this.#services.router;
    for (const segmentId of changed ?? this.#closing) {
      if (metadata.segments.get(segmentId)?.state !== 'OPEN') this.#closing.delete(segmentId);
    }
    for (const [key, owned] of this.#owned) {
      if (metadata.segments.get(owned.segment.segmentId)?.state === 'OPEN') continue;
      this.#owned.delete(key);
      owned.cursor.end();
    }
  }
}

function keyOf({ topic, partition }: PartitionName): string {
  return `${topic}/${partition}`;
}
