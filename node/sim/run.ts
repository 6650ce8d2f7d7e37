/**
 * One simulated run: a cluster, clients, and faults drawn from the seed. Then the faults stop, and
 * everything must finish. Finally, the whole log is read through every node, and the history is
 * checked.
 */
import { assertDefined } from '../../base/assert.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { LeaderAdmin } from '../admin/leaderAdmin.ts';
import { BankUser } from './bank/bankUser.ts';
import type { BankWorld } from './bank/kafkaCaller.ts';
import {
  CALM_MS_MAX,
  awaitCalm,
  checkCursorOutlastsCrash,
  drainCursor,
  failPower,
} from './calm.ts';
import { HISTORY_CHECKERS } from './checkers/index.ts';
import { checkCopiesWhole } from './checkers/copiesWhole.ts';
import { checkEmptySegments } from './checkers/emptySegments.ts';
import { checkCursorOrder, checkSharedCursor } from './checkers/sharedCursor.ts';
import { watchElections } from './checkers/electionSafety.ts';
import { watchBlocking } from './checkers/loopNeverWaits.ts';
import { watchEarlyLocks } from './checkers/earlyLocks.ts';
import { watchLease } from './checkers/leaseHeld.ts';
import { checkSignals } from './checkers/signals.ts';
import { SpreadChecker } from './checkers/spread.ts';
import { StateMachineSafety } from './checkers/stateMachineSafety.ts';
import type { SimPartition } from './clientPort.ts';
import { runForcedRecovery } from './forcedRecovery.ts';
import { GroupUser } from './groupUser.ts';
import { OWN_RUNS, limitsOf } from './ownRuns.ts';
import { History, TEXT_TOPIC, TextHistory, Violation } from './history.ts';
import { isAnyLeaving } from './leavingScenarios.ts';
import { LibraryUser } from './libraryUser.ts';
import { createTopic, keepLookingUp } from './lookups.ts';
import { needsLevel } from './neededLevel.ts';
import { Nemesis } from './nemesis.ts';
import { PipeliningUser } from './pipeliningUser.ts';
import { drawPlan } from './drawPlan.ts';
import { replicationOf } from './plan.ts';
import type { RunPlan } from './plan.ts';
import { SimProducer } from './producer.ts';
import { failureOf } from './runResult.ts';
import type { RunResult } from './runResult.ts';
import { RetentionUser } from './retentionUser.ts';
import { SimReader, readAll } from './reader.ts';
import { ServerPorts } from './serverPort.ts';
import { SimTextUser } from './textClient.ts';
import { Bucket } from './store/bucket.ts';
import { drawStorePlan } from './store/storePlan.ts';
import { StoreUser } from './store/storeUser.ts';
import { SimClients } from './simClients.ts';
import type { ScenarioKind } from './scenarios.ts';
import { SIM_TIMING, SimCluster } from './simCluster.ts';
import { beginByOperator } from './simOperator.ts';
import { CALM_NETWORK } from './simNetwork.ts';
import { CALM_STREAMS } from './simStreams.ts';
import { UPGRADE_TIMING, beginEarlier, finishUpgrade, reachLevel } from './versionScenarios.ts';
import { WatermarkReader } from './watermarkReader.ts';
import { drawWorkloadPlan } from './workloads/workloadPlan.ts';
import { Workloads } from './workloads/workloads.ts';

/** The longest virtual time with faults. */
const FAULTY_MS_MAX = 20_000;
const START_MS_MAX = 30_000;
const RETENTION_RECORDS = 150;
const LIBRARY_TOPIC = 'library';
/** The id of clusters that the operator creates. */
const CLUSTER_ID = 'c'.repeat(32);

export interface RunOptions {
  /** Called with a line for everything that happens. */
  readonly trace?: ((line: string) => void) | undefined;
  /** Only this scenario, often. */
  readonly focus?: ScenarioKind | undefined;
}

