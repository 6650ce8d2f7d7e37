/**
 * A mirror worker. It keeps no state: the destination's high watermarks are its progress,
 * and appends are conditional, so workers may overlap, stall or die at any time.
 */
import { assert } from '../../base/assert.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { sleep } from '../../base/system/clock.ts';
import { ClockScope } from '../../base/scheduling/clockScope.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { MIRROR_REPORT_MS } from '../../base/cluster/mirrors.ts';
import type { MirrorChange } from '../../base/cluster/mirrors.ts';
import { partitionOf } from '../../protocol/partitioner.ts';
import { unlessEnded } from '../destination.ts';
import { promoteTopics } from '../promote.ts';
import { SourceSilence } from '../promotion/silence.ts';
import { SchemaMirror } from '../schemas.ts';
import { TopicCatalog, checkedSource } from './catalog.ts';
import { SourceFetcher } from './fetcher.ts';
import type { FollowedTopic } from './followedTopic.ts';
import { SourceHistory } from './history.ts';
import { LagReporter } from './lagReporter.ts';
import { Notices } from './notices.ts';
import { OffsetCopier } from './offsetCopier.ts';
import { PartitionCopier } from './partitionCopier.ts';
import type { CopyParts } from './partitionCopier.ts';
import { problemChanges, obstacleChanges } from './problems.ts';
import { Routine } from './routine.ts';
import type { Sides } from './sides.ts';

/** The pause of every routine. A run may take as long again before a report is late. */
const ROUND_MS = MIRROR_REPORT_MS / 2;
/** Hosted registries limit the rate of requests. */
const SCHEMAS_ROUND_MS = 10_000;

export interface WorkerOptions {
  readonly name: string;
  readonly workerCount: number;
  /** From 0. */
  readonly workerIndex: number;
  /** For all workers together. */
  readonly bytesPerSecond?: number | undefined;
  /** The topics to promote once nothing is missing, and their sources have been silent. */
  readonly promotes?: (topic: string) => boolean;
  readonly silenceMs?: number;
  readonly acceptsLosses?: (topic: string) => boolean;
  readonly logger: Logger;
}

/** Of this worker's partitions. */
export interface WorkerProgress {
  readonly topics: number;
  readonly partitions: number;
  readonly stuckPartitions: number;
  /** They wait for a transaction at the source. */
  readonly waitingPartitions: number;
  readonly stoppedTopics: number;
  readonly copiedRecords: number;
  readonly copiedBytes: number;
  /** In offsets; null until both sides have responded. */
  readonly lagRecords: number | null;
}

export class MirrorWorker {
  readonly #silence: SourceSilence;
  readonly #sides: Sides;
  readonly #options: WorkerOptions;
  readonly #clock: ClockScope;
  readonly #notices: Notices;
  readonly #ended = Promise.withResolvers<undefined>();
  readonly #copies = new Map<FollowedTopic, Map<number, PartitionCopier>>();
  readonly #copied = { records: 0, bytes: 0 };
  readonly #schemas: SchemaMirror | undefined;
  #catalog: TopicCatalog | null = null;
  #isStopped = false;

