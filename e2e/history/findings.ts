/** Counts the anomalies of one reader, and keeps a few examples of each. */
import type { Anomaly } from './history.ts';

const EXAMPLES_MAX = 3;

export interface Finding {
  readonly reader: string;
  readonly anomaly: Anomaly;
  readonly isAllowed: boolean;
  readonly examples: string[];
  count: number;
}

export class Findings {
  readonly all: Finding[] = [];
  allowed: readonly Anomaly[];
  readonly #reader: string;

  constructor(reader: string, allowed: readonly Anomaly[] = []) {
    this.#reader = reader;
    this.allowed = allowed;
  }

  add(anomaly: Anomaly, example: string, count = 1): void {
    const isAllowed = this.allowed.includes(anomaly);
    let finding = this.all.find((each) => each.anomaly === anomaly && each.isAllowed === isAllowed);
    if (finding === undefined) {
      finding = { reader: this.#reader, anomaly, isAllowed, examples: [], count: 0 };
      this.all.push(finding);
    }
    finding.count += count;
    if (finding.examples.length < EXAMPLES_MAX) finding.examples.push(example);
  }
}
