/** Says in words what a node that is not up yet is doing, according to its log. Pure. */

const STARTING = 'starting';

/**
 * @param log - The node's log file, with one JSON object per line.
 * @param sinceMs - Older lines are from an earlier run, whose problem may have been fixed.
 */
export function nodeState(log: string, sinceMs: number): string {
  const last = log.trimEnd().split('\n').at(-1) ?? '';
  const { time, level, message, reason } = fieldsOf(last);
  if (Date.parse(String(time)) < sinceMs) return STARTING;
  // Progress is only of interest in the log; problems are shown to the user.
  if (level !== 'error' && level !== 'warn') return STARTING;
  return [message, reason].filter((text) => typeof text === 'string').join(': ') || STARTING;
}

function fieldsOf(
  line: string,
): Readonly<Record<'time' | 'level' | 'message' | 'reason', unknown>> {
  const none = { time: undefined, level: undefined, message: undefined, reason: undefined };
  try {
    return { ...none, ...(JSON.parse(line) as object) };
  } catch {
    return none; // the line is still being written
  }
}
