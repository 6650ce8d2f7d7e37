/** The sizes of segments, open or sealed. */
import { list, struct, u64 } from '../../base/binary/fields.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { SEGMENT_ID, apiOf } from '../client/codec.ts';

/** The bytes below the high watermark. */
export const COMMITTED_SIZES = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 49,
  name: 'CommittedSizes',
  request: struct({ segmentIds: list(SEGMENT_ID) }),
  /** Segments that the node cannot measure are missing. */
  response: struct({ sizes: list(struct({ segmentId: SEGMENT_ID, sizeBytes: u64 })) }),
});

/** What the blocks of a node's replicas take of its disk. It needs the feature `blockSizes`. */
export const BLOCK_SIZES = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 185,
  name: 'BlockSizes',
  request: struct({ segmentIds: list(SEGMENT_ID) }),
  /** Segments are missing if the node has no replica, or only a part of a sealed one. */
  response: struct({ sizes: list(struct({ segmentId: SEGMENT_ID, sizeBytes: u64 })) }),
});
