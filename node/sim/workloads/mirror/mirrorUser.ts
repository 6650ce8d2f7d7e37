/**
 * Real workers copy a model source, while they overlap, stall and die. Of three topics, one stays
 * mirrored, one is promoted and one fails over. The history of a fourth changes under the mirror.
 * A fifth, of another source, goes through the whole life of a mirror (cutoverUser.ts).
 */
import { type MirrorState, isMirrored } from '../../../../base/cluster/mirrors.ts';
import { SeededRandom, between, chance, pick } from '../../../../base/system/random.ts';
import { offset } from '../../../../base/units.ts';
import { promoteTopics } from '../../../../mirror/promote.ts';
import { MirrorWorker } from '../../../../mirror/worker/worker.ts';
import { APIS } from '../../../../protocol/client/apis.ts';
import { KAFKA_ERROR } from '../../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import { endOffsetOf, splitBatches } from '../../../../protocol/recordBatch.ts';
import { keyedBatch } from '../../../compaction/testing/keyedBatches.ts';
import { orNull } from '../../../../base/orNull.ts';
import { type BankWorld, KafkaCaller } from '../../bank/kafkaCaller.ts';
import type { OriginalEntry } from '../../checkers/cut.ts';
import { LOCAL_VALUE, MirrorChecker, type Replay } from '../../checkers/mirror.ts';
import { Violation } from '../../history.ts';
import type { SimProcess } from '../../simProcess.ts';
import { shuffled } from '../../stage.ts';
import { eventually } from '../../store/administration.ts';
import { Actors } from '../actors.ts';
import { CutoverUser } from './cutoverUser.ts';
import type { ModelLog } from './modelLog.ts';
import type { ModelTopic } from './modelSource.ts';
import { Wire, simSides } from './simSides.ts';
import { GROUPS, SourceTraffic } from './sourceTraffic.ts';

/** Just below what a run allows, so that a failure says what is missing. */
const RUN_MS_MAX = 79_000;
const EXCUSED_AFTER_MS = 60_000;

export class MirrorUser {
  readonly #actors: Actors;
  readonly #traffic: SourceTraffic;
  readonly #checker: MirrorChecker;
  readonly #cutovers: CutoverUser;
  readonly #wire = new Wire();
  readonly #workerCount: number;
  /** Two for each worker number. */
  readonly #workers: SimProcess[] = [];
  readonly #replays = new Map<ModelLog, Replay>();
  readonly #promotesByFlag: boolean;
  #deadlineMs = Infinity;
  #isDone = false;

  constructor(world: BankWorld) {
    this.#actors = new Actors(world);
    this.#traffic = new SourceTraffic(this.#actors);
    this.#checker = new MirrorChecker(this.#traffic, this.#wire);
    this.#workerCount = between(world.random, 1, 2);
    this.#promotesByFlag = chance(world.random, 0.5);
    this.#cutovers = new CutoverUser({ ...world, random: new SeededRandom(world.random.uint32()) });
    world.cluster.onOpened((_, { metadata }) =>
      metadata.onApplied(() => {
        try {
          this.#checker.applied(metadata.state);
          this.#cutovers.applied(metadata.state);
        } catch (error) {
          world.cluster.bugs.push(error);
        }
      }),
    );
  }

