/** Runs items and judges what comes out. */
import { Unavailable } from './peers/fetch.ts';
import { percentile, shortNumber, spreadOf } from './stats.ts';
import type { Spread } from './stats.ts';
import type {
  Baseline,
  BenchContext,
  Comparison,
  Contest,
  Figure,
  Measurement,
  Peer,
  Sample,
  Subject,
} from './types.ts';

/** One side of a comparison over all rounds. All but the rate are the medians of the rounds'. */
export interface Side {
  readonly rate: Spread;
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  readonly processorRate: number | null;
}

export interface ComparisonResult {
  readonly kind: 'comparison';
  readonly name: string;
  readonly title: string;
  readonly unit: string;
  readonly baselineName: string;
  readonly baseline: Side;
  readonly subject: Side;
  /** Of the two legs of each round. */
  readonly ratio: Spread;
  /** The same of the latencies, where both sides have them: less is better. */
  readonly p50Ratio: Spread | null;
  readonly p99Ratio: Spread | null;
  /** Of the rates for each second of processor time, where both sides are this process. */
  readonly processorRatio: number | null;
  readonly target: string;
  /** null where there is no target. */
  readonly isMet: boolean | null;
  /** The floor in Walrus's place, in the same rounds. Only in a contest that has one. */
  readonly floor?: ComparisonResult;
}

export interface ContestResult extends Pick<Contest, 'name' | 'title' | 'figure' | 'differences'> {
  /** One for each peer that could be had. */
  readonly comparisons: readonly ComparisonResult[];
}

export interface MeasurementResult {
  readonly kind: 'measurement';
  readonly name: string;
  readonly title: string;
  readonly figures: readonly (Figure & {
    readonly spread: Spread;
    readonly isMet: boolean | null;
  })[];
}

type Leg = (context: BenchContext) => Promise<Sample>;

/** A leg that does not count lasts at most this long. */
const WARM_UP_SECONDS_MAX = 2;

/** Runs both sides by turns, the one that comes first changing with every round. */
export async function compare(item: Comparison, context: BenchContext): Promise<ComparisonResult> {
  const legs: Leg[] = [(each) => item.baseline(each), (each) => item.subject(each)];
  const [baselines = [], subjects = []] = await byTurns(item.name, legs, context);
  return resultOf(item, item, subjects, baselines);
}

/** Runs Walrus and the peers that can be had by turns, each leg on a quiet machine. */
export async function contest(item: Contest, context: BenchContext): Promise<ContestResult> {
  const { name, title, figure, differences } = item;
  const peers = await availablePeers(item, context);
  if (peers.length === 0) return { name, title, figure, differences: [], comparisons: [] };
  const sides: (readonly [string, Leg])[] = [
    ...peers.map(
      (peer) => [peer.baselineName, (each: BenchContext) => peer.baseline(each)] as const,
    ),
    ['Walrus', (each) => item.subject(each)],
  ];
  if (item.hasWarmUp) {
    const seconds = Math.min(context.seconds, WARM_UP_SECONDS_MAX);
    for (const [, leg] of sides) await leg({ ...context, seconds });
  }
  const legs = sides.map(([side, leg]) => async (): Promise<Sample> => {
    const sample = await context.quietly(name, side, () => leg(context));
    context.say(`${name}, ${side}: ${showSample(sample, item.unit)}`);
    return sample;
  });
  const rounds = context.rounds * (item.roundsFactor ?? 1);
  const samples = await byTurns(name, legs, { ...context, rounds });
  const subjects = samples.at(-1) ?? [];
  const floors = samples[peers.findIndex((peer) => peer.isFloor === true)];
  const comparisons = peers.map((peer, i) => {
    const baselines = samples[i] ?? [];
    const result = resultOf(item, peer, subjects, baselines);
    if (floors === undefined || peer.isFloor === true) return result;
    return { ...result, floor: resultOf(item, peer, floors, baselines) };
  });
  return { name, title, figure, differences, comparisons };
}

async function availablePeers(item: Contest, context: BenchContext): Promise<Peer[]> {
  const peers: Peer[] = [];
  for (const peer of item.peers) {
    try {
      await peer.prepare(context);
      peers.push(peer);
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      context.note(`Skipped: ${error.message}`);
    }
  }
  return peers;
}

function showSample({ rate, p50Ms = NaN, p99Ms = NaN }: Sample, unit: string): string {
  const latencies = `, p50 ${shortNumber(p50Ms)} ms, p99 ${shortNumber(p99Ms)} ms`;
  return `${shortNumber(rate)} ${unit}${Number.isNaN(p50Ms) ? '' : latencies}`;
}

