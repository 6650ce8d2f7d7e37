/**
 * Judges whether the event loop is saturated, and why. Utilization alone does not name a remedy: a
 * loop also counts as busy while it is throttled, or blocked in a system call.
 */
import type { EventLoopStatus, SaturationCause } from '../../protocol/admin/eventLoop.ts';

export const SAMPLE_MS = 5000;
/** A minute, so that a burst is no saturation. */
const WINDOW_SAMPLES = 12;
const SATURATED_MIN = 0.9;
/** A thread that runs for less of its busy time would gain much from running all of it. */
const RUNNING_SHARE_MIN = 0.75;

/** With its disk threads and garbage collection, a busy node needs at least as many cores. */
const NODE_CORES_MIN = 2;

/** The times of the loop's thread are totals since its start. */
export interface LoopSample {
  readonly nowMs: number;
  readonly busyMs: number;
  readonly cpuMs: number;
  /** Runnable, but not running; 0 if the system does not report that. */
  readonly cpuWaitMs: number;
  /** Of all threads of the process. */
  readonly processCpuMs: number;
  /** Of all cores of the host together. */
  readonly hostIdleMs: number;
  /** How many nodes of the cluster run on this host now. */
  readonly hostNodeCount: number;
  /** Since the previous sample. */
  readonly hotPartition: string | null;
}

type Time = Extract<keyof LoopSample, `${string}Ms`>;

export class EventLoopLoad {
  /** The oldest one only marks the start of the window. */
  readonly #samples: LoopSample[] = [];

  add(sample: LoopSample): void {
    this.#samples.push(sample);
    if (this.#samples.length > WINDOW_SAMPLES + 1) this.#samples.shift();
  }

  /** Between the last two samples. */
  get recentUtilization(): number | null {
    const [first, last] = this.#samples.slice(-2);
    if (first === undefined || last === undefined) return null;
    return Math.min(1, (last.busyMs - first.busyMs) / (last.nowMs - first.nowMs));
  }

  /** null until the window is full. */
  get status(): EventLoopStatus | null {
    const [first, ...window] = this.#samples;
    const last = window[WINDOW_SAMPLES - 1];
    if (first === undefined || last === undefined) return null;
    const coresOf = (time: Time): number => (last[time] - first[time]) / (last.nowMs - first.nowMs);
    const shareOf = (time: Time): number => Math.min(1, coresOf(time));
    const hotPartition = majorityOf(window.map((sample) => sample.hotPartition));
    const load = { utilization: shareOf('busyMs'), cpuShare: shareOf('cpuMs'), hotPartition };
    const saturation = saturationOf(load, shareOf('cpuWaitMs'));
    const nodeCores = Math.max(NODE_CORES_MIN, coresOf('processCpuMs'));
    // The load that waits is unknown, so the advice is at most to double.
    const addedCount = Math.min(last.hostNodeCount, Math.floor(coresOf('hostIdleMs') / nodeCores));
    if (saturation !== 'Core' || addedCount < 1) return { ...load, saturation };
    return { ...load, saturation, nodesPerHost: last.hostNodeCount + addedCount };
  }
}

function saturationOf(
  { utilization, cpuShare, hotPartition }: Omit<EventLoopStatus, 'saturation'>,
  cpuWaitShare: number,
): SaturationCause | null {
  if (utilization < SATURATED_MIN) return null;
  if (cpuShare >= RUNNING_SHARE_MIN * utilization)
    return hotPartition === null ? 'Core' : 'HotPartition';
  const blockedShare = utilization - cpuShare - cpuWaitShare;
  return cpuWaitShare >= blockedShare ? 'CpuWait' : 'Blocked';
}

function majorityOf(names: readonly (string | null)[]): string | null {
  return (
    names.find((name) => 2 * names.filter((each) => each === name).length > names.length) ?? null
  );
}
