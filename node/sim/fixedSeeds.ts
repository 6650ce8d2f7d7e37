import type { ScenarioKind } from './scenarios.ts';

/**
 * The seeds that CI always runs, and their purpose: each has found a bug, or causes a rare
 * situation.
 */
export interface FixedSeed {
  readonly seed: number;
  readonly reason: string;
  /** Runs only this scenario, as with `--focus`. */
  readonly focus?: ScenarioKind;
}

export const FIXED_SEEDS: readonly FixedSeed[] = [
  { seed: 2, reason: 'what was left of a time-out went to another node as a fraction' },
  { seed: 1290106, reason: 'the bank has more replicas than there are hosts' },
  { seed: 7, reason: 'five nodes, kills and power failures with several batches in flight' },
  { seed: 9, reason: 'a lost disk among pauses and slow disks' },
  {
    seed: 9011,
    reason: 'a leader whose disk was replaced by one with the same boot epoch was not replaced',
  },
  {
    seed: 9031,
    reason: 'a node that was starting refused to register another one, which then ended',
  },
  {
    seed: 6,
    reason: 'a node that was starting answered a forwarded Produce with TOPIC_NOT_FOUND',
  },
  {
    seed: 777091,
    reason: 'a leader whose disk was full as it opened its segment never tried again',
  },
  {
    seed: 540021,
    reason:
      'a metadata leader right after its start refused a topic for good: it had applied no node yet',
  },
  {
    seed: 5082,
    reason: 'a metadata leader right after its start refused a disk that replaces a lost one',
  },
  {
    seed: 5042,
    reason:
      'a producer sent more batches behind a repeat than the log remembers, and the repeat was refused',
  },
  {
    seed: 1,
    focus: 'noFaults',
    reason: 'without faults a GET gives each record once, in the order of the PUTs',
  },
  {
    seed: 1,
    focus: 'staleLeader',
    reason:
      'a metadata leader that was cut off as it handed over gave itself a lease, and answered EMPTY',
  },
  {
    seed: 4,
    focus: 'staleLeader',
    reason: 'a leader that was replaced while it was cut off answered GET with EMPTY',
  },
  {
    seed: 1,
    focus: 'unfitLeader',
    reason:
      'a leader that had no room to begin was replaced, and answered GET with EMPTY until it heard of it',
  },
  {
    seed: 64,
    focus: 'lateSuccessor',
    reason: 'GET was answered with EMPTY while a new leader did not know that it led a partition',
  },
  {
    seed: 1,
    focus: 'rollingVersion',
    reason: 'a cluster of release 0.1.0 is upgraded node by node, and one node goes back',
  },
  { seed: 1, focus: 'loseZone', reason: 'zones fail one after another, and the spread returns' },
  { seed: 1, focus: 'loseHost', reason: 'hosts with two nodes each fail one after another' },
  {
    seed: 30,
    focus: 'replacedCoordinator',
    reason: 'a commit that reached the metadata leader twice put a group back behind its newer one',
  },
  { seed: 1, focus: 'forcedRecovery', reason: 'a cluster is recovered from its last disk' },
  { seed: 3, focus: 'forcedRecovery', reason: 'a quorum rejects a recovery; old disks return' },
  { seed: 17, focus: 'forcedRecovery', reason: 'a rejected disk was alone in an empty segment' },
  { seed: 6, focus: 'troubledBank', reason: 'a restarted node called transactions unsupported' },
  { seed: 8, focus: 'troubledBank', reason: 'an abandoned InitProducerId fenced its own retry' },
  {
    seed: 1195169,
    reason: 'a node that did not know the topic yet rejected a batch, and stored the later ones',
  },
  {
    seed: 14,
    focus: 'plannedOperations',
    reason: 'a node handed out jobs before the others knew of its return',
  },
  { seed: 4, focus: 'lastingOutage', reason: 'all disks hung, and doctor found nothing wrong' },
  { seed: 1, focus: 'crowd', reason: 'clients ask a node for many times its memory' },
  { seed: 1, focus: 'hastyUpgrade', reason: 'a replica lags, and records go offline and are lost' },
  { seed: 3, focus: 'hastyUpgrade', reason: 'the signals with more nodes than replicas' },
  { seed: 501, focus: 'forcedRecovery', reason: 'a queue and a KIP-848 group continue afterwards' },
  { seed: 1542196, reason: 'a search by time ended at a follower that lagged, and found nothing' },
  { seed: 1907141, reason: 'a cut lacks the end of a sealed segment, but has the next segment' },
];
