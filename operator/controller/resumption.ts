/** Gives a cluster its kept volumes back, before a StatefulSet creates empty ones (ADR 0723). */
import type { Applier } from '../apply/applier.ts';
import type { EventRecorder } from '../apply/events.ts';
import { bindVolume, createClaim, readClaim } from '../apply/keptVolumes.ts';
import { claimName } from '../desired/names.ts';
import { isRefusal } from '../kube/api.ts';
import { listKeptVolumes } from '../observe/keptVolumes.ts';
import type { KeptVolume, Observed } from '../observe/types.ts';
import { refusal } from '../plan/children.ts';
import type { Finding } from '../plan/step.ts';
import {
  earlierVolumesEvent,
  mayResume,
  resumable,
  whyAmbiguous,
  whyTaken,
} from '../plan/volumes/keptVolumes.ts';

interface ResumptionTools {
  readonly applier: Pick<Applier, 'api'>;
  readonly events: Pick<EventRecorder, 'record'>;
}

/**
 * Can be interrupted and repeated at any point.
 * @returns null while claims are changing, so that the pass must start over. Otherwise, why the
 *   StatefulSet must not be created, if there is a reason.
 * @throws {KubeError}, {Deposed}
 */
export async function resumeVolumes(
  tools: ResumptionTools,
  observed: Observed,
): Promise<readonly Finding[] | null> {
  if (!mayResume(observed)) return [];
  const { cluster } = observed;
  const all = (await listKeptVolumes(tools.applier.api, cluster)) ?? [];
  const event = earlierVolumesEvent(observed, all);
  if (event !== null) await tools.events.record(cluster, event);
  const volumes = resumable(observed, all);
  const taken = volumes.flatMap((volume) => whyTaken(observed, volume) ?? []);
  const message = whyAmbiguous(volumes) ?? taken[0] ?? null;
  if (message !== null) return [{ type: 'ConfigurationValid', reason: 'ForeignObject', message }];
  let isDone = true;
  for (const volume of volumes) {
    try {
      isDone = (await resumeVolume(tools, observed, volume)) && isDone;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const name = claimName(cluster, volume.ordinal);
      return [refusal({ kind: 'PersistentVolumeClaim', name }, error.message)];
    }
  }
  return isDone ? [] : null;
}

/** @returns whether nothing is left to do. A claim with another volume stays as it is. */
async function resumeVolume(
  { applier: { api }, events }: ResumptionTools,
  { cluster }: Observed,
  volume: KeptVolume,
): Promise<boolean> {
  const name = claimName(cluster, volume.ordinal);
  const found = await readClaim(api, cluster.metadata.namespace, name);
  const { metadata, spec } = found ?? (await createClaim(api, cluster, volume));
  // The next pass replaces it.
  if ('deletionTimestamp' in metadata) return false;
  const isForVolume = (spec as { readonly volumeName?: string }).volumeName === volume.name;
  if (!isForVolume || volume.claimUid === metadata.uid) return true;
  await bindVolume(api, volume, metadata.uid);
  const message = `Node ${volume.ordinal} resumes from the volume ${volume.name}`;
  await events.record(cluster, { type: 'Normal', reason: 'ResumingVolume', message });
  return false;
}
