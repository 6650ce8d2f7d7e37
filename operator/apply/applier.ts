/**
 * Does what a plan says, and nothing else. Each write is conditional on the state that the plan was
 * based on. If an object has changed since, the write is refused, and the next pass finds out why.
 */
import type { Team } from '../../base/cluster/teams.ts';
import type { Logger } from '../../base/system/log.ts';
import { SPARE_LABEL } from '../api/move.ts';
import { BOOTSTRAP_DISK_ANNOTATION, KIND, REPLACING_ANNOTATION } from '../api/walrusCluster.ts';
import type { WalrusCluster, WalrusClusterStatus } from '../api/walrusCluster.ts';
import type { WalrusMirror, WalrusMirrorStatus } from '../api/walrusMirror.ts';
import type { WalrusTopic, WalrusTopicStatus } from '../api/walrusTopic.ts';
import type { WalrusUser, WalrusUserStatus } from '../api/walrusUser.ts';
import { namesOf } from '../desired/names.ts';
import { KEEPS_REVISIONS } from '../desired/statefulSet.ts';
import type { KubernetesObject } from '../desired/types.ts';
import { APPLY, MERGE, isBudgetUsedUp, isKubeError, isRefusal } from '../kube/api.ts';
import type { Json, KubeApi } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { isIdle } from '../observe/types.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import type { ListenerOrder } from '../plan/listeners.ts';
import { BUSY } from '../plan/refusedAction.ts';
import { needsClosedBudget } from '../plan/replication/budget.ts';
import type { Departure, HostPods, RiskyAction, Write } from '../plan/types.ts';
import { actOnDisk } from './diskActions.ts';
import { checkBudgetClosed, deleteClaim } from './diskReplacement.ts';
import type { Preconditions, ReplacementTools } from './diskReplacement.ts';
import { stopPods } from './hostStop.ts';
import type { RecordStep } from './irreversible.ts';
import { checkNoKeptDisk } from './keptVolumes.ts';
import { checkReturn } from './stranding.ts';
import { checkUnused } from './unusedClaim.ts';
import { checkClass, checkCopies } from './volumeReplacement.ts';
import { asSeen, hostOf, leaderOf } from './observedPods.ts';

export const FIELD_MANAGER = 'walrus-operator';
const SCALE_MANAGER = `${FIELD_MANAGER}-scale`;

/**
 * Removes the fields of another update strategy, also those with other owners. An apply would leave
 * them in place, and be refused because of them.
 */
const RELEASED = {
  metadata: {},
  spec: { updateStrategy: { type: 'OnDelete', rollingUpdate: null } },
};

export interface ApplierOptions {
  readonly api: KubeApi;
  readonly admin: AdminClient;
  readonly logger: Logger;
  /** The term in which all of this was decided. */
  readonly term: Term;
}

