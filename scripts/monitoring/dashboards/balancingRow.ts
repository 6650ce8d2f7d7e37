/** The overview's row on load and balancing. */
import { graph } from './panel.ts';
import type { Row } from './panel.ts';
import { byPod, ofCluster, rate } from './selectors.ts';

export const BALANCING_ROW: Row = {
  title: 'Load and balancing',
  panels: [
    graph({
      title: 'Load by node',
      description: 'The estimated share of a core, from counted requests, batches and bytes.',
      unit: 'percentunit',
      width: 12,
      queries: [{ expr: byPod(ofCluster('walrus_node_load_cores')), legend: '{{pod}}' }],
    }),
    graph({
      title: 'Busiest partitions',
      description: 'The load of each on its leader. No move helps one that fills a node alone.',
      unit: 'percentunit',
      width: 12,
      queries: [
        {
          expr: `topk(10, max by (partition) (${ofCluster('walrus_cluster_partition_load_cores')}))`,
          legend: '{{partition}}',
        },
      ],
    }),
    graph({
      title: 'Moves per minute, by reason',
      description: 'The console and `walrus node list` show each move.',
      unit: 'short',
      width: 12,
      queries: [
        {
          expr: `60 * sum by (reason) (${rate(ofCluster('walrus_balance_moves_total'))})`,
          legend: '{{reason}}',
        },
      ],
    }),
    graph({
      title: 'State of balancing',
      description: 'Whether partitions are moving, or why they are not.',
      unit: 'short',
      width: 12,
      queries: [
        {
          expr: `max by (state) (${ofCluster('walrus_cluster_balancing')}) > 0`,
          legend: '{{state}}',
        },
      ],
    }),
  ],
};
