/** What whole operators do when a cluster moves to other hosts. As in scenarios.ts. */
import { MOVE_ANNOTATION, requestedMove } from '../api/move.ts';
import { KIND } from '../api/walrusCluster.ts';
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';
import type { Asked } from '../kube/testing/fakeApiServer.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { check } from './scenarios.ts';
import { aboutToBeRenewed } from './volumeScenarios.ts';
import { NAMESPACE } from './world.ts';
import type { World } from './world.ts';

export const NAME = 'sea';
const SETTLE_MS = 900_000;
const STALL_MS = 120_000;
const LOOK_MS = 250;
const ORDINALS = [1, 2, 3, 4, 5, 6];

/** Another pool, with another StorageClass. */
export const NEW_POOL: Pick<WalrusClusterSpec, 'placement' | 'storage'> = {
  placement: { topologyKey: 'zone', allowSharedHosts: false, nodeSelector: { pool: 'new' } },
  storage: { size: '1Gi', storageClassName: 'fast' },
};

/** A cluster whose old hosts take no more pods. It checks the promises of a move all the time. */
export class MovingCluster {
  readonly world: World;
  readonly nodes: ModelNodes;
  /** The size of the new pool. */
  newHosts = Infinity;
  /** False once the scenario itself takes a node away, or lets a rollout do so. */
  isUndisturbed = true;
  #oldVolumes: readonly string[] = [];

  private constructor(world: World) {
    this.world = world;
    this.nodes = world.kubernetes.nodesOf(NAMESPACE, NAME);
    const watch = world.server.onRequest;
    world.server.onRequest = (asked) => {
      this.#checkRemoval(asked);
      watch(asked);
    };
    this.#look();
  }

  static async start(replicas: number): Promise<MovingCluster> {
    const replicasMax = Math.min(replicas, 3);
    return new MovingCluster(await aboutToBeRenewed({ replicas, replicasMax }));
  }

  get volumes(): readonly string[] {
    return ORDINALS.flatMap((ordinal) => this.#volumeOf(ordinal) ?? []);
  }

  /** Cordons the present hosts, and requests a move. */
  move(name: string, spec: Partial<WalrusClusterSpec> = {}): void {
    this.#oldVolumes = this.volumes;
    this.annotate(name);
    this.world.apply(NAME, spec);
  }

  /** @param name - '' cancels the move. */
  annotate(name: string): void {
    const annotations = {
      ...this.world.clusterOf(NAME).metadata.annotations,
      [MOVE_ANNOTATION]: name,
    };
    const metadata = { namespace: NAMESPACE, name: NAME, annotations };
    this.world.server.put({ kind: KIND, metadata });
  }

  /** @throws {Error} that begins with the property that does not hold. */
  async until(isDone: () => boolean): Promise<void> {
    const { world } = this;
    const isOver = (): boolean => world.breaches.length > 0 || isDone();
    await world.scheduler.run(world.scheduler.nowMs + SETTLE_MS, isOver);
    if (!isOver()) world.breach('Converges', JSON.stringify(world.clusterOf(NAME).status));
    check(world);
  }

  /** Waits as a script does, which then deletes the old hosts. */
  async completed(): Promise<void> {
    const { world, nodes } = this;
    const cluster = world.clusterOf(NAME);
    await this.until(() => world.clusterOf(NAME).status?.completedMove === requestedMove(cluster));
    const old = this.volumes.filter((volume) => this.#oldVolumes.includes(volume));
    const counts = [
      nodes.members.length,
      nodes.members.filter((id) => nodes.isCaughtUp(id)).length,
    ];
    if (old.length > 0 || counts.some((count) => count !== cluster.spec.replicas))
      world.breach('CompleteIsTrue', `nodes ${nodes.members.join()}, ${old.length} old volumes`);
    await this.until(() => world.isSettled(NAME));
  }

  #volumeOf(ordinal: number): string | undefined {
    const claim = this.world.server.find(
      'PersistentVolumeClaim',
      NAMESPACE,
      `data-${NAME}-${ordinal}`,
    );
    return (claim?.['spec'] as { volumeName?: string } | undefined)?.volumeName;
  }

  /** A member has replicas, so neither its pod nor its claim may go. */
  #checkRemoval({ verb, resource, name }: Asked): void {
    const isRemoval = verb === 'delete' || resource === 'pods/eviction';
    const ordinal = Number(name?.split('-').at(-1));
    if (this.isUndisturbed && isRemoval && this.nodes.isMember(ordinal))
      this.world.breach('KeepsAllReplicas', `${verb} ${resource} ${name}`);
  }

  #look(): void {
    const { world, nodes } = this;
    const upCount = nodes.members.filter((ordinal) => nodes.isUp(ordinal)).length;
    if (this.isUndisturbed && upCount < nodes.replicasMax)
      world.breach('KeepsAllReplicas', `${upCount} nodes are up`);
    const usedCount = this.volumes.filter((volume) => !this.#oldVolumes.includes(volume)).length;
    world.kubernetes.hostless.clear();
    for (const ordinal of ORDINALS) {
      const volume = this.#volumeOf(ordinal);
      const hasHost =
        volume === undefined ? usedCount < this.newHosts : !this.#oldVolumes.includes(volume);
      if (!hasHost) world.kubernetes.hostless.add(`${NAME}-${ordinal}`);
    }
    world.scheduler.schedule(LOOK_MS, () => this.#look());
  }
}

/**
 * Three nodes move to another pool and StorageClass.
 * @param killedAfter - The write after which the operator ends; another one is started.
 * @returns how many writes there were.
 */
export async function moved(killedAfter = 0): Promise<number> {
  const sea = await MovingCluster.start(3);
  const writes = sea.world.killAfterWrite(killedAfter);
  sea.move('first', NEW_POOL);
  await sea.completed();
  return writes.count;
}

/** The same move outlasts every timeout of a rollout, because the other nodes lack free space. */
export async function movedSlowly(): Promise<void> {
  const sea = await MovingCluster.start(3);
  sea.nodes.departureRefusal = 'NoRoom';
  sea.move('first', { ...NEW_POOL, upgrade: { strategy: 'Rolling', catchUpTimeout: '1m' } });
  await sea.world.run(STALL_MS);
  sea.nodes.departureRefusal = null;
  await sea.completed();
}
