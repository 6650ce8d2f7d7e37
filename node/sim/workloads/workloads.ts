/** The queue, KIP-848 group, mirror and schemas of a run, and the long phases after its faults. */
import { SeededRandom } from '../../../base/system/random.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import type { OriginalEntry } from '../checkers/cut.ts';
import { ConsumerUser } from './consumerUser.ts';
import { KeyedJobUser } from './keyedJobUser.ts';
import { MirrorUser } from './mirror/mirrorUser.ts';
import { runOutage } from './outages.ts';
import { QueueUser } from './queueUser.ts';
import { SchemaUser } from './schemaUser.ts';
import type { WorkloadPlan } from './workloadPlan.ts';

/** Enough to show that a workload continues. */
const ROUND_MS = 1500;

export class Workloads {
  isDone = false;
  readonly #plan: WorkloadPlan;
  readonly #world: BankWorld;
  readonly #mirror: MirrorUser | null;
  readonly #schemaTexts = new Map<number, string>();
  readonly #keyedJobs: KeyedJobUser | null;
  #schemas: SchemaUser | null = null;
  #queue: QueueUser | null = null;
  #consumers: ConsumerUser | null = null;

  constructor(plan: WorkloadPlan, world: Omit<BankWorld, 'random'>) {
    this.#plan = plan;
    this.#world = { ...world, random: new SeededRandom(plan.seed) };
    this.#mirror = plan.hasMirror
      ? new MirrorUser({ ...world, random: new SeededRandom(plan.seed + 1) })
      : null;
    this.#keyedJobs = plan.jobMode && new KeyedJobUser(this.#world, plan.jobMode, plan.keepsJobs);
    this.forget();
  }

  /** For the line of a run. */
  get counts(): Record<string, number> {
    const { hasQueue, hasConsumers, hasMirror, hasSchemas, quietMs, outage } = this.#plan;
    return {
      ...(hasQueue && { queue: 1 }),
      ...(hasConsumers && { consumers: 1 }),
      ...(hasMirror && { mirror: 1 }),
      ...(hasSchemas && { schemas: 1 }),
      ...(quietMs > 0 && { quiet: 1 }),
      ...(outage && { [`outage:${outage}`]: 1 }),
    };
  }

  /** The source's records that belong in this cluster. */
  get mirrored(): readonly OriginalEntry[] | undefined {
    return this.#mirror?.entries();
  }

  start(): void {
    const { busyMs } = this.#plan;
    Promise.all([
      this.#queue?.run(busyMs),
      this.#keyedJobs?.run(busyMs),
      this.#consumers?.run(busyMs),
      this.#mirror?.run(busyMs),
      this.#schemas?.run(busyMs),
    ]).then(
      () => (this.isDone = true),
      (error: unknown) => this.#world.cluster.bugs.push(error),
    );
  }

  /** Once all other clients have ended. */
  async check(): Promise<void> {
    const { cluster } = this.#world;
    const { quietMs, outage } = this.#plan;
    const queue = this.#queue;
    await cluster.run(quietMs);
    this.#keyedJobs?.check();
    await this.#mirror?.check();
    await this.#consumers?.check();
    await this.#schemas?.check();
    if (queue === null) return;
    if (outage !== null) await runOutage(queue, outage);
    await cluster.settled(queue.round(ROUND_MS));
    await queue.check();
  }

  /** Starts clients that are busy until `forget`. */
  async startEndless(): Promise<void> {
    const { cluster } = this.#world;
    if (this.#queue !== null) await cluster.settled(this.#queue.setUp());
    void this.#queue?.round(Infinity);
    void this.#consumers?.run(Infinity);
    void this.#schemas?.run(Infinity);
    await cluster.run(ROUND_MS);
  }

  /** Ends the clients, and drops what they were promised, as a forced recovery may. */
  forget(): void {
    for (const user of [this.#queue, this.#consumers, this.#schemas]) user?.actors.kill();
    this.#queue = this.#plan.hasQueue ? new QueueUser(this.#world) : null;
    this.#consumers = this.#plan.hasConsumers ? new ConsumerUser(this.#world) : null;
    this.#schemas = this.#plan.hasSchemas ? new SchemaUser(this.#world, this.#schemaTexts) : null;
  }

  /** After `forget`, new clients continue from whatever is left, with all guarantees. */
  async checkResumed(): Promise<void> {
    await this.#world.cluster.settled(
      Promise.all([
        this.#queue?.setUp(),
        this.#consumers?.run(ROUND_MS),
        this.#schemas?.run(ROUND_MS),
      ]),
    );
    await this.check();
    this.forget();
  }
}
