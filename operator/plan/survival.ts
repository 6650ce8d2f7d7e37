/**
 * The conditions SurvivesZoneLoss and SurvivesHostLoss, from the metadata leader's verdict.
 * Messages hold no counts or names of domains: those change with each rollover, and would cause
 * status writes.
 */
import { replicateCommand, unreplicatedNames } from '../../protocol/admin/failureDomains.ts';
import type { DomainKind, FailureDomains } from '../../protocol/admin/failureDomains.ts';
import type { Judgement } from '../api/conditions.ts';
import { isLongUnknown, unreadableRecords } from './replication/fullyReplicated.ts';
import { reportOf } from './replication/report.ts';
import type { Situation } from './situation.ts';
import type { Finding } from './step.ts';
import type { Operation } from './types.ts';

const TYPES = { zone: 'SurvivesZoneLoss', host: 'SurvivesHostLoss' } as const;
type Survival = Judgement<(typeof TYPES)[DomainKind]>;

/** How long the previous verdict stands without a metadata leader. */
const ELECTION_GRACE_MS = 30_000;
const NO_VERDICT: Survival = ['Unknown', 'NotReported', 'No metadata leader reports a verdict'];

/** Whether the operator is about to take down one node after another. */
export function isCyclingNodes(operation: Operation | null, findings: readonly Finding[]): boolean {
  const isStopped = findings.some(
    ({ type, reason }) => type === 'UpgradeBlocked' && reason !== 'RestartRefused',
  );
  return !isStopped && (operation?.kind === 'Roll' || operation?.kind === 'ReplaceVolumes');
}

/** Whether any node is in a zone. While no node responds, the last status says so. */
export function hasZones({ observed: { admin, cluster } }: Situation): boolean {
  if (admin.cluster !== null) return admin.cluster.nodes.some(({ zone }) => zone !== '');
  return cluster.status?.conditions.some(({ type }) => type === TYPES.zone) === true;
}

/**
 * Judges one kind of failure domain.
 *
 * @param isCycling - keeps the condition False between the restarts of a rollout.
 */
export function survival(situation: Situation, kind: DomainKind, isCycling: boolean): Survival {
  const unreadable = unreadableRecords(situation);
  if (unreadable !== null) return ['False', ...unreadable];
  const placed = byPlacement(situation, kind, isCycling);
  if (placed[0] !== 'True') return placed;
  if (isLongUnknown(situation)) return NO_VERDICT;
  return hasLastReplica(situation) ? criticalDomains(kind) : placed;
}

/** Being placed on several disks is not being held by them. */
function hasLastReplica({ observed }: Situation): boolean {
  const report = reportOf(observed.admin.cluster);
  if (report?.state !== 'UnderReplicated') return false;
  return report.disks.some(({ irreplaceable }) => irreplaceable.segments > 0);
}

function byPlacement(situation: Situation, kind: DomainKind, isCycling: boolean): Survival {
  const previous = previousOf(situation, kind);
  const domains = situation.observed.admin.cluster?.failureDomains;
  if (situation.leader === null || domains === undefined)
    return isVerdictImminent(situation) ? previous : NO_VERDICT;
  const [, reason] = previous;
  return isCycling && reason === 'CriticalDomains' ? previous : judge(kind, domains);
}

function judge(kind: DomainKind, domains: FailureDomains): Survival {
  const { count, critical } = domains[kind];
  if (count === 1) return ['False', 'SingleDomain', `All nodes share one ${kind}`];
  if (critical.length === 0) {
    const single = unreplicatedNames(domains);
    if (single === '') return ['True', 'Redundant', ''];
    const remedy = `Set spec.replicas of their WalrusTopic, or run: ${replicateCommand(domains)}`;
    return ['False', 'UnreplicatedTopics', `Topics with one replica: ${single}. ${remedy}`];
  }
  return criticalDomains(kind);
}

function criticalDomains(kind: DomainKind): Survival {
  const message = `Losing one ${kind} could stop writes or reads; walrus cluster status says which`;
  return ['False', 'CriticalDomains', message];
}

function previousOf({ observed }: Situation, kind: DomainKind): Survival {
  const last = observed.cluster.status?.conditions.find(({ type }) => type === TYPES[kind]);
  return last === undefined ? NO_VERDICT : [last.status, last.reason as Survival[1], last.message];
}

/** True during an election, and while a new leader surveys the segments. */
function isVerdictImminent({ observed, leader }: Situation): boolean {
  if (leader !== null) return true;
  const available = observed.cluster.status?.conditions.find(({ type }) => type === 'Available');
  if (available === undefined) return false;
  const sinceMs = observed.nowMs - Date.parse(available.lastTransitionTime);
  return available.status === 'True' || sinceMs < ELECTION_GRACE_MS;
}
