/**
 * Evicts pods from the hosts that Karpenter has decided to terminate, for example at their expiry.
 * The annotation that prevents consolidation also stops Karpenter's own drain. It would then wait
 * for ever or, with a grace period, destroy all hosts of the same age at once. The disruption
 * budget lets these evictions through one at a time.
 */
import type { Logger } from '../../base/system/log.ts';
import type { Applier } from '../apply/applier.ts';
import { isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import { readHost } from '../observe/hostAddresses.ts';
import type { Observed, PodView } from '../observe/types.ts';

const DO_NOT_DISRUPT = 'karpenter.sh/do-not-disrupt';
const POOL_LABEL = 'karpenter.sh/nodepool';
/** How often a host of Karpenter is read. Any other host is read once. */
const CHECK_INTERVAL_MS = 60_000;
/** Well within the turn that a cordoned host gets (plan/drains/drains.ts). */
const RETRY_MS = 15_000;
/** The entries of deleted pods are not removed one by one. */
const REMEMBERED_COUNT_MAX = 10_000;

export interface RetiringHostsOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly applier: Pick<Applier, 'evict'>;
  readonly logger: Logger;
}

export class RetiringHosts {
  readonly #options: RetiringHostsOptions;
  /** When a pod's host is read next, by the pod's UID. */
  readonly #dueMs = new Map<string, number>();

  constructor(options: RetiringHostsOptions) {
    this.#options = options;
  }

  /**
   * Also for a paused cluster, whose hosts expire all the same. A spec that sets the annotation
   * itself gets what it asks for.
   * @throws {KubeError}, {Deposed}
   */
  async drain({ cluster, pods, nowMs }: Observed): Promise<void> {
    if (cluster.spec.podTemplate?.annotations?.[DO_NOT_DISRUPT] !== undefined) return;
    if (this.#dueMs.size > REMEMBERED_COUNT_MAX) this.#dueMs.clear();
    for (const pod of pods) {
      const { uid, nodeName, isDeleting } = pod;
      if (nodeName === null || isDeleting || nowMs < (this.#dueMs.get(uid) ?? 0)) continue;
      const state = await this.#stateOf(nodeName);
      this.#dueMs.set(uid, state === 'Unmanaged' ? Infinity : nowMs + CHECK_INTERVAL_MS);
      if (state !== 'Retiring') continue;
      this.#dueMs.set(uid, nowMs + RETRY_MS);
      await this.#evict(cluster.metadata.namespace, pod);
    }
  }

  async #stateOf(hostName: string): Promise<'Unmanaged' | 'Staying' | 'Retiring'> {
    try {
      const { metadata } = (await readHost(this.#options.api, hostName)) ?? {};
      if (!Object.hasOwn(metadata?.['labels'] ?? {}, POOL_LABEL)) return 'Unmanaged';
      return metadata?.['deletionTimestamp'] === undefined ? 'Staying' : 'Retiring';
    } catch (error) {
      if (isRefusal(error)) return 'Unmanaged'; // an operator of one namespace may not read hosts
      throw error;
    }
  }

  async #evict(namespace: string, { name, uid }: PodView): Promise<void> {
    const { applier, logger } = this.#options;
    const pod = `${namespace}/${name}`;
    try {
      await applier.evict({ namespace, name }, uid);
      logger.log('info', 'evicted a pod from a host that is being terminated', { pod });
    } catch (error) {
      if (!(error instanceof AdminRefusal) && !isRefusal(error)) throw error;
      logger.log('info', 'a host that is being terminated has to wait', {
        pod,
        why: error.message,
      });
    }
  }
}
