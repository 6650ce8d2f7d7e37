/**
 * A group whose members share the partitions of a topic. They come, leave, die, and sleep for
 * longer than their session lasts. Once that ends, the group must settle and read everything. All
 * members speak Kafka's protocol, or all use the client library.
 */
import { isWalrusError, messageOf } from '../../base/errors.ts';
import { SeededRandom, between, chance, pick } from '../../base/system/random.ts';
import { logIndex } from '../../base/units.ts';
import { GroupWatch } from './checkers/groups.ts';
import type { SimPartition } from './clientPort.ts';
import { SHARING_GROUP, Violation } from './history.ts';
import type { History } from './history.ts';
import { KafkaMember } from './kafkaMember.ts';
import { LibraryMember } from './libraryMember.ts';
import type { MemberOptions, SharingMember } from './sharingMember.ts';
import type { SimClients } from './simClients.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { SimClock, SimProcess } from './simProcess.ts';
import { machineOf, metadataOf } from './stage.ts';

const MEMBERS_MAX = 4;
const START_MS = 100;
const RESTLESS_MS = { min: 200, max: 3000 };
/** Some sleep for longer than their session lasts. */
const SLEEP_MS = { min: 100, max: 10_000 };
const CHECK_MS = 200;
/** A settled group begins no new generation within this time. */
const SETTLED_MS = 3000;
const STATIC_PROBABILITY = 0.3;

interface Present {
  readonly process: SimProcess;
  readonly member: SharingMember;
  /** Of a static member: nobody else has it at the same time. */
  readonly instance: string | null;
}

export interface GroupUserOptions {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  readonly seed: number;
  readonly history: History;
  readonly partitions: readonly SimPartition[];
}

export class GroupUser {
  readonly #options: GroupUserOptions;
  readonly #random: SeededRandom;
  readonly #isKafka: boolean;
  readonly #watch: GroupWatch;
  readonly #present = new Set<Present>();
  readonly #read: readonly Set<number>[];
  readonly #readUpTo: number[];
  #startedCount = 0;
  #isCalm = false;
  /** Since when the group has had this generation, with all its members. */
  #settled = { generationCount: -1, sinceMs: 0 };
  #isDone = false;

