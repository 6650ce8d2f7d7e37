import type { RunPlan } from './plan.ts';

/** Whether a run uses what a cluster can do only from a higher feature level on. */
export function needsLevel({ scenarios, hasGroup, transferCount, retentionMs }: RunPlan): boolean {
  const isLeaving = scenarios.includes('replaceNode') || scenarios.includes('calmDeparture');
  const extendsLeases = scenarios.includes('starvedCluster');
  return extendsLeases || hasGroup || transferCount > 0 || retentionMs > 0 || isLeaving;
}
