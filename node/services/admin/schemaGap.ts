/** Finds the offset gap that can block a schema registry (base/cluster/schemaRegistry.ts). Pure. */
import { isMirrored } from '../../../base/cluster/mirrors.ts';
import { SCHEMAS_TOPIC } from '../../../base/cluster/schemaRegistry.ts';
import type { ClusterStatus } from '../../../protocol/admin/types.ts';
import { gapStartFor } from '../../state/gaps.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { Metadata } from '../../state/types.ts';

/** The metadata cannot tell whether the open segment has records after the gap. */
export function findSchemaGap(metadata: Metadata): Pick<ClusterStatus, 'schemaGap'> {
  const { partitions: [partition] = [], mirror } = metadata.topics.get(SCHEMAS_TOPIC) ?? {};
  const open = unsealedSegment(metadata, SCHEMAS_TOPIC, 0);
  if (partition === undefined || open === undefined) return {};
  if (isMirrored(mirror)) return {}; // it accepts no writes
  const from = gapStartFor(metadata, partition, open.baseOffset);
  if (from === undefined) return {};
  return { schemaGap: { endOffset: open.baseOffset, hasRecords: from > partition.logStartOffset } };
}