  constructor(options: GroupUserOptions) {
    this.#options = options;
    const { cluster, partitions } = options;
    this.#random = new SeededRandom(options.seed);
    this.#isKafka = chance(this.#random, 0.5);
    this.#read = partitions.map(() => new Set());
    this.#readUpTo = partitions.map(() => 0);
    this.#watch = new GroupWatch({
      group: SHARING_GROUP,
      topic: this.#topic,
      nowMs: () => cluster.scheduler.nowMs,
      readUpTo: (partition) => this.#readUpTo[partition] ?? 0,
      report: (violation) => void cluster.bugs.push(violation),
    });
  }

  get #topic(): string {
    return this.#options.partitions[0]?.topic ?? '';
  }

  /** While members come and go, the run does not wait for the group. */
  get isDone(): boolean {
    return !this.#isCalm || this.#isDone;
  }

  /** Watches the process of a machine, which has its client server already. */
  watch(machine: Machine): void {
    const server = this.#options.clients.servers.get(machine);
    if (server !== undefined && machine.parts !== null) {
      this.#watch.watch(server.coordinator, machine.parts);
    }
  }

  /** Begins once there is a topic. */
  start(): void {
    const { scheduler } = this.#options.cluster;
    if (metadataOf(this.#options.cluster)?.topics.has(this.#topic) !== true) {
      scheduler.schedule(START_MS, () => this.start());
      return;
    }
    this.#begin();
    this.#disturb();
  }

  /** From now on, nothing happens to the members. */
  calm(): void {
    this.#isCalm = true;
    for (const { process } of this.#present) process.resume();
    if (this.#present.size === 0) this.#begin();
    this.#check();
  }

  /** Kills the members, which would fail when their topic is deleted. */
  stop(): void {
    for (const { process } of this.#present) process.kill();
  }

  #begin(): void {
    const { cluster, clients, partitions } = this.#options;
    this.#startedCount += 1;
    const process = new SimProcess();
    const options: MemberOptions = {
      cluster,
      clients,
      process,
      topic: this.#topic,
      partitionCount: partitions.length,
      random: this.#random.fork(),
      clock: new SimClock(cluster.scheduler, process, { offsetMs: 1_700_000_000_000 }),
      name: `member-${this.#startedCount}`,
      onRecord: (partition, record) => this.#onRecord(partition, record),
    };
    const instance = this.#isKafka ? this.#freeInstance() : null;
    const member = this.#isKafka ? new KafkaMember(options, instance) : new LibraryMember(options);
    const present = { process, member, instance };
    this.#present.add(present);
    member.run().catch((error: unknown) => this.#fail(error));
  }

  #freeInstance(): string | null {
    if (!chance(this.#random, STATIC_PROBABILITY)) return null;
    const taken = new Set([...this.#present].map(({ instance }) => instance));
    return ['static-1', 'static-2'].find((name) => !taken.has(name)) ?? null;
  }

  #fail(error: unknown): void {
    const message = `a member of a group failed: ${messageOf(error)}`;
    this.#options.cluster.bugs.push(
      isWalrusError(error) ? new Violation('Library', message) : error,
    );
  }

  /** Something happens to a member, again and again. */
  #disturb(): void {
    const { scheduler } = this.#options.cluster;
    scheduler.schedule(between(this.#random, RESTLESS_MS.min, RESTLESS_MS.max), () => {
      if (this.#isCalm) return;
      const isGrowing = this.#present.size < 2 || chance(this.#random, 0.4);
      if (isGrowing && this.#present.size < MEMBERS_MAX) this.#begin();
      else this.#disturbOne(pick(this.#random, [...this.#present]));
      this.#proposeExpiry();
      this.#disturb();
    });
  }

  /** Acts as a node that found the group idle long ago, and whose proposal arrives only now. */
  #proposeExpiry(): void {
    const { parts, isServing } = pick(this.#random, this.#options.cluster.machines);
    if (parts === null || !isServing || !parts.metadata.state.groupRecords.has(SHARING_GROUP))
      return;
    parts.metadata
      .propose({ type: 'ExpireGroups', groups: [SHARING_GROUP], unchangedSince: logIndex(0) })
      .catch((error: unknown) => {
        if (!isWalrusError(error)) this.#fail(error);
      });
  }

  #disturbOne(present: Present): void {
    const { scheduler } = this.#options.cluster;
    const { process, member } = present;
    switch (between(this.#random, 0, 2)) {
      case 0:
        process.kill();
        this.#present.delete(present);
        break;
      case 1:
        process.pause();
        scheduler.schedule(between(this.#random, SLEEP_MS.min, SLEEP_MS.max), () => {
          process.resume();
        });
        break;
      default:
        process.resume();
        this.#present.delete(present);
        member.leave().then(
          () => process.kill(),
          (error: unknown) => {
            if (!isWalrusError(error) || !error.retriable) this.#fail(error);
            process.kill();
          },
        );
    }
  }

  #onRecord(partition: number, { offset, value }: { offset: number; value: string }): void {
    const { history, cluster, partitions } = this.#options;
    const topic = partitions[partition]?.log ?? '';
    const atMs = cluster.scheduler.nowMs;
    history.reads.push({ topic, offset, value, nodeId: null, atMs });
    this.#read[partition]?.add(offset);
    let next = this.#readUpTo[partition] ?? 0;
    while (this.#read[partition]?.delete(next) === true) next += 1;
    this.#readUpTo[partition] = next;
  }

  #check(): void {
    const { scheduler } = this.#options.cluster;
    const { generationCount } = this.#watch;
    const isSame = this.#settled.generationCount === generationCount && this.#isStable();
    if (!isSame) this.#settled = { generationCount, sinceMs: scheduler.nowMs };
    const isSettled = scheduler.nowMs - this.#settled.sinceMs >= SETTLED_MS;
    this.#isDone = isSettled && this.#hasReadAll();
    if (!this.#isDone) scheduler.schedule(CHECK_MS, () => this.#check());
  }

  /** The present coordinator has exactly the living members, and somebody reads each partition. */
  #isStable(): boolean {
    const { cluster, clients } = this.#options;
    const id = metadataOf(cluster)?.coordinators.get(SHARING_GROUP)?.nodeId;
    const machine = id === undefined ? undefined : machineOf(cluster, id);
    const server = machine === undefined ? undefined : clients.servers.get(machine);
    const group = server?.coordinator.describe(SHARING_GROUP);
    return group?.state === 'Stable' && group.members.length === this.#present.size;
  }

  #hasReadAll(): boolean {
    const { history, partitions } = this.#options;
    const acknowledged = history.acknowledged();
    return partitions.every(({ log }, partition) => {
      const offsets = acknowledged.filter(({ topic }) => topic === log);
      const end = offsets.reduce((most, { offset }) => Math.max(most, (offset ?? 0) + 1), 0);
      return this.#watch.positionOf(partition) >= end;
    });
  }
}
