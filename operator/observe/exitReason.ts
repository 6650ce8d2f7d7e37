/**
 * The reason in the end of a log, which the kubelet takes as the message of a container that has
 * failed.
 */

/** What `walrus` says last when a command fails. */
const FAILURE = /^walrus: (?<said>.+)$/;
/** The first line of an uncaught error. */
const ERROR = /^(?:Uncaught )?(?<said>[\w.]*Error\b.*)$/;

export function exitReason(log: string): string {
  const lines = log
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  return (
    lastMatch(lines, (line) => FAILURE.exec(line)?.groups?.['said']) ??
    lastMatch(lines, (line) => ERROR.exec(line)?.groups?.['said']) ??
    lastMatch(lines, messageIn) ??
    lines.at(-1) ??
    ''
  );
}

function lastMatch(
  lines: readonly string[],
  match: (line: string) => string | undefined,
): string | undefined {
  return lines.map(match).findLast((said) => said !== undefined);
}

/** Of a line of the node's log: JSON with `message`, and with `reason` for an error. */
function messageIn(line: string): string | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    const { message, reason } = JSON.parse(line) as { message?: unknown; reason?: unknown };
    if (typeof message !== 'string') return undefined;
    return typeof reason === 'string' ? `${message}: ${reason}` : message;
  } catch {
    // The kubelet keeps the end of the log, so its first line may be cut.
    return undefined;
  }
}
