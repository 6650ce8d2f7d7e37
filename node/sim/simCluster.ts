/**
 * A whole cluster in one process on virtual time: the real node code on simulated disks and a
 * simulated network. Machines (a disk, a wall clock, an address) outlive the processes that run on
 * them.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { BufferPool } from '../../base/binary/bufferPool.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { WalrusError } from '../../base/errors.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { KIB, MIB, nodeId } from '../../base/units.ts';
import type { NodeId } from '../../base/units.ts';
import { resolveConfig } from '../config/config.ts';
import { timingOf } from '../config/timing.ts';
import type { NodeTiming } from '../config/timing.ts';
import type { MoveSettings } from '../controller/placement/mover.ts';
import type { RestoreSource } from '../restore/backupSource.ts';
import type { CompactionSettings } from '../compaction/cleaner.ts';
import { inlineCompactor } from '../compaction/compactor.ts';
import { hashKey } from '../compaction/keyMap.ts';
import type { SpaceMarks } from '../segments/diskSpace.ts';
import type { ScrubSettings } from '../repair/scrubRate.ts';
import { NO_METRICS } from '../metrics/metrics.ts';
import type { RaftDriverSettings } from '../raft/driver/options.ts';
import type { TieringSettings } from '../tiering/settings.ts';
import type { WalrusNodeOptions } from '../start/nodeOptions.ts';
import type { ClusterConfig } from '../state/types.ts';
import { OPEN_ACCESS } from '../config/accessMode.ts';
import type { OwnAccess } from '../config/accessMode.ts';
import { WalrusNode } from '../walrusNode.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { stateMachineOf } from './earlierVersion.ts';
import { Violation } from './history.ts';
import { bindDisk } from './processDisk.ts';
import { Scheduler } from './scheduler.ts';
import { SimDisk } from './simDisk.ts';
import { SimNetwork } from './simNetwork.ts';
import { SimClock, SimProcess } from './simProcess.ts';
import { SIM_REPLAY_BYTES_MAX, SIM_STORAGE, type SimStorage } from './simStorage.ts';
import { isRestart } from '../start/restart.ts';
import { SIM_TIERING } from './simStore.ts';
import type { SimStore } from './simStore.ts';

/** The times of a real node with this session timeout. */
export function timingWith(sessionTimeout: string): NodeTiming {
  const env = { WALRUS_SESSION_TIMEOUT: sessionTimeout };
  return timingOf(resolveConfig({ argv: [], env }).settings);
}

/** The times of a real node with default settings. */
export const SIM_TIMING = timingOf(resolveConfig({ argv: [], env: {} }).settings);

/** The machines whose addresses are given to every node, if all nodes get the same. */
const JOIN_COUNT = 3;

/** How long a process takes to close its node and start it again. */
const RESTART_MS = 1;

/** Often, since a run is short, and fast, since its segments are small. */
export const SIM_SCRUB: ScrubSettings = { intervalMs: 1000, bytesPerSecond: 16 * MIB };

/** Segments are small in a run, and so are the differences between disks. */
export const SIM_MOVES: MoveSettings = {
  bytesPerSecond: 4 * MIB,
  balanceBytesPerSecond: 4 * MIB,
  unevenBytesMin: 16 * KIB,
  producerWaitMs: 2000,
};

/** A run has few keys, and its passes must still fill their maps. */
export const SIM_COMPACTION: CompactionSettings = {
  intervalMs: 1000,
  bytesPerSecond: 4 * MIB,
  mapBytes: KIB,
};

/** For those small maps. All keys collide, and still none may supersede another (A2). */
function collidingHash(): number {
  return 0;
}

/** Long enough for a new cluster to promote its learners. */
const VOTERS_CHOSEN_MS = 2000;

const CALM: ClusterConfig = {
  metadataVoters: 3,
  maxSegmentEntries: 1_000_000,
  maxSegmentBytes: 16 * MIB,
  maxSegmentAgeMs: 3_600_000,
};