/** @returns the samples of each leg. Every other round has the opposite order. */
async function byTurns(
  name: string,
  legs: readonly Leg[],
  context: BenchContext,
): Promise<Sample[][]> {
  const sides = legs.map((leg) => ({ leg, samples: [] as Sample[] }));
  for (let round = 0; round < context.rounds; round += 1) {
    context.say(`${name}: round ${round + 1} of ${context.rounds}`);
    for (const { leg, samples } of round % 2 === 0 ? sides : sides.toReversed()) {
      samples.push(await leg(context));
    }
  }
  return sides.map(({ samples }) => samples);
}

function resultOf(
  { name, title, unit }: Subject,
  other: Baseline,
  subjects: readonly Sample[],
  baselines: readonly Sample[],
): ComparisonResult {
  const ratiosOf = (figure: Contest['figure']): number[] =>
    subjects.map((sample, i) => (sample[figure] ?? NaN) / (baselines[i]?.[figure] ?? NaN));
  const latencyRatio = (figure: Contest['figure']): Spread | null =>
    ratiosOf(figure).some(Number.isNaN) ? null : spreadOf(ratiosOf(figure));
  const subject = sideOf(subjects);
  const baseline = sideOf(baselines);
  const figures = {
    unit,
    baseline,
    subject,
    ratio: spreadOf(ratiosOf('rate')),
    p50Ratio: latencyRatio('p50Ms'),
    p99Ratio: latencyRatio('p99Ms'),
  };
  return {
    kind: 'comparison',
    name,
    title,
    baselineName: other.baselineName,
    ...figures,
    processorRatio:
      subject.processorRate === null || baseline.processorRate === null
        ? null
        : subject.processorRate / baseline.processorRate,
    ...judge(other, figures),
  };
}

function sideOf(samples: readonly Sample[]): Side {
  const middle = (of: (sample: Sample) => number | undefined): number | null => {
    const values = samples.flatMap((sample) => of(sample) ?? []);
    return values.length === 0 ? null : percentile(Float64Array.from(values).sort(), 0.5);
  };
  return {
    rate: spreadOf(samples.map(({ rate }) => rate)),
    p50Ms: middle(({ p50Ms }) => p50Ms),
    p99Ms: middle(({ p99Ms }) => p99Ms),
    processorRate: middle(({ processorRate }) => processorRate),
  };
}

function judge(
  item: Baseline,
  figures: Pick<ComparisonResult, 'unit' | 'subject' | 'ratio' | 'p50Ratio' | 'p99Ratio'>,
): { readonly target: string; readonly isMet: boolean | null } {
  const { unit, subject, ratio, p50Ratio, p99Ratio } = figures;
  const part = (
    target: number | undefined,
    text: (target: number) => string,
    isMet: (target: number) => boolean,
  ): { readonly text: string; readonly isMet: boolean }[] =>
    target === undefined ? [] : [{ text: text(target), isMet: isMet(target) }];
  const parts = [
    ...part(
      item.targetRatio,
      (min) => `ratio ${min}`,
      (min) => ratio.median >= min,
    ),
    ...part(
      item.targetRate,
      (min) => `${min} ${unit}`,
      (min) => subject.rate.median >= min,
    ),
    ...part(
      item.targetP50Ratio,
      (max) => `p50 ratio at most ${max}`,
      (max) => p50Ratio !== null && p50Ratio.median <= max,
    ),
    ...part(
      item.targetP99Ratio,
      (max) => `p99 ratio below ${max}`,
      (max) => p99Ratio !== null && p99Ratio.median < max,
    ),
  ];
  if (parts.length === 0) return { target: '', isMet: null };
  const isEither = item.isEither === true;
  return {
    target: parts.map(({ text }) => text).join(isEither ? ' or ' : ' and '),
    isMet: isEither ? parts.some(({ isMet }) => isMet) : parts.every(({ isMet }) => isMet),
  };
}

/** Measures something by itself; a limit holds for every value. */
export async function measure(
  item: Measurement,
  context: BenchContext,
): Promise<MeasurementResult> {
  context.say(`${item.name}: begins`);
  const figures = await item.measure(context);
  return {
    kind: 'measurement',
    name: item.name,
    title: item.title,
    figures: figures.map((figure) => {
      const spread = spreadOf(figure.values);
      return {
        ...figure,
        spread,
        isMet: figure.limit === undefined ? null : spread.max <= figure.limit,
      };
    }),
  };
}
