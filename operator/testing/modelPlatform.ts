/**
 * A platform that replaces hosts one at a time, and checks the rule FinishesUnattended: while all
 * records can be kept and a host is available, every drain and every repair ends within a bound.
 * A person acts only after an alert, and only as the status advises.
 */
import { assertDefined } from '../../base/assert.ts';
import { MERGE } from '../kube/api.ts';
import { volumePath } from '../observe/volumes.ts';
import { KIND } from '../api/walrusCluster.ts';
import { durationMs } from '../desired/duration.ts';
import { DATA } from '../desired/names.ts';
import { OPERATOR_RULES } from '../desired/operatorAlertRules.ts';
import { ModelProvisioner, volumeNameOf } from './modelProvisioner.ts';
import { NAME, PoolTrial } from './poolTrial.ts';
import type { PoolOptions } from './poolTrial.ts';
import { NAMESPACE } from './world.ts';

/** Half of the hour after which GKE forces a drain. */
const BOUND_MS = 1_800_000;
const RETRY_MS = 5000;
const TICK_MS = 1000;
/** A host that returns is away for longer than the hold. */
const AWAY_MS = 45_000;
const STALE = 'walrus: Disk 1 of node 1 was declared lost and cannot come back';
const UNWRITABLE =
  'walrus: Cannot use /data as data directory: it is empty and not writable: EACCES';

/** What becomes of a host. The last two return under their old names. */
export const FATES = [
  'Replaced',
  'ReplacedLate',
  'Reimaged',
  'Unwritable',
  'ReturnsEmpty',
  'ReturnsIntact',
] as const;
export type Fate = (typeof FATES)[number];

/** The condition and the status on which each alert fires. */
const ALERTS = {
  WalrusDrainBlocked: ['DrainBlocked', 'True'],
  WalrusClusterNotReady: ['Ready', 'False'],
  WalrusClusterUnavailable: ['Available', 'False'],
} as const;

export class ModelPlatform {
  readonly trial: PoolTrial;
  readonly provisioner: ModelProvisioner;
  #addedCount = 0;

  private constructor(trial: PoolTrial) {
    this.trial = trial;
    this.provisioner = new ModelProvisioner(trial.world);
    trial.world.kubernetes.isPoolExhausted = true;
    trial.pool.volumeFailure = (ordinal) => this.provisioner.failures.get(this.volumeOf(ordinal));
    this.#tick();
  }

  static async start(
    options: PoolOptions = {},
    policy: 'Delete' | 'Retain' = 'Delete',
  ): Promise<ModelPlatform> {
    return new ModelPlatform(await PoolTrial.start({ ...options, reclaimPolicy: policy }));
  }

  volumeOf(ordinal: number): string {
    const name = `${DATA}-${NAME}-${ordinal}`;
    return (
      volumeNameOf(this.trial.world.server.find('PersistentVolumeClaim', NAMESPACE, name)) ?? ''
    );
  }

  hostOf(ordinal: number): string {
    return this.trial.world.kubernetes.hostOfVolume(this.volumeOf(ordinal));
  }

  addHost(): void {
    const { kubernetes } = this.trial.world;
    this.#addedCount += 1;
    kubernetes.addHost(`new-${this.#addedCount}`);
    kubernetes.spareHosts.add(`new-${this.#addedCount}`);
  }

