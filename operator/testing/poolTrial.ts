/** A cluster with records on a node pool, whose signals are checked against what its disks hold. */
import { assertDefined } from '../../base/assert.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { BUDGET_KIND } from '../desired/policies.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { REPLICAS } from '../plan/testing/records.ts';
import type { ModelRecords } from '../plan/testing/records.ts';
import { ModelPool } from './modelPool.ts';
import type { Replacement } from './modelPool.ts';
import { check } from './scenarios.ts';
import { NAMESPACE, RESYNC_S, World } from './world.ts';
import type { OperatorProcess } from './world.ts';

export const NAME = 'sea';
const SEGMENTS = 8;
/** Shorter than the world's tick, so that the pool sees every state of the pods. */
const TICK_MS = 500;
const WAIT_MS_MAX = 3_600_000;
/** How long a signal may be outdated while an operator leads. */
const LAG_MS_MAX = (RESYNC_S + 5) * 1000;
/** Long enough for a pool to act on a budget that was left open. */
const OUTAGE_MS = 40_000;

export interface PoolOptions {
  readonly replicas?: number;
  readonly nodesPerHost?: number;
  readonly replacement?: Replacement;
  readonly reclaimPolicy?: 'Delete' | 'Retain';
  readonly storage?: Partial<WalrusCluster['spec']['storage']>;
  /** A topic with one replica has two segments on each node. */
  readonly hasUnreplicatedTopic?: boolean;
  /** The only property to check. Default: all. */
  readonly only?: 'NoRecordLost' | 'SignalsAreTrue';
}

export class PoolTrial {
  readonly world = new World();
  readonly nodes: ModelNodes = this.world.kubernetes.nodesOf(NAMESPACE, NAME);
  readonly pool: ModelPool;
  /** The `writeCount` at which the operator is killed. */
  killAfter = Infinity;
  /** Hosts go only as the budget and the operator allow, so redundancy must remain. */
  isUnforced = false;
  /** The disks that went without an eviction, and may take sole replicas with them. */
  readonly forcedDisks = new Set<string>();
  readonly #only: PoolOptions['only'];
  #operator: OperatorProcess | null = this.world.startOperator('a');
  readonly #wrongSinceMs = new Map<string, number>();
  #lostCount = 0;

  private constructor({ replacement = 'Delete', only }: PoolOptions) {
    this.pool = new ModelPool(this.world, NAME, replacement);
    this.#only = only;
  }

  static async start(options: PoolOptions = {}): Promise<PoolTrial> {
    const { replicas = 3, nodesPerHost, storage } = options;
    const trial = new PoolTrial(options);
    const { world, nodes } = trial;
    world.kubernetes.namesHosts = true;
    world.kubernetes.reclaimPolicy = options.reclaimPolicy ?? 'Delete';
    world.apply(NAME, { replicas, storage: { size: '1Gi', lostDiskHold: '10s', ...storage } });
    const { placement } = world.clusterOf(NAME).spec;
    if (nodesPerHost !== undefined)
      world.apply(NAME, { placement: { ...placement, nodesPerHost } });
    await world.settle(NAME, WAIT_MS_MAX);
    nodes.fill(SEGMENTS);
    world.onWritten = () => trial.#written();
    trial.#tick();
    if (options.hasUnreplicatedTopic !== true) return trial;
    nodes.sole.diskIds = [...nodes.disks.values()].flatMap(({ diskId }) => [diskId, diskId]);
    await trial.run(LAG_MS_MAX);
    return trial;
  }

  get records(): ModelRecords {
    return assertDefined(this.nodes.records, 'the trial has started');
  }

  /** The operators' writes so far, without statuses and events, of which there are hundreds. */
  get writeCount(): number {
    return this.world.writes.filter((write) => !/\/status | events /.test(write)).length;
  }

  /** Returns `STATUS REASON: MESSAGE`. */
  condition(type: string): string {
    const found = this.world.clusterOf(NAME).status?.conditions.find((each) => each.type === type);
    return `${found?.status} ${found?.reason}: ${found?.message}`;
  }

  /** Kills the operator. Another one starts after an outage. */
  killOperator(): void {
    const { world } = this;
    const killed = assertDefined(this.#operator, 'an operator runs');
    world.kill(killed);
    this.#operator = null;
    world.scheduler.schedule(OUTAGE_MS, () => {
      this.#operator = world.startOperator(`${killed.name}-again`);
    });
  }

  async run(durationMs: number): Promise<void> {
    await this.world.run(durationMs);
    check(this.world);
  }

  async until(isDone: () => boolean): Promise<void> {
    for (let waitedMs = 0; !isDone(); waitedMs += TICK_MS) {
      if (waitedMs > WAIT_MS_MAX) throw new Error(`Converges: ${this.condition('Ready')}`);
      await this.run(TICK_MS);
    }
  }

  /** Waits until this many disks have been replaced and refilled, and the status says so. */
  async healed(diskCount: number): Promise<void> {
    await this.until(
      () =>
        this.nodes.lostDisks.size === diskCount &&
        this.#fewestLive() >= REPLICAS &&
        this.condition('FullyReplicated').startsWith('True') &&
        this.world.isSettled(NAME),
    );
  }

  #fewestLive(): number {
    const up = [...this.nodes.disks].filter(([ordinal]) => this.nodes.isUp(ordinal));
    return this.records.fewestOn(up.map(([, { diskId }]) => diskId));
  }

