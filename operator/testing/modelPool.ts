/**
 * A managed node pool with local disks. It drains all its old hosts at once, evicts whenever the
 * budget allows, and then destroys the host's disk. It knows nothing about Walrus.
 */
import { DATA, NODE } from '../desired/names.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { NAMESPACE } from './world.ts';
import type { World } from './world.ts';

/**
 * Delete: the Node is deleted. Reimage: it returns with an empty volume. Cleanup: it is deleted,
 * and a provisioner deletes the claim.
 */
export type Replacement = 'Delete' | 'Reimage' | 'Cleanup';

/** From the eviction until the host is replaced. */
const DRAIN_MS = 4000;

export class ModelPool {
  /** The nodes whose hosts are waiting for an eviction. */
  readonly draining = new Set<number>();
  /** The shared hosts that are cordoned, and are replaced once they have no pods. */
  readonly #drainingHosts = new Set<string>();
  /** The nodes whose containers keep crashing, on intact disks. */
  readonly crashing = new Set<number>();
  /** What a node exits with because of its volume. */
  volumeFailure: (ordinal: number) => string | undefined = () => undefined;
  readonly destroyedDisks = new Set<string>();
  readonly #world: World;
  readonly #name: string;
  readonly #replacement: Replacement;
  readonly #nodes: ModelNodes;

  constructor(world: World, name: string, replacement: Replacement) {
    this.#world = world;
    this.#name = name;
    this.#replacement = replacement;
    this.#nodes = world.kubernetes.nodesOf(NAMESPACE, name);
  }

  tick(): void {
    for (const ordinal of this.draining) this.#evict(ordinal);
    for (const host of this.#drainingHosts) this.#evictFrom(host);
    for (const ordinal of this.#nodes.members) this.#reportCrash(ordinal);
  }

  /** Replaces a host now, as after a drain or its timeout. */
  replace(ordinal: number): void {
    const { kubernetes, server } = this.#world;
    const name = `${this.#name}-${ordinal}`;
    this.destroyedDisks.add(this.#nodes.disks.get(ordinal)?.diskId ?? '');
    this.crashing.delete(ordinal);
    kubernetes.hostless.delete(name);
    kubernetes.statuses.delete(name);
    if (this.#replacement === 'Reimage') {
      this.#nodes.changeDisk(ordinal);
      server.remove('Pod', NAMESPACE, name);
    } else kubernetes.loseHost(NAMESPACE, name);
    if (this.#replacement !== 'Cleanup') return;
    // By then the pod has been re-created, so it is left without a claim.
    this.#world.scheduler.schedule(DRAIN_MS, () => {
      server.remove('PersistentVolumeClaim', NAMESPACE, `${DATA}-${name}`);
    });
  }

  cordon(name: string, unschedulable = true): void {
    this.#world.server.put({
      kind: 'Node',
      metadata: { namespace: '', name },
      spec: { unschedulable },
    });
  }

  drainHost(host: string): void {
    this.cordon(host);
    this.#drainingHosts.add(host);
  }

  /** Replaces a shared host now, with all its disks. */
  replaceHost(host: string): void {
    if (this.#replacement === 'Reimage') this.cordon(host, false);
    for (const ordinal of this.#nodes.members)
      if (this.#nodes.hostOf(ordinal) === host) this.replace(ordinal);
  }

  #evictFrom(host: string): void {
    const { server, scheduler } = this.#world;
    const pods = server
      .all('Pod')
      .filter((pod) => (pod['spec'] as { nodeName?: string }).nodeName === host);
    for (const { metadata } of pods) this.tryEviction(metadata.name);
    if (pods.length > 0) return;
    this.#drainingHosts.delete(host);
    scheduler.schedule(DRAIN_MS, () => this.replaceHost(host));
  }

  tryEviction(name: string): boolean {
    const { server } = this.#world;
    const pod = server.find('Pod', NAMESPACE, name);
    if (pod === null || !server.mayBeEvicted(pod)) return false;
    const path = `${objectPath(kindOf('Pod'), NAMESPACE, name)}/eviction`;
    server.request('pool', {
      method: 'POST',
      path,
      body: { metadata: { namespace: NAMESPACE, name } },
    });
    return true;
  }

  #evict(ordinal: number): void {
    const { kubernetes, scheduler } = this.#world;
    const name = `${this.#name}-${ordinal}`;
    if (!this.tryEviction(name)) return;
    this.draining.delete(ordinal);
    kubernetes.hostless.add(name);
    scheduler.schedule(DRAIN_MS, () => this.replace(ordinal));
  }

  /** Plays the kubelet for a node that exits. */
  #reportCrash(ordinal: number): void {
    const { server, kubernetes } = this.#world;
    const name = `${this.#name}-${ordinal}`;
    const status = server.find('Pod', NAMESPACE, name)?.['status'] as { phase: string } | undefined;
    const message = this.crashing.has(ordinal)
      ? 'walrus: crashed'
      : (this.volumeFailure(ordinal) ?? this.#nodes.refusalOf(ordinal));
    if (message === null || status?.phase !== 'Running') kubernetes.statuses.delete(name);
    else if (!kubernetes.statuses.has(name)) {
      const lastTransitionTime = new Date(server.nowMs).toISOString();
      const state = { waiting: { reason: 'CrashLoopBackOff' } };
      const lastState = { terminated: { exitCode: 1, reason: 'Error', message } };
      kubernetes.statuses.set(name, {
        ...status,
        conditions: [{ type: 'Ready', status: 'False', lastTransitionTime }],
        containerStatuses: [{ name: NODE, state, lastState }],
      });
    }
  }
}
