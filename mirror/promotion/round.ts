/**
 * One attempt to promote topics (M8). The source cannot be locked, so its ends and group offsets
 * must stay the same while the final configs and offsets are copied. A topic that is promoted
 * already gets the same checks, because its applications may have returned to the source.
 */
import { assert } from '../../base/assert.ts';
import { sleep } from '../../base/system/clock.ts';
import { counted } from '../../base/text/counted.ts';
import { WalrusError } from '../../base/errors.ts';
import type { MirrorChange } from '../../base/cluster/mirrors.ts';
import type { MirroredPartition, MirroredTopic } from '../../protocol/client/mirrors.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { abridged } from '../abridged.ts';
import { refOf } from '../destination.ts';
import { readGroups } from '../groups/reading.ts';
import type { GroupReading, KnownGroup } from '../groups/reading.ts';
import { SchemaMirror } from '../schemas.ts';
import { isFailure } from '../source.ts';
import type { LedPartition, SourceCluster, SourceTopic } from '../source.ts';
import { START_OVER } from '../uncopied.ts';
import { SourceHistory, succeeded } from '../worker/history.ts';
import { isSameTopic, knownEnds, configChanges, topicsByName } from '../worker/sides.ts';
import type { Ends, Sides } from '../worker/sides.ts';
import { compareGroups, groupObstacles, moveGroups } from './finalOffsets.ts';
import type { FinalReading } from './finalOffsets.ts';
import { moveQueue } from './queues.ts';
import type { SourceSilence } from './silence.ts';

/** How long one attempt watches the source's ends and group offsets. */
export const QUIET_MS = 5000;
const RECREATED = 'the source has another topic of this name';
const QUEUE_REMEDY =
  'remove the cause, or let the queues finish their jobs at the source, or use --accept-losses';
const SOURCE_USED = `it was promoted earlier, and nothing has been copied since. If the source is in use again, ${START_OVER}`;

export interface PromotionRules {
  readonly acceptsLosses: (topic: string) => boolean;
  readonly allowsActiveGroups: boolean;
  /** Demands a longer silence at the source than one attempt can see. */
  readonly silence?: SourceSilence;
}

export interface Promotion {
  readonly topic: string;
  /** Empty if the topic is promoted. */
  readonly obstacles: readonly string[];
  /** The groups whose offsets have moved with it. */
  readonly groups: readonly string[];
  /** What its queues would suffer, if that is the only obstacle; or have, if it was accepted. */
  readonly queueLosses?: readonly string[];
}

/** Waiting does not change an outcome that is final. */
export interface Outcome extends Promotion {
  readonly isFinal: boolean;
  /** How much longer the source must stay silent, if that is the only obstacle. */
  readonly silenceLeftMs?: number;
}

/** The source at the beginning of an attempt. */
export interface Baseline {
  readonly cluster: SourceCluster;
  readonly ends: ReadonlyMap<string, Ends>;
  readonly known: readonly KnownGroup[];
  readonly groups: GroupReading;
  readonly atMs: number;
}

/** Returns the outcome for a topic that is not promoted. */
export function rejected(topic: string, obstacles: readonly string[], isFinal: boolean): Outcome {
  assert(obstacles.length > 0, 'A rejection has a reason');
  return { topic, obstacles, groups: [], isFinal };
}

function isPromoted({ mirror }: MirroredTopic): boolean {
  return mirror.state === 'Promoting' || mirror.state === 'Promoted';
}

/** One attempt for several topics, which share their requests to the source. */
export class PromotionRound {
  readonly #sides: Sides;
  readonly #options: PromotionRules;
  readonly #baseline: Baseline;
  readonly #clusterId: string;
  readonly #offered: ReadonlyMap<string, SourceTopic>;
  readonly #history: SourceHistory;
  readonly #schemas: SchemaMirror | undefined;
  #reading: Promise<FinalReading> | undefined;

  constructor(sides: Sides, options: PromotionRules, baseline: Baseline) {
    const { cluster } = baseline;
    this.#baseline = baseline;
    this.#sides = sides;
    this.#options = options;
    this.#clusterId = cluster.clusterId;
    this.#offered = topicsByName(cluster);
    this.#history = new SourceHistory(sides.world.clock, sides.source, cluster.clusterId);
    this.#schemas = sides.schemas && new SchemaMirror(sides, sides.schemas);
  }