  #tick(): void {
    this.pool.tick();
    const intact = [...this.nodes.disks.values()]
      .map(({ diskId }) => diskId)
      .filter((id) => !this.pool.destroyedDisks.has(id) && !this.nodes.lostDisks.has(id));
    const fewest = this.records.fewestOn(intact);
    if (fewest === 0) this.#breach('NoRecordLost', 'a segment is on no disk');
    if (this.nodes.sole.diskIds.some((id) => !intact.includes(id) && !this.forcedDisks.has(id)))
      this.#breach('NoRecordLost', 'a sole replica has gone with its host');
    if (this.isUnforced && fewest < REPLICAS - 1)
      this.#breach('OneCopyMissing', 'a segment is on one disk');
    if (this.isUnforced && this.nodes.leader === null)
      this.#breach('KeepsQuorum', 'the metadata has no leader');
    this.#checkSignals();
    this.world.scheduler.schedule(TICK_MS, () => this.#tick());
  }

  /** Lists each condition's status, and whether it would be true. */
  #claims(fewest: number): readonly (readonly [string, string, boolean])[] {
    const present = [...this.nodes.disks].filter(([, disk]) => !disk.hasLeft).map(([id]) => id);
    const areUp = [...this.nodes.members, ...present].every((id) => this.nodes.isUp(id));
    const isAnyLost = this.nodes.sole.diskIds.some((id) => this.forcedDisks.has(id));
    const isComplete = fewest >= REPLICAS && areUp && !isAnyLost && !this.#isLingering();
    const isSpread = isComplete && this.nodes.pinnedVoters === null;
    return [
      ['FullyReplicated', 'True', isSpread],
      ['FullyReplicated', 'False', !isSpread],
      ['Degraded', 'False', fewest >= REPLICAS],
      ['Degraded', 'True', !isComplete],
      ['Ready', 'True', fewest > 0 && areUp],
      ['Available', 'True', fewest > 0 && this.nodes.leader !== null],
      ['SurvivesHostLoss', 'True', fewest > 1],
    ];
  }

  #checkSignals(): void {
    const fewest = this.#fewestLive();
    const { nowMs } = this.world.scheduler;
    const isWatched = this.#operator?.operator.isLeading === true;
    for (const [type, status, isSo] of this.#claims(fewest)) {
      const claim = `${type} is ${status}`;
      const sinceMs = this.#wrongSinceMs.get(claim) ?? nowMs;
      if (isSo || !isWatched || !this.condition(type).startsWith(status))
        this.#wrongSinceMs.delete(claim);
      else this.#wrongSinceMs.set(claim, sinceMs);
      if (nowMs - sinceMs > LAG_MS_MAX)
        this.#breach('SignalsAreTrue', `${claim}, with ${fewest} replicas`);
    }
  }

  /** Whether a deleted pod still runs. */
  #isLingering(): boolean {
    const { kubernetes, server } = this.world;
    return [...kubernetes.lingering].some(
      (name) => server.find('Pod', NAMESPACE, name)?.metadata['deletionTimestamp'] !== undefined,
    );
  }

  #written(): void {
    const { world, nodes } = this;
    const isAdmission = world.writes.at(-1)?.endsWith('POST lost') === true;
    if (isAdmission && nodes.lostDisks.size > this.#lostCount) this.#checkClosed();
    this.#lostCount = nodes.lostDisks.size;
    if (this.writeCount < this.killAfter) return;
    this.killAfter = Infinity;
    this.killOperator();
  }

  #checkClosed(): void {
    const { metadata, spec, status } = this.world.server.find(
      BUDGET_KIND,
      NAMESPACE,
      NAME,
    ) as unknown as {
      metadata: { generation: number };
      spec: { maxUnavailable: number; unhealthyPodEvictionPolicy: string; selector: object };
      status: { observedGeneration: number };
    };
    const isClosed = spec.maxUnavailable === 0 && spec.unhealthyPodEvictionPolicy !== 'AlwaysAllow';
    const selectsAll = !('matchExpressions' in spec.selector);
    if (isClosed && selectsAll && status.observedGeneration === metadata.generation) return;
    this.#breach('ClosesBudgetFirst', JSON.stringify({ spec, status }));
  }

  #breach(property: string, detail: string): void {
    if ((this.#only ?? property) === property) this.world.breach(property, detail);
  }
}
