/**
 * Whether the objects for a Prometheus operator exist. Nothing else in a cluster depends on them.
 */
import type { Judgement } from '../api/conditions.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { namesOf } from '../desired/names.ts';
import { requestedKinds } from '../desired/monitoring.ts';
import { keyOf } from './children.ts';
import type { Situation } from './situation.ts';
import type { Event } from './types.ts';

function nameOf(cluster: WalrusCluster, kind: 'PodMonitor' | 'PrometheusRule'): string {
  const { podMonitor, prometheusRule } = namesOf(cluster);
  return kind === 'PodMonitor' ? podMonitor : prometheusRule;
}

export function monitored({ observed }: Situation): Judgement<'Monitored'> | null {
  const { cluster, unserved, children } = observed;
  const kinds = requestedKinds(cluster);
  if (kinds.length === 0) return null;
  const absences = kinds.flatMap((kind) => unserved.get(kind) ?? []);
  if (absences.length > 0) {
    const message = `${absences.join('; ')}. Install the Prometheus Operator CRDs, or fix access to them`;
    return ['False', 'ApiMissing', message];
  }
  const keys = kinds.map((kind) => keyOf({ kind, name: nameOf(cluster, kind) }));
  const foreign = keys.filter((key) => (children.get(key)?.ownership ?? 'Own') !== 'Own');
  if (foreign.length > 0) {
    const message = `Not owned by this WalrusCluster: ${foreign.join(', ')}. Delete it, or give it another name`;
    return ['False', 'ForeignObject', message];
  }
  const missing = keys.filter((key) => !children.has(key));
  if (missing.length > 0) return ['False', 'Pending', `Not created yet: ${missing.join(', ')}`];
  return ['True', 'Created', ''];
}

/** Recorded once, when it is found. The condition keeps saying it. */
export function monitoringEvents(situation: Situation): readonly Event[] {
  const [, reason, message = ''] = monitored(situation) ?? [];
  const { conditions = [] } = situation.observed.cluster.status ?? {};
  const isKnown = conditions.some((last) => last.type === 'Monitored' && last.reason === reason);
  if (reason !== 'ApiMissing' || isKnown) return [];
  return [{ type: 'Warning', reason: 'MonitoringApiMissing', message }];
}