  async promote(listed: MirroredTopic): Promise<Outcome> {
    const { source } = this.#sides;
    const { topic } = listed;
    const refusals = this.#refusals(listed);
    if (refusals.length > 0) return rejected(topic, refusals, true);
    if (isPromoted(listed)) return this.#confirm(listed);
    this.#observe(topic);
    const found = this.#offered.get(topic) ?? succeeded(await source.findTopic(topic));
    const missing = await this.#missing(listed, found);
    if (missing.length > 0) return rejected(topic, missing, false);
    const reading = await this.#finalReading();
    const unsettled = groupObstacles(topic, [this.#baseline.groups, reading], this.#options);
    if (unsettled.length > 0) return rejected(topic, unsettled, false);
    const recent = await this.#rejectIfRecent(found);
    if (recent !== null) return recent;
    const unknown = await this.#copySchemas(listed, found);
    if (unknown.length > 0) return rejected(topic, unknown, false);
    await this.#copyShape(listed, found);
    const { groups, obstacles } = await moveGroups(this.#sides, listed, reading);
    if (obstacles.length > 0) return rejected(topic, obstacles, false);
    const queueLosses = await this.#moveQueues(listed, reading);
    const late = await this.#missing(listed, succeeded(await source.findTopic(topic)));
    if (late.length > 0) return rejected(topic, late, false);
    return await this.#conclude(listed, { groups, queueLosses });
  }

  async #conclude(
    listed: MirroredTopic,
    { groups, queueLosses }: Required<Pick<Promotion, 'groups' | 'queueLosses'>>,
  ): Promise<Outcome> {
    const { topic } = listed;
    const acceptsLosses = this.#options.acceptsLosses(topic);
    const noted = queueLosses.length > 0 && { queueLosses };
    if (noted && !acceptsLosses)
      return { ...rejected(topic, [...queueLosses, QUEUE_REMEDY], true), ...noted };
    await this.#sides.destination.alter({ type: 'Promote', ...refOf(listed), acceptsLosses });
    return { topic, obstacles: [], groups, isFinal: true, ...noted };
  }

  async #moveQueues(listed: MirroredTopic, reading: FinalReading): Promise<string[]> {
    const ends = this.#baseline.ends.get(listed.topic) ?? [];
    const losses: string[] = [];
    for (const queue of reading.byTopic.get(listed.topic) ?? [])
      if (queue.isQueue) losses.push(...(await moveQueue(this.#sides, { listed, ends, queue })));
    return abridged(losses);
  }

  #observe(topic: string): void {
    const { ends, atMs } = this.#baseline;
    this.#options.silence?.observe(topic, ends.get(topic) ?? [], atMs);
  }

  /** The last check of an attempt confirms that the ends have not moved since the baseline. */
  async #rejectIfRecent(found: SourceTopic): Promise<Outcome | null> {
    const { silence } = this.#options;
    if (silence === undefined) return null;
    const silenceLeftMs = await silence.remainingMs(found);
    if (silenceLeftMs === 0) return null;
    const obstacle = `the source has not had ${silence.silenceMs / 1000} seconds without writes yet: stop its producers. If they have stopped, \`walrus mirror promote --quiet-period\` shortens the wait`;
    return { ...rejected(found.name, [obstacle], false), silenceLeftMs };
  }

  /** Checks that the source of a promoted topic is as it was. It adds only missing schemas. */
  async #confirm(listed: MirroredTopic): Promise<Outcome> {
    const { topic } = listed;
    const result = await this.#sides.source.findTopic(topic);
    if (isFailure(result) && result.errorCode === KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION) {
      return rejected(
        topic,
        ['it was promoted earlier, and the source has no such topic to compare it with'],
        false,
      );
    }
    const missing = await this.#missing(listed, succeeded(result));
    if (missing.length > 0) return rejected(topic, [...missing, SOURCE_USED], false);
    const reading = this.#baseline.groups;
    const unsettled = groupObstacles(topic, [reading, reading], this.#options);
    if (unsettled.length > 0) return rejected(topic, unsettled, false);
    const unknown = await this.#copySchemas(listed, succeeded(result));
    if (unknown.length > 0) return rejected(topic, unknown, false);
    const { groups, obstacles } = await compareGroups(this.#sides, listed, reading);
    if (obstacles.length > 0 && !this.#options.allowsActiveGroups)
      return rejected(topic, [...obstacles, SOURCE_USED], true);
    return { topic, obstacles: [], groups, isFinal: true };
  }

  /** After a promotion, a subject's compatibility level belongs to the destination. */
  async #copySchemas(listed: MirroredTopic, found: SourceTopic): Promise<string[]> {
    const copiesLevels = !isPromoted(listed);
    return (await this.#schemas?.copyFinally(this.#clusterId, found, { copiesLevels })) ?? [];
  }

  /** Reads the groups once, after the source has been quiet. */
  #finalReading(): Promise<FinalReading> {
    const {
      world: { clock },
      destination,
    } = this.#sides;
    const read = async (): Promise<FinalReading> => {
      await sleep(clock, Math.max(0, this.#baseline.atMs + QUIET_MS - clock.monotonicMs()));
      const readAt = await destination.nextIndex();
      return { ...(await readGroups(this.#sides, this.#baseline.known, 'stable')), readAt };
    };
    return (this.#reading ??= read());
  }

  #refusals(listed: MirroredTopic): string[] {
    const { topic, mirror } = listed;
    if (mirror.source.clusterId !== this.#clusterId)
      return [
        `it was copied from cluster ${mirror.source.clusterId}, but the source is cluster ${this.#clusterId}`,
      ];
    if (isPromoted(listed)) {
      const found = this.#offered.get(topic);
      return found === undefined || isSameTopic(listed, found) ? [] : [RECREATED];
    }
    if (mirror.state === 'Stopped') return [`it is stopped: ${mirror.reason}`];
    if (mirror.state !== 'Mirroring')
      return [`it has failed over: leave it out with --exclude-topics, or ${START_OVER}`];
    if (mirror.losses.length === 0 || this.#options.acceptsLosses(topic)) return [];
    return ['it has losses, which need --accept-losses', ...mirror.losses];
  }

  /** Returns how the records of the two sides differ. */
  async #missing(listed: MirroredTopic, found: SourceTopic): Promise<string[]> {
    if (!isSameTopic(listed, found)) return [RECREATED];
    const ours = await this.#sides.destination.describe(listed);
    const extraCount = ours.length - found.partitions.length;
    if (extraCount < 0 || (extraCount > 0 && !isPromoted(listed)))
      return [
        `it has ${counted(found.partitions.length, 'partition')} at the source, and ${ours.length} here`,
      ];
    const differences = await Promise.all(
      found.partitions.map((led, at) => this.#difference(led, ours[at] as MirroredPartition)),
    );
    const problems = new Map(listed.mirror.problems.map((each) => [each.partition, each.message]));
    return abridged(
      differences.flatMap((difference, at) => {
        const problem = problems.get(at);
        if (difference === null) return [];
        return problem === undefined ? difference : `partition ${at} is blocked: ${problem}`;
      }),
    );
  }

  async #difference(
    led: LedPartition,
    { endOffset: offset, sourceEpoch: epoch, isCutOver }: MirroredPartition,
  ): Promise<string | null> {
    const name = `partition ${led.partition}`;
    if (offset === null) return `${name} has no open segment here`;
    const divergence = await this.#history.divergence(led, { offset, epoch });
    // After a compaction, the source is ahead. A worker compares the records when it continues.
    if (divergence !== null && divergence.evidence !== 'Compacted')
      return `${name}: ${divergence.reason}`;
    // In this order, a record that arrives between the two is not taken for an open transaction.
    const highWatermark = await this.#history.offset(led, 'end');
    const stable = await this.#history.offset(led, 'stable');
    const earlier = this.#baseline.ends.get(led.topic)?.[led.partition];
    if (earlier === undefined) return `${name} was unavailable at the source`;
    if (Math.max(highWatermark, stable) !== earlier)
      return `the source is still being written in ${name}: stop its producers`;
    if (stable < highWatermark)
      return `${name} has an open transaction at offset ${stable} of the source: commit or abort it`;
    if (stable === offset) return divergence && `${name}: ${divergence.reason}`;
    return `${name} ${endsText(stable, offset, isCutOver)}`;
  }

  /** Copies the final configs and log starts. */
  async #copyShape(listed: MirroredTopic, found: SourceTopic): Promise<void> {
    const { source, destination } = this.#sides;
    const { configs } = succeeded((await source.configs([listed.topic]))[0]);
    const starts = await Promise.all(
      found.partitions.map((led) => this.#history.offset(led, 'start')),
    );
    // All of that was read by name.
    if (!isSameTopic(listed, succeeded(await source.findTopic(listed.topic))))
      throw new WalrusError('CONFLICT', RECREATED);
    const ours = await knownEnds(this.#sides, listed);
    await destination.alterTopic(listed.topic, configChanges(configs));
    const logStarts = starts.map((start, partition): MirrorChange => ({
      type: 'LogStart',
      ...refOf(listed),
      partition,
      offset: Math.min(start, ours[partition] ?? 0),
    }));
    await Promise.all(logStarts.map((change) => destination.alter(change)));
  }
}

function endsText(sourceEnd: number, copiedEnd: number, isCutOver: boolean): string {
  const atSource = `ends at offset ${sourceEnd} at the source`;
  if (isCutOver) return `${atSource}, and was copied up to ${copiedEnd}`;
  const advice =
    sourceEnd > copiedEnd ? ": stop the source's producers, and let a worker catch up" : '';
  return `${atSource}, and at ${copiedEnd} here${advice}`;
}
