/** Samples the times of the event loop's thread. */
import fs from 'node:fs';
import { performance } from 'node:perf_hooks';
import type { Clock } from '../../base/system/clock.ts';
import { type EventLoopLoad, SAMPLE_MS } from '../metrics/eventLoopLoad.ts';
import type { HotPartition } from '../metrics/hotPartition.ts';

const NS_PER_MS = 1e6;

/** Samples until the clock ends. */
export function watchEventLoop(clock: Clock, load: EventLoopLoad, hot: HotPartition): void {
  let cpuWaitMs = 0;
  const sample = (): void => {
    const { user, system } = process.threadCpuUsage();
    cpuWaitMs = readCpuWaitMs() ?? cpuWaitMs;
    load.add({
      nowMs: clock.monotonicMs(),
      busyMs: performance.eventLoopUtilization().active,
      cpuMs: (user + system) / 1000,
      cpuWaitMs,
      hotPartition: hot.take(SAMPLE_MS),
    });
    clock.setTimer(SAMPLE_MS, sample);
  };
  sample();
}

/** The second field of Linux's schedstat is the time on a run queue. */
function readCpuWaitMs(): number | null {
  try {
    const [, waitNs] = fs.readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ');
    return waitNs === undefined ? null : Number(waitNs) / NS_PER_MS;
  } catch {
    return null; // another system, or no free file descriptor
  }
}