/** Runs a seed. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<RunResult> {
  const run = new SimRun(seed, options);
  const failure = await run.execute();
  return run.result(failure);
}

class SimRun {
  readonly #seed: number;
  readonly #plan: RunPlan;
  readonly #random: SeededRandom;
  readonly #cluster: SimCluster;
  readonly #nemesis: Nemesis;
  readonly #clients: SimClients;
  readonly #ports: ServerPorts;
  readonly #history = new History();
  readonly #text = new TextHistory(TEXT_TOPIC);
  readonly #retention: RetentionUser | null;
  readonly #group: GroupUser | null;
  readonly #store: StoreUser | null;
  readonly #workloads: Workloads | null;
  readonly #safety = new StateMachineSafety();
  readonly #leaders = new Map<number, string>();
  #digest = 0;

  constructor(seed: number, { trace, focus }: RunOptions) {
    this.#seed = seed;
    this.#random = new SeededRandom(seed);
    this.#plan = drawPlan(this.#random, focus);
    const plan = drawStorePlan(seed, focus);
    const bucket = new Bucket(seed);
    this.#cluster = new SimCluster({
      seed: this.#random.uint32(),
      ...this.#plan,
      ...(plan && { store: bucket.store, tiering: plan.tiering }),
      observe: (bytes) => (this.#digest = crc32c(bytes, this.#digest)),
      ...(this.#beginsByOperator ? { clusterId: CLUSTER_ID } : {}),
      ...(this.#beginsEarlier ? { timing: UPGRADE_TIMING } : {}),
      ...(trace === undefined ? {} : { trace }),
    });
    this.#clients = new SimClients(this.#cluster, limitsOf(seed, focus));
    this.#store =
      plan && new StoreUser({ plan, bucket, cluster: this.#cluster, clients: this.#clients });
    const further = drawWorkloadPlan(seed, focus);
    this.#workloads = further && new Workloads(further, this.#world);
    this.#ports = this.#newPorts();
    this.#retention = this.#retentionUser();
    this.#group = this.#groupUser();
    this.#cluster.onOpened((machine, parts) => {
      new LeaderAdmin(parts); // for `doctor`
      if (this.#isForced) return; // terms and indexes of two generations cannot be compared
      this.#retention?.watch(parts);
      this.#group?.watch(machine);
      this.#safety.watch(machine.nodeId, parts);
      const report = (violation: Violation): void => void this.#cluster.bugs.push(violation);
      watchElections(this.#leaders, parts, report);
      watchEarlyLocks(parts, report);
      const { nodeId } = machine;
      const clock = assertDefined(machine.clock, 'A machine that opens runs');
      watchBlocking(machine, clock, report);
      watchLease({ nodeId, clock, leaseMs: SIM_TIMING.leaseMs }, parts, report);
    });
    this.#nemesis = new Nemesis(this.#cluster, this.#history, {
      plan: this.#plan,
      random: this.#random.fork(),
    });
  }

  result(failure: RunResult['failure']): RunResult {
    return {
      seed: this.#seed,
      failure,
      step: this.#cluster.scheduler.eventCount,
      virtualMs: this.#cluster.scheduler.nowMs,
      digest: this.#digest,
      acknowledged: this.#history.acknowledged().length,
      reads: this.#history.reads.length,
      faults: {
        ...this.#nemesis.counts,
        ...this.#workloads?.counts,
        ...(this.#store && { store: 1 }),
      },
    };
  }

  async execute(): Promise<RunResult['failure']> {
    // An error that nobody catches ends a real process.
    const onRejection = (error: unknown): void => void this.#cluster.bugs.push(error);
    // oxlint-disable-next-line no-restricted-globals -- the run's own process, not a simulated one
    process.on('unhandledRejection', onRejection);
    try {
      const [ownRun] = this.#plan.scenarios.flatMap((kind) => OWN_RUNS[kind] ?? []);
      if (ownRun !== undefined) await ownRun(this.#world);
      else await (this.#isForced ? this.#runForced() : this.#run());
      return null;
    } catch (error) {
      return failureOf(error);
    } finally {
      // oxlint-disable-next-line no-restricted-globals -- as above
      process.off('unhandledRejection', onRejection);
    }
  }

  /** With a generator of its own. */
  get #world(): BankWorld {
    return { cluster: this.#cluster, clients: this.#clients, random: new SeededRandom(this.#seed) };
  }

  get #isForced(): boolean {
    return this.#plan.scenarios.includes('forcedRecovery');
  }

  async #runForced(): Promise<void> {
    await this.#begin();
    this.#store?.evict();
    const world = { cluster: this.#cluster, random: this.#random, history: this.#history };
    await runForcedRecovery({ ...world, workloads: this.#workloads, portOf: this.#ports.portOf });
  }

  async #run(): Promise<void> {
    const cluster = this.#cluster;
    const spread = SpreadChecker.of(cluster, this.#plan.scenarios, this.#seed);
    await this.#begin();
    const topics = Array.from({ length: this.#plan.topicCount }, (_, index) => `topic-${index}`);
    const partitions = topics.flatMap((topic) => this.#partitionsOf(topic));
    cluster.network.faults = this.#plan.network;
    this.#clients.streams.faults = this.#plan.streams;
    for (const topic of topics) this.#createTopic(topic);
    this.#createTopic(TEXT_TOPIC);
    keepLookingUp(
      { cluster, random: this.#random, history: this.#history, portOf: this.#ports.portOf },
      topics,
    );
    const producers = partitions.flatMap((partition, at) => this.#producersOf(partition, at));
    const readers = partitions.map((partition) => new SimReader(this.#readerOf(partition)));
    const watermarks = this.#watermarkReader(partitions);
    for (const client of [...producers, ...readers, watermarks]) client.start();
    this.#nemesis.start();
    const textUser = this.#textUser();
    const library = this.#libraryUser();
    const pipelining = this.#pipeliningUser();
    const bank = new BankUser(this.#world, this.#plan);
    const retention = this.#retention;
    const group = this.#group;
    const workloads = this.#workloads;
    const users = { textUser, library, pipelining, bank, retention, group, workloads };
    for (const user of [...Object.values(users), this.#store]) user?.start();
    const unfinished = (): string[] => [
      ...producers.filter((producer) => !producer.isDone).map(({ name }) => name),
      ...Object.entries(users).flatMap(([name, user]) => (user?.isDone === false ? [name] : [])),
    ];
    const everyone = [...producers, ...Object.values(users)];
    const isDone = (): boolean => everyone.every((each) => each?.isDone !== false);
    await cluster.run(1);
    await cluster.runWhile(() => !isDone(), FAULTY_MS_MAX);
    await this.#endFaults();
    await awaitCalm(cluster, this.#history, isDone);
    for (const reader of [...readers, watermarks]) reader.stop();
    if (this.#plan.endsWithPowerFailure) await failPower(this.#cluster, this.#history);
    await this.#checkLogs([...partitions, ...(library === null ? [] : this.#ofLibrary)]);
    await pipelining.check();
    await bank.check();
    // This comes last, because a loss is often the reason why a producer cannot continue.
    await this.#finishText(textUser);
    if (!isDone()) {
      const who = unfinished().join(', ');
      throw new Violation('Progress', `${who}: not done though nothing is wrong any more`);
    }
    await this.#finishLibrary(library);
    this.#retention?.stop();
    watermarks.check();
    await spread?.check();
    if (isAnyLeaving(cluster)) throw new Violation('Progress', 'a node cannot leave the cluster');
    await this.#checkWorkloads(partitions);
    await checkSignals(cluster);
    await this.#checkStore(bank);
  }

  /** The logs must also outlast a quiet period and an outage. */
  async #checkWorkloads(partitions: readonly SimPartition[]): Promise<void> {
    if (this.#workloads === null) return;
    await this.#workloads.check();
    await this.#readEverything(partitions);
    for (const check of HISTORY_CHECKERS) check(this.#history);
  }

  async #checkStore({ books }: BankUser): Promise<void> {
    this.#group?.stop();
    const appends = [...this.#history.appends, ...(this.#retention?.history.appends ?? [])];
    await this.#store?.check({ appends, books: [books], mirrored: this.#workloads?.mirrored });
  }

  async #endFaults(): Promise<void> {
    const cluster = this.#cluster;
    this.#nemesis.stop();
    cluster.trace(null, 'the faults have stopped');
    this.#clients.streams.faults = CALM_STREAMS;
    cluster.network.faults = CALM_NETWORK;
    if (this.#beginsEarlier) await finishUpgrade(cluster, CALM_MS_MAX);
    this.#group?.calm();
    this.#store?.calm();
  }

  async #checkLogs(partitions: readonly SimPartition[]): Promise<void> {
    await this.#readEverything(partitions);
    for (const check of HISTORY_CHECKERS) check(this.#history);
    checkCopiesWhole(this.#cluster);
    checkEmptySegments(this.#cluster);
    await this.#retention?.check();
  }

  get #beginsByOperator(): boolean {
    return this.#plan.scenarios.includes('beginByOperator');
  }

  get #beginsEarlier(): boolean {
    return this.#plan.scenarios.includes('rollingVersion');
  }

  async #begin(): Promise<void> {
    const withinMs = START_MS_MAX;
    if (this.#beginsEarlier) beginEarlier(this.#cluster);
    if (this.#beginsByOperator) {
      const random = this.#random.fork();
      await beginByOperator(this.#cluster, { clusterId: CLUSTER_ID, random, withinMs });
    } else {
      await this.#cluster.startAll(withinMs, this.#plan.firstNodeCount);
    }
    if (
      needsLevel(this.#plan) ||
      ((this.#store ?? this.#workloads) !== null && !this.#beginsEarlier)
    )
      await reachLevel(this.#cluster);
  }

  get #ofLibrary(): SimPartition[] {
    return this.#partitionsOf(LIBRARY_TOPIC);
  }

  #libraryUser(): LibraryUser | null {
    const { libraryCount: recordCount, paceMs } = this.#plan;
    if (recordCount === 0) return null;
    return new LibraryUser({
      cluster: this.#cluster,
      clients: this.#clients,
      random: this.#random.fork(),
      history: this.#history,
      partitions: this.#ofLibrary,
      replication: replicationOf(this.#plan),
      recordCount,
      paceMs,
      firstProducerId: 2_000_000,
    });
  }

  /** Draws nothing from the run's own randomness: other runs stay as they were. */
  #retentionUser(): RetentionUser | null {
    const { retentionMs, faults } = this.#plan;
    if (retentionMs === 0) return null;
    return new RetentionUser({
      ...this.#world,
      portOf: this.#newPorts().portOf,
      retentionMs,
      recordCount: RETENTION_RECORDS,
      areClocksRight: !faults.includes('clockJump'),
    });
  }

  #pipeliningUser(): PipeliningUser {
    const world = { cluster: this.#cluster, clients: this.#clients, plan: this.#plan };
    const create = (topic: string): void => this.#createTopic(topic);
    return new PipeliningUser({ ...world, seed: this.#seed, createTopic: create });
  }

  #watermarkReader(partitions: readonly SimPartition[]): WatermarkReader {
    return new WatermarkReader({ ...this.#world, partitions, history: this.#history });
  }

  #groupUser(): GroupUser | null {
    if (!this.#plan.hasGroup) return null;
    return new GroupUser({
      cluster: this.#cluster,
      clients: this.#clients,
      seed: this.#seed,
      history: this.#history,
      partitions: this.#partitionsOf('topic-0'),
    });
  }

  async #finishLibrary(library: LibraryUser | null): Promise<void> {
    if (library === null) return;
    library.stop();
    await this.#cluster.runWhile(() => !library.isClosed, CALM_MS_MAX);
    if (!library.isClosed) throw new Violation('Progress', 'a client of the library cannot close');
  }

  #textUser(): SimTextUser | null {
    const { putCount } = this.#plan;
    if (putCount === 0) return null;
    return new SimTextUser({
      cluster: this.#cluster,
      clients: this.#clients,
      random: this.#random.fork(),
      history: this.#text,
      putCount,
      route: () => this.#nemesis.textRoute,
    });
  }

  async #finishText(user: SimTextUser | null): Promise<void> {
    if (user === null) return;
    user.stop();
    await drainCursor(this.#cluster, user);
    const histories = { history: this.#history, text: this.#text };
    await checkCursorOutlastsCrash(this.#cluster, user, histories);
    const { network, streams } = this.#plan;
    const isFaultless =
      this.#plan.partitionsPerTopic === 1 && // there is no order between partitions
      Object.keys(this.#nemesis.counts).length === 0 &&
      network.lossProbability === 0 &&
      streams.resetProbability === 0;
    checkSharedCursor(this.#text, isFaultless);
    if (this.#plan.partitionsPerTopic === 1) checkCursorOrder(this.#text);
  }

  async #readEverything(partitions: readonly SimPartition[]): Promise<void> {
    for (const partition of partitions) {
      const acknowledged = this.#history
        .acknowledged()
        .filter((append) => append.topic === partition.log);
      const end = Math.max(0, ...acknowledged.map((append) => (append.offset ?? 0) + 1));
      for (const machine of this.#cluster.machines) {
        const log = await readAll(this.#readerOf(partition), machine, { end });
        this.#history.finalLogs.push(log);
      }
    }
  }

  #newPorts(): ServerPorts {
    return new ServerPorts(this.#clients, (bug) => this.#cluster.bugs.push(bug));
  }

  #partitionsOf(topic: string): SimPartition[] {
    return Array.from({ length: this.#plan.partitionsPerTopic }, (_, partition) => {
      return { topic, partition, log: `${topic}-${partition}` };
    });
  }

  #readerOf(partition: SimPartition): ConstructorParameters<typeof SimReader>[0] {
    return {
      cluster: this.#cluster,
      random: this.#random.fork(),
      history: this.#history,
      portOf: this.#newPorts().portOf,
      partition,
    };
  }

  #producersOf(partition: SimPartition, at: number): SimProducer[] {
    return Array.from({ length: this.#plan.producersPerTopic }, (_, index) => {
      return new SimProducer({
        cluster: this.#cluster,
        random: this.#random.fork(),
        history: this.#history,
        portOf: this.#newPorts().portOf,
        partition,
        producerId: 1_000_000 + at * this.#plan.producersPerTopic + index,
        recordCount: this.#plan.recordsPerProducer,
        windowMax: this.#plan.windowMax,
        paceMs: this.#plan.paceMs,
        paddingBytes: this.#plan.storage.paddingBytes,
      });
    });
  }

  #createTopic(topic: string): void {
    const world = { cluster: this.#cluster, random: this.#random, history: this.#history };
    createTopic({ ...world, portOf: this.#ports.portOf }, this.#plan, topic);
  }
}
