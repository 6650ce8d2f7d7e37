/**
 * Tells a cluster the zones of its pods' hosts. Kubernetes copies only a few labels to pods, and
 * none before version 1.35.
 */
import type { Applier } from '../apply/applier.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import { readHost } from '../observe/hostAddresses.ts';
import type { Observed } from '../observe/types.ts';

/** A host may be labeled after its pod has started. */
const UNLABELED_MS = 60_000;
/** The entries of deleted pods are not removed one by one. */
const SETTLED_COUNT_MAX = 10_000;

export interface ZoneKeeperOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly applier: Pick<Applier, 'tellZone'>;
}

export class ZoneKeeper {
  readonly #options: ZoneKeeperOptions;
  /** Until when a pod needs no further look, by its UID and the label. */
  readonly #settled = new Map<string, number>();

  constructor(options: ZoneKeeperOptions) {
    this.#options = options;
  }

  /** What a cluster or Kubernetes refuses delays nothing else. @throws {KubeError}, {Deposed} */
  async keep(observed: Observed): Promise<void> {
    const { cluster, pods, admin, nowMs } = observed;
    if (admin.cluster?.leader.isFresh !== true || cluster.spec.paused) return;
    if (this.#settled.size > SETTLED_COUNT_MAX) this.#settled.clear();
    for (const { nodeId, zone } of admin.cluster.nodes) {
      const pod = pods.find(({ ordinal, isReady }) => ordinal === nodeId && isReady);
      if (pod === undefined || pod.nodeName === null) continue;
      const key = `${pod.uid} ${cluster.spec.placement.topologyKey}`;
      if (nowMs < (this.#settled.get(key) ?? 0)) continue;
      const isKnown = await this.#reportZone(observed, { nodeId, zone }, pod.nodeName);
      this.#settled.set(key, isKnown ? Infinity : nowMs + UNLABELED_MS);
    }
  }

  /** @returns whether the cluster knows the zone of the host now. */
  async #reportZone(
    observed: Observed,
    node: { readonly nodeId: number; readonly zone: string },
    hostName: string,
  ): Promise<boolean> {
    const { api, applier } = this.#options;
    try {
      const host = await readHost(api, hostName);
      const labels = (host?.metadata['labels'] ?? {}) as Readonly<Record<string, string>>;
      const zone = labels[observed.cluster.spec.placement.topologyKey];
      if (zone !== undefined && zone !== node.zone)
        await applier.tellZone(observed, node.nodeId, zone);
      return zone !== undefined;
    } catch (error) {
      if (error instanceof AdminRefusal || isKubeError(error, 403)) return false;
      throw error;
    }
  }
}
