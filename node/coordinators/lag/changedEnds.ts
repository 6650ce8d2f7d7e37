/**
 * Reports the high watermarks of the segments that this node leads to the metadata leader. A
 * response has only those that changed, so idle partitions cost nothing.
 */
import type { Offset, SegmentId } from '../../../base/units.ts';
import { CHANGED_ENDS } from '../../../protocol/peer/lag.ts';
import type { EndsResponse } from '../../../protocol/peer/lag.ts';
import type { NodeParts } from '../../start/nodeParts.ts';

type Parts = Pick<NodeParts, 'identity' | 'rpc' | 'segments' | 'metadata' | 'host'>;

/** The range of versions for one boot. A later boot uses higher ones. */
const VERSIONS_PER_BOOT = 2 ** 32;

interface KnownEnd {
  readonly endOffset: Offset;
  readonly version: number;
}

export class ChangedEnds {
  readonly #parts: Parts;
  #known: ReadonlyMap<SegmentId, KnownEnd> = new Map();
  #version: number;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#version = parts.identity.bootEpoch * VERSIONS_PER_BOOT;
    parts.rpc.handle(CHANGED_ENDS, ({ since }) => this.#since(since));
  }

  #since(since: number): EndsResponse {
    const { segments, metadata, host } = this.#parts;
    const version = this.#version + 1;
    const now = new Map<SegmentId, KnownEnd>();
    const ends: { segmentId: SegmentId; endOffset: Offset }[] = [];
    for (const segmentId of segments.ledSegmentIds) {
      const segment = metadata.state.segments.get(segmentId);
      const endOffset = segment === undefined ? null : host.highWatermark(segment);
      if (endOffset === null || endOffset === segment?.baseOffset) continue;
      const before = this.#known.get(segmentId);
      const end = before?.endOffset === endOffset ? before : { endOffset, version };
      now.set(segmentId, end);
      if (end.version > since) ends.push({ segmentId, endOffset });
    }
    this.#known = now;
    this.#version = version;
    return { version, ends };
  }
}
