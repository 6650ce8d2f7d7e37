/**
 * Lets the nodes read their copies of sealed segments again. Each node works at its own pace, and
 * several at once. Which copies there are comes from the metadata, topic by topic.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isWalrusError } from '../../client/index.ts';
import type { Admin, SegmentDescription } from '../../client/index.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import { explainedMessage } from '../output/output.ts';

/** How many nodes read at the same time. */
const NODES_COUNT_MAX = 16;

/** What the command asks the cluster for. */
export type Asked = Pick<
  Admin,
  'describeCluster' | 'describeTopic' | 'listTopics' | 'offsetAt' | 'verifySegment'
>;

/** A copy that is not as it should be. */
export interface BadCopy {
  readonly topic: string;
  readonly partition: number;
  readonly segmentId: number;
  readonly nodeId: number;
  /** An incomplete copy lacks the end of its segment, which the node still copies. */
  readonly state: 'DAMAGED' | 'INCOMPLETE';
  readonly problem: string;
  /** Copies of the segment on other disks. */
  readonly otherCopies: number;
}

/** A disk whose copies could not be read. */
export interface Unchecked {
  readonly nodeId: number;
  readonly diskId: string;
  readonly why: string;
  copies: number;
}

export interface Totals {
  topics: number;
  segments: number;
  copies: number;
  bytes: number;
  /** Segments that are still written to. They are not verified. */
  openSegments: number;
  /** Their records; null if somebody who leads one of them does not answer. */
  openRecords: number | null;
}

export interface VerificationOptions {
  /** How much each node reads per second. */
  readonly bytesPerSecond: number;
  readonly signal: AbortSignal;
  readonly onBadCopy: (copy: BadCopy) => void;
}

interface Copy extends Pick<BadCopy, 'topic' | 'partition' | 'nodeId' | 'otherCopies'> {
  readonly segment: SegmentDescription;
  readonly diskId: string;
}

export class Verification {
  readonly totals: Totals = {
    topics: 0,
    segments: 0,
    copies: 0,
    bytes: 0,
    openSegments: 0,
    openRecords: 0,
  };
  /** By disk. Once a disk cannot be asked, its other copies are only counted. */
  readonly unchecked = new Map<string, Unchecked>();
  /** Replicas that were merged, moved or deleted before their turn. */
  goneCopies = 0;
  readonly #admin: Asked;
  readonly #options: VerificationOptions;
  /** When each node may read on. */
  readonly #pausesUntilMs = new Map<number, number>();

  constructor(admin: Asked, options: VerificationOptions) {
    this.#admin = admin;
    this.#options = options;
  }

  /**
   * Verifies topics.
   * @param names - None: all topics.
   * @throws {WalrusError} TOPIC_NOT_FOUND for a name that was given
   */
  async run(names: readonly string[]): Promise<void> {
    await this.#findMissingNodes();
    const wanted = names.length > 0 ? names : (await this.#admin.listTopics()).map((t) => t.name);
    for (const name of new Set(wanted)) {
      if (this.#options.signal.aborted) return;
      try {
        await this.#verifyTopic(name);
      } catch (error) {
        // It was deleted since it was listed.
        if (names.length > 0 || !isWalrusError(error, 'TOPIC_NOT_FOUND')) throw error;
      }
    }
  }

  /** Nobody waits for nodes that are known to be down. */
  async #findMissingNodes(): Promise<void> {
    const { nodes, raft } = await this.#admin.describeCluster();
    if (raft.leader === undefined) return; // then nobody knows which are down
    for (const { nodeId, diskId, isAlive } of nodes) {
      if (!isAlive) this.unchecked.set(diskId, { nodeId, diskId, why: 'it is down', copies: 0 });
    }
  }

  async #verifyTopic(name: string): Promise<void> {
    const { partitions } = await this.#admin.describeTopic(name);
    this.totals.topics += 1;
    const byNode = new Map<number, Copy[]>();
    for (const { partition, segments } of partitions) {
      for (const segment of segments) {
        if (segment.state === 'SEALED') this.totals.segments += 1;
        else await this.#countOpen(name, partition, segment);
        for (const { nodeId, diskId } of segment.state === 'SEALED' ? segment.ensemble : []) {
          const otherCopies = segment.ensemble.length - 1;
          byNode
            .getOrInsertComputed(nodeId, () => [])
            .push({ topic: name, partition, segment, nodeId, diskId, otherCopies });
        }
      }
    }
    await mapAtOnce([...byNode.values()], NODES_COUNT_MAX, async (copies) => {
      for (const copy of copies) await this.#verifyCopy(copy);
    });
  }

  async #countOpen(
    topic: string,
    partition: number,
    { state, baseOffset }: SegmentDescription,
  ): Promise<void> {
    this.totals.openSegments += 1;
    const before = this.totals.openRecords;
    this.totals.openRecords = null;
    if (before === null || state !== 'OPEN') return; // the end of others is found by their recovery
    try {
      const end = await this.#admin.offsetAt(topic, partition, { type: 'latest' });
      this.totals.openRecords = before + Math.max(0, end - baseOffset);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    }
  }

  async #verifyCopy(copy: Copy): Promise<void> {
    const { signal } = this.#options;
    if (signal.aborted) return;
    const missing = this.unchecked.get(copy.diskId);
    if (missing !== undefined) {
      missing.copies += 1;
      return;
    }
    try {
      await this.#readThrough(copy);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const { nodeId, diskId } = copy;
      this.unchecked.set(diskId, { nodeId, diskId, why: explainedMessage(error), copies: 1 });
    }
  }

  async #readThrough(copy: Copy): Promise<void> {
    const { segment, diskId, nodeId } = copy;
    const { segmentId, baseOffset, endOffset = baseOffset } = segment;
    let from = baseOffset;
    do {
      await this.#pause(nodeId);
      if (this.#options.signal.aborted) return;
      const startMs = performance.now();
      const piece = await this.#admin.verifySegment(segmentId, diskId, from);
      const { state, nextOffset, readBytes, problem } = piece;
      this.#hasRead(nodeId, readBytes, startMs);
      if (state === 'GONE') {
        this.goneCopies += 1;
        return;
      }
      if (state !== 'SOUND') {
        const { topic, partition, otherCopies } = copy;
        const place = { topic, partition, segmentId, nodeId };
        this.#options.onBadCopy({ ...place, state, problem, otherCopies });
        break;
      }
      from = nextOffset;
    } while (from < endOffset);
    this.totals.copies += 1;
  }

  #hasRead(nodeId: number, bytes: number, startMs: number): void {
    this.totals.bytes += bytes;
    const fromMs = Math.max(startMs, this.#pausesUntilMs.get(nodeId) ?? 0);
    this.#pausesUntilMs.set(nodeId, fromMs + (bytes / this.#options.bytesPerSecond) * 1000);
  }

  async #pause(nodeId: number): Promise<void> {
    const { signal } = this.#options;
    const leftMs = (this.#pausesUntilMs.get(nodeId) ?? 0) - performance.now();
    if (leftMs >= 1) await sleep(leftMs, undefined, { signal }).catch(() => undefined);
  }
}
