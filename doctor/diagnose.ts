/** Everything that `walrus doctor` looks for. To add something: one function, and its line here. */
import { SEVERITIES } from '../protocol/admin/severity.ts';
import type { Facts } from './facts.ts';
import type { Check, Finding } from './finding.ts';
import {
  clientPortsSilent,
  clientRejected,
  leaderSilent,
  noAnswer,
  noLeader,
  noVoterToSpare,
  seedsWaiting,
  tooFewVoters,
  waitingNodes,
} from './findings/metadata.ts';
import {
  disksFailed,
  disksFull,
  disksHanging,
  disksSlow,
  partitionsFull,
} from './findings/disks.ts';
import { domainsCritical, topicsUnreplicated } from './findings/domains.ts';
import { limitsNear } from './findings/limits.ts';
import {
  clocksDiffer,
  nodesBehind,
  nodesDown,
  nodesDraining,
  nodesElsewhere,
  nodesLeaving,
  unreachableAddresses,
  versionsDiffer,
} from './findings/nodes.ts';
import {
  groupsBelowStart,
  groupsStuck,
  groupsAbandoned,
  segmentsRecovering,
  segmentsUnavailable,
} from './findings/records.ts';
import {
  recordsLost,
  recordsOffline,
  replicasUnknown,
  segmentsUnderReplicated,
} from './findings/replication.ts';
import { anonymousAllowed, listenersUnadvertised, principalsUnmatched } from './findings/access.ts';
import { certificatesAmbiguous, userNamesShared } from './findings/certificates.ts';
import { queuesBlocked, queuesSlow } from './findings/queues.ts';
import { backupFindings, topicsNotBackedUp } from './findings/backup.ts';
import {
  markerLost,
  objectsDamaged,
  storeFailing,
  storeWithoutScheme,
  uploadsBehind,
} from './findings/tiering.ts';
import { policiesDiffer, settingsDiffer } from './findings/settings.ts';
import { boundsReached } from './findings/bounds.ts';
import { timestampsInFuture } from './findings/timestamps.ts';
import { transactionsOld } from './findings/transactions.ts';
import { eventLoopsSaturated } from './findings/eventLoop.ts';
import { mirrorsTroubled } from './findings/mirrors.ts';
import { linksStalled, nodesDegraded } from './findings/unwell.ts';
import { partitionsTooBusy } from './findings/load.ts';
import { batchesDropped } from './findings/droppedBatches.ts';
import { topicsMissing } from './findings/missingTopics.ts';
import { registryBlocked } from './findings/schemaRegistry.ts';
import { storageQuotasFull } from './findings/storageQuotas.ts';

/** Of equally severe findings, the first one is told first: fix it, and others may go with it. */
const CHECKS: readonly Check[] = [
  clientRejected,
  noAnswer,
  clientPortsSilent,
  seedsWaiting,
  waitingNodes,
  noLeader,
  leaderSilent,
  recordsLost,
  segmentsUnavailable,
  recordsOffline,
  partitionsFull,
  objectsDamaged,
  disksFailed,
  disksHanging,
  nodesElsewhere,
  linksStalled,
  nodesDegraded,
  nodesDown,
  noVoterToSpare,
  segmentsRecovering,
  segmentsUnderReplicated,
  replicasUnknown,
  storeFailing,
  markerLost,
  storeWithoutScheme,
  backupFindings,
  uploadsBehind,
  topicsNotBackedUp,
  policiesDiffer,
  disksFull,
  storageQuotasFull,
  disksSlow,
  partitionsTooBusy,
  eventLoopsSaturated,
  domainsCritical,
  topicsUnreplicated,
  unreachableAddresses,
  clocksDiffer,
  tooFewVoters,
  limitsNear,
  certificatesAmbiguous,
  userNamesShared,
  principalsUnmatched,
  anonymousAllowed,
  listenersUnadvertised,
  batchesDropped,
  topicsMissing,
  registryBlocked,
  mirrorsTroubled,
  queuesBlocked,
  queuesSlow,
  groupsBelowStart,
  transactionsOld,
  groupsStuck,
  groupsAbandoned,
  timestampsInFuture,
  nodesLeaving,
  nodesBehind,
  nodesDraining,
  versionsDiffer,
  settingsDiffer,
  boundsReached,
];

/** What is wrong, the most severe first. Pure. */
export function diagnose(facts: Facts, further: readonly Check[] = []): Finding[] {
  const found = [...CHECKS, ...further].flatMap((check) => check(facts));
  return SEVERITIES.flatMap((severity) => found.filter((each) => each.severity === severity));
}
