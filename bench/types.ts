/** What a benchmark is made of. */

/** One leg: one side of a comparison, once. */
export interface Sample {
  /** In the unit of the item, more is better. */
  readonly rate: number;
  /** Of single operations, where the item is about them. */
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /**
   * The rate for each second of processor time of this process, which others on the machine change
   * little.
   */
  readonly processorRate?: number;
}

/** What every leg may use. */
export interface BenchContext {
  /** An empty directory of the benchmark's own, on the disk to be measured. */
  readonly directory: string;
  /** About how long one leg lasts. */
  readonly seconds: number;
  readonly rounds: number;
  /** Other checkouts, for the items that compare them. */
  readonly sides: readonly string[];
  readonly hasKafka: boolean;
  /** Runs a leg once the machine is quiet, and again if the host disturbs it (quiet.ts). */
  quietly<Result>(item: string, side: string, leg: () => Promise<Result>): Promise<Result>;
  /** Tells whoever waits what is going on. */
  say(line: string): void;
  /** Says something that belongs to the results, such as what was skipped. */
  note(line: string): void;
}

/** What Walrus is compared with, and how it should do beside it. */
export interface Baseline {
  readonly baselineName: string;
  /**
   * What the ratio of the subject to the baseline should be at least; absent where there is no
   * target.
   */
  readonly targetRatio?: number;
  /** What the subject's own rate should be at least. */
  readonly targetRate?: number;
  baseline(context: BenchContext): Promise<Sample>;
}

/** Walrus's side of an item. */
export interface Subject {
  readonly name: string;
  readonly title: string;
  readonly unit: string;
  subject(context: BenchContext): Promise<Sample>;
}

/** Two ways to do the same, by turns. */
export interface Comparison extends Subject, Baseline {
  readonly kind: 'comparison';
}

/** A product is not available on this machine. It is skipped, and the message says why. */
export class Unavailable extends Error {}

/** Another product as a baseline. */
export interface Peer extends Baseline {
  /** Fetches and starts what the legs need. @throws {Unavailable} */
  prepare(context: BenchContext): Promise<unknown>;
}

/** Walrus and other products by turns. One leg of Walrus serves all peers of a round. */
export interface Contest extends Subject {
  readonly kind: 'contest';
  readonly peers: readonly Peer[];
  /** Stops what the sides keep running between their legs. */
  end?(): Promise<void>;
}

/** One figure of something that is not compared. */
export interface Figure {
  readonly label: string;
  readonly unit: string;
  readonly values: readonly number[];
  /** What no value should exceed. */
  readonly limit?: number;
}

/** Something that is measured by itself. */
export interface Measurement {
  readonly kind: 'measurement';
  readonly name: string;
  readonly title: string;
  measure(context: BenchContext): Promise<readonly Figure[]>;
}

export type BenchItem = Comparison | Contest | Measurement;