export class Applier {
  readonly #options: ApplierOptions;
  /** Makes requests only while this operator leads. */
  readonly api: Pick<KubeApi, 'request'> = { request: (request) => this.#request(request) };

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /**
   * @returns the object as the API server now has it.
   * @throws {KubeError} also for a conflict: look again, then decide again; {Deposed}
   */
  async write(cluster: WalrusCluster, write: Write): Promise<Json | null> {
    const { namespace } = cluster.metadata;
    switch (write.type) {
      case 'Apply':
        return await this.#applyChild(cluster, write);
      case 'Keep': {
        this.#log(cluster, 'pods that are re-created keep their old template', {});
        const metadata = { uid: write.uid, annotations: { [REPLACING_ANNOTATION]: null } };
        const set = { namespace, name: namesOf(cluster).statefulSet };
        const spec = { updateStrategy: KEEPS_REVISIONS };
        return await this.#merge('StatefulSet', set, { metadata, spec });
      }
      case 'Delete':
        this.#log(cluster, 'deleting a child', { kind: write.kind, name: write.name });
        await this.#delete(objectPath(kindOf(write.kind), namespace, write.name), {
          uid: write.uid,
        });
        return null;
      case 'NoteClaim': {
        const annotations = { [BOOTSTRAP_DISK_ANNOTATION]: write.bootstrapDisk };
        this.#log(cluster, 'recording on a volume claim that the cluster starts', {
          claim: write.name,
        });
        return await this.#merge(
          'PersistentVolumeClaim',
          { namespace, name: write.name },
          { metadata: { uid: write.uid, annotations } },
        );
      }
      case 'LabelSpare':
        return await this.#labelSpare(cluster, write);
      case 'GrowClaim': {
        const { name: claim, uid, size } = write;
        this.#log(cluster, 'asking for another size of a volume', { claim, size });
        const spec = { resources: { requests: { storage: size } } };
        const body = { metadata: { uid }, spec };
        return await this.#merge('PersistentVolumeClaim', { namespace, name: claim }, body);
      }
      case 'DropClaim': {
        const { claim, pod } = write;
        this.#log(cluster, 'making a claim again that has no volume', { claim: claim.name });
        // The pod first: if it has just got a host, neither is deleted.
        for (const [kind, object] of [
          ['Pod', pod],
          ['PersistentVolumeClaim', claim],
        ] as const) {
          const { uid, resourceVersion } = object;
          const path = objectPath(kindOf(kind), namespace, object.name);
          await this.#delete(path, { uid, resourceVersion });
        }
        return null;
      }
      case 'ReplaceSet': {
        const { name: set, uid, resourceVersion } = write;
        this.#log(cluster, 'deleting the StatefulSet without its pods, to create it again', {});
        const path = objectPath(kindOf('StatefulSet'), namespace, set);
        await this.#delete(path, { uid, resourceVersion }, { propagationPolicy: 'Orphan' });
        return null;
      }
      case 'Annotate':
        return await this.#annotate(cluster, write);
    }
  }

  async #annotate(cluster: WalrusCluster, write: Write & { type: 'Annotate' }): Promise<Json> {
    const { annotations, resourceVersion } = write;
    this.#log(cluster, 'writing down', annotations);
    const metadata = { annotations, resourceVersion };
    return await this.#merge(KIND, cluster.metadata, { metadata });
  }

  /**
   * @param record - Is told of each irreversible step at once.
   * @throws {AdminRefusal} if a node or the API server refuses: the operator retries, and other
   *   passes of the cluster continue
   * @throws {KubeError}, {Deposed}
   */
  async act(observed: Observed, action: RiskyAction, record: RecordStep): Promise<void> {
    try {
      if (needsClosedBudget(action)) await checkBudgetClosed(this.#options.api, observed);
      assertHeld(this.#options.term);
      await this.#act(observed, action, record);
    } catch (error) {
      throw isRefusal(error) ? new AdminRefusal('Refused', error.message, error) : error;
    }
  }

  /** Logs what was done, but not what was refused. */
  async #act(observed: Observed, action: RiskyAction, record: RecordStep): Promise<void> {
    const { cluster } = observed;
    switch (action.type) {
      case 'Bootstrap': {
        const { ordinal, clusterId, diskId } = action;
        await checkNoKeptDisk(this.api, observed);
        await this.#options.admin.bootstrap(hostOf(observed, ordinal), { clusterId, diskId });
        this.#log(cluster, 'the cluster has started', { ordinal, clusterId, diskId });
        break;
      }
      case 'RecoverCluster': {
        const { ordinal, diskId, recovery, offsetGap } = action;
        const request = { diskId, recovery, offsetGap };
        await this.#options.admin.recover(hostOf(observed, ordinal), request);
        this.#log(cluster, 'requested a forced recovery', { ordinal, diskId, recovery });
        break;
      }
      case 'TransferLeadership': {
        const { from, to = null, epoch } = action;
        await this.#options.admin.transferLeadership(hostOf(observed, from), { to, epoch });
        this.#log(cluster, 'moved the metadata leadership', { from, epoch });
        break;
      }
      case 'SetVoters': {
        const { leader, metadataVoters, epoch } = action;
        await this.#options.admin.setVoters(hostOf(observed, leader), { metadataVoters, epoch });
        this.#log(cluster, 'changed the number of metadata voters', { metadataVoters, epoch });
        break;
      }
      case 'Scale':
        await this.#scale(observed, action, record);
        break;
      case 'RestartPod':
        await this.#restart(observed, action, record);
        break;
      case 'VacateHost':
        await this.#stopPods(observed, action, record);
        break;
      case 'ForgetDisk':
      case 'ReplaceDisk':
      case 'AbandonVolume':
      case 'ReuseVolume': {
        const tools = this.#replacementTools(observed, record);
        const { message, fields } = await actOnDisk(tools, observed, action);
        this.#log(cluster, message, fields);
      }
    }
  }

  /**
   * The replicas get an owner of their own first: an apply removes fields that it no longer names
   * and that have no other owner.
   */
  async #keepReplicas(
    { apiVersion, kind, metadata: { name, namespace } }: KubernetesObject,
    { replicas, resourceVersion }: { replicas: number; resourceVersion: string },
  ): Promise<void> {
    const metadata = { name, namespace, resourceVersion };
    await this.#apply(SCALE_MANAGER, { apiVersion, kind, metadata, spec: { replicas } });
  }

  async #applyChild(cluster: WalrusCluster, write: Write & { type: 'Apply' }): Promise<Json> {
    const { object, kept } = write;
    if (kept !== undefined) await this.#keepReplicas(object, kept);
    if (isReleased(object)) await this.#merge('StatefulSet', object.metadata, RELEASED);
    this.#log(cluster, 'applying a child', { kind: object.kind, name: object.metadata.name });
    return await this.#apply(FIELD_MANAGER, object);
  }

  async #labelSpare(cluster: WalrusCluster, write: Write & { type: 'LabelSpare' }): Promise<Json> {
    const { namespace } = cluster.metadata;
    const metadata = {
      uid: write.uid,
      labels: { [SPARE_LABEL]: write.isSpare ? 'true' : null },
    };
    return await this.#merge('Pod', { namespace, name: write.name }, { metadata });
  }

  async #apply(fieldManager: string, object: KubernetesObject): Promise<Json> {
    const { kind, metadata } = object;
    return await this.#request({
      method: 'PATCH',
      path: objectPath(kindOf(kind), metadata.namespace, metadata.name),
      query: { fieldManager, force: 'true' },
      contentType: APPLY,
      body: object,
    });
  }

  async #merge(
    kind: string,
    { namespace, name }: { readonly namespace: string; readonly name: string },
    body: Json,
  ): Promise<Json> {
    return await this.#request({
      method: 'PATCH',
      path: objectPath(kindOf(kind), namespace, name),
      query: { fieldManager: FIELD_MANAGER },
      contentType: MERGE,
      body,
    });
  }

  /**
   * Writes the status subresource.
   * @param resourceVersion - The version that the object still has to have. Absent: any.
   * @returns the object as the API server now has it.
   */
  async writeStatus(
    { apiVersion, kind, metadata }: WalrusCluster | WalrusTopic | WalrusUser | WalrusMirror,
    status: WalrusClusterStatus | WalrusTopicStatus | WalrusUserStatus | WalrusMirrorStatus,
    resourceVersion?: string,
  ): Promise<Json> {
    const { namespace, name } = metadata;
    return await this.#request({
      method: 'PATCH',
      path: `${objectPath(kindOf(kind), namespace, name)}/status`,
      query: { fieldManager: FIELD_MANAGER, force: 'true' },
      contentType: APPLY,
      body: { apiVersion, kind, metadata: { name, namespace, resourceVersion }, status },
    });
  }

  /** Removes a pod without waiting for its kubelet, so it may still run. Never for a node's pod. */
  async forceDelete(
    cluster: WalrusCluster,
    { name, uid }: { readonly name: string; readonly uid: string },
  ): Promise<void> {
    this.#log(cluster, 'force-deleting a pod that does not terminate', { pod: name });
    const path = objectPath(kindOf('Pod'), cluster.metadata.namespace, name);
    await this.#delete(path, { uid }, { gracePeriodSeconds: 0 });
  }

  async #restart(
    observed: Observed,
    action: RiskyAction & { type: 'RestartPod' },
    record: RecordStep,
  ): Promise<void> {
    const { namespace } = observed.cluster.metadata;
    const { ordinal, name, uid, isGated, isWithinBudget, why, volume } = action;
    if (volume === undefined) await checkReturn(this.#options.api, observed, ordinal);
    else await checkClass(this.#options.api, observed.cluster.spec.storage.storageClassName);
    // The answer from the beginning of the pass may be outdated: writes can take long, and a node
    // that was waiting to join may have joined.
    if (isGated) await this.#askAgain(observed, ordinal);
    else await this.#askWhetherItServes(observed, ordinal);
    if (volume !== undefined)
      await checkCopies(this.#options.admin, leaderOf(observed), { ...volume, ordinal });
    if (isWithinBudget) await this.evict({ namespace, name }, uid);
    else await this.#delete(objectPath(kindOf('Pod'), namespace, name), asSeen(observed, uid));
    this.#log(observed.cluster, 'restarted a pod', { pod: name, why });
    if (action.mates !== undefined) await this.#stopPods(observed, action.mates, record);
    if (volume === undefined) return;
    const claim = { name: volume.claim, uid: volume.uid };
    await deleteClaim(this.#replacementTools(observed, record), observed, claim);
  }

  async #stopPods(observed: Observed, pods: HostPods, record: RecordStep): Promise<void> {
    await stopPods(this.#replacementTools(observed, record), observed, pods);
    this.#log(observed.cluster, 'stopped the other pods of a host', { host: pods.host });
  }

  /**
   * Evicts the pod, as the drain of a host does. If both happen at once, the PodDisruptionBudget
   * allows only one.
   */
  async evict(metadata: { namespace: string; name: string }, uid: string): Promise<void> {
    try {
      await this.#request({
        method: 'POST',
        path: `${objectPath(kindOf('Pod'), metadata.namespace, metadata.name)}/eviction`,
        body: {
          apiVersion: 'policy/v1',
          kind: 'Eviction',
          metadata,
          deleteOptions: { preconditions: { uid } },
        },
      });
    } catch (error) {
      if (isKubeError(error, 404)) return;
      if (!isKubeError(error, 429)) throw error;
      const reason = isBudgetUsedUp(error) ? 'DisruptionBudget' : BUSY;
      throw new AdminRefusal(reason, error.message, error);
    }
  }

  async #askAgain(observed: Observed, ordinal: number): Promise<void> {
    const leader = observed.admin.cluster?.leader.nodeId ?? ordinal;
    const verdict = await this.#options.admin.canRestart(hostOf(observed, leader), ordinal);
    if (verdict === null) throw new AdminRefusal('NoAnswer', 'the nodes no longer respond');
    if (!verdict.isAllowed) throw new AdminRefusal(verdict.reason, verdict.message);
  }

  async #askWhetherItServes({ pods }: Observed, ordinal: number): Promise<void> {
    const ip = pods.find((pod) => pod.ordinal === ordinal)?.ip ?? null;
    const node = ip === null ? null : await this.#options.admin.node(ip);
    if (node === null || node.nodeId !== ordinal || isIdle(node)) return;
    throw new AdminRefusal('ServesNow', `node ${ordinal} serves now`);
  }

  #replacementTools(observed: Observed, record: RecordStep): ReplacementTools {
    return {
      admin: this.#options.admin,
      api: this.api,
      leader: leaderOf(observed),
      remove: (path, seen) => this.#delete(path, seen),
      record,
    };
  }

  /** @throws {AdminRefusal}, {Deposed} */
  async depart(observed: Observed, { ordinal, isLeaving }: Departure): Promise<void> {
    assertHeld(this.#options.term);
    await this.#options.admin.setLeaving(leaderOf(observed), ordinal, isLeaving);
    const what = isLeaving ? 'a node begins to leave the cluster' : 'a node stays after all';
    this.#log(observed.cluster, what, { ordinal });
  }

  /** @throws {AdminRefusal}, {Deposed} */
  async tellZone(observed: Observed, ordinal: number, zone: string): Promise<void> {
    assertHeld(this.#options.term);
    await this.#options.admin.setZone(leaderOf(observed), ordinal, zone);
    this.#log(observed.cluster, "the cluster is told the zone of a node's host", { ordinal, zone });
  }

  /** @throws {AdminRefusal}, {Deposed} */
  async tellEvacuation(observed: Observed, to: number, nodes: readonly number[]): Promise<void> {
    assertHeld(this.#options.term);
    await this.#options.admin.evacuate(hostOf(observed, to), nodes);
    this.#log(observed.cluster, 'set the nodes to evacuate', { to, nodes: nodes.join() });
  }

  /** @throws {AdminRefusal}, {Deposed} */
  async tellListeners(observed: Observed, { ordinal, addresses }: ListenerOrder): Promise<void> {
    assertHeld(this.#options.term);
    await this.#options.admin.setListeners(leaderOf(observed), ordinal, addresses);
    this.#log(observed.cluster, 'clients outside are told where a node is', {
      ordinal,
      ...addresses,
    });
  }

  /** @throws {AdminRefusal}, {Deposed} */
  async tellTeams(observed: Observed, teams: readonly Team[]): Promise<void> {
    assertHeld(this.#options.term);
    await this.#options.admin.setTeams(leaderOf(observed), teams);
    this.#log(observed.cluster, 'set the teams', { teams: teams.map(({ name }) => name).join() });
  }

  async #scale(
    observed: Observed,
    { from, to, resourceVersion, left }: RiskyAction & { type: 'Scale' },
    record: RecordStep,
  ): Promise<void> {
    const { cluster } = observed;
    const { namespace } = cluster.metadata;
    if (left !== null) {
      await this.#askWhetherItHasLeft(observed, from);
      await deleteClaim(this.#replacementTools(observed, record), observed, left);
    }
    const name = namesOf(cluster).statefulSet;
    if (to < from) await checkUnused(this.#options.api, cluster, from);
    await this.#request({
      method: 'PUT',
      path: `${objectPath(kindOf('StatefulSet'), namespace, name)}/scale`,
      query: { fieldManager: SCALE_MANAGER },
      body: {
        apiVersion: 'autoscaling/v1',
        kind: 'Scale',
        metadata: { name, namespace, resourceVersion },
        spec: { replicas: to },
      },
    });
    this.#log(cluster, 'changed the number of pods', { from, to });
  }

  async #askWhetherItHasLeft(observed: Observed, ordinal: number): Promise<void> {
    const answer = await this.#options.admin.nodes(leaderOf(observed));
    if (answer === null) throw new AdminRefusal('NoAnswer', 'the nodes no longer respond');
    if (!answer.nodes.some(({ nodeId }) => nodeId === ordinal)) return;
    throw new AdminRefusal('IsMember', `node ${ordinal} belongs to the cluster`);
  }

  /** By UID, so that an object that has taken the same name is never affected. */
  async #delete(
    path: string,
    preconditions: Preconditions,
    options: { propagationPolicy?: 'Orphan'; gracePeriodSeconds?: 0 } = {},
  ): Promise<void> {
    try {
      const defaults = { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy: 'Background' };
      const body = { ...defaults, preconditions, ...options };
      await this.#request({ method: 'DELETE', path, body });
    } catch (error) {
      if (!isKubeError(error, 404)) throw error;
    }
  }

  async #request(request: Parameters<KubeApi['request']>[0]): Promise<Json> {
    const { api, term } = this.#options;
    assertHeld(term);
    return api.request({ ...request, signal: term.signal });
  }

  #log(
    { metadata: { namespace, name } }: WalrusCluster,
    message: string,
    fields: Readonly<Record<string, string | number>>,
  ): void {
    this.#options.logger.log('info', message, { cluster: `${namespace}/${name}`, ...fields });
  }
}

/** A StatefulSet that names a pod to replace. */
function isReleased({ metadata: { annotations = {} } }: KubernetesObject): boolean {
  return annotations[REPLACING_ANNOTATION] !== undefined;
}
