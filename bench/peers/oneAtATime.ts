/** A caller of a client library that awaits each call. */
import { WARM_UP_SHARE } from '../socketLoad.ts';
import { Latencies } from '../stats.ts';
import type { Sample } from '../types.ts';

/** Calls for so long, after a warm-up that does not count. */
export async function oneAtATime(seconds: number, call: () => Promise<unknown>): Promise<Sample> {
  const warmMs = performance.now() + WARM_UP_SHARE * 1000 * seconds;
  while (performance.now() < warmMs) await call();
  const latencies = new Latencies();
  const startMs = performance.now();
  let nowMs = startMs;
  while (nowMs < startMs + 1000 * seconds) {
    const beforeMs = nowMs;
    await call();
    nowMs = performance.now();
    latencies.add(nowMs - beforeMs);
  }
  const { p50, p99 } = latencies.summary();
  return { rate: (1000 * latencies.count) / (nowMs - startMs), p50Ms: p50, p99Ms: p99 };
}
