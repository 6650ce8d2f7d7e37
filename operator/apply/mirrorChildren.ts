/** Keeps the children of a WalrusMirror up to date. Kubernetes deletes them with it. */
import type { Clock } from '../../base/system/clock.ts';
import type { MirrorJudgement } from '../api/mirrorReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { PROPERTIES_KEY, workersNameOf } from '../api/walrusMirror.ts';
import type { WalrusMirror } from '../api/walrusMirror.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import {
  childLabelsOf,
  selectorOf,
  workerAccount,
  workerPolicy,
  workerSet,
  workerUser,
} from '../desired/mirrorWorkers.ts';
import type { KubernetesObject, OperatorDefaults } from '../desired/types.ts';
import { isKubeError, isRefusal } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { collectionPath, kindOf, objectPath } from '../kube/paths.ts';
import { readSecret } from '../observe/security.ts';
import { controllerOf } from '../observe/views.ts';
import { contains } from '../plan/containment.ts';
import type { FoundWorkers } from '../plan/mirrors.ts';
import type { Applier } from './applier.ts';
import type { ClusterSecretsOptions } from './clusterSecrets.ts';

const KINDS = [USER_KIND, 'ServiceAccount', 'NetworkPolicy', 'StatefulSet'];
/** How long a pod may outlast its grace period before its host counts as lost. */
const OVERDUE_MS = 30_000;

type SetStatus = Partial<
  Record<'observedGeneration' | 'readyReplicas' | 'updatedReplicas', number>
>;

export interface MirrorChildrenOptions extends ClusterSecretsOptions {
  readonly applier: Pick<Applier, 'write' | 'forceDelete'>;
  readonly clock: Clock;
  readonly defaults: OperatorDefaults;
  /** Whether every node accepts TLS from clients. */
  readonly acceptsTls: boolean;
}

/** A restored child has no owner, and is adopted by its labels. */
function isChildOf(mirror: WalrusMirror, object: Stored): boolean {
  const controller = controllerOf(object);
  if (controller !== null) return controller.uid === mirror.metadata.uid;
  return contains(object, { metadata: { labels: childLabelsOf(mirror) } });
}

/** Lasts for one pass. */
export class MirrorChildren {
  readonly #options: MirrorChildrenOptions;
  readonly #cluster: WalrusCluster;
  readonly #mirror: WalrusMirror;
  /** By kind. */
  readonly #found = new Map<string, Stored>();

  constructor(options: MirrorChildrenOptions, cluster: WalrusCluster, mirror: WalrusMirror) {
    this.#options = options;
    this.#cluster = cluster;
    this.#mirror = mirror;
  }

