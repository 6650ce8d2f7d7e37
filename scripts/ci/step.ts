/** The unit of work in a CI run. */

/**
 * When a step runs (schedule.ts).
 * - `install`: before everything else.
 * - `static`: next, because a failure there is the cheapest to find.
 * - `foreground`: real processes or a fresh Kubernetes cluster, which often wait. One at a time.
 * - `background`: deterministic and CPU-bound, so it runs beside those, at the lowest priority.
 * - `alone`: last, and with nothing beside it, because it measures pauses.
 */
export type Lane = 'install' | 'static' | 'foreground' | 'background' | 'alone';

/** What CI cannot install. A step is skipped on a machine that lacks it. */
export type Requirement = 'kubernetes' | 'go' | 'namespaces';

export interface Step {
  readonly name: string;
  readonly lane: Lane;
  /** A Bash command. A step that runs jest writes its JSON results to `$REPORT`. */
  readonly command: string;
  /** Runs after the command, however that ended. */
  readonly cleanup?: string;
  /** Estimated duration on two idle cores. Sets the order, the rotation and the timeout. */
  readonly minutes: number;
  readonly needs?: Requirement;
}

/** Makes jest report each test to the runner. */
export const JEST_REPORT = '--ci --json --outputFile="$REPORT"';
