/**
 * A serving node writes its log and its audit file in the background, so lines follow responses.
 */
import { retry } from '../../scripts/tools/wait.ts';

const LINES_MS_MAX = 30_000;
const READ_EVERY_MS = 20;

/** Returns a log once it has all of these texts and patterns. @throws {DeadlineError} */
export function logWith(
  read: () => string | Promise<string>,
  ...wanted: readonly (string | RegExp)[]
): Promise<string> {
  const options = { deadlineMs: LINES_MS_MAX, everyMs: READ_EVERY_MS };
  return retry('the log has its lines', options, async () => {
    const log = await read();
    const missing = wanted.find((each) =>
      typeof each === 'string' ? !log.includes(each) : !each.test(log),
    );
    if (missing !== undefined) throw new Error(`${String(missing)} is not in:\n${log}`);
    return log;
  });
}
