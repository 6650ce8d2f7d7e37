/**
 * A run of its own (`--focus forcedRecovery`), because it loses acknowledged records on purpose.
 * The cluster fails under load, up to twice, and is recovered from one disk. Of the others, some
 * survive, some are replaced, and some return late. Disks may be stale or damaged, and the power
 * fails during each step. Sometimes a node is first recovered beside a working quorum (F1-F7).
 */
import { assertDefined } from '../../base/assert.ts';
import { isWalrusError } from '../../base/errors.ts';
import { between, chance, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { ARRIVAL_MS_MAX } from '../controller/recovery/awaitedNodes.ts';
import { RAFT_DIRECTORY } from '../rescue/markers.ts';
import { recoverCluster } from '../rescue/recover.ts';
import type { RecoveryOutcome } from '../rescue/recover.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import { unsealedSegment } from '../state/queries.ts';
import { votersWanted } from '../state/voterCount.ts';
import { checkCopiesWhole, firstNamedCopy } from './checkers/copiesWhole.ts';
import {
  checkIdsUnused,
  checkKept,
  checkNoneSkipped,
  checkOffsetsUnused,
  highestIds,
  onlyAcknowledged,
  recordsOn,
} from './checkers/survivor.ts';
import type { HeldRecord } from './checkers/survivor.ts';
import type { ClientPort, SimPartition } from './clientPort.ts';
import { batchSpots, rotBody } from './copyRot.ts';
import { Violation } from './history.ts';
import type { FinalLog, History } from './history.ts';
import { SimProducer } from './producer.ts';
import { readAll } from './reader.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import type { SimDisk, SimDiskState } from './simDisk.ts';
import { SimClock, SimProcess } from './simProcess.ts';
import { metadataLeader } from './stage.ts';
import type { Workloads } from './workloads/workloads.ts';

const WAIT_MS_MAX = 120_000;
/** Longer than the wait for disks that do not return. */
const READ_MS_MAX = 2 * ARRIVAL_MS_MAX;
const RECORDS = 40;
/** Longer than a node waits for its own quorum, and well within the wait for its disk. */
const MEETING_MS = 8000;
const TOPICS = [
  { name: 'replicated', partitions: 2, replicas: 3, ackQuorum: 2 },
  { name: 'single', partitions: 2, replicas: 1, ackQuorum: 1 },
];

interface RecoveryWorld {
  readonly cluster: SimCluster;
  readonly random: Random;
  readonly history: History;
  readonly workloads: Workloads | null;
  readonly portOf: (machine: Machine) => ClientPort;
}

/** Runs on a cluster that has started. @throws {Violation} */
export async function runForcedRecovery(world: RecoveryWorld): Promise<void> {
  const run = new RecoveryRun(world);
  for (const topic of TOPICS) await run.createTopic(topic);
  if (chance(world.random, 0.3)) await run.mistake();
  for (let round = between(world.random, 1, 2); round > 0; round -= 1) await run.disaster();
}

class RecoveryRun {
  readonly #world: RecoveryWorld;
  #producerCount = 0;
  /** Producers end with the disaster. */
  #disasterCount = 0;

  constructor(world: RecoveryWorld) {
    this.#world = world;
  }

  async createTopic(topic: Parameters<ClientPort['createTopic']>[0]): Promise<void> {
    const { cluster, portOf } = this.#world;
    let isCreated = false;
    const attempt = (): void =>
      portOf(pick(this.#world.random, cluster.machines)).createTopic(topic, (error) => {
        if (error === null) isCreated = true;
        else cluster.scheduler.schedule(50, attempt);
      });
    attempt();
    await cluster.runUntil(() => isCreated, WAIT_MS_MAX);
  }

  /** F4: the others keep serving, and the recovered node returns to them. Nothing is lost. */
  async mistake(): Promise<void> {
    const { cluster, random, history } = this.#world;
    const recovered = pick(random, cluster.machines);
    await this.#untilRestored();
    await this.#write();
    cluster.crash(recovered);
    await cluster.run(MEETING_MS);
    await this.#attempt(recovered, Infinity);
    const working = cluster.machines.filter((machine) => machine !== recovered);
    const { length: count } = working;
    const nodes = new Set(working.map(({ node }) => node));
    // Its second start reaches nobody, so only its disk can tell it to stop.
    for (const isIsolated of [false, true]) {
      if (isIsolated) cluster.network.isolate(recovered.address);
      cluster.start(recovered);
      await cluster.run(2 * MEETING_MS);
      const left = working.filter(({ node, isServing }) => isServing && nodes.has(node));
      if (left.length < count) throw new Violation('QuorumStays', 'a working node gave way');
      if (recovered.isRunning) throw new Violation('OneCluster', 'a rejected node serves');
    }
    cluster.network.heal();
    recovered.replaceDisk = true;
    cluster.start(recovered);
    await this.#untilRestored();
    recovered.replaceDisk = false;
    checkKept({ held: [], before: [], after: history.appends }, await this.#readAll(recovered));
  }

  async disaster(): Promise<void> {
    const { cluster, random, history, workloads } = this.#world;
    const survivor = pick(random, cluster.machines);
    await this.#untilRestored();
    await this.#write();
    await workloads?.startEndless();
    const earlier = survivor.disk.snapshotState();
    await this.#runUpToLoss(survivor);
    const ids = highestIds(cluster);
    const { spared, late, wiped } = drawFates(cluster, survivor, random);
    const held = [
      ...this.#damage(survivor, recordsOn(survivor)),
      // Of these, a seal may have cut off the rest.
      ...[...spared, ...late].flatMap((machine) =>
        onlyAcknowledged(this.#damage(machine, recordsOn(machine)), history),
      ),
    ];
    this.#disasterCount += 1;
    workloads?.forget();
    for (const machine of cluster.machines) cluster.crash(machine);
    cluster.network.heal();
    if (chance(random, 0.3)) putBackLog(survivor.disk, earlier);
    await this.#recover(survivor);
    checkIdsUnused(ids, metadataOn(survivor));
    checkOffsetsUnused(history, metadataOn(survivor));
    for (const machine of wiped) machine.disk.wipe();
    await this.#gather(survivor, [...spared, ...wiped]);
    for (const machine of late) cluster.start(machine);
    await this.#untilInGeneration(late);
    await this.#untilRestored();
    const { length } = history.appends;
    await this.#write();
    const before = history.appends.slice(0, length);
    const after = history.appends.slice(length);
    for (const machine of cluster.machines) {
      checkKept({ held, before, after }, await this.#readAll(machine));
    }
    await this.#untilRestored();
    checkCopiesWhole(cluster);
    await workloads?.checkResumed();
  }

  /** The others may continue without the survivor, and use ids and offsets that it never sees. */
  async #runUpToLoss(survivor: Machine): Promise<void> {
    const { cluster, random } = this.#world;
    this.#startProducers();
    await cluster.run(between(random, 10, 200));
    if (chance(random, 0.3)) return;
    cluster.network.isolate(survivor.address);
    await cluster.run(between(random, 4000, 9000));
    const leader = metadataLeader(cluster);
    if (leader === undefined) return;
    const topic = {
      name: `unseen-${this.#disasterCount}`,
      partitions: 1,
      replicas: 3,
      ackQuorum: 2,
    };
    this.#world.portOf(leader).createTopic(topic, () => undefined);
    const allocation = leader.parts?.metadata.propose({ type: 'AllocateProducerIds', count: 100 });
    allocation?.catch((error: unknown) => isWalrusError(error) || cluster.bugs.push(error));
    this.#startProducers();
    await cluster.run(between(random, 100, 500));
  }

  /** May damage one batch. @returns the records that stay intact. */
  #damage(survivor: Machine, held: readonly HeldRecord[]): readonly HeldRecord[] {
    const { random } = this.#world;
    if (held.length === 0 || chance(random, 0.5)) return held;
    const { segmentId, offset } = pick(random, held);
    const spots = batchSpots(survivor, segmentId);
    const at = spots.findLastIndex(({ baseOffset }) => baseOffset <= offset);
    const spot = spots[at];
    const next = spots[at + 1];
    if (spot?.isProven !== true || next === undefined) return held;
    rotBody(survivor, spot);
    return held.filter(
      (each) =>
        each.segmentId !== segmentId ||
        each.offset < spot.baseOffset ||
        each.offset >= next.baseOffset,
    );
  }

  /** Each attempt gets further before the power fails. Some are finished by the node's start. */
  async #recover(survivor: Machine): Promise<void> {
    const { cluster, random } = this.#world;
    const { disk } = survivor;
    for (let steps = 0; (await this.#attempt(survivor, steps)) === null;) {
      steps += between(random, 1, 2 + Math.floor(steps / 20));
      const isBegun = disk.list(RAFT_DIRECTORY).some((name) => name.startsWith('recovering'));
      if (isBegun && chance(random, 0.1)) break;
    }
    cluster.start(survivor);
    await cluster.runUntil(() => survivor.isServing, WAIT_MS_MAX);
    cluster.crash(survivor);
    if ((await this.#attempt(survivor, Infinity)) !== 'Needless') {
      throw new Violation('SurvivorKept', 'a repeated recovery changes the cluster again');
    }
    cluster.start(survivor);
    await cluster.runUntil(() => survivor.isServing, WAIT_MS_MAX);
  }

  /** @returns null if the power failed first, after that many disk operations. */
  async #attempt(machine: Machine, steps: number): Promise<RecoveryOutcome | null> {
    const { cluster, random } = this.#world;
    const { disk } = machine;
    machine.process = new SimProcess();
    const clock = new SimClock(cluster.scheduler, machine.process, machine.wall);
    machine.clock = clock;
    disk.failAfter(steps);
    try {
      return await cluster.settled(recoverCluster({ disk, clock, random }, () => true));
    } catch (error) {
      if (!isWalrusError(error, 'DISK_FAILED')) throw error;
      return null;
    } finally {
      cluster.crash(machine);
      disk.heal();
    }
  }

  /** F7: a reader that begins at once misses nothing that these disks bring. */
  async #gather(survivor: Machine, machines: readonly Machine[]): Promise<void> {
    const { cluster, random } = this.#world;
    for (const machine of machines) {
      cluster.start(machine);
      if (chance(random, 0.5)) continue;
      machine.disk.failAfter(between(random, 1, 200));
      cluster.scheduler.schedule(MEETING_MS, () => {
        cluster.crash(machine);
        machine.disk.heal();
        cluster.start(machine);
      });
    }
    const early = await this.#readAll(survivor);
    await cluster.run(MEETING_MS);
    await this.#untilInGeneration([survivor, ...machines]);
    checkNoneSkipped(early, await this.#readAll(survivor));
  }

  async #untilInGeneration(machines: readonly Machine[]): Promise<void> {
    const { cluster } = this.#world;
    await cluster.runUntil(() => machines.every(({ isServing }) => isServing), WAIT_MS_MAX);
    if (machines.every(({ parts }) => parts?.generation.number === this.#disasterCount)) return;
    throw new Violation('OneCluster', 'a node serves in an earlier generation');
  }

  async #untilRestored(): Promise<void> {
    const { cluster } = this.#world;
    const isRestored = ({ isServing, parts }: Machine): boolean => {
      if (!isServing || parts === null) return false;
      const metadata = parts.metadata.state;
      if (metadata.underReplicated.size + metadata.recovering.size > 0) return false;
      return parts.raft.status().configuration.voters.length === votersWanted(metadata);
    };
    await cluster.runUntil(
      () => cluster.machines.every(isRestored) && firstNamedCopy(cluster) === null,
      WAIT_MS_MAX,
    );
  }

  async #write(): Promise<void> {
    const { cluster } = this.#world;
    const producers = this.#startProducers();
    await cluster.runUntil(() => producers.every(({ isDone }) => isDone), WAIT_MS_MAX);
    await cluster.run(1000);
  }

  #startProducers(): SimProducer[] {
    const born = this.#disasterCount;
    const portOf = (machine: Machine): ClientPort => {
      const port = this.#world.portOf(machine);
      return born === this.#disasterCount ? port : { ...port, produce: () => undefined };
    };
    return TOPICS.flatMap(({ name, partitions }) => partitionsOf(name, partitions)).map(
      (partition) => {
        this.#producerCount += 1;
        const pace = { recordCount: RECORDS, windowMax: 3, paceMs: 20 };
        const producerId = this.#producerCount;
        const producer = new SimProducer({
          ...this.#world,
          ...pace,
          portOf,
          partition,
          producerId,
        });
        producer.start();
        return producer;
      },
    );
  }

  async #readAll(machine: Machine): Promise<FinalLog[]> {
    const metadata = metadataOn(machine);
    const acknowledged = this.#world.history.acknowledged();
    const logs: FinalLog[] = [];
    for (const { name, partitions } of metadata.topics.values()) {
      for (const partition of partitionsOf(name, partitions.length)) {
        const from = partitions[partition.partition]?.logStartOffset ?? 0;
        const ends = acknowledged
          .filter(({ topic }) => topic === partition.log)
          .map(({ offset }) => (offset ?? 0) + 1);
        const end = Math.max(
          unsealedSegment(metadata, name, partition.partition)?.baseOffset ?? 0,
          ...ends,
        );
        const { cluster } = this.#world;
        const deadlineMs = cluster.scheduler.nowMs + READ_MS_MAX;
        const range = { from, end, withinMs: READ_MS_MAX };
        logs.push(await readAll({ ...this.#world, partition }, machine, range));
        if (cluster.scheduler.nowMs < deadlineMs) continue;
        throw new Violation('Progress', `${partition.log} cannot be read to its end`);
      }
    }
    return logs;
  }
}

/**
 * What becomes of the other disks. Those that are spared have no quorum among them. Those that
 * return late may have one, but are fewer than half.
 */
function drawFates({ machines }: SimCluster, survivor: Machine, random: Random) {
  const fates = { spared: [] as Machine[], late: [] as Machine[], wiped: [] as Machine[] };
  const isQuorum = (some: readonly Machine[]): boolean =>
    machines.some(({ parts }) => {
      const { voters = [] } = parts?.raft.status().configuration ?? {};
      const present = voters.filter(({ address }) => some.some((each) => each.address === address));
      return 2 * present.length > voters.length;
    });
  const others = machines.filter((each) => each !== survivor);
  // Two of three voters are a quorum, but not half of five nodes.
  const pairs = others.flatMap((a, at) => others.slice(at + 1).map((b) => [a, b]));
  const quorum = machines.length > 4 && chance(random, 0.7) ? pairs.find(isQuorum) : undefined;
  fates.late.push(...(quorum ?? []));
  for (const machine of others.filter((each) => !fates.late.includes(each))) {
    const mayBeLate = 2 * (fates.late.length + 1) < machines.length;
    if (chance(random, 0.6) && !isQuorum([...fates.spared, machine])) fates.spared.push(machine);
    else if (mayBeLate && chance(random, 0.6)) fates.late.push(machine);
    else fates.wiped.push(machine);
  }
  return fates;
}

function metadataOn({ parts }: Machine): IndexedMetadata {
  return assertDefined(parts, 'The machine runs').metadata.state;
}

function partitionsOf(topic: string, length: number): SimPartition[] {
  return Array.from({ length }, (_, partition) => ({
    topic,
    partition,
    log: `${topic}-${partition}`,
  }));
}

/** Makes the metadata older than the records. */
function putBackLog(disk: SimDisk, earlier: SimDiskState): void {
  const now = disk.snapshotState();
  const files = new Map([
    ...[...now.files].filter(([path]) => !path.startsWith(RAFT_DIRECTORY)),
    ...[...earlier.files].filter(([path]) => path.startsWith(RAFT_DIRECTORY)),
  ]);
  disk.restoreState({ ...now, files });
}
