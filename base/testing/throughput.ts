/**
 * V8 flags for processes that only compute, such as the simulator and jest's workers. They trade
 * memory and pauses for CPU time. Real nodes never get them, so that tests see their defaults.
 */
export const THROUGHPUT_FLAGS: readonly string[] = [
  '--min-semi-space-size=32',
  '--heap-growing-percent=300',
  '--external-memory-accounted-in-global-limit',
  // All cores are busy already, so work on other threads is not free.
  '--single-threaded-gc',
  '--invocation-count-for-turbofan=30000',
];
