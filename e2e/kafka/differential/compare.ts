/** Compares what one scenario observed on Kafka and on Walrus. */
import { isDeepStrictEqual } from 'node:util';

/** One thing that a scenario did, and its result. */
export interface Observation {
  readonly action: string;
  readonly result: unknown;
  /** If the action changed state on one side only, later results cannot be compared. */
  readonly hasChangedState?: boolean;
}

export interface Mismatch {
  /** Counts from 1. */
  readonly step: number;
  readonly action: string;
  /** The results, as JSON. */
  readonly kafka: string;
  readonly walrus: string;
}

/** A difference from Kafka that is intended. It excuses exactly the results that it names. */
export interface Deliberate {
  readonly reason: string;
  readonly action: RegExp;
  /** If given, the patterns are for this scalar field, and all other fields must be equal. */
  readonly field?: string;
  readonly kafka: RegExp;
  readonly walrus: RegExp;
}

/** Finds the mismatches up to the point where the two states diverge. */
export function compare(kafka: readonly Observation[], walrus: readonly Observation[]): Mismatch[] {
  const mismatches: Mismatch[] = [];
  for (let index = 0; index < Math.max(kafka.length, walrus.length); index += 1) {
    const expected = kafka[index] ?? END;
    const actual = walrus[index] ?? END;
    const step = index + 1;
    if (expected.action !== actual.action) {
      const sides = { kafka: JSON.stringify(expected), walrus: JSON.stringify(actual) };
      return [...mismatches, { step, action: 'the scenario took different paths', ...sides }];
    }
    if (isDeepStrictEqual(expected.result, actual.result)) continue;
    const sides = { kafka: JSON.stringify(expected.result), walrus: JSON.stringify(actual.result) };
    mismatches.push({ step, action: expected.action, ...sides });
    if (expected.hasChangedState !== actual.hasChangedState) break;
  }
  return mismatches;
}

const END: Observation = { action: 'end', result: null };

export function excuses({ action, field, kafka, walrus }: Deliberate, mismatch: Mismatch): boolean {
  const part = field === undefined ? /.+/gs : new RegExp(`(?<="${field}":)[^,}]*`, 'g');
  const actual = mismatch.walrus.match(part) ?? [];
  const isExcused = (expected: string, at: number): boolean =>
    expected === actual[at] || (kafka.test(expected) && walrus.test(actual[at] ?? ''));
  return (
    action.test(mismatch.action) &&
    mismatch.kafka.match(part)?.every(isExcused) === true &&
    mismatch.kafka.replace(part, '') === mismatch.walrus.replace(part, '')
  );
}
