import { expect, test } from '@jest/globals';
import { NO_RATES, sampleBetween } from './rates.ts';

function reading(uptimeMs: number, bytesIn: number, boots: string[]) {
  const totals = { ...NO_RATES, bytesIn, produceErrors: 0, fetchErrors: 0 };
  const nodes = boots.map((boot, nodeId) => ({
    nodeId,
    boot,
    uptimeMs,
    totals,
    topics: [{ topic: 't', topicId: 1, ...totals }],
    produceLatency: [0, bytesIn, 0],
    fetchLatency: [],
  }));
  return { nodes, latencyBoundsMs: [10, 20], sizes: [] };
}

test('rates add up over nodes, without one that has restarted or appeared', () => {
  const totals = { ...NO_RATES, bytesIn: 200 };
  expect(
    sampleBetween(reading(1000, 100, ['a', 'b', 'c']), reading(3000, 300, ['a', 'b', 'new', 'd'])),
  ).toEqual({ totals, topics: new Map([['t', totals]]), p50Ms: 15, p99Ms: 19.9 });
});

test('a repeated reading adds no sample', () => {
  expect(sampleBetween(reading(1, 1, ['a']), reading(1, 1, ['a']))).toBeNull();
});
