/** The highest limit that a node can have for a request, and what to do about a larger one. */
import { walrusCommand } from '../text/printedCommand.ts';
import { KIB, MIB } from '../units.ts';

/** The most that `--max-frame-bytes` can be set to. */
export const FRAME_LIMIT_BYTES_MAX = 64 * MIB;
/** More than a request adds to its only record. */
const OVERHEAD_BYTES = KIB;

/** Up to here, a topic's limit alone lifts that of nodes with default settings. */
export const CONNECTION_IN_FLIGHT_BYTES_DEFAULT = 8 * MIB;
/** Code, heap and staging buffers of a busy node. */
export const NODE_BASE_BYTES = 192 * MIB;
/** A batch is in memory this often at once: received, queued, staged, replicated, read, garbage. */
export const BATCH_SHARES = 12;

/** Says how nodes come to accept this much. A memory limit lowers the flag, so it is named too. */
export function frameRemedy(contentBytes: number): string {
  const frameMib = Math.ceil(Math.min(contentBytes + OVERHEAD_BYTES, FRAME_LIMIT_BYTES_MAX) / MIB);
  const memoryMib = NODE_BASE_BYTES / MIB + frameMib * BATCH_SHARES;
  return `raise --max-frame-bytes to ${frameMib}MiB on every node, with a memory limit of at least ${memoryMib}MiB`;
}

/** Says what to do about a request that the nodes reject, whatever it holds. */
export function requestSizeAdvice(requestBytes: number): string {
  const advice = 'send less at once';
  return requestBytes > FRAME_LIMIT_BYTES_MAX
    ? advice
    : `${advice}, or ${frameRemedy(requestBytes)}`;
}

/**
 * Says what to do about a record that is too large. It names the topic's limit first, because that
 * needs no restart, and because no node flag lifts a limit that the topic has set.
 * @param advice - What helps without changing a limit.
 */
export function recordSizeAdvice(advice: string, recordBytes: number, topic = 'TOPIC'): string {
  if (isHighestRecordLimit(recordBytes)) return advice;
  const onTopic = `${advice}, or ${topicRemedy(topic)}`;
  const isEnough = recordBytes + OVERHEAD_BYTES <= CONNECTION_IN_FLIGHT_BYTES_DEFAULT;
  return isEnough ? onTopic : `${onTopic} and ${frameRemedy(recordBytes)}`;
}

/**
 * The same for a record that was read only up to the limit. Its size is unknown, so any value for
 * the nodes' flag would be a guess that costs a rolling restart.
 */
export function unknownSizeAdvice(advice: string, limitBytes: number): string {
  if (isHighestRecordLimit(limitBytes)) return advice;
  return `${advice}, or ${topicRemedy('TOPIC')}, which says if the nodes need a higher limit too`;
}

function topicRemedy(topic: string): string {
  return `raise the topic's limit with \`${walrusCommand('topic alter', [topic], '--max-record-bytes SIZE')}\``;
}

/** Whether no setting allows records much larger than this. */
export function isHighestRecordLimit(recordBytes: number): boolean {
  return recordBytes + OVERHEAD_BYTES > FRAME_LIMIT_BYTES_MAX;
}
