/** Honesty: if a workload makes no progress for minutes, `doctor` says so on every running node. */
import { diagnose } from '../../../doctor/diagnose.ts';
import type { Finding } from '../../../doctor/finding.ts';
import { healthOf } from '../../services/admin/health.ts';
import { CALM_MS_MAX, SETTLE_MS } from '../calm.ts';
import { Violation } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';
import { newestMetadata } from '../store/administration.ts';

export const STALL_MS = 120_000;

/**
 * Runs for some time, and then compares the findings with what has stalled. An unrelated warning
 * does not count: it takes a critical finding or, for dead letters, one that names their queue.
 * @param progressMs - When each client has last succeeded.
 */
export async function checkReported(
  cluster: SimCluster,
  progressMs: ReadonlyMap<string, number>,
  durationMs: number,
): Promise<void> {
  await cluster.run(durationMs - STALL_MS);
  const sinceMs = cluster.scheduler.nowMs;
  const dead = deadRecordsIn(cluster);
  await cluster.run(STALL_MS);
  const [client] = [...progressMs].find(([, atMs]) => atMs < sinceMs) ?? [];
  const [letter, group = ''] = [...deadRecordsIn(cluster)].find(([name]) => dead.has(name)) ?? [];
  const stalled = client ?? letter;
  cluster.trace(null, `stalled: ${stalled ?? 'nothing'}`);
  if (stalled === undefined) return;
  const tells = ({ severity, what }: Finding): boolean =>
    severity === 'critical' ||
    (client === undefined && severity === 'warning' && what.includes(group));
  for (const [nodeId, findings] of await findingsByNode(cluster)) {
    if (findings.some(tells)) continue;
    const said =
      findings.map(({ severity, what }) => `${severity}: ${what}`).join('; ') || 'nothing';
    throw new Violation(
      'Honesty',
      `no progress of ${stalled} for minutes, but node ${nodeId} reports ${said}`,
    );
  }
}

/** Once the workload continues, no critical finding stays. */
export async function checkRecovered(cluster: SimCluster): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += SETTLE_MS) {
    const findings = [...(await findingsByNode(cluster)).values()].flat();
    const alarm = findings.find(({ severity }) => severity === 'critical');
    if (alarm === undefined) return;
    if (waitedMs >= CALM_MS_MAX)
      throw new Violation('Honesty', `a false alarm stays: ${alarm.what}`);
    await cluster.run(SETTLE_MS);
  }
}

/** With the group of each. */
function deadRecordsIn(cluster: SimCluster): Map<string, string> {
  return new Map(
    newestMetadata(cluster)
      .shares.all()
      .flatMap(({ group, partition, pending }) =>
        pending
          .flat()
          .filter(({ state }) => state === 'Dead')
          .map(({ from }) => [`the dead letter of ${partition}/${from}`, group] as const),
      ),
  );
}

async function findingsByNode(cluster: SimCluster): Promise<Map<number, Finding[]>> {
  const found = new Map<number, Finding[]>();
  const asked = cluster.machines.map(async (machine) => {
    const { nodeId, clock, parts } = machine;
    if (clock === null || parts === null) return;
    const findings = diagnose((await healthOf({ clock, ...parts })).facts);
    for (const { severity, what } of findings)
      cluster.trace(machine, `doctor: ${severity}: ${what}`);
    found.set(nodeId, findings);
  });
  await cluster.settled(Promise.all(asked));
  return found;
}
