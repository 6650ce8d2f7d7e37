import { expect, test } from '@jest/globals';
import type { EventLoopStatus } from '../../protocol/admin/eventLoop.ts';
import { saturated } from './saturation.ts';

const CALM = { utilization: 0.2, cpuShare: 0.2, saturation: null, hotPartition: null };
const HOT: EventLoopStatus = { ...CALM, saturation: 'HotPartition', hotPartition: 'orders/3' };

function busy(nodesPerHost?: number): EventLoopStatus {
  return { ...CALM, utilization: 1, cpuShare: 1, saturation: 'Core', nodesPerHost };
}

function messageOf(...loops: EventLoopStatus[]): string | undefined {
  return saturated(loops.map((eventLoop) => ({ eventLoop })))?.[2];
}

test('names the most nodes that fit on every saturated host', () => {
  expect(messageOf(busy(4), busy(3), CALM)).toContain('nodesPerHost to 3, and spec.replicas to 3');
});

test('is absent without nodes, for uneven load, a hot partition, or busy hosts', () => {
  const cases = [[], [busy(2), CALM, CALM], [busy(2), busy(2), HOT], [busy(), busy(), busy()]];
  expect(cases.map((loops) => messageOf(...loops))).toEqual(cases.map(() => undefined));
});
