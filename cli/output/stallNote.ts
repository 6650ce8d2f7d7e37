/** Tells the user when writes or reads stall, long before they time out. */
import type { WalrusError } from '../../base/errors.ts';
import { causeCodeOf } from '../../base/errors.ts';
import type { Output } from './output.ts';

const CHECK_MS = 1000;
const STALLED_CHECKS = 5;

/**
 * Prints a note when a stall begins, and one for each cause that shows up later.
 * @param acknowledged - The number of acknowledged records; null while none is pending.
 * @param cause - Why records are being retried, if that is known.
 * @returns a function that stops watching.
 */
export function noteStalls(
  output: Pick<Output, 'note'>,
  acknowledged: () => number | null,
  cause: () => WalrusError | null = () => null,
): () => void {
  let last = acknowledged();
  let checks = 0;
  const toldCodes = new Set<string | null>();
  const timer = setInterval(() => {
    const count = acknowledged();
    checks = count !== null && count === last ? checks + 1 : 0;
    last = count;
    if (checks === 0) toldCodes.clear();
    if (checks < STALLED_CHECKS) return;
    const error = cause();
    const code = error === null ? null : causeCodeOf(error);
    if (toldCodes.has(code)) return;
    toldCodes.add(null).add(code);
    const why = error === null ? '; `walrus doctor` may show why' : `: ${error.message} (${code})`;
    output.note(`walrus: still waiting for an acknowledgement${why}`);
  }, CHECK_MS).unref();
  return () => clearInterval(timer);
}

/**
 * Prints a note for each cause once fetches have failed for a while. Otherwise, a partition that
 * cannot be read would look like one without new records.
 * @returns a function that stops watching.
 */
export function noteReadStalls(
  output: Pick<Output, 'note'>,
  cause: () => WalrusError | null,
): () => void {
  let checks = 0;
  const toldCodes = new Set<string>();
  const timer = setInterval(() => {
    const error = cause();
    checks = error === null ? 0 : checks + 1;
    if (error === null) toldCodes.clear();
    if (error === null || checks < STALLED_CHECKS || toldCodes.has(error.code)) return;
    toldCodes.add(error.code);
    output.note(`walrus: still trying to read: ${error.message} (${error.code})`);
  }, CHECK_MS).unref();
  return () => clearInterval(timer);
}
