/** How a cluster starts, once (ADR 0150). */
import type { NodePhase } from '../../protocol/admin/types.ts';
import { BOOTSTRAP_DISK_ANNOTATION, CLUSTER_ID_ANNOTATION } from '../api/walrusCluster.ts';
import { FIRST_ORDINAL } from '../desired/names.ts';
import type { ClaimView } from '../observe/types.ts';
import { whyDown } from './causes.ts';
import type { Situation } from './situation.ts';
import { POLL_MS } from './step.ts';
import type { Step } from './step.ts';
import type { Operation, Write } from './types.ts';

/** In place of a disk: the volumes already held a cluster, so none is started here. */
export const ON_EXISTING_VOLUMES = 'existing-volumes';

function operation(step: string, blockedBy: string | null = null): Operation {
  return { kind: 'Bootstrap', ordinal: FIRST_ORDINAL, step, blockedBy };
}

function annotate({ observed }: Situation, annotations: Readonly<Record<string, string>>): Write {
  const { resourceVersion } = observed.cluster.metadata;
  return { type: 'Annotate', annotations, resourceVersion };
}

/**
 * Decides the identity of the cluster before anything else is created.
 * @param newId - Random. Used only if neither the cluster nor its volumes have an id.
 */
export function identify(situation: Situation, newId: string): Step | null {
  if (situation.clusterId !== null) return null;
  const leaving = situation.observed.claims.filter(({ isDeleting }) => isDeleting);
  if (leaving.length > 0) return waitingToGo(leaving);
  const ids = new Set(
    situation.observed.claims.flatMap(({ clusterId }) => (clusterId === null ? [] : [clusterId])),
  );
  if (ids.size > 1) {
    const message = `The volume claims belong to several clusters (${[...ids].sort().join(', ')}). Delete the claims that you do not want, but retain their volumes first: they may have the last copy of records`;
    return {
      findings: [{ type: 'ConfigurationValid', reason: 'ForeignObject', message }],
      isLast: true,
    };
  }
  const [existing] = ids;
  const annotations =
    existing === undefined
      ? { [CLUSTER_ID_ANNOTATION]: newId }
      : {
          [CLUSTER_ID_ANNOTATION]: existing,
          [BOOTSTRAP_DISK_ANNOTATION]: begunOn(situation.observed.claims),
        };
  return {
    writes: [annotate(situation, annotations)],
    operation: operation('storing the cluster id'),
    isLast: true,
  };
}

/**
 * The disk that the claims name. If they name none, the nodes are asked later whether a cluster has
 * started.
 */
function begunOn(claims: readonly ClaimView[]): string {
  const [disk, ...others] = new Set(claims.flatMap((claim) => claim.bootstrapDisk ?? []));
  return disk === undefined || others.length > 0 ? ON_EXISTING_VOLUMES : disk;
}

/**
 * The data on these volumes is lost, and new pods could not use them. They are neither taken over
 * nor used to start a cluster.
 */
