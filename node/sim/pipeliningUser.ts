/** A pipelining producer on a topic of its own, and the check of its log. */
import { SeededRandom, pick } from '../../base/random.ts';
import { unsealedSegment } from '../state/queries.ts';
import { checkAppendOrder, checkHandoverUnnoticed } from './checkers/appendOrder.ts';
import { History, Violation } from './history.ts';
import { PipeliningProducer } from './pipeliningProducer.ts';
import type { RunPlan } from './plan.ts';
import { readAll } from './reader.ts';
import { ServerPorts } from './serverPort.ts';
import type { SimClients } from './simClients.ts';
import type { SimCluster } from './simCluster.ts';
import { machineOf, metadataOf } from './stage.ts';

const PARTITION = { topic: 'pipelined', partition: 0, log: 'pipelined-0' };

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
  readonly #producer: PipeliningProducer;

  constructor(options: PipeliningUserOptions) {
    const random = new SeededRandom(options.seed).fork();
    const acks = pick(random, [-1, 0, 1] as const);
    const batchCount = options.plan.pipelinedCount;
    this.#options = options;
    this.#random = random;
    this.#producer = new PipeliningProducer({ ...options, ...PARTITION, random, acks, batchCount });
  }

  get isDone(): boolean {
    return this.#producer.isDone;
  }

  start(): void {
    if (this.isDone) return;
    this.#options.createTopic(PARTITION.topic);
    this.#producer.start();
  }

  /** Reads the log, once the cluster is calm, and checks it. */
  async check(): Promise<void> {
    const { sent } = this.#producer;
    if (sent.length === 0) return;
    const log = await this.#read();
    checkAppendOrder(sent, log);
    if (this.#options.plan.scenarios.includes('plannedHandover')) checkHandoverUnnoticed(sent, log);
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
    const end = leader?.committedOffset ?? open.baseOffset;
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
