/** Asks the nodes what the blocks of segments take. The metadata has only the bytes of records. */
import { isWalrusError } from '../../../base/errors.ts';
import type { SegmentId } from '../../../base/units.ts';
import { BLOCK_SIZES } from '../../../protocol/peer/committedSizes.ts';
import type { PeerRpc } from '../../peers/types.ts';
import type { SegmentSize } from '../../state/commands.ts';
import { registeredAddress } from '../../state/queries.ts';
import type { Metadata, SegmentRecord } from '../../state/types.ts';
import { replicaBytes } from '../../storage/geometry.ts';

const SIZES_TIMEOUT_MS = 1000;

/** Returns the size of an average replica of each segment, except where no node responds. */
export async function requestBlockSizes(
  rpc: PeerRpc,
  metadata: Metadata,
  segments: readonly SegmentRecord[],
): Promise<ReadonlyMap<SegmentId, number>> {
  // Followers get their leader's batches, but a later copy can have smaller blocks.
  const questions = segments.flatMap(({ segmentId, state, leader, ensemble }) =>
    (state === 'SEALED' ? ensemble : [leader]).map((place) => ({ segmentId, place })),
  );
  const byAddress = Map.groupBy(questions, ({ place }) => registeredAddress(metadata, place));
  const requests = [...byAddress].map(async ([address, some]): Promise<readonly SegmentSize[]> => {
    if (address === null) return [];
    const segmentIds = some.map(({ segmentId }) => segmentId);
    try {
      return (await rpc.call(address, BLOCK_SIZES, { segmentIds }, SIZES_TIMEOUT_MS)).sizes;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return [];
    }
  });
  const bySegment = Map.groupBy((await Promise.all(requests)).flat(), ({ segmentId }) => segmentId);
  return new Map([...bySegment].map(([id, sizes]) => [id, averageOf(sizes)]));
}

function averageOf(sizes: readonly SegmentSize[]): number {
  return Math.ceil(sizes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / sizes.length);
}

/** What a replica takes if its batches are small. An empty one has no blocks. */
export function estimateBlockBytes(sizeBytes: number | null): number {
  return sizeBytes === null || sizeBytes === 0 ? 0 : replicaBytes(sizeBytes);
}
