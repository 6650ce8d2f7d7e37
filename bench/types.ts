/** What a benchmark is made of. */
import type { Cluster } from './cluster.ts';
import type { KafkaBrokers } from './kafkaBrokers.ts';
import type { NatsServers } from './peers/natsServers.ts';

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
  readonly kills: number;
  /** Of the item years. */
  readonly days: number;
  /** How much log the node has that is killed and started again. */
  readonly logMegabytes: number;
  /** Of each topic, where Walrus is beside Kafka. */
  readonly partitions: number;
  /** The cluster that the items share; started when the first one asks. */
  cluster(): Promise<Cluster>;
  /** The same of Kafka. */
  kafka(): Promise<KafkaBrokers>;
  /** The same of NATS, with JetStream. */
  nats(): Promise<NatsServers>;
  /**
   * Runs a leg once the machine is quiet, and again if the host disturbs it (quiet.ts). Kafka's
   * brokers are suspended meanwhile, unless the side's name begins with theirs.
   */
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
  /**
   * What the subject's own rate should be at least, where that is a target, too; either is enough
   * if `isEither`.
   */
  readonly targetRate?: number;
  readonly isEither?: boolean;
  /** What the ratio of the subject's p50 to the baseline's should be at most. */
  readonly targetP50Ratio?: number;
  /** What the ratio of the subject's p99 to the baseline's should be below. */
  readonly targetP99Ratio?: number;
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

/** Another product as a baseline. */
export interface Peer extends Baseline {
  /** Fetches and starts what the legs need. @throws {Unavailable} */
  prepare(context: BenchContext): Promise<unknown>;
  /** A program that does only what is necessary. It shows whether a target is within reach. */
  readonly isFloor?: boolean;
}

/** Walrus and other products by turns. One leg of Walrus serves all peers of a round. */
export interface Contest extends Subject {
  readonly kind: 'contest';
  /** What the item is about. */
  readonly figure: 'rate' | 'p50Ms' | 'p99Ms';
  readonly peers: readonly Peer[];
  /** Whether each side begins with a leg that does not count. */
  readonly hasWarmUp: boolean;
  /** For items whose rounds are short and differ much: how many times the usual rounds they run. */
  readonly roundsFactor?: number;
  /** Whether the clusters are ended first, because the item needs none. */
  readonly isAlone?: boolean;
  /** What is not equal, in sentences. Items may share them. */
  readonly differences: readonly string[];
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
