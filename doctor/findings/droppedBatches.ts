/** Records that are lost without an error, because their producer waits for no response. */
import { counted } from '../../base/text/counted.ts';
import { quoted } from '../../base/text/quoting.ts';
import type { BatchDrop, DroppedBatchesReport } from '../../protocol/admin/types.ts';
import { listed } from '../finding.ts';
import type { Check } from '../finding.ts';

/** For how long after its last dropped batch a node reports a client. */
export const DROPS_REPORTED_MS = 3_600_000;
/** Further clients share one finding. */
const FINDINGS_MAX = 5;

/** The same for all drops of one client and topic. Its address changes with each connection. */
export function dropKeyOf({ topic, clientId, user }: BatchDrop): string {
  return JSON.stringify([topic, clientId, user]);
}

export const batchesDropped: Check = ({ nodes }) => {
  const all = nodes.flatMap(({ droppedBatches = [] }) => droppedBatches);
  const merged = [...Map.groupBy(all, dropKeyOf).values()]
    .map((same) => same.reduce(sumOf))
    .sort((a, b) => b.batchCount - a.batchCount);
  const further = merged
    .slice(FINDINGS_MAX)
    .map(({ clientId, topic }) => `${quoted(clientId)} on ${quoted(topic)}`);
  return merged.slice(0, FINDINGS_MAX).map((report, at) => {
    const { topic, clientId, user, address, cause, batchCount } = report;
    const isLast = at === FINDINGS_MAX - 1 && further.length > 0;
    const others = isLast ? `. Also affected: ${listed(further)}` : '';
    return {
      severity: 'warning',
      what: `The Kafka client ${quoted(clientId)} (user ${quoted(user)}, at ${quoted(address)}) has lost at least ${counted(batchCount, 'batch', 'batches')} for topic ${quoted(topic)}, the last within an hour`,
      why: `It sends with acks=0, so it did not see this error: ${quoted(cause)}. Fix that, and set acks=all so that the producer retries or reports failures${others}`,
      command: 'walrus cluster clients',
    };
  });
};

function sumOf(one: DroppedBatchesReport, other: DroppedBatchesReport): DroppedBatchesReport {
  return { ...one, batchCount: one.batchCount + other.batchCount };
}