  async run(busyMs: number): Promise<void> {
    const actors = this.#actors;
    const untilMs = actors.nowMs + busyMs;
    const isOver = (): boolean => actors.nowMs >= untilMs;
    const [kept, promoted, failed] = shuffled(actors.random, this.#traffic.topics) as [
      ModelTopic,
      ModelTopic,
      ModelTopic,
    ];
    const later = (): Promise<void> => actors.idle(0, busyMs);
    this.#deadlineMs = actors.nowMs + RUN_MS_MAX;
    void actors.idle(EXCUSED_AFTER_MS).then(() => (this.#checker.mayExcuse = true));
    this.#restartAll();
    for (const topic of this.#allTopics) void this.#follow(topic);
    await Promise.all([
      this.#traffic
        .run(isOver, (topic) => this.#checker.recordOf(topic) !== undefined)
        .then(() => this.#converge(kept)),
      actors.repeat(isOver, () => this.#disturbWorker()),
      actors.repeat(isOver, () => this.#intrude(pick(actors.random, [kept, failed]))),
      later().then(() => this.#promote(promoted)),
      later().then(() => this.#failOver(failed)),
      later().then(() => this.#moveGroup(kept)),
      this.#changeHistory(this.#traffic.fragile),
      this.#cutovers.run(busyMs),
    ]);
    this.#isDone = true;
    for (const each of this.#workers) each.kill();
    actors.world.clients.streams.breakDead();
  }

  /** Reads everything again, after whatever has happened to the nodes since. */
  async check(): Promise<void> {
    const { world } = this.#actors;
    await eventually(world.cluster, 'Progress', () => this.#checker.untrimmed());
    const passes = [...this.#replays.values()].map(async ({ topic, partition, log, next }) => {
      const replay = newReplay(topic, partition, log);
      const caller = new KafkaCaller(world);
      await this.#actors.repeat(
        () => replay.next >= next,
        () => this.#readNext(replay, caller),
      );
    });
    await world.cluster.settled(Promise.all(passes));
    await this.#cutovers.check();
  }

  entries(): OriginalEntry[] {
    return [
      ...this.#traffic.topics.flatMap((topic) => this.#checker.entries(topic)),
      ...this.#cutovers.entries(),
    ];
  }

  get #allTopics(): ModelTopic[] {
    return [...this.#traffic.topics, this.#traffic.fragile];
  }

  #restartAll(): void {
    for (let slot = 0; slot < 2 * this.#workerCount; slot += 1) this.#restart(slot);
  }

  #restart(slot: number): void {
    const { world } = this.#actors;
    this.#workers[slot]?.kill();
    world.clients.streams.breakDead();
    const sides = simSides(world, this.#traffic.model, this.#wire);
    this.#workers[slot] = sides.process;
    const worker = new MirrorWorker(sides, {
      name: 'sim',
      workerCount: this.#workerCount,
      workerIndex: slot % this.#workerCount,
      promotes: (name) => this.#promotesByFlag && name === this.#checker.promoted?.name,
      silenceMs: 1000,
      acceptsLosses: () => true,
      logger: {
        log: (_, message, fields) =>
          this.#trace(`worker ${slot}: ${message} ${JSON.stringify(fields)}`),
      },
    });
    worker.run().catch((error: unknown) => world.cluster.bugs.push(error));
  }

  async #disturbWorker(): Promise<void> {
    const actors = this.#actors;
    await actors.idle(500, 3000);
    const slot = between(actors.random, 0, this.#workers.length - 1);
    const worker = this.#workers[slot];
    const fault = pick(actors.random, ['kill', 'pause'] as const);
    this.#trace(`nemesis: ${fault} worker ${slot}`);
    worker?.[fault]();
    await actors.idle(0, 3000);
    if (fault === 'kill') this.#restart(slot);
    else worker?.resume();
  }

  #follow(topic: ModelTopic): Promise<void> {
    const caller = new KafkaCaller(this.#actors.world);
    return this.#actors.repeat(
      () => this.#isDone,
      async () => {
        for (const [partition, log] of topic.logs.entries()) {
          const replay = this.#replays.getOrInsertComputed(log, () =>
            newReplay(topic, partition, log),
          );
          await this.#readNext(replay, caller);
        }
      },
    );
  }

  async #readNext(replay: Replay, caller: KafkaCaller): Promise<void> {
    const { topic, partition } = replay;
    const start = (): number | undefined =>
      this.#checker.recordOf(topic)?.partitions[partition]?.logStartOffset;
    if (start() === undefined) return;
    const topics = [
      {
        topic: topic.name,
        partitions: [{ partition, fetchOffset: replay.next, partitionMaxBytes: 100_000 }],
      },
    ];
    const response = await caller.call(KAFKA_APIS.Fetch, 11, { isolationLevel: 1, topics });
    for (const { errorCode, records } of response?.responses[0]?.partitions ?? []) {
      if (errorCode === KAFKA_ERROR.OFFSET_OUT_OF_RANGE)
        replay.next = Math.max(replay.next, start() ?? 0);
      if (records === null || records.length === 0) continue;
      this.#checker.read(replay, records);
      replay.next = endOffsetOf(records);
    }
    this.#checker.checkComplete(replay);
  }

  /** Tries to write at the destination. A PUT would create a topic that is not there yet. */
  async #intrude(topic: ModelTopic): Promise<void> {
    const { clients, cluster, random } = this.#actors.world;
    await this.#actors.idle(0, 500);
    if (this.#checker.recordOf(topic) === undefined) return;
    await this.#produce(topic);
    const client = clients.text(pick(random, cluster.machines));
    const reply = await this.#actors.attempt(client.ask(`PUT ${topic.name} ${LOCAL_VALUE}`));
    client.stream.end();
    if (reply === 'OK' && isMirrored(this.#checker.recordOf(topic)?.mirror))
      throw new Violation('MirrorExclusive', `${topic.name} has taken a PUT`);
  }

  async #produce({ name: topic }: ModelTopic): Promise<number | undefined> {
    const batches = keyedBatch([
      { key: `local-${this.#actors.random.uint32()}`, value: LOCAL_VALUE },
    ]);
    const response = await this.#actors.ask(APIS.Produce, {
      topic,
      partition: 0,
      acks: 'quorum',
      timeoutMs: 2000,
      batches,
    });
    return response?.batches[0]?.baseOffset;
  }

  async #writeAndRead(topic: ModelTopic): Promise<void> {
    const at = await this.#actors.persist(() => this.#produce(topic));
    await this.#until(topic, () =>
      this.#readTo(topic.logs[0] as ModelLog) > at ? undefined : 'a produced record',
    );
  }

  async #promote(topic: ModelTopic): Promise<void> {
    const actors = this.#actors;
    const checker = this.#checker;
    const traffic = this.#traffic;
    traffic.freeze(topic);
    checker.promoted = topic;
    const sides = simSides(actors.world, traffic.model);
    const options = {
      topics: [topic.name],
      acceptsLosses: () => true,
      allowsActiveGroups: false,
      waitMs: 2000,
    };
    void actors.repeat(
      () => this.#promotesByFlag || checker.recordOf(topic)?.mirror?.state === 'Promoted',
      async () =>
        this.#trace(`promote: ${JSON.stringify(await orNull(promoteTopics(sides, options)))}`),
    );
    await this.#untilState(topic, 'Promoted');
    const isWhole = topic.logs.every(
      (log, at) => checker.recordOf(topic)?.partitions[at]?.mirror?.cutoverAt === log.end,
    );
    const missing = isWhole ? checker.difference(topic) : 'records';
    if (missing !== undefined)
      throw new Violation('MirrorPromotion', `${topic.name} was promoted without its ${missing}`);
    // A forgotten producer, whose records a worker fetches before it hears of the promotion.
    for (const log of topic.logs) traffic.write(log, 1);
    await this.#until(topic, () =>
      checker.recordOf(topic)?.mirror?.lagRecords === topic.logs.length
        ? undefined
        : "a report of the source's growth",
    );
    await this.#writeAndRead(topic);
  }

  async #failOver(topic: ModelTopic): Promise<void> {
    await this.#untilState(topic, 'Mirroring');
    const topicId = this.#checker.recordOf(topic)?.topicId ?? 0;
    await this.#actors.persist(() =>
      this.#actors.ask(APIS.AlterMirrors, {
        changes: [{ type: 'Failover', topic: topic.name, topicId }],
      }),
    );
    await this.#untilState(topic, 'FailedOver');
    for (const log of topic.logs) this.#traffic.write(log, 3);
    await this.#writeAndRead(topic);
  }

  async #moveGroup({ name: topic }: ModelTopic): Promise<void> {
    const request = {
      group: GROUPS.moved,
      offsets: [{ topic, partition: 0, offset: offset(0) }],
    };
    await this.#actors.persist(() => this.#actors.ask(APIS.CommitPositions, request));
  }

  async #converge(topic: ModelTopic): Promise<void> {
    await this.#untilRead(topic);
    await this.#until(topic, () => this.#checker.difference(topic));
  }

  async #changeHistory(topic: ModelTopic): Promise<void> {
    const { random } = this.#actors;
    const traffic = this.#traffic;
    let log = topic.logs[0] as ModelLog;
    await this.#truncateAtTail(topic, log);
    const fate = chance(random, 0.75) ? 'truncated' : pick(random, ['recreated', 'deleted']);
    this.#trace(`nemesis: source: ${topic.name} is ${fate}`);
    this.#checker.hasDiverged = true;
    if (fate === 'truncated') log.truncate(log.end - between(random, 1, 3));
    else if (fate === 'deleted') traffic.model.topics.delete(topic.name);
    else log = traffic.model.create(topic.name, 1).logs[0] as ModelLog;
    if (chance(random, 0.9)) traffic.write(log, 10);
    if (chance(random, 0.8)) this.#restartAll();
    await this.#untilState(topic, 'Stopped');
    const reason = this.#checker.recordOf(topic)?.mirror?.reason ?? '';
    if (!reason.includes(`${fate} at the source`))
      throw new Violation('MirrorNoFalseAlarm', `${topic.name} was ${fate}, but: ${reason}`);
  }

  /**
   * An unclean election takes only records whose appends are still on their way. The mirror
   * continues with the new history, and then they arrive, one of them exactly at the tail.
   */
  async #truncateAtTail(topic: ModelTopic, log: ModelLog): Promise<void> {
    const wire = this.#wire;
    const writeSingles = (count: number): void => {
      for (let left = count; left > 0; left -= 1) this.#traffic.write(log, 1);
    };
    writeSingles(3);
    await this.#untilRead(topic);
    const tail = log.end;
    wire.delayedTopic = topic.name;
    writeSingles(3);
    await this.#until(topic, () =>
      wire.sentTo(topic.name, 0) === log.end ? undefined : 'an append',
    );
    log.truncate(tail);
    writeSingles(2);
    await this.#until(topic, () =>
      this.#checker.recordOf(topic)?.partitions[0]?.mirror?.sourceEpoch === log.leaderEpoch
        ? undefined
        : 'the new epoch',
    );
    wire.delayedTopic = null;
    await this.#untilRead(topic);
    const late = wire.delayed.find(({ batches }) => endOffsetOf(batches) > log.end);
    const batches = late && splitBatches(late.batches).at(-1);
    if (late && batches)
      await this.#actors.ask(APIS.AppendMirrored, { ...late, batches, timeoutMs: 2000 });
  }

  #readTo(log: ModelLog): number {
    return this.#replays.get(log)?.next ?? 0;
  }

  #untilRead(topic: ModelTopic): Promise<void> {
    return this.#until(topic, () =>
      topic.logs.every((log) => this.#readTo(log) >= log.end) ? undefined : 'records',
    );
  }

  #untilState(topic: ModelTopic, state: MirrorState): Promise<void> {
    return this.#until(topic, () =>
      this.#checker.recordOf(topic)?.mirror?.state === state ? undefined : `the state ${state}`,
    );
  }

  async #until({ name }: ModelTopic, lacks: () => string | undefined): Promise<void> {
    for (let what = lacks(); what !== undefined; what = lacks()) {
      if (this.#actors.nowMs > this.#deadlineMs)
        throw new Violation('Progress', `${name} still lacks ${what}`);
      await this.#actors.idle(50);
    }
  }

  #trace(line: string): void {
    this.#actors.world.cluster.trace(null, line);
  }
}

function newReplay(topic: ModelTopic, partition: number, log: ModelLog): Replay {
  return { topic, partition, log, records: new Map(), next: 0 };
}
