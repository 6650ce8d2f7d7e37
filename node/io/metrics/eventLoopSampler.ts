/** Samples the times of the event loop's thread. */
import fs from 'node:fs';
import os from 'node:os';
import { performance } from 'node:perf_hooks';
import type { Clock } from '../../../base/system/clock.ts';
import { locationOf } from '../../controller/placement/failureDomains.ts';
import { SAMPLE_MS } from '../../metrics/eventLoopLoad.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { cpuMs } from '../process/realClock.ts';

const NS_PER_MS = 1e6;

/** Samples until the clock ends. */
export function watchEventLoop(
  clock: Clock,
  { load, metadata, self }: Pick<NodeParts, 'load' | 'metadata' | 'self'>,
): void {
  let cpuWaitMs = 0;
  const sample = (): void => {
    const { user, system } = process.threadCpuUsage();
    cpuWaitMs = readCpuWaitMs() ?? cpuWaitMs;
    const hotPartition = load.hotPartition.take(SAMPLE_MS);
    load.eventLoop.add({
      nowMs: clock.monotonicMs(),
      busyMs: performance.eventLoopUtilization().active,
      cpuMs: (user + system) / 1000,
      cpuWaitMs,
      processCpuMs: cpuMs(),
      hostIdleMs: os.cpus().reduce((sum, { times }) => sum + times.idle, 0),
      hostNodeCount: countNodesBeside(metadata.state, self.nodeId),
      hotPartition,
    });
    const utilization = load.eventLoop.recentUtilization;
    const { underReplicated, moves } = metadata.state;
    if (utilization !== null) {
      load.pressure.add({
        utilization,
        hasHotPartition: hotPartition !== null,
        isCopying: underReplicated.size + moves.size > 0,
        countedCores: load.cores,
      });
    }
    clock.setTimer(SAMPLE_MS, sample);
  };
  sample();
}

/** The node itself counts, too. */
function countNodesBeside(state: NodeParts['metadata']['state'], ownId: number): number {
  const nodes = [...state.nodes.values()];
  const own = nodes.find(({ nodeId }) => nodeId === ownId);
  if (own === undefined) return 1;
  const { zone, host } = locationOf(state, own);
  const locations = nodes.map((node) => locationOf(state, node));
  return locations.filter((each) => each.zone === zone && each.host === host).length;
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
