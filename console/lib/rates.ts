/** Turns two readings of the nodes' counters into rates and latency percentiles. */
import type { Traffic } from '../../protocol/http/cluster.ts';
import { sum } from './format.ts';

export const NO_RATES = { bytesIn: 0, bytesOut: 0, recordsIn: 0, recordsOut: 0 };
export type Rates = typeof NO_RATES;

export interface Sample {
  readonly totals: Rates;
  /** Only the topics with traffic. */
  readonly topics: ReadonlyMap<string, Rates>;
  /** Of produce requests; null without any. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

/** A node that has restarted, or is missing from either reading, is left out. */
export function sampleBetween(earlier: Traffic, later: Traffic): Sample | null {
  const pairs = later.nodes.flatMap((now) => {
    const before = earlier.nodes.find(
      ({ nodeId, boot }) => nodeId === now.nodeId && boot === now.boot,
    );
    return before === undefined || now.uptimeMs <= before.uptimeMs
      ? []
      : { now, before, seconds: (now.uptimeMs - before.uptimeMs) / 1000 };
  });
  if (pairs.length === 0) return null;
  let totals = NO_RATES;
  const topics = new Map<string, Rates>();
  for (const { now, before, seconds } of pairs) {
    totals = added(totals, now.totals, before.totals, seconds);
    const byId = new Map(before.topics.map((each) => [each.topicId, each]));
    for (const each of now.topics) {
      const rates = added(
        topics.get(each.topic) ?? NO_RATES,
        each,
        byId.get(each.topicId) ?? NO_RATES,
        seconds,
      );
      if (rates.bytesIn + rates.bytesOut > 0) topics.set(each.topic, rates);
    }
  }
  const bounds = later.latencyBoundsMs;
  const counts = [...bounds, Infinity].map((_, at) =>
    sum(
      pairs,
      ({ now, before }) => (now.produceLatency[at] ?? 0) - (before.produceLatency[at] ?? 0),
    ),
  );
  return {
    totals,
    topics,
    p50Ms: quantile(0.5, counts, bounds),
    p99Ms: quantile(0.99, counts, bounds),
  };
}

function added(rates: Rates, now: Rates, before: Rates, seconds: number): Rates {
  const of = (name: keyof Rates): number =>
    rates[name] + Math.max(0, now[name] - before[name]) / seconds;
  return {
    bytesIn: of('bytesIn'),
    bytesOut: of('bytesOut'),
    recordsIn: of('recordsIn'),
    recordsOut: of('recordsOut'),
  };
}

/** Interpolates within a bucket, as Prometheus does. */
function quantile(
  share: number,
  counts: readonly number[],
  bounds: readonly number[],
): number | null {
  let rank = share * sum(counts, (count) => count);
  for (const [at, count] of counts.entries()) {
    const low = bounds[at - 1] ?? 0;
    if (count > 0 && rank <= count) return low + (((bounds[at] ?? low) - low) * rank) / count;
    rank -= count;
  }
  return null;
}
