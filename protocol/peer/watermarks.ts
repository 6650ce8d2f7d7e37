/** The request with which a node gets high watermarks from their leader (docs/adr/0196). */
import { bool, list, optional, struct } from '../../base/fields.ts';
import type { ValueOf } from '../../base/fields.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { OFFSET, SEGMENT_ID, apiOf } from '../client/codec.ts';

const SEGMENT_END = struct({
  highWatermark: OFFSET,
  /** Includes the records that are not committed yet. */
  logEndOffset: OFFSET,
  /** The segment cannot have a successor yet, so this is also the end of its partition. */
  isLast: bool,
});
export type SegmentEnd = ValueOf<typeof SEGMENT_END>;

/** SegmentEnds: one result per segment, absent unless the node leads it or knows its seal. */
export const SEGMENT_ENDS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 37,
  name: 'SegmentEnds',
  request: struct({ segmentIds: list(SEGMENT_ID) }),
  response: struct({ ends: list(optional(SEGMENT_END)) }),
});
