/**
 * What Kubernetes does with the objects of the API server in memory: the StatefulSet controller and
 * the kubelets, once in a tick, over model nodes. Deleted pods end with the next tick.
 */
import { createHash } from 'node:crypto';
import type { FakeApiServer } from '../kube/testing/fakeApiServer.ts';
import type { Stored } from '../kube/listWatch.ts';
import { DATA, NODE } from '../desired/names.ts';
import { BUDGET_KIND, POD_NAME_LABEL } from '../desired/policies.ts';
import type { Host } from '../observe/hostFit.ts';
import { imageAndIdOf } from '../plan/testing/model.ts';
import { ModelNodes } from '../plan/testing/nodes.ts';
import { ModelServices } from './modelServices.ts';
import { ModelVolumes } from './modelVolumes.ts';

const HOSTNAME = 'kubernetes.io/hostname';

interface Template {
  readonly metadata: { readonly labels: Readonly<Record<string, string>> };
  readonly spec: object;
}

interface SetSpec {
  readonly replicas: number;
  readonly updateStrategy: { readonly type: string };
  readonly template: Template;
  readonly volumeClaimTemplates: readonly [
    { readonly metadata: { readonly name: string }; readonly spec: object },
  ];
}

interface ClaimSpec {
  readonly storageClassName?: string;
  readonly resources: { readonly requests: object };
}

interface Revision {
  readonly hash: string;
  readonly template: Template;
}

/** A pod, and whose it is. */
export interface Place {
  readonly nodes: ModelNodes;
  readonly ordinal: number;
}

export class ModelKubernetes {
  readonly #server: FakeApiServer;
  readonly volumes: ModelVolumes;
  readonly services: ModelServices;
  /** How often the hosts of pods got another address, by pod. */
  readonly #moves = new Map<string, number>();
  /** By `namespace/name` of their cluster. They outlive it, as volumes do. */
  readonly #nodes = new Map<string, ModelNodes>();
  readonly #addresses = new Map<string, Place>();
  /** What all pods of a StatefulSet had last, by its UID. */
  readonly #current = new Map<string, Revision>();
  readonly #hashes = new WeakMap<Template, string>();
  #addressCount = 0;
  /** Images that never run. */
  readonly badImages = new Set<string>();
  /** Names of pods that find no host. */
  readonly hostless = new Set<string>();
  /** The whole status of pods that do not run, by name. */
  readonly statuses = new Map<string, object>();
  /** The host of each volume there has been. It is a new one, unless the pod may share a host. */
  readonly #volumeHosts = new Map<string, string>();
  /** Hosts that have a fresh volume to offer. */
  readonly spareHosts = new Set<string>();
  /** Pods name their host also if they do not share it. */
  namesHosts = false;
  /** Of new volumes. */
  reclaimPolicy: 'Delete' | 'Retain' = 'Delete';
  /** No new host is available. */
  isPoolExhausted = false;
  /** Names of deleted pods that are slow to stop. */
  readonly lingering = new Set<string>();
  /** The hosts are cut off: the API server sees pods that are not ready, and they serve on. */
  isCutOff = false;
  /** The names of mirror workers' pods whose kubelet is gone. */
  readonly lostWorkers = new Set<string>();

  constructor(server: FakeApiServer) {
    this.#server = server;
    this.volumes = new ModelVolumes(server);
    this.services = new ModelServices(server);
  }

