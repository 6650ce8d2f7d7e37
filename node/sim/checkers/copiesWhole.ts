/**
 * D1, S2: after the faults stop, every replica of a sealed segment becomes complete again, without
 * damage, and with the sealed content. This reads the copies with all their checksums, whatever the
 * nodes know about them.
 */
import { isWalrusError } from '../../../base/errors.ts';
import { sealedSegmentsOn } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { Replica } from '../../storage/types.ts';
import { Violation } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';

const SLICE_BYTES = 1024 * 1024;

type Problem = (replica: Replica | undefined, segment: SegmentRecord) => string | null;

/** The problem of a copy that its node knows about. */
function namedProblem(replica: Replica | undefined, segment: SegmentRecord): string | null {
  const { baseOffset, endOffset } = segment;
  if (replica !== undefined && replica.damage !== null) return replica.damage.message;
  // An empty segment has no data.
  const tail = replica?.tail ?? baseOffset;
  return endOffset !== null && tail < endOffset ? `it ends at ${tail}` : null;
}

/** The problem of a copy, whether its node knows about it or not. */
function anyProblem(replica: Replica | undefined, segment: SegmentRecord): string | null {
  const named = namedProblem(replica, segment);
  const { endOffset, digest } = segment;
  if (named !== null || replica === undefined || endOffset === null) return named;
  try {
    for (let at = replica.baseOffset; at < endOffset;) {
      at = replica.scrub(at, SLICE_BYTES).nextOffset;
    }
    const found = replica.damage === null ? replica.digestAt(endOffset) : null;
    return found === digest
      ? null
      : `its digest is ${found ?? 'none'}, but it was sealed with ${digest ?? ''}`;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return `unnoticed: ${error.message}`;
  }
}

function firstProblem({ machines }: SimCluster, problemOf: Problem): string | null {
  for (const { nodeId, parts, disk } of machines) {
    if (parts === null) return `node ${nodeId} is down`;
    for (const segment of sealedSegmentsOn(parts.metadata.state, parts.self.diskId)) {
      const replica = parts.host.replica(segment.segmentId);
      const problem = disk.inBackground(() => problemOf(replica, segment));
      if (problem !== null) return `node ${nodeId}, segment ${segment.segmentId}: ${problem}`;
    }
    const [damaged] = parts.storage.damaged();
    if (damaged !== undefined) return `node ${nodeId}, segment ${damaged}: it is damaged`;
  }
  return null;
}

/**
 * The first copy that its node knows to be incomplete, or a node that is down; null if there is
 * none.
 */
export function firstNamedCopy(cluster: SimCluster): string | null {
  return firstProblem(cluster, namedProblem);
}

/**
 * The first incomplete copy; null if there is none. If this finds damage, the copy is marked as
 * damaged.
 */
export function firstBadCopy(cluster: SimCluster): string | null {
  return firstProblem(cluster, anyProblem);
}

/** @throws {Violation} CopiesWhole */
export function checkCopiesWhole(cluster: SimCluster): void {
  const problem = firstBadCopy(cluster);
  if (problem !== null) throw new Violation('CopiesWhole', problem);
}
