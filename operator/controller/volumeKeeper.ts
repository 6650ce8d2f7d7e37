/** Makes the volumes of a cluster outlive their claims, unless its spec says Delete (ADR 0723). */
import { CLIENT_PORT_ANNOTATION } from '../api/clientPort.ts';
import type { Judgement } from '../api/conditions.ts';
import { retainsVolumes } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { Applier } from '../apply/applier.ts';
import type { EventRecorder } from '../apply/events.ts';
import { freeVolume, keepVolume, offerVolume } from '../apply/keptVolumes.ts';
import { retainVolume } from '../apply/retainedVolumes.ts';
import { MERGE, isKubeError } from '../kube/api.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { listKeptVolumes } from '../observe/keptVolumes.ts';
import { FORBIDDEN_PAUSE_MS } from '../observe/optionalReads.ts';
import type { KeptVolume, Observed } from '../observe/types.ts';
import {
  fateOf,
  isNoted,
  unclaimed,
  wantedNotes,
  wantedPortNote,
} from '../plan/volumes/keptVolumes.ts';
import type { VolumeNote } from '../plan/volumes/keptVolumes.ts';

/** The pause after a rejected write, and between looks at a volume whose fate is open. */
const RETRY_MS = 10_000;
/** The entries of deleted clusters are not removed one by one. */
const CLUSTER_COUNT_MAX = 1000;
const FORBIDDEN =
  'The operator may not read PersistentVolumes, so deleting the namespace or a claim erases its volume, unless the StorageClass has reclaimPolicy: Retain';

type Retention = Judgement<'VolumesRetained'>;

interface Outcome {
  readonly retention: Retention;
  /** When to look again although nothing has changed. */
  readonly dueAtMs: number;
}

export interface VolumeKeeperOptions {
  readonly applier: Pick<Applier, 'api'>;
  readonly events: Pick<EventRecorder, 'record'>;
}

export class VolumeKeeper {
  readonly #options: VolumeKeeperOptions;
  /** By the UID of a cluster. Volumes are not watched, so they are read only after a change. */
  readonly #last = new Map<string, Outcome & { readonly wanted: string }>();

  constructor(options: VolumeKeeperOptions) {
    this.#options = options;
  }

