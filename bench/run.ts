/** Runs items and judges what comes out. */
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
import { Unavailable } from './types.ts';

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
  /** Of the rates for each second of processor time, where both sides are this process. */
  readonly processorRatio: number | null;
  readonly target: string;
  /** null where there is no target. */
  readonly isMet: boolean | null;
}

export interface ContestResult extends Pick<Contest, 'name' | 'title'> {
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

/** Runs both sides by turns, the one that comes first changing with every round. */
export async function compare(item: Comparison, context: BenchContext): Promise<ComparisonResult> {
  const legs: Leg[] = [(each) => item.baseline(each), (each) => item.subject(each)];
  const [baselines = [], subjects = []] = await byTurns(item.name, legs, context);
  return resultOf(item, item, subjects, baselines);
}

/** Runs Walrus and the peers that can be had by turns, each leg on a quiet machine. */
export async function contest(item: Contest, context: BenchContext): Promise<ContestResult> {
  const { name, title } = item;
  const peers = await availablePeers(item, context);
  if (peers.length === 0) return { name, title, comparisons: [] };
  const sides: (readonly [string, Leg])[] = [
    ...peers.map(
      (peer) => [peer.baselineName, (each: BenchContext) => peer.baseline(each)] as const,
    ),
    ['Walrus', (each) => item.subject(each)],
  ];
  const legs = sides.map(([side, leg]) => async (): Promise<Sample> => {
    const sample = await context.quietly(name, side, () => leg(context));
    context.say(`${name}, ${side}: ${shortNumber(sample.rate)} ${item.unit}`);
    return sample;
  });
  const samples = await byTurns(name, legs, context);
  const subjects = samples.at(-1) ?? [];
  const comparisons = peers.map((peer, i) => resultOf(item, peer, subjects, samples[i] ?? []));
  return { name, title, comparisons };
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
  const ratios = subjects.map(({ rate }, i) => rate / (baselines[i]?.rate ?? NaN));
  const subject = sideOf(subjects);
  const baseline = sideOf(baselines);
  const figures = { unit, baseline, subject, ratio: spreadOf(ratios) };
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
  { targetRatio, targetRate }: Baseline,
  { unit, subject, ratio }: Pick<ComparisonResult, 'unit' | 'subject' | 'ratio'>,
): Pick<ComparisonResult, 'target' | 'isMet'> {
  const targets: string[] = [];
  if (targetRatio !== undefined) targets.push(`ratio ${targetRatio}`);
  if (targetRate !== undefined) targets.push(`${targetRate} ${unit}`);
  const isMet = ratio.median >= (targetRatio ?? 0) && subject.rate.median >= (targetRate ?? 0);
  return { target: targets.join(' and '), isMet: targets.length === 0 ? null : isMet };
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
