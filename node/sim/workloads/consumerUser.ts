/**
 * Members of a KIP-848 group come and go (G1, G2). Half of the groups roll between the protocols.
 */
import { between, chance, pick } from '../../../base/system/random.ts';
import { ASSIGNORS } from '../../coordinators/groups/assigned/member.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { CALM_MS_MAX } from '../calm.ts';
import { Violation } from '../history.ts';
import { machineOf } from '../stage.ts';
import { eventually, newestMetadata } from '../store/administration.ts';
import { Actors } from './actors.ts';
import {
  AssignedConsumer,
  ClassicConsumer,
  type Consumer,
  type ConsumerGroup,
  READERS,
} from './consumers.ts';
import { takeAway } from './scenarios.ts';

/** How many partitions each member has in the end. */
const EVEN_COUNTS = [1, 2, 2];
const CALM_PACE_MS = 1000;

export class ConsumerUser {
  readonly actors: Actors;
  readonly #members: Consumer[] = [];
  /** That of the members that start now. */
  #protocol: new (group: ConsumerGroup) => Consumer = AssignedConsumer;
  #isChurning = true;

  constructor(world: BankWorld) {
    this.actors = new Actors(world);
  }

  /** Replaces members for some time. The last ones stay. */
  async run(busyMs: number): Promise<void> {
    const { actors } = this;
    const { random } = this.actors;
    const untilMs = actors.nowMs + busyMs;
    const topicId = await actors.createTopic(READERS.topic, READERS.partitionCount);
    const group = { actors, topicId, assignor: pick(random, ASSIGNORS), highestEpoch: 0 };
    for (const seat of EVEN_COUNTS.keys())
      void actors.repeat(
        () => false,
        () => this.#step(group, seat),
      );
    const isRolling = chance(random, 0.5);
    while (actors.nowMs < untilMs) {
      await actors.idle(500, 4000);
      if (isRolling)
        this.#protocol = this.#protocol === ClassicConsumer ? AssignedConsumer : ClassicConsumer;
    }
    this.#isChurning = false;
    actors.paceMs = CALM_PACE_MS;
  }

  async #step(group: ConsumerGroup, seat: number): Promise<void> {
    const member = (this.#members[seat] ??= new this.#protocol(group));
    await member.step();
    const all = this.#members.flatMap(({ owned }) => owned);
    if (new Set(all).size < all.length)
      throw new Violation('OneOwner', `members overlap: ${this.#view()}`);
    const isLeaving = chance(this.actors.random, member instanceof this.#protocol ? 0.06 : 0.3);
    if (!this.#isChurning || member.epoch === 0 || !isLeaving) return;
    await member.leave();
    this.#members[seat] = new this.#protocol(group);
  }

  #view(): string {
    return this.#members
      .map(({ memberId, epoch, owned }) => `${memberId}@${epoch} [${owned.toSorted().join()}]`)
      .join(', ');
  }

  /** The group becomes stable, and stays so through a failover. Then its members vanish. */
  async check(): Promise<void> {
    const { cluster, random } = this.actors.world;
    const before = await this.#stableView();
    const { nodeId = 0 } = newestMetadata(cluster).coordinators.get(READERS.groupId) ?? {};
    const machine = machineOf(cluster, nodeId) ?? pick(random, cluster.machines);
    cluster.trace(machine, 'nemesis: the coordinator of a stable group fails');
    takeAway({ cluster, random }, machine);
    await cluster.run(between(random, 1000, 3500));
    cluster.network.heal();
    if (machine.isRunning) machine.process?.resume();
    else cluster.start(machine);
    await cluster.runUntil(() => machine.isServing, CALM_MS_MAX);
    const after = await this.#stableView();
    if (after !== before)
      throw new Violation('MembersSurvive', `a failover has turned ${before} into ${after}`);
    this.actors.kill();
  }

  async #stableView(): Promise<string> {
    const { actors } = this;
    const members = this.#members;
    let view = '';
    let sinceMs = 0;
    await eventually(actors.world.cluster, 'Progress', () => {
      if (view !== this.#view()) {
        view = this.#view();
        sinceMs = actors.nowMs;
      }
      const isEven =
        members
          .map(({ owned }) => owned.length)
          .sort()
          .join() === EVEN_COUNTS.join();
      return isEven && members.every(({ confirmedMs }) => confirmedMs > sinceMs)
        ? undefined
        : `the group is not stable: ${view}`;
    });
    return view;
  }
}
