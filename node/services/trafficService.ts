/** Throughput, latency and size by topic, for the whole cluster. */
import { LATENCY_BOUNDS_MS } from '../../protocol/peer/traffic.ts';
import { sumOfTraffic } from '../metrics/trafficMeter.ts';
import { onCluster, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import type { NodeTraffic } from './admin/clusterTraffic.ts';
import type { TopicSize } from './admin/topicSizes.ts';
import { Service } from './service.ts';

export interface TrafficDescription {
  /** Cumulative counters. A rate is the difference of two with the same `nodeId` and `boot`. */
  readonly nodes: readonly NodeTraffic[];
  readonly latencyBoundsMs: readonly number[];
  readonly sizes: readonly TopicSize[];
}

export class TrafficService extends Service {
  /**
   * Shows the topics that the principal may describe. Without Describe on the cluster, the totals
   * cover only those topics, and the histograms are empty.
   */
  async describe(principal: Principal): Promise<TrafficDescription> {
    this.guard.authorize(principal, 'Metadata', []);
    const [all, allSizes] = await Promise.all([
      this.backend.traffic.nodes(),
      this.backend.sizes.all(),
    ]);
    const sizes = allSizes.filter(({ topic }) =>
      this.guard.permits(principal, onTopic('Describe', topic)),
    );
    const visible = new Set(sizes.map(({ topicId }) => topicId));
    const seesCluster = this.guard.permits(principal, onCluster('Describe'));
    const nodes = all.map((node) => {
      const topics = node.topics.filter(({ topicId }) => visible.has(topicId));
      if (seesCluster) return { ...node, topics };
      const totals = sumOfTraffic(topics);
      return { ...node, topics, totals, produceLatency: [], fetchLatency: [] };
    });
    return { nodes, latencyBoundsMs: LATENCY_BOUNDS_MS, sizes };
  }
}
