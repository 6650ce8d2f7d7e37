/** What trace validation needs for a specification X, beside TraceX.tla and TraceX.cfg. */
import type { SourceChange } from '../../base/testing/plant.ts';

/** In TLA+, an array is a sequence and an object is a record. */
export type Value =
  | string
  | number
  | boolean
  | readonly Value[]
  | { readonly [field: string]: Value };

/** An action of the specification, with its arguments and the values that the code produced. */
export interface Step {
  readonly action: string;
  readonly [field: string]: Value;
}

/** One behaviour, from the specification's initial state. */
export interface Trace {
  readonly seed: number;
  /** Tells the traces of one run apart. */
  readonly name: string;
  /** Overrides of TraceX.cfg. Traces with equal ones share a run of TLC. */
  readonly constants: Readonly<Record<string, string>>;
  readonly steps: readonly Step[];
}

export interface Recording {
  readonly seed: number;
  readonly traces: readonly Trace[];
  /** What the run's own checks found, such as a lost record; null if nothing. */
  readonly failure: string | null;
}

export interface TraceBug {
  readonly name: string;
  readonly changes: readonly SourceChange[];
  /** The action at which it must be rejected. */
  readonly rejectedAt: string;
}

export interface TracedSpec {
  readonly spec: string;
  readonly bugs: readonly TraceBug[];
  /** Imports the code under test, which must not be loaded before a bug is planted. */
  load(): Promise<(seed: number) => Promise<Recording> | Recording>;
}