  constructor(sides: Sides, options: WorkerOptions) {
    assert(options.workerIndex < options.workerCount, 'A worker is one of the workers');
    this.#clock = new ClockScope(sides.world.clock);
    this.#silence = new SourceSilence(sides.world.clock, { silenceMs: options.silenceMs });
    this.#sides = { ...sides, world: { ...sides.world, clock: this.#clock } };
    this.#options = options;
    this.#schemas = sides.schemas && new SchemaMirror(this.#sides, sides.schemas);
    this.#notices = new Notices({
      log: (...line) => {
        if (!this.#isStopped) options.logger.log(...line);
      },
    });
  }

  /**
   * Copies until `stop`. It waits for a side that is unreachable.
   * @throws {WalrusError} at the start, before any change: WRONG_CLUSTER, or rejected credentials.
   */
  async run(): Promise<void> {
    this.#start().catch(this.#ended.reject);
    await this.#ended.promise.finally(() => this.stop());
  }

  /** Ends at once. The caller closes both sides. */
  stop(): void {
    this.#isStopped = true;
    this.#clock.end();
    for (const copies of this.#copies.values()) copies.forEach((copy) => copy.close());
    this.#ended.resolve(undefined);
  }

  progress(): WorkerProgress {
    const copies = [...this.#copies.values()].flatMap((each) => [...each.values()]);
    const healthy = copies.filter(({ health }) => health.state !== 'Blocked');
    // Only worker 0 knows which of the missing topics will be created.
    const isComplete =
      this.#options.workerIndex === 0 ? this.#catalog?.isComplete : this.#copies.size > 0;
    const isKnown = isComplete === true && healthy.every(({ lag }) => lag !== undefined);
    return {
      topics: [...this.#copies.values()].filter((each) => each.size > 0).length,
      partitions: copies.length,
      stuckPartitions: copies.length - healthy.length,
      waitingPartitions: copies.filter((each) => each.awaitsTransaction).length,
      stoppedTopics: [...(this.#catalog?.topics.values() ?? [])].filter(
        ({ listed }) => listed.mirror.state === 'Stopped',
      ).length,
      copiedRecords: this.#copied.records,
      copiedBytes: this.#copied.bytes,
      lagRecords: isKnown ? copies.reduce((sum, { lag = 0 }) => sum + lag, 0) : null,
    };
  }

  async #start(): Promise<void> {
    const { source, destination, world } = this.#sides;
    const catalog = (this.#catalog = await this.#connect());
    const isFirst = this.#options.workerIndex === 0;
    const describing = this.#repeat('Cannot describe the source', async () => {
      await catalog.readSource();
      this.#notices.warn(
        'Nothing to copy',
        {},
        catalog.selected.length === 0
          ? 'The source shows no selected topic. Check --topics, the ACLs there, and that --from and --addr are not swapped'
          : null,
      );
    });
    const parts: CopyParts = {
      world,
      destination,
      fetcher: new SourceFetcher(this.#clock, source),
      history: new SourceHistory(this.#clock, source, catalog.clusterId),
      copied: this.#copied,
      refresh: () => describing.runSoon(),
    };
    let reporting: Routine | undefined = undefined;
    let copyingSchemas: Routine | undefined = undefined;
    const listing = this.#repeat('Cannot list the mirrors', async () => {
      await catalog.readDestination();
      this.#assign(catalog, parts);
      // Only a report tells which mirror a new topic belongs to.
      if (!catalog.mirroring.some(({ listed }) => listed.mirror.mirror === '')) return;
      reporting?.runSoon();
      copyingSchemas?.runSoon();
    });
    this.#repeat('Cannot update the mirrors', () => this.#sendStates());
    this.#repeat('Cannot read configs', () => catalog.followConfigs({ isCopying: isFirst }));
    this.#repeat('Cannot look up a topic at the source', () =>
      Promise.all(
        catalog.mirroring
          .filter((each) => each.found === undefined)
          .map((each) => each.explainAbsence()),
      ),
    );
    if (!isFirst) return;
    const lag = new LagReporter(this.#sides, catalog, this.#notices);
    const offsets = new OffsetCopier(this.#sides, catalog, this.#notices);
    this.#repeat('Cannot create topics', () => catalog.addMissing(() => listing.runSoon()));
    this.#repeat('Cannot report the topics that are not copied', () =>
      catalog.reportUncopied(this.#options.name),
    );
    reporting = this.#repeat('Cannot report the lag', () => lag.report(this.#options.name));
    this.#repeat('Cannot copy group offsets', () => offsets.step());
    this.#repeat('Cannot promote topics', () => this.#promote(catalog));
    const schemas = this.#schemas;
    if (schemas === undefined) return;
    copyingSchemas = this.#repeat(
      'Cannot copy schemas',
      () => this.#copySchemas(schemas, catalog),
      SCHEMAS_ROUND_MS,
    );
  }

  async #copySchemas(schemas: SchemaMirror, catalog: TopicCatalog): Promise<void> {
    const topics = catalog.mirroring.map(({ listed }) => listed.topic);
    if (topics.length === 0) return;
    const isOn = await schemas.follow(catalog.clusterId, topics);
    const reason = isOn ? null : "the destination's setting schemaRegistry is off";
    this.#notices.warn("Schemas stay in the source's registry", {}, reason);
    for (const topic of topics)
      this.#notices.warn('A topic is incomplete', { topic }, schemas.obstaclesOf(topic)[0] ?? null);
  }

  async #connect(): Promise<TopicCatalog> {
    for (;;) {
      try {
        const catalog = new TopicCatalog(
          this.#sides,
          this.#notices,
          await checkedSource(this.#sides, this.#options.name),
        );
        await catalog.readDestination();
        // Whether a gap may hide a tombstone depends on the configs.
        await catalog.followConfigs({ isCopying: this.#options.workerIndex === 0 });
        return catalog;
      } catch (error) {
        if (!isWalrusError(error) || !error.retriable) throw error;
        this.#notices.warn('Cannot start yet, and will retry', {}, error.message);
        await sleep(this.#clock, ROUND_MS);
      }
    }
  }

  #repeat(failure: string, task: () => Promise<unknown>, intervalMs = ROUND_MS): Routine {
    const routine = new Routine(this.#clock, intervalMs);
    routine.run(() => this.#notices.attempt(failure, {}, task())).catch(this.#ended.reject);
    return routine;
  }

  /** A topic's partitions go round the workers, from one that its name picks. */
  #assign(catalog: TopicCatalog, parts: CopyParts): void {
    const { workerCount, workerIndex, bytesPerSecond = Infinity } = this.#options;
    const topics = new Set(catalog.mirroring);
    for (const [topic, copies] of this.#copies) {
      if (topics.has(topic)) continue;
      copies.forEach((copy) => copy.close());
      this.#copies.delete(topic);
    }
    let ownCount = 0;
    let allCount = 0;
    for (const topic of topics) {
      const copies = this.#copies.getOrInsertComputed(
        topic,
        () => new Map<number, PartitionCopier>(),
      );
      const first =
        (workerIndex + partitionOf(encodeUtf8(topic.listed.topic), workerCount)) % workerCount;
      for (
        let at = first + copies.size * workerCount;
        at < topic.listed.partitionCount;
        at += workerCount
      ) {
        const copy = new PartitionCopier(parts, topic, at);
        copies.set(at, copy);
        copy.run().catch(this.#ended.reject);
      }
      ownCount += copies.size;
      allCount += topic.listed.partitionCount;
    }
    if (ownCount > 0) parts.fetcher.bytesPerSecond = (bytesPerSecond * ownCount) / allCount;
  }

  /** Sends the log starts and problems that have changed. */
  async #sendStates(): Promise<void> {
    const sent = [...this.#copies].flatMap(([{ listed }, copies]) => {
      const [stuck = null] = [...copies].flatMap(([partition, { health }]) =>
        health.state === 'Blocked' ? `partition ${partition}: ${health.message}` : [],
      );
      this.#notices.warn('A topic is stuck', { topic: listed.topic }, stuck);
      const changes = [...copies].flatMap(([partition, { health }]) =>
        problemChanges(listed, partition, health),
      );
      return [
        ...changes.map((each) => this.#sides.destination.alter(each)),
        ...[...copies.values()].map((each) => each.sendLogStart()),
      ];
    });
    await Promise.all(sent.map(unlessEnded));
  }

  async #promote(catalog: TopicCatalog): Promise<void> {
    const { promotes, acceptsLosses = () => false } = this.#options;
    const topics = catalog.mirroring
      .map(({ listed }) => listed.topic)
      .filter((name) => promotes?.(name));
    this.#silence.keepOnly(topics);
    const outcomes =
      topics.length === 0
        ? []
        : await promoteTopics(this.#sides, {
            topics,
            acceptsLosses,
            allowsActiveGroups: false,
            silence: this.#silence,
            waitMs: 0,
          });
    for (const { topic, obstacles, groups, queueLosses } of outcomes) {
      if (obstacles.length > 0)
        this.#notices.warn('Cannot promote a topic yet', { topic }, obstacles.join('; '));
      else
        this.#notices.logger.log('info', 'Promoted a topic', {
          topic,
          groups: JSON.stringify(groups),
          ...(queueLosses && { queueLosses: queueLosses.join('; ') }),
        });
    }
    const obstacles = new Map(outcomes.map((each) => [each.topic, each.obstacles]));
    const changes: MirrorChange[] = catalog.mirroring.flatMap(({ listed }) =>
      obstacleChanges(listed, [
        ...new Set([
          ...(this.#schemas?.obstaclesOf(listed.topic) ?? []),
          ...(obstacles.get(listed.topic) ?? []),
        ]),
      ]),
    );
    await Promise.all(changes.map((each) => unlessEnded(this.#sides.destination.alter(each))));
  }
}
