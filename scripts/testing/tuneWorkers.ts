/** Jest's global setup. Its workers inherit these flags; runtime.cjs passes none on. */
import { THROUGHPUT_FLAGS } from '../../base/testing/throughput.ts';

export default function tuneWorkers(): void {
  process.execArgv.push(...THROUGHPUT_FLAGS);
}