  get clusters(): readonly ModelNodes[] {
    return [...this.#nodes.values()];
  }

  nodesOf(namespace: string, name: string): ModelNodes {
    const key = `${namespace}/${name}`;
    return this.#nodes.getOrInsertComputed(key, () => new ModelNodes({ namespace, name }));
  }

  /** Lets another cluster have the name. @returns what brings the nodes of this one back. */
  setAside(namespace: string, name: string): () => void {
    const key = `${namespace}/${name}`;
    const nodes = this.nodesOf(namespace, name);
    this.#nodes.delete(key);
    return () => void this.#nodes.set(key, nodes);
  }

  /** Who answers at an address. */
  at(ip: string): Place | null {
    return this.isCutOff ? null : (this.#addresses.get(ip) ?? null);
  }

  placeOf({ metadata: { namespace, name } }: Stored): Place {
    const dash = name.lastIndexOf('-');
    const nodes = this.nodesOf(namespace, name.slice(0, dash));
    return { nodes, ordinal: Number(name.slice(dash + 1)) };
  }

  tick(): void {
    for (const nodes of this.#nodes.values()) nodes.tick();
    for (const set of this.#server.all('StatefulSet')) this.#keep(set);
    for (const pod of this.#server.all('Pod'))
      if (!this.lostWorkers.has(pod.metadata.name)) this.#advance(pod);
    for (const budget of this.#server.all(BUDGET_KIND)) this.#observe(budget);
    this.volumes.tick();
    this.services.tick();
  }

  #observe({ metadata: { namespace, name, generation } }: Stored): void {
    const status = { observedGeneration: generation };
    this.#server.put({ kind: BUDGET_KIND, metadata: { namespace, name }, status });
  }

  #keep(set: Stored): void {
    const { replicas, template, updateStrategy } = set['spec'] as SetSpec;
    const { namespace, name, uid, generation } = set.metadata;
    if (!('volumeClaimTemplates' in (set['spec'] as object))) {
      // Mirror workers, whose pods are not modelled.
      const status = {
        observedGeneration: generation,
        updatedReplicas: replicas,
        readyReplicas: replicas - this.lostWorkers.size,
      };
      this.#server.put({ kind: 'StatefulSet', metadata: { namespace, name }, status });
      return;
    }
    const hash = this.#hashOf(template);
    const wanted = { hash, template };
    if (this.#isUpdated(set, hash)) this.#current.set(uid, wanted);
    const current = this.#current.getOrInsert(uid, wanted);
    const revisions = { updateRevision: hash, currentRevision: current.hash };
    const status = { ...revisions, observedGeneration: generation };
    this.#server.put({ kind: 'StatefulSet', metadata: { namespace, name }, status });
    for (let ordinal = 1; ordinal <= replicas; ordinal += 1) {
      const pod = this.#server.find('Pod', namespace, `${name}-${ordinal}`);
      const made = updateStrategy.type === 'OnDelete' ? wanted : current;
      if (pod === null) this.#create(set, ordinal, made);
    }
    for (const pod of this.#server.all('Pod')) {
      const place = this.placeOf(pod);
      if (place.nodes !== this.nodesOf(namespace, name) || place.ordinal <= replicas) continue;
      this.#end(pod);
    }
  }

  #hashOf(template: Template): string {
    return this.#hashes.getOrInsertComputed(template, () =>
      createHash('sha1').update(JSON.stringify(template)).digest('hex'),
    );
  }

  /** All pods are ready, and of the wanted template. */
  #isUpdated({ metadata: { namespace, name }, ...set }: Stored, hash: string): boolean {
    const { replicas } = set['spec'] as SetSpec;
    return Array.from({ length: replicas }, (_, index) =>
      this.#server.find('Pod', namespace, `${name}-${index + 1}`),
    ).every((pod) => {
      if (pod === null || !this.placeOf(pod).nodes.isUp(this.placeOf(pod).ordinal)) return false;
      const labels = pod.metadata['labels'] as Readonly<Record<string, string>>;
      return labels['controller-revision-hash'] === hash;
    });
  }

  #create(set: Stored, ordinal: number, { hash, template }: Revision): void {
    const { namespace, name, uid } = set.metadata;
    const { volumeClaimTemplates } = set['spec'] as SetSpec;
    const [claim] = volumeClaimTemplates;
    const claimName = `${claim.metadata.name}-${name}-${ordinal}`;
    if (this.#server.find('PersistentVolumeClaim', namespace, claimName) === null) {
      const metadata = { ...claim.metadata, namespace, name: claimName };
      const status = { phase: 'Pending' };
      this.#server.put({ kind: 'PersistentVolumeClaim', metadata, spec: claim.spec, status });
      this.nodesOf(namespace, name).changeDisk(ordinal);
    }
    const labels = {
      ...template.metadata.labels,
      'controller-revision-hash': hash,
      [POD_NAME_LABEL]: `${name}-${ordinal}`,
    };
    const ownerReferences = [{ kind: 'StatefulSet', name, uid, controller: true }];
    const metadata = { namespace, name: `${name}-${ordinal}`, labels, ownerReferences };
    this.#server.put({ kind: 'Pod', metadata, spec: template.spec, status: { phase: 'Pending' } });
  }

  #advance(pod: Stored): void {
    const { nodes, ordinal } = this.placeOf(pod);
    if (pod.metadata['deletionTimestamp'] !== undefined) {
      if (!this.lingering.has(pod.metadata.name)) this.#end(pod);
      return;
    }
    const { namespace, name } = pod.metadata;
    const status = this.statuses.get(name);
    if (status !== undefined) {
      nodes.stop(ordinal);
      this.#server.put({ kind: 'Pod', metadata: { namespace, name }, status });
      return;
    }
    const { phase } = pod['status'] as { phase: string };
    if (phase === 'Pending' && !this.#schedule(pod)) return;
    const { image } = imageAndIdOf({ spec: { template: pod } });
    const isBad = this.badImages.has(image);
    if (phase === 'Running' && !isBad) nodes.start(ordinal);
    const isReady = !this.isCutOff && nodes.isUp(ordinal);
    this.#report(pod, { isReady, isBad: isBad && phase === 'Running' });
  }

  /** The host of a pod's volume goes, with the pod: at the same time, or before it is noticed. */
  loseHost(namespace: string, name: string): void {
    const host = this.#hostOf(namespace, name);
    if (host !== null) this.#server.remove('Node', '', host);
    const pod = this.#server.find('Pod', namespace, name);
    if (pod !== null) this.#end(pod);
  }

  /** The host of a pod gets another address. */
  moveHost(namespace: string, name: string): void {
    const key = `${namespace}/${name}`;
    this.#moves.set(key, (this.#moves.get(key) ?? 0) + 1);
  }

  /** The host that has its volume; null: it has none yet. */
  #hostOf(namespace: string, name: string): string | null {
    const claim = this.#server.find('PersistentVolumeClaim', namespace, `${DATA}-${name}`);
    const { volumeName } = (claim?.['spec'] ?? {}) as { volumeName?: string };
    return volumeName === undefined
      ? null
      : (this.#volumeHosts.get(volumeName) ?? volumeName.replace('volume', 'host'));
  }

  #isSchedulable(host: string): boolean {
    const found: Host | null = this.#server.find('Node', '', host);
    return found !== null && found.spec?.unschedulable !== true;
  }