  /**
   * What Kubernetes rejects delays nothing else.
   * @returns null if the cluster does not retain its volumes.
   * @throws {Deposed}
   */
  async keep(observed: Observed): Promise<Retention | null> {
    const { cluster, claims, nowMs } = observed;
    const { uid, deletionTimestamp } = cluster.metadata;
    if (deletionTimestamp !== undefined) return null;
    const notes = wantedNotes(observed);
    const ofClaims = claims.map((claim) => [claim.uid, claim.portNote]);
    const ofSpec = [retainsVolumes(cluster), cluster.spec.paused, wantedPortNote(observed)];
    const wanted = JSON.stringify([notes, ofClaims, ofSpec]);
    let last = this.#last.get(uid);
    const isForbidden = last?.retention[1] === 'Forbidden' && nowMs < last.dueAtMs;
    if (last?.wanted !== wanted || nowMs >= last.dueAtMs) {
      last = { ...(await this.#update(observed, notes, isForbidden ? last : undefined)), wanted };
      if (this.#last.size >= CLUSTER_COUNT_MAX) this.#last.clear();
      this.#last.set(uid, last);
    }
    return retainsVolumes(cluster) ? last.retention : null;
  }

  /** Has the next pass read the volumes again. */
  forget({ metadata }: WalrusCluster): void {
    this.#last.delete(metadata.uid);
  }

  /** @param denial - Present while a denied read must not be repeated. */
  async #update(
    observed: Observed,
    notes: readonly VolumeNote[],
    denial: Outcome | undefined,
  ): Promise<Outcome> {
    const { cluster, nowMs } = observed;
    const { api } = this.#options.applier;
    try {
      await this.#noteClaims(observed);
      if (denial !== undefined) return denial;
      const volumes = await listKeptVolumes(api, cluster);
      if (volumes === null)
        return {
          retention: ['Unknown', 'Forbidden', FORBIDDEN],
          dueAtMs: nowMs + FORBIDDEN_PAUSE_MS,
        };
      const due = notes.filter((note) => !isNoted(note, volumes));
      await forAll(due, (note) => keepVolume(api, cluster, note));
      const isSettled = cluster.spec.paused || (await this.#letGo(observed, volumes));
      const retention: Retention =
        notes.length === 0 ? ['Unknown', 'NoVolumes', ''] : ['True', 'Retained', ''];
      return { retention, dueAtMs: isSettled ? Infinity : nowMs + RETRY_MS };
    } catch (error) {
      if (!isKubeError(error)) throw error;
      // A conflict is the binder's write, which precedes a change of the claim.
      if (error.status === 409) return { retention: ['Unknown', 'NoVolumes', ''], dueAtMs: nowMs };
      const message = `A volume or its claim could not be changed, and the operator retries: ${error.message}`;
      return { retention: ['False', 'Refused', message], dueAtMs: nowMs + RETRY_MS };
    }
  }

  /** A cluster that is created again on these claims must know that its client port was open. */
  async #noteClaims(observed: Observed): Promise<void> {
    const { cluster, claims } = observed;
    if (cluster.running?.image === undefined) return;
    const note = wantedPortNote(observed);
    const due = claims.filter((claim) => !claim.isDeleting && (claim.portNote ?? null) !== note);
    await forAll(due, async ({ name, uid }) => {
      const path = objectPath(kindOf('PersistentVolumeClaim'), cluster.metadata.namespace, name);
      const body = { metadata: { uid, annotations: { [CLIENT_PORT_ANNOTATION]: note } } };
      await this.#options.applier.api.request({ method: 'PATCH', path, contentType: MERGE, body });
    });
  }

  /** Deals with the volumes that are no longer to be kept. @returns whether none is left. */
  async #letGo(observed: Observed, volumes: readonly KeptVolume[]): Promise<boolean> {
    const left = unclaimed(observed, volumes);
    if (!retainsVolumes(observed.cluster)) {
      const bound = volumes.filter(({ name }) =>
        observed.claims.some(({ volumeName }) => volumeName === name),
      );
      await forAll(bound, ({ name }) => freeVolume(this.#options.applier.api, name));
    }
    await forAll(left, (volume) => this.#settle(observed, volume));
    return left.length === 0;
  }

  async #settle(observed: Observed, volume: KeptVolume): Promise<void> {
    const { applier, events } = this.#options;
    const { cluster } = observed;
    const { name, ordinal, diskId } = volume;
    switch (fateOf(observed, volume)) {
      case 'Free': {
        await freeVolume(applier.api, name);
        const message = `Restoring the reclaim policy Delete of ${name}: node ${ordinal} has a new claim, and other disks hold all its records`;
        if (volume.isErasable)
          await events.record(cluster, { type: 'Normal', reason: 'ErasingVolume', message });
        break;
      }
      case 'SetAside': {
        const retention = { volume: name, diskId: diskId ?? '', isRedundant: false };
        await retainVolume(applier.api, cluster, retention);
        const message = `The former volume ${name} of node ${ordinal} may hold records that no other disk has. Delete it when you no longer need them`;
        await events.record(cluster, { type: 'Normal', reason: 'VolumeRetained', message });
        break;
      }
      case 'Offer':
        await offerVolume(applier.api, volume);
        break;
      case 'Wait':
        break;
    }
  }
}

/** One volume's failure does not leave the others unprotected. */
async function forAll<T>(items: readonly T[], act: (item: T) => Promise<void>): Promise<void> {
  const failures: unknown[] = [];
  for (const item of items) await act(item).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}
