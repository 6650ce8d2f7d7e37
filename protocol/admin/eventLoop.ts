/** How busy the one thread is on which a node handles all requests. */

export const SATURATION_CAUSES = [
  /** The thread uses a whole core. */
  'Core',
  /** The same, and most of the node's client traffic is for one partition. */
  'HotPartition',
  /** It waits for a CPU, because of a CPU limit or other processes. */
  'CpuWait',
  /** It neither runs nor is known to wait for a CPU: disk I/O, swapping or stolen CPU. */
  'Blocked',
] as const;
export type SaturationCause = (typeof SATURATION_CAUSES)[number];

/** The user and the rate that have lately cost a node most. */
export interface HeaviestUser {
  readonly user: string;
  /** The name of the quota that limits it. */
  readonly rate: 'produceBytesPerSecond' | 'consumeBytesPerSecond' | 'requestsPerSecond';
  readonly perSecond: number;
  /** Of the estimated cost of all clients, from 0 to 1. */
  readonly share: number;
  /** The user's client id with the highest such rate; '' stands for the clients without one. */
  readonly client: { readonly id: string; readonly perSecond: number };
}

/** Of the last minute. */
export interface EventLoopStatus {
  /** The share of the time in which the loop was not idle, from 0 to 1. */
  readonly utilization: number;
  /** The share in which its thread ran on a CPU. */
  readonly cpuShare: number;
  /** null unless it is saturated. */
  readonly saturation: SaturationCause | null;
  /** `topic/partition`, if one had most of the node's client traffic. */
  readonly hotPartition: string | null;
  /** While its core is the limit, and its host has idle cores for more nodes: how many to run. */
  readonly nodesPerHost?: number | undefined;
  /** Only while it is saturated. */
  readonly heaviestUser?: HeaviestUser | undefined;
}
