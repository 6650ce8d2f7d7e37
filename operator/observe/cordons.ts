/** Finds the hosts whose drain may be waiting for the budget, and what they take along. */
import { LAGGARD_ANNOTATION, drainNoteOf } from '../api/drainNotes.ts';
import type { KubeApi } from '../kube/api.ts';
import { collectionPath, kindOf } from '../kube/paths.ts';
import { budgetOf, hasStuckNewcomer, isInForce } from '../plan/replication/budget.ts';
import { hasSoleReplicas } from '../plan/replication/report.ts';
import { isCordoned } from './drainingHosts.ts';
import { readHost } from './hostAddresses.ts';
import { takesPods, whyUnfit } from './hostFit.ts';
import type { Host } from './hostFit.ts';
import { type Volume, localityOf } from './locality.ts';
import { OptionalReads } from './optionalReads.ts';
import type { CordonView, Observed, VolumeLocality } from './types.ts';
import { readVolume } from './volumes.ts';

/** How many hosts are searched for a free one. It exceeds the limit of `spec.replicas`. */
const SEARCHED_HOSTS_MAX = 200;
/** The entries of deleted claims are not removed one by one. */
const VOLUME_COUNT_MAX = 10_000;

export class Cordons {
  readonly #api: Pick<KubeApi, 'request'>;
  /** By the UID of a bound claim. */
  readonly #volumes = new Map<string, Volume | null>();
  readonly #reads = new OptionalReads();

  constructor(api: Pick<KubeApi, 'request'>) {
    this.#api = api;
  }

  /** Makes no request for a cluster that can spare any host. @throws {KubeError} */
  async of(observed: Observed): Promise<CordonView | undefined> {
    if (!mayBlockDrains(observed)) return undefined;
    return await this.#reads.attempt(observed.nowMs, async () => ({
      hosts: await this.#cordoned(observed),
      hasFreeHost: await this.#hasFreeHost(observed),
    }));
  }

  /** Reads each volume once. @throws {KubeError} */
  async localities(observed: Observed): Promise<ReadonlyMap<number, VolumeLocality>> {
    if (this.#volumes.size > VOLUME_COUNT_MAX) this.#volumes.clear();
    const { locality } = observed.cluster.spec.storage;
    const found = new Map<number, VolumeLocality>();
    for (const { ordinal, uid, volumeName } of observed.claims) {
      if (volumeName === null) continue;
      if (!this.#volumes.has(uid))
        await this.#reads.attempt(observed.nowMs, async () =>
          this.#volumes.set(uid, await readVolume(this.#api, volumeName)),
        );
      found.set(ordinal, localityOf(this.#volumes.get(uid) ?? null, locality));
    }
    return found;
  }

  async #cordoned({ pods, cluster }: Observed): Promise<readonly string[]> {
    const { tolerations = [] } = cluster.spec.placement;
    const cordoned: string[] = [];
    for (const name of new Set(pods.flatMap(({ nodeName }) => nodeName ?? []))) {
      const host = await readHost(this.#api, name);
      if (host === undefined) continue;
      const isDeleting = host.metadata['deletionTimestamp'] !== undefined;
      if (isDeleting || isCordoned(host) || whyUnfit(host, { tolerations }) !== null)
        cordoned.push(name);
    }
    return cordoned;
  }

  async #hasFreeHost(observed: Observed): Promise<boolean> {
    if (drainNoteOf(budgetOf(observed)?.object, LAGGARD_ANNOTATION) === null) return false;
    const { placement } = observed.cluster.spec;
    const labelSelector = Object.entries(placement.nodeSelector ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .join();
    const query = { labelSelector, limit: String(SEARCHED_HOSTS_MAX) };
    const path = collectionPath(kindOf('Node'), null);
    const { items } = await this.#api.request({ method: 'GET', path, query });
    const used = new Set(observed.pods.map(({ nodeName }) => nodeName));
    return (items as readonly Host[]).some(
      (host) => !used.has(host.metadata.name) && takesPods(host, placement),
    );
  }
}

function mayBlockDrains(observed: Observed): boolean {
  const budget = budgetOf(observed)?.object;
  if (observed.pods.length < 2) return false;
  const isOpen = isInForce(budget, 'Open') || isInForce(budget, 'Unguarded');
  return !isOpen || hasStuckNewcomer(observed) || hasSoleReplicas(observed.admin.cluster);
}
