/** One timestamp in the future matches every later lookup by time, and closes all windows. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { counted } from '../../base/text/counted.ts';
import { listed } from '../finding.ts';
import type { Check } from '../finding.ts';

/** Kafka's default for `message.timestamp.after.max.ms`. */
export const AHEAD_MS_MAX = 3_600_000;

export const timestampsInFuture: Check = ({ timestamps }) => {
  const { future = [] } = timestamps ?? {};
  const [first] = future;
  if (first === undefined) return [];
  const topics = [...new Set(future.map(({ topic }) => topic))];
  return [
    {
      severity: 'notice',
      what: `Timestamps are over an hour in the future in ${counted(topics.length, 'topic')}: ${listed(topics)}`,
      why: `A producer may be sending microseconds, as at offset ${first.offset} of ${first.topic}/${first.partition}. Until such a record is deleted, lookups by time stop at it, and windowed applications drop later records. Fix the producer, then set a limit`,
      command: walrusCommand(
        'topic alter',
        [first.topic],
        `--config message.timestamp.after.max.ms=${AHEAD_MS_MAX}`,
      ),
    },
  ];
};

/** For `--production`. */
export const timestampsUnlimited: Check = ({ timestamps }) => {
  if (timestamps?.isLimited !== false) return [];
  return [
    {
      severity: 'warning',
      what: 'Topics accept any timestamp in the future',
      why: 'One record with microseconds spoils lookups by time and windowed applications. Kafka allows one hour, as does the node setting maxTimestampAhead=1h',
      command: `walrus topic alter --defaults --config message.timestamp.after.max.ms=${AHEAD_MS_MAX}`,
    },
  ];
};
