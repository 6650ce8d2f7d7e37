/** Pipelining producers on a topic of their own, and the check of its log. */
import { SeededRandom, between, pick } from '../../base/system/random.ts';
import { DISAGREEMENT_MS_MAX } from '../log/append/leaderHistory.ts';
import { unsealedSegment } from '../state/queries.ts';
import {
  checkAppendOrder,
  checkHandoverUnnoticed,
  checkLeaderKept,
  checkNeverOffline,
} from './checkers/appendOrder.ts';
import { DRAIN_MS_MIN } from './handoverScenarios.ts';
import { History, Violation } from './history.ts';
import { LeaderAcksProducer } from './leaderAcksProducer.ts';
import { PipeliningProducer } from './pipeliningProducer.ts';
import type { RunPlan } from './plan.ts';
import { readAll } from './reader.ts';
import { RedirectedProducer } from './redirectedProducer.ts';
import { ServerPorts } from './serverPort.ts';
import type { SimClients } from './simClients.ts';
import type { SimCluster } from './simCluster.ts';
import { machineOf, metadataOf } from './stage.ts';

const PARTITION = { topic: 'pipelined', partition: 0, log: 'pipelined-0' };
/** The second producer knows its leader for up to this long before it sends. */
const IDLE_MS_MAX = 3000;

type Producer = PipeliningProducer | RedirectedProducer;

export interface PipeliningUserOptions {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  readonly plan: RunPlan;
  readonly seed: number;
  readonly createTopic: (topic: string) => void;
}

export class PipeliningUser {
  readonly #options: PipeliningUserOptions;
  readonly #random: SeededRandom;
  readonly #refreshing: readonly PipeliningProducer[];
  readonly #redirected: Producer[] = [];
  readonly #leaderAcks: LeaderAcksProducer | undefined;
  /** From when all nodes have heard of each other, until the first one drains. */
  readonly #healthy = { fromMs: DISAGREEMENT_MS_MAX, untilMs: 0 };

  constructor(options: PipeliningUserOptions) {
    const random = new SeededRandom(options.seed).fork();
    const acks = pick(random, [-1, 0, 1] as const);
    const common = { ...options, ...PARTITION, random, acks };
    const batchCount = Math.ceil(options.plan.pipelinedCount / 2);
    this.#options = options;
    this.#random = random;
    this.#refreshing = [
      { name: 'a', idleMs: 0 },
      { name: 'b', idleMs: between(random, 0, IDLE_MS_MAX) },
    ].map((own) => new PipeliningProducer({ ...common, ...own, batchCount }));
    if (!options.plan.scenarios.includes('plannedHandover')) return;
    this.#leaderAcks = new LeaderAcksProducer({ ...common, name: 'f', batchCount });
    const redirected = { ...common, idleMs: 0, batchCount };
    this.#redirected.push(
      new PipeliningProducer({ ...redirected, name: 'c', software: 'librdkafka' }),
      new PipeliningProducer({ ...redirected, name: 'd', software: 'apache-kafka-java' }),
      new RedirectedProducer({ ...common, name: 'e', batchCount: Math.ceil(batchCount / 4) }),
    );
  }

  get #producers(): Producer[] {
    return [...this.#refreshing, ...this.#redirected];
  }

  get isDone(): boolean {
    return this.#producers.every(({ isDone }) => isDone) && this.#leaderAcks?.isDone !== false;
  }

  start(): void {
    if (this.isDone) return;
    this.#options.createTopic(PARTITION.topic);
    for (const producer of this.#refreshing) producer.start();
    this.#leaderAcks?.start();
    // They keep their first leader, so they wait until the new nodes have heard of each other.
    for (const producer of this.#redirected)
      this.#options.cluster.scheduler.schedule(DISAGREEMENT_MS_MAX, () => producer.start());
    this.#watchDrains();
  }

  #watchDrains(): void {
    const { machines, scheduler } = this.#options.cluster;
    if (this.isDone || machines.some(({ parts }) => parts?.drain.isDraining === true)) return;
    if (machines.every(({ parts }) => parts?.session.stayingNodeIds.size === machines.length))
      this.#healthy.fromMs = Math.min(this.#healthy.fromMs, scheduler.nowMs);
    this.#healthy.untilMs = scheduler.nowMs;
    scheduler.schedule(DRAIN_MS_MIN / 2, () => this.#watchDrains());
  }

  /** Reads the log, once the cluster is calm, and checks it. */
  async check(): Promise<void> {
    const sent = this.#producers.flatMap((each) => each.sent);
    if (sent.length === 0) return;
    const log = await this.#read();
    checkAppendOrder(sent, log);
    const { scenarios } = this.#options.plan;
    if (scenarios.includes('starvedLeader')) checkNeverOffline(sent);
    if (!scenarios.includes('plannedHandover')) return;
    const named = this.#producers.flatMap((each) => each.named);
    checkLeaderKept(named, this.#healthy);
    for (const producer of this.#producers) checkHandoverUnnoticed(producer.sent, log);
    this.#leaderAcks?.check(log);
  }

  async #read(): Promise<string[]> {
    const { cluster, clients } = this.#options;
    const metadata = metadataOf(cluster);
    const open = metadata && unsealedSegment(metadata, PARTITION.topic, 0);
    const machine = open && machineOf(cluster, open.leader.nodeId);
    if (open === undefined || machine === undefined) {
      throw new Violation('Progress', `${PARTITION.log} has no leader`);
    }
    const leader = machine.parts?.segments
      .leaders()
      .find(({ segment }) => segment.segmentId === open.segmentId);
    const end = leader?.highWatermark ?? open.baseOffset;
    const { portOf } = new ServerPorts(clients, (bug) => cluster.bugs.push(bug));
    const reader = {
      cluster,
      portOf,
      random: this.#random,
      history: new History(),
      partition: PARTITION,
    };
    const { records } = await readAll(reader, machine, { end });
    return records.map(({ value }) => value);
  }
}