export interface SimClusterOptions {
  readonly seed: number;
  readonly nodeCount: number;
  /** That of another cluster, to run beside it on a separate network. */
  readonly scheduler?: Scheduler;
  readonly moves?: Partial<MoveSettings>;
  readonly compaction?: CompactionSettings;
  /** Turns tiered storage on. */
  readonly store?: SimStore;
  readonly tiering?: Partial<TieringSettings>;
  readonly restore?: RestoreSource | undefined;
  readonly storage?: SimStorage;
  readonly space?: SpaceMarks;
  /** The heap limit of a node, by its id. */
  readonly heapBytesOf?: (nodeId: number) => number;
  /** What differs from a cluster whose segments stay open for long. */
  readonly config?: Partial<ClusterConfig>;
  readonly timing?: NodeTiming;
  /** Small, to have many log segments and snapshots of the metadata. */
  readonly raft?: Partial<RaftDriverSettings>;
  /**
   * As on Kubernetes: all machines have the cluster's id and the same addresses, and wait until
   * they are told to create it. Otherwise, the first machine creates the cluster.
   */
  readonly clusterId?: string;
  /** All machines have this setting instead. */
  readonly seeds?: readonly string[];
  /** Default: all, since every simulated cluster has the same addresses. */
  readonly ignoredBackups?: readonly string[];
  /** Called with a line for everything that happens: time, node, message. */
  readonly trace?: (line: string) => void;
  /**
   * Called with the bytes of every delivered message and every disk write, in order. They are only
   * valid during the call.
   */
  readonly observe?: (bytes: Uint8Array) => void;
}

function tieringOf(
  { store, tiering, restore, ignoredBackups = SIM_TIERING.ignoredBackups }: SimClusterOptions,
  machine: Machine,
): Pick<WalrusNodeOptions, 'tiering' | 'restore'> {
  const given = store === undefined ? { location: '' } : { ...tiering, ...machine.tiering };
  return {
    tiering: { ...SIM_TIERING, ...given, ignoredBackups },
    restore,
  };
}

/** Called when a process has opened its disk, before it is registered. Servers are added here. */
export type OnOpened = (machine: Machine, parts: NodeParts) => void;

/** A machine: what remains when its process dies. */
export class Machine {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly disk: SimDisk;
  readonly wall = { offsetMs: 1_700_000_000_000 };
  /** At the next start, the operator declares that the earlier disk is lost. */
  replaceDisk = false;
  /** The settings of the next starts; null: those of the cluster. */
  timing: NodeTiming | null = null;
  /** Where the next starts differ from the cluster's. */
  tiering: Partial<TieringSettings> = {};
  /** The next starts run the previous release (earlierVersion.ts). */
  isEarlier = false;
  /** How the next starts say that they are secured. */
  access: OwnAccess = OPEN_ACCESS;
  /** The labels of the next starts. */
  location = { zone: '', host: '' };
  process: SimProcess | null = null;
  node: WalrusNode | null = null;
  clock: Clock | null = null;
  /** Why the last process ended on its own, or could not start. */
  failure: WalrusError | null = null;

  constructor(id: NodeId, makeDisk: (clock: Clock) => SimDisk) {
    this.nodeId = id;
    this.address = `node-${id}:6001`;
    const current = (): Clock => assertDefined(this.clock, 'A disk is used by a running process');
    this.disk = makeDisk({
      monotonicMs: () => current().monotonicMs(),
      wallMs: () => current().wallMs(),
      setTimer: (delayMs, callback) => current().setTimer(delayMs, callback),
      defer: (callback) => current().defer(callback),
    });
  }

  get isRunning(): boolean {
    return this.process?.isAlive === true;
  }

  get isServing(): boolean {
    return this.isRunning && this.node?.isRegistered === true;
  }

  /** The parts of the running node; null while it is down or has not opened its disk. */
  get parts(): NodeParts | null {
    if (!this.isRunning || this.node === null) return null;
    return this.node.isOpen ? this.node.parts : null;
  }
}