function waitingToGo(leaving: readonly ClaimView[]): Step {
  const blockedBy = leaving.map(({ name }) => name).join(', ');
  return {
    operation: operation('waiting until the old volume claims are deleted', blockedBy),
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

/** Claims that do not record yet that their cluster has started. */
function notes(
  { observed, clusterId, bootstrapDisk }: Situation,
  isPrecaution: boolean,
): readonly Write[] {
  if (bootstrapDisk === null) return [];
  return observed.claims
    .filter((claim) => claim.clusterId === clusterId && claim.bootstrapDisk === null)
    .filter(({ isDeleting }) => !isDeleting)
    .map(({ name, uid }) => ({ type: 'NoteClaim', name, uid, bootstrapDisk, isPrecaution }));
}

/**
 * For claims of later nodes, and of clusters that started with an earlier version. If the cluster
 * is created again, they show that it had started.
 */
export function markClaimsStarted(situation: Situation): Step | null {
  if (situation.bootstrapDisk === null) return isProven(situation) ? notingAgain(situation) : null;
  const writes = hasBegun(situation) ? notes(situation, true) : [];
  return writes.length === 0 ? null : { writes, isLast: false };
}

/** From the first pods until the cluster exists. */
export function bootstrap(situation: Situation): Step | null {
  const { places, bootstrapDisk, clusterId, observed } = situation;
  if (observed.statefulSet === null || clusterId === null || hasBegun(situation)) return null;
  const first = places[0]?.node ?? null;
  if (first?.phase !== 'Joining' || first.diskId === null) {
    // It is already recorded. Whatever can be fixed in the meantime is fixed.
    return bootstrapDisk === null ? waiting(situation) : null;
  }
  if (bootstrapDisk === null) return beginningOn(situation, first.diskId);
  if (bootstrapDisk === first.diskId) return begin(situation, clusterId, first.diskId);
  return onOther(situation, bootstrapDisk, first.diskId);
}

/**
 * The annotation is gone or was never restored, but the cluster exists, or its claims say that it
 * has started.
 */
function isProven(situation: Situation): boolean {
  return hasBegun(situation) || ownClaims(situation).some((claim) => claim.bootstrapDisk !== null);
}

function notingAgain(situation: Situation): Step {
  const disk = begunOn(ownClaims(situation));
  return {
    writes: [annotate(situation, { [BOOTSTRAP_DISK_ANNOTATION]: disk })],
    operation: operation('restoring the bootstrap disk annotation'),
    isLast: true,
  };
}

function ownClaims({ observed, clusterId }: Situation): readonly ClaimView[] {
  return observed.claims.filter((claim) => claim.clusterId === clusterId);
}

/** The first node does not have the disk that is recorded. */
function onOther(situation: Situation, noted: string, found: string): Step {
  const isNoted = situation.observed.claims.some((claim) => claim.bootstrapDisk !== null);
  const hasProof = noted !== ON_EXISTING_VOLUMES || isNoted;
  return hasProof ? lost(situation, noted, found) : unproven(situation, found);
}

function begin(situation: Situation, clusterId: string, diskId: string): Step {
  // It has been told to, and waits for its object store. A corrected spec must still reach it.
  if (situation.places[0]?.node?.waitReason !== undefined) return waiting(situation);
  const writes = notes(situation, false);
  // Record this before the cluster starts. Then these volumes are never taken for new ones,
  // whatever happens.
  if (writes.length > 0) {
    const step = 'marking the volume claims as bootstrapped';
    return { writes, operation: operation(step), isLast: true };
  }
  return {
    risky: { type: 'Bootstrap', ordinal: FIRST_ORDINAL, clusterId, diskId },
    operation: operation('starting the cluster'),
    events: [{ type: 'Normal', reason: 'Bootstrapping', message: beginning(clusterId, diskId) }],
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}

function beginningOn(situation: Situation, diskId: string): Step {
  return {
    writes: [annotate(situation, { [BOOTSTRAP_DISK_ANNOTATION]: diskId })],
    operation: operation('recording the bootstrap disk'),
    isLast: true,
  };
}

/**
 * The volumes existed before, and no claim says that a cluster has started on them: none has, or it
 * started with an earlier version. If the nodes on all of them say that they belong to no cluster,
 * there is none.
 */
function unproven(situation: Situation, diskId: string): Step {
  const silent = silentClaims(situation);
  if (silent.length === 0) return beginningOn(situation, diskId);
  const names = silent.map(({ name }) => name).join(', ');
  const blockedBy = `waiting for the nodes of ${names}`;
  return {
    operation: operation(
      'checking whether a cluster has already started on the existing volumes',
      blockedBy,
    ),
    requeueAfterMs: POLL_MS,
    isLast: false,
  };
}

/** The bound claims whose nodes have not said that they belong to no cluster. */
function silentClaims({ observed, places }: Situation): readonly ClaimView[] {
  return observed.claims.filter(
    ({ ordinal, volumeName }) =>
      volumeName !== null && places[ordinal - FIRST_ORDINAL]?.node?.phase !== 'Joining',
  );
}

/** The phases of nodes that belong to a cluster. A stopping node may never have joined one. */
const MEMBERS: ReadonlySet<NodePhase> = new Set(['Registering', 'Serving', 'Draining']);

/** Some node knows the cluster, so it must never be started again. */
function hasBegun({ observed }: Situation): boolean {
  const { cluster, nodes } = observed.admin;
  return cluster !== null || [...nodes.values()].some(({ phase }) => MEMBERS.has(phase));
}

function waiting(situation: Situation): Step {
  const node = situation.places[0]?.node ?? null;
  const why = whyDown(situation, FIRST_ORDINAL) ?? 'the node is not responding yet';
  const blockedBy = node === null || node.waitReason !== undefined ? why : null;
  return {
    operation: operation('waiting for the first node', blockedBy),
    requeueAfterMs: POLL_MS,
    // A first template that does not run is replaced like any other.
    isLast: false,
  };
}

function beginning(clusterId: string, diskId: string): string {
  return `Starting the cluster ${clusterId} on node ${FIRST_ORDINAL}, disk ${diskId}`;
}

/** Starting again is advised only once every volume is known to be empty. */
function remedyForLoss(situation: Situation): string {
  const silent = silentClaims(situation);
  if (silent.length > 0) {
    const names = silent.map(({ name }) => name).join(', ');
    const why = whyDown(situation, ...silent.map(({ ordinal }) => ordinal));
    const advice = `Keep ${names}, which may have the last copy of records, and get their nodes running: see "On Kubernetes" in docs/disaster-recovery.md`;
    return why === null ? advice : `${advice}. ${why}`;
  }
  return (
    'Bring the old volumes back: see "Resume from the volumes" in docs/kubernetes-runbook.md. Or delete the WalrusCluster and its ' +
    `volume claims, and create it again without the annotations ${CLUSTER_ID_ANNOTATION} and ${BOOTSTRAP_DISK_ANNOTATION}: ` +
    'with spec.restore if there is a backup, or else without the data'
  );
}

function lost(situation: Situation, noted: string, found: string): Step {
  const past =
    noted === ON_EXISTING_VOLUMES
      ? 'The WalrusCluster was created on the volume claims of a cluster that had already started, but'
      : `The cluster started on disk ${noted}, but`;
  const message = `${past} node ${FIRST_ORDINAL} now has the new disk ${found}, and no reachable node knows the cluster. ${remedyForLoss(situation)}`;
  return {
    findings: [{ type: 'ConfigurationValid', reason: 'BootstrapDiskLost', message }],
    operation: operation('starting the cluster', 'see ConfigurationValid (BootstrapDiskLost)'),
    requeueAfterMs: 10 * POLL_MS,
    // The other nodes may only be slow to start. Steps that help them continue.
    isLast: false,
  };
}