  /** Gives the host of a node a bad link. */
  slow(ordinal: number): void {
    this.trial.records.lagging.add(this.#diskOf(ordinal));
  }

  /** Cordons a host, and evicts at once, as `kubectl drain` does. */
  async drain(host: string): Promise<void> {
    const { pool, world } = this.trial;
    pool.cordon(host);
    await this.#within(`the drain of ${host}`, () => {
      const pods = world.server
        .all('Pod')
        .filter((pod) => (pod['spec'] as { nodeName?: string }).nodeName === host);
      for (const { metadata } of pods) pool.tryEviction(metadata.name);
      return pods.length === 0;
    });
  }

  async replace(host: string, fate: Fate = 'Replaced'): Promise<void> {
    if (fate === 'Replaced') this.addHost();
    await this.drain(host);
    this.#end(host, fate);
  }

  /** Ends a host without an eviction. */
  force(host: string, fate: Fate = 'Replaced'): void {
    if (fate === 'Replaced') this.addHost();
    for (const ordinal of this.#nodesOn(host)) this.trial.forcedDisks.add(this.#diskOf(ordinal));
    this.#end(host, fate);
  }

  /** Waits until the replicated topics and the metadata are whole. */
  async healed(): Promise<void> {
    const { nodes, records } = this.trial;
    await this.#within('the repair', () => {
      const { members, voterCount } = nodes;
      const areWhole = members.every((ordinal) => nodes.isCaughtUp(ordinal));
      const fewest = records.fewestOn(members.map((ordinal) => this.#diskOf(ordinal)));
      const isTold = /^(?:True|False RecordsLost)/.test(this.trial.condition('FullyReplicated'));
      return areWhole && fewest >= 3 && voterCount === Math.min(5, members.length) && isTold;
    });
  }

  /** Waits for an alert, and runs the command in the condition that it names. */
  async followAdvice(alert: keyof typeof ALERTS): Promise<void> {
    const [type, status] = ALERTS[alert];
    const rule = assertDefined(
      OPERATOR_RULES.find((each) => each.alert === alert),
      'the alert exists',
    );
    const { world } = this.trial;
    await this.trial.until(() => {
      const found = world.clusterOf(NAME).status?.conditions.find((each) => each.type === type);
      if (found?.status !== status) return false;
      return world.server.nowMs - Date.parse(found.lastTransitionTime) > durationMs(rule.for);
    });
    const advice = this.trial.condition(type);
    for (const [pattern, run] of this.#commands()) {
      const [command, ...parts] = pattern.exec(advice) ?? [];
      if (command === undefined) continue;
      await run(...parts);
      return;
    }
    throw new Error(`AdviceWorks: no command in ${advice}`);
  }

  #commands(): readonly (readonly [RegExp, (...parts: string[]) => unknown])[] {
    const { world, nodes } = this.trial;
    const annotate = (key: string, value: string): void => {
      const annotations = { ...world.clusterOf(NAME).metadata.annotations, [key]: value };
      const metadata = { namespace: NAMESPACE, name: NAME, annotations };
      world.server.put({ kind: KIND, metadata });
    };
    const patch = (name: string, json: string): void => {
      const body = { metadata: { name }, ...(JSON.parse(json) as object) };
      world.server.request('user', {
        method: 'PATCH',
        path: volumePath(name),
        contentType: MERGE,
        body,
      });
    };
    const scale = async (count: string): Promise<void> => {
      this.addHost();
      world.apply(NAME, { replicas: Number(count) });
      await this.trial.until(() => nodes.isUp(Number(count)));
      nodes.sole.isUnplaceable = false;
    };
    const acceptLoss = (): void => {
      nodes.sole.diskIds = nodes.sole.diskIds.filter((id) => !nodes.lostDisks.has(id));
    };
    return [
      [/kubectl drain (\S+)/, (host) => this.replace(host)],
      [/kubectl patch pv (\S+) --type=merge -p '(.+?)'/, patch],
      [/kubectl annotate wc sea --overwrite (\S+)=(\S+)/, annotate],
      [/kubectl scale wc\/sea --replicas=(\d+)/, scale],
      [/walrus cluster accept-loss/, acceptLoss],
    ];
  }

  #end(host: string, fate: Fate): void {
    const { pool, nodes, world } = this.trial;
    const { server, kubernetes, scheduler } = world;
    const isInPlace = fate === 'Reimaged' || fate === 'Unwritable';
    for (const ordinal of this.#nodesOn(host)) {
      pool.destroyedDisks.add(this.#diskOf(ordinal));
      if (fate === 'Unwritable') this.provisioner.failures.set(this.volumeOf(ordinal), UNWRITABLE);
      if (fate === 'ReturnsIntact') this.provisioner.failures.set(this.volumeOf(ordinal), STALE);
      kubernetes.loseHost(NAMESPACE, `${NAME}-${ordinal}`);
      if (isInPlace) nodes.changeDisk(ordinal);
    }
    server.remove('Node', '', host);
    if (isInPlace) kubernetes.addHost(host);
    else if (fate === 'ReplacedLate') scheduler.schedule(2 * AWAY_MS, () => this.addHost());
    else if (fate !== 'Replaced') this.#returnLater(host);
  }

  /** It returns only once the operator has given up on it. */
  #returnLater(host: string): void {
    const { scheduler, kubernetes } = this.trial.world;
    scheduler.schedule(AWAY_MS, () => {
      if (this.#nodesOn(host).length > 0) this.#returnLater(host);
      else kubernetes.addHost(host);
    });
  }

  #nodesOn(host: string): readonly number[] {
    return this.trial.nodes.members.filter((ordinal) => this.hostOf(ordinal) === host);
  }

  #diskOf(ordinal: number): string {
    return this.trial.nodes.disks.get(ordinal)?.diskId ?? '';
  }

  async #within(what: string, isDone: () => boolean): Promise<void> {
    for (let waitedMs = 0; !isDone(); waitedMs += RETRY_MS) {
      if (waitedMs > BOUND_MS) {
        const said = ['DrainBlocked', 'Ready'].map((type) => this.trial.condition(type));
        throw new Error(`FinishesUnattended: ${what} does not end. ${said.join('. ')}`);
      }
      await this.trial.run(RETRY_MS);
    }
  }

  #tick(): void {
    this.provisioner.tick();
    this.trial.world.scheduler.schedule(TICK_MS, () => this.#tick());
  }
}
