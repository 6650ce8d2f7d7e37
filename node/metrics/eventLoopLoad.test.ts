import { expect, test } from '@jest/globals';
import { eventLoopsSaturated } from '../../doctor/findings/eventLoop.ts';
import type { EventLoopStatus } from '../../protocol/admin/eventLoop.ts';
import { EventLoopLoad, SAMPLE_MS } from './eventLoopLoad.ts';
import { HotPartition } from './hotPartition.ts';

/** Shares of the time. */
interface Phase {
  readonly seconds?: number;
  readonly busy: number;
  readonly cpu?: number;
  readonly wait?: number;
  readonly hot?: string;
  /** Of the host. */
  readonly idleCores?: number;
  readonly nodes?: number;
}

function after(phases: readonly Phase[]): EventLoopStatus | null {
  const load = new EventLoopLoad();
  const totals = { nowMs: 0, busyMs: 0, cpuMs: 0, cpuWaitMs: 0, hostIdleMs: 0 };
  for (const { seconds = 120, busy, cpu = busy, wait = 0, hot = null, ...host } of phases) {
    for (let ms = 0; ms < seconds * 1000; ms += SAMPLE_MS) {
      totals.nowMs += SAMPLE_MS;
      totals.busyMs += busy * SAMPLE_MS;
      totals.cpuMs += cpu * SAMPLE_MS;
      totals.cpuWaitMs += wait * SAMPLE_MS;
      totals.hostIdleMs += (host.idleCores ?? 0) * SAMPLE_MS;
      const hostNodeCount = host.nodes ?? 1;
      load.add({ ...totals, processCpuMs: 3 * totals.cpuMs, hostNodeCount, hotPartition: hot });
    }
  }
  return load.status;
}

/** What doctor says about the first of these nodes. */
function advice(...histories: readonly (readonly Phase[])[]): string | undefined {
  const nodes = histories.map((phases, at) => ({ nodeId: at + 1, eventLoop: after(phases) }));
  return eventLoopsSaturated({ nodes })[0]?.why;
}

test.each<[string, Phase[]]>([
  ['a busy start', [{ seconds: 55, busy: 1 }]],
  ['a burst', [{ busy: 0.3 }, { seconds: 45, busy: 1 }]],
  ['load that has ended', [{ busy: 1 }, { seconds: 10, busy: 0.1 }]],
  ['a hot partition that fits', [{ busy: 0.8, hot: 'orders/3' }]],
])('%s does not count as saturation', (_name, phases) => {
  expect(advice(phases)).toBeUndefined();
});

test.each<[Phase, string]>([
  [{ busy: 0.95, cpu: 0.9, idleCores: 60 }, 'nodesPerHost to 2,'],
  [{ busy: 1, idleCores: 7, nodes: 4 }, 'nodesPerHost to 6,'],
  [{ busy: 1, idleCores: 2.5 }, 'add hosts'],
  [{ busy: 1, hot: 'orders/3' }, 'orders/3 is hot'],
  [{ busy: 1, cpu: 0.5, wait: 0.45, hot: 'orders/3' }, 'CPU limit'],
  [{ busy: 1, cpu: 0.2, wait: 0.1 }, 'slow disk'],
])('the remedy for %j mentions "%s"', (phase, words) => {
  expect(advice([phase])).toContain(words);
});

test('more nodes are not the remedy for uneven load', () => {
  expect(advice([{ busy: 1 }], [{ busy: 0.2 }], [{ busy: 0.3 }])).toContain('spread the clients');
  expect(advice([{ busy: 1 }], [{ busy: 1, hot: 'orders/3' }])).toContain('orders/3 is hot');
});

test.each([
  ['0777', 1000, 't/7'],
  ['7771', 1000, 't/7'],
  ['01277', 1000, null],
  ['01', 1000, null],
  ['7', 10, null],
])('of batches for the partitions %s, %d times a second, %s is hot', (pattern, count, name) => {
  const hot = new HotPartition();
  for (const digit of pattern.repeat(count))
    hot.add({ topic: 't', partition: Number(digit) }, 10, 1000);
  expect([hot.take(1000), hot.take(1000)]).toEqual([name, null]);
});
