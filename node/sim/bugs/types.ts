/** The description of a planted bug. */
import type { SourceChange } from '../../../base/testing/plant.ts';
import type { Property } from '../properties.ts';
import type { ScenarioKind } from '../scenarios.ts';

export interface PlantedBug {
  readonly name: string;
  /** The rule in docs/internals/design.md or in the Raft paper. */
  readonly rule: string;
  readonly what: string;
  readonly changes: readonly SourceChange[];
  /**
   * The properties of which one must find it. A run that fails in another way, or crashes, says
   * nothing about the rule.
   */
  readonly foundBy: readonly [Property, ...Property[]];
  /** The scenario for the rule; undefined: any run finds it. */
  readonly focus?: ScenarioKind;
  /** Seeds 1..seeds find it: several times the measured mean (`--bugs --measure`). */
  readonly seeds: number;
  /**
   * A seed that finds it in the present code, which is tried first. If it no longer does, use the
   * one that `--bugs` prints.
   */
  readonly knownSeed?: number;
}