  /** The host for a pod without a volume; null if there is none. */
  #freeHost(pod: Stored): string | null {
    const used = this.#server
      .all('Pod')
      .flatMap(({ metadata }) => this.#hostOf(metadata.namespace, metadata.name) ?? []);
    const shared = used.find(
      (host) =>
        used.filter((each) => each === host).length < hostLimitOf(pod) && this.#isSchedulable(host),
    );
    const spare = [...this.spareHosts].find((host) => this.#isSchedulable(host));
    return shared ?? spare ?? (this.isPoolExhausted ? null : `host-${this.#volumeHosts.size + 1}`);
  }

  /** Registers a Node. */
  addHost(name: string): void {
    const metadata = { namespace: '', name, labels: { [HOSTNAME]: name } };
    this.#server.put({ kind: 'Node', metadata });
  }

  hostOfVolume(name: string): string {
    return this.#volumeHosts.get(name) ?? '';
  }

  /** Creates a volume, and its host if that is new. */
  #bind(namespace: string, claimName: string, host: string): void {
    const name = `volume-${this.#volumeHosts.size + 1}`;
    this.#volumeHosts.set(name, host);
    this.spareHosts.delete(host);
    this.addHost(host);
    const matchExpressions = [{ key: HOSTNAME, operator: 'In', values: [host] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    const claim = this.#server.find('PersistentVolumeClaim', namespace, claimName);
    const { resources, storageClassName } = claim?.['spec'] as ClaimSpec;
    const spec = {
      nodeAffinity,
      storageClassName,
      capacity: resources.requests,
      claimRef: { namespace, name: claimName, uid: claim?.metadata.uid },
      persistentVolumeReclaimPolicy: this.reclaimPolicy,
    };
    this.#server.put({ kind: 'PersistentVolume', metadata: { namespace: '', name }, spec });
    this.volumes.bind({ namespace, name: claimName }, name);
  }

  /** A claim that names a volume may still wait to be bound to it. */
  #hasUsableClaim({ metadata: { namespace, name } }: Stored): boolean {
    const claim = this.#server.find('PersistentVolumeClaim', namespace, `${DATA}-${name}`);
    return claim?.['status'] !== undefined;
  }

  /** With a host it gets its volume, too. */
  #schedule(pod: Stored): boolean {
    const { namespace, name } = pod.metadata;
    const bound = this.#hostOf(namespace, name);
    const host = bound ?? this.#freeHost(pod);
    const isLost = bound !== null && !this.#isSchedulable(bound);
    if (host === null || this.hostless.has(name) || isLost || !this.#hasUsableClaim(pod)) {
      const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }];
      const status = { phase: 'Pending', conditions };
      this.#server.put({ kind: 'Pod', metadata: { namespace, name }, status });
      return false;
    }
    if (bound === null) this.#bind(namespace, `${DATA}-${name}`, host);
    const { clusterId } = imageAndIdOf({ spec: { template: pod } });
    const { nodes, ordinal } = this.placeOf(pod);
    const { diskId } = nodes.mount(ordinal, clusterId);
    if (hostLimitOf(pod) > 1) nodes.hosts.set(diskId, host);
    if (hostLimitOf(pod) > 1 || this.namesHosts) {
      const spec = { ...(pod['spec'] as object), nodeName: host };
      this.#server.put({ kind: 'Pod', metadata: { namespace, name }, spec });
    }
    return true;
  }

  #report(pod: Stored, { isReady, isBad }: { isReady: boolean; isBad: boolean }): void {
    const { namespace, name } = pod.metadata;
    const { ordinal } = this.placeOf(pod);
    const { podIP = this.#address(pod) } = pod['status'] as { podIP?: string };
    const waiting = isBad ? { waiting: { reason: 'CrashLoopBackOff' } } : { running: {} };
    const status = {
      phase: 'Running',
      podIP,
      hostIP: `192.0.2.${ordinal + 10 * (this.#moves.get(`${namespace}/${name}`) ?? 0)}`,
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
      // A mesh's proxy, which is always well.
      containerStatuses: [
        { name: 'istio-proxy', restartCount: 0, state: { running: {} } },
        { name: NODE, restartCount: 0, state: waiting },
      ],
    };
    this.#server.put({ kind: 'Pod', metadata: { namespace, name }, status });
  }

  #address(pod: Stored): string {
    this.#addressCount += 1;
    const ip = `10.0.${this.#addressCount >> 8}.${this.#addressCount & 0xff}`;
    this.#addresses.set(ip, this.placeOf(pod));
    return ip;
  }

  #end(pod: Stored): void {
    const { nodes, ordinal } = this.placeOf(pod);
    nodes.stop(ordinal);
    const { podIP } = pod['status'] as { podIP?: string };
    if (podIP !== undefined) this.#addresses.delete(podIP);
    this.#server.remove('Pod', pod.metadata.namespace, pod.metadata.name);
  }
}

/** How many pods its hard spread constraint allows on a host. */
function hostLimitOf(pod: Stored): number {
  const { topologySpreadConstraints: all = [] } = pod['spec'] as {
    topologySpreadConstraints?: readonly { maxSkew: number; minDomains?: number }[];
  };
  return all.find(({ minDomains }) => minDomains !== undefined)?.maxSkew ?? 1;
}