  /** @throws {KubeError}, {Deposed} */
  async keep(): Promise<FoundWorkers> {
    const obstacle = await this.#keepAll().catch((error: unknown): MirrorJudgement => {
      // 404: the definition of WalrusUser is missing.
      if (isRefusal(error) || isKubeError(error, 404)) return ['False', 'Refused', error.message];
      throw error;
    });
    return { obstacle, readyWorkers: this.#readyWorkers };
  }

  /** Does not count the pods of an earlier template. */
  get #readyWorkers(): number {
    const set = this.#found.get('StatefulSet');
    const status: SetStatus = set?.['status'] ?? {};
    if (status.observedGeneration !== set?.metadata['generation']) return 0;
    return Math.min(status.readyReplicas ?? 0, status.updatedReplicas ?? 0);
  }

  /**
   * A StatefulSet replaces an evicted pod only after its kubelet confirms the end, which that of a
   * lost host never does. Workers may overlap (docs/adr/0290), so they need no confirmation.
   */
  async #replaceLostWorkers(): Promise<void> {
    const { api, applier, clock } = this.#options;
    const set = this.#found.get('StatefulSet');
    if (set === undefined || this.#readyWorkers >= this.#mirror.spec.workers) return;
    const labels = Object.entries(selectorOf(this.#mirror)).map((label) => label.join('='));
    const { items } = await api.request({
      method: 'GET',
      path: collectionPath(kindOf('Pod'), set.metadata.namespace),
      query: { labelSelector: labels.join() },
    });
    for (const pod of items as readonly Stored[]) {
      const graceEnd = pod.metadata['deletionTimestamp'];
      if (typeof graceEnd !== 'string' || controllerOf(pod)?.uid !== set.metadata.uid) continue;
      if (clock.wallMs() - Date.parse(graceEnd) >= OVERDUE_MS)
        await applier.forceDelete(this.#cluster, pod.metadata);
    }
  }

  async #keepAll(): Promise<MirrorJudgement | null> {
    const cluster = this.#cluster;
    const mirror = this.#mirror;
    const name = workersNameOf(mirror);
    for (const kind of KINDS) {
      const found = await this.#read(kind, name);
      if (found === null) continue;
      if (!isChildOf(mirror, found))
        return ['False', 'NameTaken', `The ${kind} ${name} belongs to something else`];
      this.#found.set(kind, found);
    }
    if (cluster.spec.paused)
      return [
        'Unknown',
        'ClusterPaused',
        'Unset spec.paused on the WalrusCluster to apply changes',
      ];
    await this.#replaceLostWorkers();
    await this.#apply(workerUser(mirror, cluster));
    await this.#apply(workerAccount(mirror));
    const uid = this.#found.get('NetworkPolicy')?.metadata.uid;
    if (cluster.spec.networkPolicy) await this.#apply(workerPolicy(mirror));
    else if (uid !== undefined)
      await this.#options.applier.write(cluster, {
        type: 'Delete',
        kind: 'NetworkPolicy',
        name,
        uid,
      });
    return await this.#keepWorkers();
  }

  async #keepWorkers(): Promise<MirrorJudgement | null> {
    const { api, defaults } = this.#options;
    const cluster = this.#cluster;
    const mirror = this.#mirror;
    const sourceVersion = await this.#sourceVersion();
    if (typeof sourceVersion !== 'string') return sourceVersion;
    const { status } = (this.#found.get(USER_KIND) ?? {}) as Pick<WalrusUser, 'status'>;
    const { secretName: userSecret = '', conditions = [] } = status ?? {};
    const secret = userSecret === '' ? null : await readSecret(api, cluster, userSecret);
    if (secret === null) {
      const why = conditions.map(({ message }) => message).join(' ');
      return [
        'Unknown',
        'Starting',
        `Waiting for the WalrusUser ${workersNameOf(mirror)}. ${why}`.trim(),
      ];
    }
    const secretVersions = [secret.version, sourceVersion].join();
    const hasTls = 'ca.crt' in secret.texts && this.#options.acceptsTls;
    await this.#apply(workerSet(mirror, { cluster, defaults, userSecret, hasTls, secretVersions }));
    return null;
  }

  /** A checksum of the content would let readers of the pod guess the password. */
  async #sourceVersion(): Promise<string | MirrorJudgement> {
    const { source, workers } = this.#mirror.spec;
    if (source.secretName === undefined || workers === 0) return '';
    const secret = await readSecret(this.#options.api, this.#cluster, source.secretName);
    if (secret !== null && PROPERTIES_KEY in secret.texts) return secret.version;
    const problem = secret === null ? 'does not exist' : `has no key ${PROPERTIES_KEY}`;
    return ['False', 'SecretUnusable', `The Secret ${source.secretName} ${problem}`];
  }

  async #apply(object: KubernetesObject): Promise<void> {
    if (contains(this.#found.get(object.kind), object)) return;
    const applied = await this.#options.applier.write(this.#cluster, { type: 'Apply', object });
    this.#found.set(object.kind, applied as Stored);
  }

  async #read(kind: string, name: string): Promise<Stored | null> {
    const path = objectPath(kindOf(kind), this.#mirror.metadata.namespace, name);
    try {
      return (await this.#options.api.request({ method: 'GET', path })) as Stored;
    } catch (error) {
      if (isKubeError(error, 404)) return null;
      throw error;
    }
  }
}
