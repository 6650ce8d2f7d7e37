/** The outcome of one simulated run. */
import { AssertionError } from '../../base/assert.ts';
import { isWalrusError, messageOf } from '../../base/errors.ts';
import { Violation } from './history.ts';
import { CRASH } from './properties.ts';
import type { Property } from './properties.ts';

export interface RunResult {
  readonly seed: number;
  /** The broken property and what was seen; null if there is none. */
  readonly failure: {
    readonly property: Property | typeof CRASH;
    readonly message: string;
    readonly stack: string;
  } | null;
  /** The number of events, to find the place of a failure. */
  readonly step: number;
  readonly virtualMs: number;
  /**
   * A digest of every delivered message and every written byte, in order. Equal seeds give equal
   * digests.
   */
  readonly digest: number;
  readonly acknowledged: number;
  readonly reads: number;
  readonly faults: Readonly<Record<string, number>>;
}

/** Describes the error that ended a run. */
export function failureOf(error: unknown): RunResult['failure'] {
  const property = propertyOf(error);
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  return { property, message: messageOf(error), stack };
}

function propertyOf(error: unknown): Property | typeof CRASH {
  if (error instanceof Violation) return error.property;
  if (error instanceof AssertionError) return 'Assertion';
  return isWalrusError(error) ? 'Progress' : CRASH;
}
