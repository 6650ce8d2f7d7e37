/**
 * The metadata leader's view of all high watermarks. An open segment counts as empty until its
 * leader responds.
 */
import { isWalrusError } from '../../../base/errors.ts';
import type { NodeId, Offset, SegmentId } from '../../../base/units.ts';
import { CHANGED_ENDS } from '../../../protocol/peer/lag.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { NodeRecord } from '../../state/types.ts';

type Parts = Pick<NodeParts, 'rpc' | 'metadata'>;

const REQUEST_TIMEOUT_MS = 1000;

export class PartitionEnds {
  readonly #parts: Parts;
  readonly #ends = new Map<SegmentId, Offset>();
  /** The version of each node's last response. */
  readonly #versions = new Map<NodeId, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Drops the cache when this node is not the metadata leader. */
  forget(): void {
    this.#ends.clear();
    this.#versions.clear();
  }

  /** Polls all nodes for changes. @returns the topics that have new records. */
  async refresh(): Promise<Set<string>> {
    const metadata = this.#parts.metadata.state;
    for (const segmentId of this.#ends.keys()) {
      if (metadata.segments.get(segmentId)?.endOffset !== null) this.#ends.delete(segmentId);
    }
    for (const id of this.#versions.keys()) if (!metadata.nodes.has(id)) this.#versions.delete(id);
    const topics = new Set<string>();
    await Promise.all([...metadata.nodes.values()].map((node) => this.#request(node, topics)));
    return topics;
  }

  async #request({ nodeId, peerAddress }: NodeRecord, topics: Set<string>): Promise<void> {
    const { rpc, metadata } = this.#parts;
    const since = this.#versions.get(nodeId) ?? 0;
    try {
      const { version, ends } = await rpc.call(
        peerAddress,
        CHANGED_ENDS,
        { since },
        REQUEST_TIMEOUT_MS,
      );
      this.#versions.set(nodeId, version);
      for (const { segmentId, endOffset } of ends) {
        const segment = metadata.state.segments.get(segmentId);
        if (segment?.state !== 'OPEN') continue;
        this.#ends.set(segmentId, endOffset);
        topics.add(segment.topic);
      }
    } catch (error) {
      if (!isWalrusError(error)) throw error; // it is down
    }
  }

  /** undefined if there is no such partition. */
  endOf(topic: string, partition: number): Offset | undefined {
    const segment = unsealedSegment(this.#parts.metadata.state, topic, partition);
    return segment === undefined
      ? undefined
      : (this.#ends.get(segment.segmentId) ?? segment.baseOffset);
  }
}