export class SimCluster {
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  readonly network: SimNetwork;
  readonly machines: readonly Machine[];
  readonly options: SimClusterOptions;
  readonly #onOpened: OnOpened[] = [];
  readonly #onEnded: (() => void)[] = [];
  readonly #onFailed: ((machine: Machine, error: WalrusError) => void)[] = [];
  /** Errors of the code itself: an assertion, or anything else that is not expected. */
  readonly bugs: unknown[] = [];

  constructor(options: SimClusterOptions) {
    this.options = options;
    this.scheduler = options.scheduler ?? new Scheduler();
    this.random = new SeededRandom(options.seed);
    const observe = options.observe ?? ((): void => undefined);
    this.network = new SimNetwork(this.scheduler, this.random.fork(), observe);
    this.machines = Array.from({ length: options.nodeCount }, (_, index) => {
      const diskRandom = this.random.fork();
      return new Machine(nodeId(index + 1), (clock) => {
        return new SimDisk({ random: diskRandom, clock, observe, isCold: options.storage?.isCold });
      });
    });
  }

  onOpened(listener: OnOpened): void {
    this.#onOpened.push(listener);
  }

  /** Calls back when a process has ended on its own, or could not start. */
  onFailed(listener: (machine: Machine, error: WalrusError) => void): void {
    this.#onFailed.push(listener);
  }

  /** Calls back when a process has ended, for any reason. */
  onEnded(listener: () => void): void {
    this.#onEnded.push(listener);
  }

  /**
   * Starts every machine; the first one creates the cluster.
   * @param firstCount - How many of them serve and choose their voters before the others start.
   */
  async startAll(withinMs = 20_000, firstCount = this.machines.length): Promise<void> {
    await this.#startTogether(this.machines.slice(0, firstCount), withinMs);
    if (firstCount >= this.machines.length) return;
    await this.run(VOTERS_CHOSEN_MS);
    await this.#startTogether(this.machines.slice(firstCount), withinMs);
  }

