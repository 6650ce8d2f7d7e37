/** A scenario runs once on Kafka and once on Walrus, without knowing which is which. */
import type { Installed } from '../install.ts';
import type { Observation } from './compare.ts';

/** The lowest and highest version that both systems serve, by API key. */
export type Versions = ReadonlyMap<number, readonly [number, number]>;

export interface Target {
  readonly addresses: readonly string[];
  /** Accepts SCRAM-SHA-256 without TLS. */
  readonly saslAddress: string;
  readonly versions: Versions;
  readonly installed: Required<Installed>;
  /** For the standard error of client programs. */
  readonly logFile: string;
  /** Kills the broker or node with this id. */
  readonly kill: (nodeId: number) => Promise<void>;
  readonly observe: (observation: Observation) => void;
}

/**
 * The clusters that a scenario runs on. `secured` enforces ACLs, except for clients that do not
 * authenticate. `three` has three brokers, and is for one scenario, which may kill them.
 */
export type Setup = 'usual' | 'secured' | 'three';

/** Scenarios share the clusters, so each uses its own names for topics and groups. */
export interface Scenario {
  readonly name: string;
  /** Default: `usual`. */
  readonly setup?: Setup;
  run(target: Target): Promise<void>;
}
