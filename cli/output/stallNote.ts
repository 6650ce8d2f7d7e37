/** Tells the user when writes stall, long before they time out. */
import type { Output } from './output.ts';

const CHECK_MS = 1000;
const STALLED_CHECKS = 5;

/**
 * Prints one note per stall.
 * @param acknowledged - The number of acknowledged records; null while none is pending.
 * @returns a function that stops watching.
 */
export function noteStalls(
  output: Pick<Output, 'note'>,
  acknowledged: () => number | null,
): () => void {
  let last = acknowledged();
  let checks = 0;
  const timer = setInterval(() => {
    const count = acknowledged();
    checks = count !== null && count === last ? checks + 1 : 0;
    last = count;
    if (checks === STALLED_CHECKS) {
      output.note('walrus: still waiting for an acknowledgement; `walrus doctor` may show why');
    }
  }, CHECK_MS).unref();
  return () => clearInterval(timer);
}