  async #startTogether(machines: readonly Machine[], withinMs: number): Promise<void> {
    for (const machine of machines) this.start(machine);
    await this.runUntil(() => machines.every((machine) => machine.isServing), withinMs);
  }

  /** Starts a machine's process with the present content of its disk. */
  start(machine: Machine): void {
    assert(!machine.isRunning, 'A machine runs one process');
    const process = new SimProcess();
    const clock = new SimClock(this.scheduler, process, machine.wall);
    machine.process = process;
    machine.clock = clock;
    machine.failure = null;
    const random = this.random.fork();
    const logger = this.#loggerOf(machine);
    const self = { nodeId: machine.nodeId, address: machine.address };
    const attached = this.network.attach(self, process);
    const { isEarlier } = machine;
    const world = {
      clock,
      random,
      disk: bindDisk(machine.disk, process),
      logger,
      transport: attached,
      metrics: NO_METRICS,
      buffers: new BufferPool({ maxFreeBytes: 8 * MIB, spoils: true }),
      compactor: inlineCompactor(this.options.compaction === undefined ? collidingHash : hashKey),
      openStore: (location: string) =>
        assertDefined(this.options.store, 'The cluster has a store').open(
          location,
          this.scheduler,
          clock,
        ),
      heapBytes: this.options.heapBytesOf?.(machine.nodeId),
      onFatal: (error: WalrusError) => this.#fail(machine, process, error),
    };
    const node = new WalrusNode(this.#nodeOptions(machine), world, stateMachineOf(isEarlier));
    machine.node = node;
    this.trace(machine, isEarlier ? 'starts with the previous release' : 'starts');
    node
      .start((parts) => {
        for (const listener of this.#onOpened) listener(machine, parts);
      })
      .then(
        () => this.trace(machine, 'serves'),
        (error: unknown) => this.#fail(machine, process, error),
      );
  }

  #nodeOptions(machine: Machine): ConstructorParameters<typeof WalrusNode>[0] {
    const others = this.machines.filter((other) => other !== machine).map((other) => other.address);
    const { clusterId } = this.options;
    const first = this.machines.slice(0, JOIN_COUNT).map(({ address }) => address);
    const isFirstStart = this.machines.every((other) => other.disk.paths().length === 0);
    const isCreator = machine === this.machines[0] && isFirstStart;
    return {
      nodeId: machine.nodeId,
      clusterId: clusterId ?? '',
      addresses: {
        peer: machine.address,
        client: `node-${machine.nodeId}:9091`,
        http: `node-${machine.nodeId}:9191`,
      },
      join: clusterId !== undefined ? first : isCreator ? [] : others,
      seeds: this.options.seeds,
      replaceDisk: machine.replaceDisk,
      ...machine.location,
      version: 'sim',
      access: machine.access,
      clusterConfig: { ...CALM, ...this.options.config },
      timing: machine.timing ?? this.options.timing ?? SIM_TIMING,
      ...(this.options.storage ?? SIM_STORAGE.usual),
      replayBytesMax: SIM_REPLAY_BYTES_MAX,
      scrub: SIM_SCRUB,
      moves: { ...SIM_MOVES, ...this.options.moves },
      ...tieringOf(this.options, machine),
      compaction: this.options.compaction ?? SIM_COMPACTION,
      space: this.options.space ?? { lowBytes: 0, fullBytes: 0 },
      raft: this.options.raft ?? {},
    };
  }

  #fail(machine: Machine, process: SimProcess, error: unknown): void {
    if (!process.isAlive) return;
    if (!isWalrusError(error)) {
      this.bugs.push(error);
      return;
    }
    if (isRestart(error)) {
      this.kill(machine);
      this.scheduler.schedule(RESTART_MS, () => {
        if (!machine.isRunning) this.start(machine);
      });
      return;
    }
    machine.failure = error;
    this.trace(machine, `fails: ${error.code} ${error.message}`);
    this.kill(machine);
    for (const listener of this.#onFailed) listener(machine, error);
  }

  /** `kill -9`: the process ends. What it has written stays in the page cache. */
  kill(machine: Machine): void {
    this.#end(machine);
    machine.disk.kill();
    this.trace(machine, 'is killed');
  }

  /** A power failure: unsynced writes are lost or torn, depending on the faults of the disk. */
  crash(machine: Machine): void {
    this.#end(machine);
    machine.disk.crash();
    this.trace(machine, 'crashes');
  }

  #end(machine: Machine): void {
    machine.process?.kill();
    machine.process = null;
    for (const listener of this.#onEnded) listener();
  }

  /** Runs for some time. */
  async run(durationMs: number): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + durationMs, () => this.bugs.length > 0);
    this.#throwBugs();
  }

  /** Runs while a condition is true, but at most for some time. */
  async runWhile(condition: () => boolean, withinMs: number): Promise<void> {
    const deadlineMs = this.scheduler.nowMs + withinMs;
    await this.scheduler.run(deadlineMs, () => this.bugs.length > 0 || !condition());
    this.#throwBugs();
  }

  /** Runs until a condition is true. Fails if that takes too long. */
  async runUntil(condition: () => boolean, withinMs: number): Promise<void> {
    const deadlineMs = this.scheduler.nowMs + withinMs;
    await this.scheduler.run(deadlineMs, () => this.bugs.length > 0 || condition());
    this.#throwBugs();
    if (condition()) return;
    throw new Violation('Progress', `What was waited for did not come within ${withinMs} ms`);
  }

  /** Runs until a promise is settled, and returns or throws what came of it. */
  async settled<T>(promise: Promise<T>, withinMs = 60_000): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.runUntil(() => isSettled, withinMs);
    return await promise;
  }

  #throwBugs(): void {
    if (this.bugs.length > 0) throw this.bugs[0];
  }

  trace(machine: Machine | null, message: string): void {
    const who = machine === null ? 'cluster' : `node ${machine.nodeId}`;
    this.options.trace?.(`${this.scheduler.nowMs.toFixed(3)} ${who} ${message}`);
  }

  #loggerOf(machine: Machine): Logger {
    if (this.options.trace === undefined) return { log: () => undefined };
    return {
      log: (level, message, fields) => {
        this.trace(machine, `${level} ${message} ${JSON.stringify(fields ?? {})}`);
      },
    };
  }
}
