/**
 * The times that follow from a node's settings. Real and simulated nodes both get them from here.
 */
import type { NodeSettings } from './settings.ts';

export interface NodeTiming {
  readonly raftTickMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly sessionTimeoutMs: number;
  /** How long a node may continue after an answered heartbeat, counted from when it was sent. */
  readonly leaseMs: number;
  readonly heartbeatIntervalMs: number;
  /**
   * How long a node without a lease still expects a metadata leader: an election may be in
   * progress.
   */
  readonly leaderlessMs: number;
  /** How long an upgrade can be taken back after its last node (controller/featureLevels.ts). */
  readonly upgradeHoldMs: number;
}

/**
 * As a share of the session timeout: without an answered heartbeat for this long, a node
 * acknowledges nothing.
 */
const LEASE_SHARE = 0.8;
/** A session timeout is at least this many intervals between heartbeats. */
const HEARTBEATS_PER_SESSION = 5;
/**
 * The longest interval between heartbeats, however long the timeout is: they tell the metadata
 * leader about full disks, drains and damage.
 */
const HEARTBEAT_INTERVAL_MS_MAX = 200;

/**
 * The lease of a node with this session timeout. It ends before the node can be replaced. A leader
 * answers a heartbeat only after a majority has confirmed that no other node leads, and that
 * confirmation begins after the heartbeat has arrived. So any election whose winner could take this
 * node for dead is newer than the sending of the heartbeat. The lease is counted from that sending.
 * The time until a node counts as dead is counted from the election or the arrival of the heartbeat
 * at the earliest. A new metadata leader also waits this long for a node that does not answer at
 * all.
 */
export function leaseMsOf(sessionTimeoutMs: number): number {
  return LEASE_SHARE * sessionTimeoutMs;
}

/** The times of a node with these settings. */
export function timingOf(settings: NodeSettings): NodeTiming {
  const { sessionTimeout } = settings;
  return {
    raftTickMs: settings.raftTickInterval,
    electionTicks: settings.raftElectionTicks,
    heartbeatTicks: settings.raftHeartbeatTicks,
    sessionTimeoutMs: sessionTimeout,
    leaseMs: leaseMsOf(sessionTimeout),
    upgradeHoldMs: settings.upgradeHold,
    heartbeatIntervalMs: Math.min(
      HEARTBEAT_INTERVAL_MS_MAX,
      sessionTimeout / HEARTBEATS_PER_SESSION,
    ),
    // The longest time that voters wait before they stand for election. After that, the winner
    // still has to hear from this node.
    leaderlessMs: 2 * settings.raftElectionTicks * settings.raftTickInterval + sessionTimeout,
  };
}
