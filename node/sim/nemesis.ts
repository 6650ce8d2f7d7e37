/**
 * Causes the faults in the plan of a run, one or two at a time, and ends them. It never takes more
 * disks than the design survives: one, with R=3 and W=2.
 */
import { between, chance, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import type { ErrorCode, WalrusError } from '../../base/errors.ts';
import { firstBadCopy } from './checkers/copiesWhole.ts';
import { Violation } from './history.ts';
import type { History } from './history.ts';
import { DISK_LOSSES } from './plan.ts';
import type { FaultKind, RunPlan } from './plan.ts';
import { isRollBackDetectable } from './rollBack.ts';
import { SCENARIOS } from './scenarios.ts';
import type { ScenarioKind } from './scenarios.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import type { SimDisk, SimDiskFaults, SimDiskState } from './simDisk.ts';
import type { Stage, TextRoute } from './stage.ts';

/** Ends a fault. */
type Undo = () => void;

/** The most faults at a time. */
const CONCURRENT_COUNT_MAX = 2;
const FULL_DISK_BYTES = 1024;
/** With so many voters, one disk may be lost. */
const VOTERS_MIN = 3;
/** The error of a node that finds damage and has no other copy to read. */
const ROTTEN_CODES: readonly ErrorCode[] = [
  'DISK_FAILED',
  'CORRUPT_SEGMENT',
  'WRONG_DATA_DIR',
  'DISK_REFUSED',
];
const REPLACE_MS = 200;
/** How often a process whose syncs failed is simply restarted on the same disk. */
const RESTART_PROBABILITY = 0.5;
/** After this time, a supervisor restarts a node. */
const RESTART_MS = 100;

export class Nemesis {
  readonly #cluster: SimCluster;
  readonly #plan: RunPlan;
  readonly #random: Random;
  readonly #history: History;
  /** How to end each present fault. */
  readonly #undo = new Map<Machine, Undo>();
  /** The scenario that is under way, at most one. */
  #scenario: { readonly kind: ScenarioKind } | null = null;
  #isStopped = false;
  #hasLostDisk = false;
  #image: { readonly machine: Machine; readonly state: SimDiskState } | null = null;
  /** The machine whose disk was lost, damaged or broken. There must not be a second one. */
  victim: Machine | null = null;
  /** The machine on whose disk any byte may be damaged. */
  #rotten: Machine | null = null;
  /** Whether that disk has lost no more than some batches, which may have been repaired since. */
  #hasOnlyRotCopies = false;
  /** Set by the present scenario; null: the text clients choose their machines. */
  textRoute: TextRoute | null = null;
  /** How often each kind of fault was caused. */
  readonly counts: Partial<Record<FaultKind | ScenarioKind, number>> = {};

  constructor(
    cluster: SimCluster,
    history: History,
    { plan, random }: { plan: RunPlan; random: Random },
  ) {
    this.#cluster = cluster;
    this.#history = history;
    this.#plan = plan;
    this.#random = random;
    cluster.onFailed((machine, error) => this.#onFailed(machine, error));
    cluster.onOpened(({ nodeId }, { storage }) => {
      const [damaged] = storage.damaged();
      if (damaged === undefined || this.#hasLostDisk) return;
      const message = `node ${nodeId} takes segment ${damaged} for damaged, and no disk was harmed`;
      cluster.bugs.push(new Violation('PowerCutIsNoDamage', message));
    });
  }

  /**
   * A node that finds damage in its catalog or in the log of the metadata refuses the disk at the
   * start. The disk is then replaced.
   */
  #onFailed(machine: Machine, error: WalrusError): void {
    if (error.code === 'NODE_REMOVED') this.#bringBack(machine);
    if (machine !== this.#rotten || !ROTTEN_CODES.includes(error.code)) return;
    this.#cluster.trace(machine, 'nemesis: the rotten disk is replaced');
    this.#cluster.scheduler.schedule(REPLACE_MS, () => {
      if (machine.isRunning) return;
      machine.disk.wipe();
      this.#replace(machine);
    });
  }

  /** A node that has left the cluster joins again, with an empty disk. */
  #bringBack(machine: Machine): void {
    this.#cluster.scheduler.schedule(REPLACE_MS, () => {
      if (machine.isRunning || this.#undo.has(machine)) return; // then it is started by what ends
      machine.disk.wipe();
      this.#cluster.start(machine);
    });
  }

  start(): void {
    this.#next();
  }

  /** Ends all faults and starts every machine. There are no faults after this. */
  stop(): void {
    this.#isStopped = true;
    for (const undo of [...this.#undo.values()]) undo();
    this.#scenario = null;
    this.#calm();
  }

  #calm(): void {
    this.#cluster.network.heal();
    this.#cluster.network.faults = this.#plan.network;
    this.#history.onAcknowledged = () => undefined;
    this.textRoute = null;
    for (const machine of this.#cluster.machines) {
      machine.disk.faults = CRASH_ONLY;
      if (this.#undo.has(machine)) continue;
      machine.disk.heal(); // an interrupted scenario may have broken it
      // A failed sync is final: only a new start writes again.
      if (machine.parts?.storage.problem?.code === 'DISK_FAILED') this.#cluster.kill(machine);
      if (!machine.isRunning) this.#cluster.start(machine);
      machine.process?.resume();
    }
  }

  #beginScenario(): void {
    const kind = pick(this.#random, this.#plan.scenarios);
    const scenario = { kind };
    this.#scenario = scenario;
    const durationMs = SCENARIOS[kind](this.#stage(scenario));
    if (durationMs === null) {
      this.#scenario = null;
      return;
    }
    this.#cluster.trace(null, `nemesis: ${kind}`);
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.#cluster.scheduler.schedule(durationMs, () => {
      if (this.#scenario !== scenario) return;
      this.#cluster.trace(null, `nemesis: ${kind} ends`);
      this.#scenario = null;
      this.#calm();
    });
  }

  #stage(scenario: object): Stage {
    const { scheduler } = this.#cluster;
    const later = (delayMs: number, callback: () => void): void => {
      scheduler.schedule(delayMs, () => {
        if (this.#scenario === scenario) callback();
      });
    };
    return {
      cluster: this.#cluster,
      random: this.#random,
      isUndisturbed: this.#plan.faults.length === 0,
      later,
      atAcknowledgement: (withinMs, callback) => {
        let isDone = false;
        const once = (): void => {
          if (isDone) return;
          isDone = true;
          callback();
        };
        this.#history.onAcknowledged = () => later(0, once);
        later(withinMs, once);
      },
      routeTextClients: (route) => (this.textRoute = route),
      tryLoseDisk: (machine, afterMs) => this.#tryLoseDisk(machine, afterMs),
      tryRot: (machine) => this.#tryRot(machine),
      tryDamageFile: (machine) => this.#tryDamageFile(machine),
      tryRuinDisk: (machine, afterMs, ruin) => this.#tryRuinDisk(machine, afterMs, ruin),
    };
  }

  /**
   * Batches of copies may be damaged again and again, as long as all earlier damage has been
   * repaired.
   */
  #tryRot(machine: Machine): boolean {
    if (this.#undo.size > 0) return false;
    const isRepaired = this.#hasOnlyRotCopies && firstBadCopy(this.#cluster) === null;
    if (this.#hasLostDisk && !isRepaired) return false;
    this.#hasLostDisk = true;
    this.#hasOnlyRotCopies = true;
    this.victim = machine;
    return true;
  }

  #tryDamageFile(machine: Machine): boolean {
    if (this.#hasLostDisk || this.#undo.size > 0) return false;
    this.#hasLostDisk = true;
    this.victim = machine;
    this.#rotten = machine;
    return true;
  }

  #tryLoseDisk(machine: Machine, afterMs: number): boolean {
    if (this.#hasLostDisk || this.#undo.has(machine) || !this.#survivesLoss()) return false;
    this.#hasLostDisk = true;
    this.victim = machine;
    this.#cluster.trace(machine, 'nemesis: loses its disk');
    if (machine.isRunning) this.#cluster.kill(machine);
    machine.disk.wipe();
    this.#undo.set(machine, () => {
      this.#undo.delete(machine);
      if (machine.isRunning) this.#cluster.kill(machine);
      this.#replace(machine);
    });
    this.#cluster.scheduler.schedule(afterMs, () => this.#undo.get(machine)?.());
    return true;
  }

  /** Each start on such a disk must be refused, however often a supervisor repeats it. */
  #tryRuinDisk(machine: Machine, afterMs: number, ruin: (disk: SimDisk) => void): boolean {
    if (this.#hasLostDisk || this.#undo.has(machine)) return false;
    this.#hasLostDisk = true;
    this.victim = machine;
    const undo = this.#ruin(machine, ruin);
    this.#undo.set(machine, () => {
      this.#undo.delete(machine);
      undo();
    });
    this.#cluster.scheduler.schedule(afterMs, () => this.#undo.get(machine)?.());
    return true;
  }

  #ruin(machine: Machine, ruin: (disk: SimDisk) => void): Undo {
    const cluster = this.#cluster;
    cluster.trace(machine, 'nemesis: its disk is ruined');
    if (machine.isRunning) cluster.kill(machine);
    ruin(machine.disk);
    const watch = { isOver: false, wasAdmitted: false };
    const supervise = (): void => {
      if (watch.isOver) return;
      if (!machine.isRunning) cluster.start(machine);
      watch.wasAdmitted ||= machine.parts?.admission.isAdmitted === true;
      cluster.scheduler.schedule(RESTART_MS, supervise);
    };
    supervise();
    return () => {
      watch.isOver = true;
      if (machine.isRunning) cluster.kill(machine);
      machine.disk.wipe();
      this.#replace(machine);
      if (!watch.wasAdmitted) return;
      const message = `node ${machine.nodeId} was admitted with a disk that had lost something`;
      cluster.bugs.push(new Violation('RuinedDiskRefused', message));
    };
  }

  /**
   * The metadata keeps a majority when the disk of one voter is lost. A cluster that is forming has
   * only two voters for a while.
   */
  #survivesLoss(): boolean {
    return this.#cluster.machines.some((machine) => {
      const status = machine.parts?.raft.status();
      return status?.role === 'Leader' && status.configuration.voters.length >= VOTERS_MIN;
    });
  }

  #next(): void {
    const { min, max } = this.#plan.faultIntervalMs;
    this.#cluster.scheduler.schedule(between(this.#random, min, max), () => {
      if (this.#isStopped) return;
      const isScenario = this.#scenario === null && this.#plan.scenarios.length > 0;
      if (isScenario && chance(this.#random, 0.5)) this.#beginScenario();
      else if (this.#plan.faults.length > 0 && this.#undo.size < CONCURRENT_COUNT_MAX)
        this.#strike();
      this.#next();
    });
  }

  #strike(): void {
    const kind = pick(this.#random, this.#plan.faults);
    const drawn = pick(this.#random, this.#cluster.machines);
    const machine = kind === 'rollBackDisk' ? (this.#image?.machine ?? drawn) : drawn;
    if (this.#undo.has(machine) || !machine.isServing) return;
    if (kind === 'rollBackDisk' && this.#image === null) {
      this.#keepImage(machine);
      return;
    }
    if (DISK_LOSSES.includes(kind) && !this.#mayLose()) return;
    this.#cluster.trace(machine, `nemesis: ${kind}`);
    const undo = this.#bring(kind, machine);
    if (undo === null) return;
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.#undo.set(machine, () => {
      this.#undo.delete(machine);
      this.#cluster.trace(machine, `nemesis: ${kind} ends`);
      undo();
    });
    const { min, max } = this.#plan.faultDurationMs;
    const durationMs = between(this.#random, min, max);
    this.#cluster.scheduler.schedule(durationMs, () => this.#undo.get(machine)?.());
  }

  /**
   * The time until the machine is restarted. Within one process, the damage could not be noticed.
   */
  #keepImage(machine: Machine): void {
    this.#image = { machine, state: machine.disk.snapshotState() };
    this.#cluster.kill(machine);
    this.#cluster.start(machine);
  }

  /** Only one disk per run, and only while every segment has copies elsewhere. */
  #mayLose(): boolean {
    if (this.#hasLostDisk || this.#undo.size > 0 || this.#scenario !== null) return false;
    if (!this.#survivesLoss()) return false;
    return this.#cluster.machines.every((other) => other.isServing);
  }

  #bring(kind: FaultKind, machine: Machine): Undo | null {
    if (!DISK_LOSSES.includes(kind)) return this.#trouble(kind, machine);
    const undo = this.#damage(kind, machine);
    if (undo !== null) this.#hasLostDisk = true;
    return undo;
  }

  /** Faults without durable damage. */
  #trouble(kind: FaultKind, machine: Machine): Undo {
    const cluster = this.#cluster;
    switch (kind) {
      case 'kill':
        cluster.kill(machine);
        return () => this.#restart(machine);
      case 'powerFailure':
        cluster.crash(machine);
        return () => this.#restart(machine);
      case 'pause': {
        const { process } = machine;
        process?.pause();
        return () => process?.resume();
      }
      case 'isolate':
        cluster.network.isolate(machine.address);
        return () => this.#reconnect(machine);
      case 'oneWayCut':
        return this.#cutOneWay(machine);
      case 'clockJump':
        machine.wall.offsetMs += between(this.#random, -3_600_000, 3_600_000);
        return () => undefined;
      default:
        machine.disk.faults = this.#diskFaults(kind, machine);
        return () => (machine.disk.faults = CRASH_ONLY);
    }
  }

  #diskFaults(kind: FaultKind, machine: Machine): SimDiskFaults {
    if (kind === 'slowDisk') {
      return { ...CRASH_ONLY, slowSyncProbability: 0.3, slowSyncMs: { min: 20, max: 500 } };
    }
    return { ...CRASH_ONLY, capacityBytes: machine.disk.usedBytes() + FULL_DISK_BYTES };
  }

  #cutOneWay(machine: Machine): Undo {
    const { network, machines } = this.#cluster;
    const other = pick(
      this.#random,
      machines.filter((candidate) => candidate !== machine),
    );
    const isOutgoing = chance(this.#random, 0.5);
    const [from, to] = isOutgoing
      ? [machine.address, other.address]
      : [other.address, machine.address];
    network.cut(from, to);
    return () => network.heal(from, to);
  }

  #reconnect(machine: Machine): void {
    for (const other of this.#cluster.machines) {
      this.#cluster.network.heal(machine.address, other.address);
      this.#cluster.network.heal(other.address, machine.address);
    }
  }

  #restart(machine: Machine): void {
    if (!machine.isRunning) this.#cluster.start(machine);
  }

  #damage(kind: FaultKind, machine: Machine): Undo | null {
    switch (kind) {
      case 'loseDisk':
        this.victim = machine;
        this.#cluster.kill(machine);
        machine.disk.wipe();
        return () => this.#replace(machine);
      case 'rollBackDisk':
        return this.#rollBack(machine);
      case 'rot':
        this.victim = machine;
        this.#rotten = machine;
        return machine.disk.rotRandom() === null ? null : () => undefined;
      default:
        this.victim = machine;
        machine.disk.failSyncs();
        return () => this.#endFailedSyncs(machine);
    }
  }

  /**
   * The operator replaces the disk, or the process is simply restarted. In that case, everything
   * that it says must be true.
   */
  #endFailedSyncs(machine: Machine): void {
    if (machine.isRunning) this.#cluster.kill(machine);
    machine.disk.heal();
    if (chance(this.#random, RESTART_PROBABILITY)) {
      this.#hasLostDisk = false; // nothing that was acknowledged is lost
      this.victim = null;
      this.#restart(machine);
      return;
    }
    machine.disk.wipe();
    this.#replace(machine);
  }

  /** First the refusal must be seen, then the operator declares that the disk is lost. */
  #rollBack(machine: Machine): Undo | null {
    const image = this.#image;
    if (image?.machine !== machine) return null;
    if (!isRollBackDetectable(this.#cluster, machine, image.state)) return null;
    this.victim = machine;
    return this.#ruin(machine, (disk) => disk.restoreState(image.state));
  }

  /**
   * Starts with an empty disk, which is refused with its old identity unless the operator has
   * declared the old disk lost.
   */
  #replace(machine: Machine): void {
    machine.replaceDisk = true;
    this.#restart(machine);
  }
}
