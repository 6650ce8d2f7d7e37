/** The gauges of consumer groups. Their values are worked out in the background. */
import { Gauge } from 'prom-client';
import type { Registry } from 'prom-client';
import type { GroupLagReport, GroupTopicLag } from '../metrics/metrics.ts';

interface GroupGauge {
  readonly name: string;
  readonly help: string;
  readonly read: (lag: GroupTopicLag) => number | null;
}

const GAUGES: readonly GroupGauge[] = [
  {
    name: 'walrus_group_lag_records',
    help: 'Consumer lag: records after the committed offsets of a group, reported by the metadata leader only',
    read: ({ records }) => records,
  },
  {
    name: 'walrus_group_lag_seconds',
    help: 'Age of the oldest record that a group has not consumed, reported by the metadata leader only',
    read: ({ behindMs }) => (behindMs === null ? null : behindMs / 1000),
  },
  {
    name: 'walrus_group_stalled_seconds',
    help: 'How long a group has had lag on a partition without making progress, reported by the metadata leader only',
    read: ({ stalledMs }) => stalledMs / 1000,
  },
];

/** @param source - The report to show; null if this node has none. */
export function registerGroupGauges(registry: Registry, source: () => GroupLagReport | null): void {
  for (const { name, help, read } of GAUGES) {
    new Gauge({
      name,
      help,
      labelNames: ['group', 'topic'],
      registers: [registry],
      collect(): void {
        this.reset();
        for (const lag of source()?.groups ?? []) {
          const value = read(lag);
          if (value !== null) this.set({ group: lag.group, topic: lag.topic }, value);
        }
      },
    });
  }
  new Gauge({
    name: 'walrus_groups_left_out',
    help: 'Groups without these metrics because there are more than groupMetricsMax, reported by the metadata leader only',
    registers: [registry],
    collect(): void {
      const report = source();
      if (report === null) this.remove();
      else this.set(report.leftOut);
    },
  });
}
