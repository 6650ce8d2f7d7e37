/** Promotes mirrored topics once nothing is missing. Every step is safe to repeat. */
import { sleep } from '../base/system/clock.ts';
import { WalrusError } from '../base/errors.ts';
import type { MirroredTopic, MirroredTopics } from '../protocol/client/mirrors.ts';
import { expected } from './destination.ts';
import { knownGroups, readGroups } from './groups/reading.ts';
import { PromotionRound, rejected } from './promotion/round.ts';
import type { Baseline, Outcome, Promotion, PromotionRules } from './promotion/round.ts';
import type { SourceCluster } from './source.ts';
import { missingMirrors } from './uncopied.ts';
import { checkDistinct, mirrorsOf, sourceOffsets } from './worker/sides.ts';
import type { Sides } from './worker/sides.ts';

const RETRY_MS = 500;
const SEALS_POLL_MS = 100;
const SEALS_WAIT_MS = 60_000;
const TOPICS_IN_FLIGHT_MAX = 32;

interface PromoteOptions extends PromotionRules {
  /** null for all that are selected at this source. */
  readonly topics: readonly string[] | null;
  /** How long obstacles get to go away, such as records that a worker is still copying. */
  readonly waitMs: number;
  /**
   * With it, the rest of a silence is awaited once, also beyond `waitMs`. It is called before that.
   */
  readonly onSilenceWait?: (forMs: number) => void;
}

/**
 * Promotes each topic that has no obstacle, and waits until it takes producers.
 * @throws {WalrusError} TOPIC_NOT_FOUND, WRONG_CLUSTER, or why a side is unreachable.
 */
export async function promoteTopics(sides: Sides, options: PromoteOptions): Promise<Promotion[]> {
  const { clock } = sides.world;
  const deadlineMs = clock.monotonicMs() + options.waitMs;
  const outcomes = new Map<string, Promotion>();
  let { onSilenceWait } = options;
  for (let { topics } = options; ;) {
    const round = await attempt(
      sides,
      { ...options, topics },
      outcomes.size === 0 && topics !== null,
    );
    for (const { topic, obstacles, groups, queueLosses } of round)
      outcomes.set(topic, { topic, obstacles, groups, ...(queueLosses && { queueLosses }) });
    const pending = round.filter((each) => !each.isFinal);
    topics = pending.map((each) => each.topic);
    const isLate = clock.monotonicMs() >= deadlineMs;
    const silenceMs = silenceWaitMs(pending, isLate);
    if (silenceMs > 0 && onSilenceWait !== undefined) {
      onSilenceWait(silenceMs);
      onSilenceWait = undefined;
      await sleep(clock, silenceMs);
      continue;
    }
    if (topics.length === 0 || isLate) break;
    await sleep(clock, RETRY_MS);
  }
  return untilSealed(sides, [...outcomes.values()]);
}

/** Returns the longest silence that is still missing; 0 while other obstacles are being retried. */
function silenceWaitMs(pending: readonly Outcome[], isLate: boolean): number {
  const leftMs = pending.flatMap((each) => each.silenceLeftMs ?? []);
  return isLate || leftMs.length === pending.length ? Math.max(0, ...leftMs) : 0;
}

async function attempt(
  sides: Sides,
  options: PromoteOptions,
  mustExist: boolean,
): Promise<Outcome[]> {
  const all = await sides.destination.list();
  const mirrors = new Map(all.topics.map((each) => [each.topic, each]));
  const unknown = mustExist ? options.topics?.find((name) => !mirrors.has(name)) : undefined;
  if (unknown !== undefined)
    throw new WalrusError('TOPIC_NOT_FOUND', `There is no mirrored topic ${unknown}`);
  const cluster = await sides.source.describe();
  checkDistinct(cluster, sides.destination);
  const missing = missingMirrors(sides.selection, cluster, all);
  // With the source's topics that have no copy, so that none is left behind unnoticed.
  const names = [
    ...new Set(options.topics ?? [...ownNames(sides, cluster, all), ...missing.keys()]),
  ];
  const baseline = await readBaseline(
    sides,
    cluster,
    names.flatMap((name) => mirrors.get(name) ?? []),
  ).catch(expected);
  if (baseline instanceof WalrusError)
    return names.map((name) => rejected(name, [baseline.message], !baseline.retriable));
  const outcomes: Outcome[] = [];
  for (let at = 0; at < names.length; at += TOPICS_IN_FLIGHT_MAX) {
    const round = new PromotionRound(sides, options, baseline);
    const some = names.slice(at, at + TOPICS_IN_FLIGHT_MAX).map(async (name) => {
      const listed = mirrors.get(name);
      if (listed === undefined)
        return rejected(
          name,
          [`it is not mirrored: ${missing.get(name) ?? 'it was deleted'}`],
          false,
        );
      const result = await round.promote(listed).catch(expected);
      return result instanceof WalrusError
        ? rejected(name, [result.message], !result.retriable)
        : result;
    });
    outcomes.push(...(await Promise.all(some)));
  }
  return outcomes;
}

async function readBaseline(
  sides: Sides,
  cluster: SourceCluster,
  topics: readonly MirroredTopic[],
): Promise<Baseline> {
  const names = new Set(topics.map(({ topic }) => topic));
  const known = knownGroups(topics, await sides.destination.storedGroups(null));
  const [ends, groups] = await Promise.all([
    sourceOffsets(
      sides,
      cluster.topics.filter(({ name }) => names.has(name)),
      'end',
    ),
    readGroups(sides, known, 'stable'),
  ]);
  return { cluster, ends, known, groups, atMs: sides.world.clock.monotonicMs() };
}

/** @throws {WalrusError} TOPIC_NOT_FOUND if there is none. */
function ownNames({ selection }: Sides, cluster: SourceCluster, all: MirroredTopics): string[] {
  const own = mirrorsOf(selection, cluster, all);
  if (own.length > 0) return own.map(({ topic }) => topic);
  throw new WalrusError(
    'TOPIC_NOT_FOUND',
    `No selected topic is a mirror of cluster ${cluster.clusterId}`,
  );
}

async function untilSealed(
  { destination, world }: Sides,
  outcomes: Promotion[],
): Promise<Promotion[]> {
  const deadlineMs = world.clock.monotonicMs() + SEALS_WAIT_MS;
  const waiting = new Set(
    outcomes.filter((each) => each.obstacles.length === 0).map((each) => each.topic),
  );
  while (waiting.size > 0 && world.clock.monotonicMs() < deadlineMs) {
    await sleep(world.clock, SEALS_POLL_MS);
    for (const { topic, mirror } of (await destination.list()).topics)
      if (mirror.state === 'Promoted') waiting.delete(topic);
  }
  const obstacles = [
    'its promotion is recorded, and finishes once every partition has a leader; see `walrus doctor`',
  ];
  return outcomes.map((each) => (waiting.has(each.topic) ? { ...each, obstacles } : each));
}
