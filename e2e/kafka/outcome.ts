/** What the suites of `npm run e2e:kafka` are given, and what they report. */
import type { Installed } from './install.ts';

export interface Outcome {
  readonly name: string;
  /** How much was checked. */
  readonly note?: string;
  /** Empty on success. */
  readonly problems: readonly string[];
}

export interface Run {
  /** For data and logs. It is kept after a failure. */
  readonly directory: string;
  readonly installed: Required<Installed>;
  /** Where further packages are installed. */
  readonly cache: string;
  report(outcome: Outcome): void;
  /** Registers cleanup, which also runs after a failure or a signal. */
  onEnd(cleanup: () => Promise<void> | void): void;
}
