/**
 * Replaces volumes that Kubernetes cannot modify, one at a time, while nothing else is in progress.
 * With a spare node, the node is decommissioned and rejoins on a new volume (lostDisk.ts), so no
 * replica is ever missing. Otherwise it drops its volume and re-replicates. That costs one replica
 * temporarily, so it requires full replication and no sole replicas on the node.
 */
import { noteOf, replacedVolumeOf } from '../../api/replacedVolume.ts';
import { FIRST_ORDINAL } from '../../desired/names.ts';
import type { ClaimView } from '../../observe/types.ts';
import { isToBeReplaced } from './outdatedVolumes.ts';
import { progressOf } from '../scale/progress.ts';
import { fullyReplicated } from '../replication/fullyReplicated.ts';
import { reportOf } from '../replication/report.ts';
import { restart } from '../rollout/rolling.ts';
import { isPaused } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Finding, Step } from '../step.ts';
import type { Operation, RiskyAction } from '../types.ts';

/** The interval between progress updates. Moving replicas may take hours. */
const PROGRESS_MS = 5000;

/** The one node being decommissioned for a new volume, if any. */
export function emptiedFor(situation: Situation): number | undefined {
  const leaving = [...situation.observed.admin.leaving.keys()];
  return leaving.find((ordinal) => isToBeReplaced(situation, ordinal));
}

/**
 * @param outdated - The claims of the volumes to replace.
 * @param isQuiet - Nothing else is under way.
 */
export function replaceVolumes(
  situation: Situation,
  outdated: readonly ClaimView[],
  isQuiet: boolean,
): readonly Step[] {
  const emptied = emptiedFor(situation);
  if (emptied !== undefined) return [emptying(situation, emptied)];
  const claim = nextOf(situation, outdated);
  return isQuiet && claim !== undefined ? [replace(situation, claim)] : [];
}

function replace(situation: Situation, claim: ClaimView): Step {
  const why = whyNotNow(situation);
  if (why !== null) return waiting(claim.ordinal, why);
  const { nodes = [], replicasMax = 1 } = situation.observed.admin.cluster ?? {};
  if (nodes.length > replicasMax) return emptying(situation, claim.ordinal);
  return nodes.length === 1 ? soleNode(claim) : renewing(situation, claim);
}

/** Waits for re-replication onto the last new volume. */
export function awaitCopies({ observed }: Situation): readonly Step[] {
  const { operation: last } = observed.cluster.status ?? {};
  const { underReplicated = 0 } = reportOf(observed.admin.cluster) ?? {};
  if (last?.kind !== 'ReplaceVolumes' || underReplicated === 0) return [];
  const step = `waiting for the new volumes to catch up (under-replicated segments: ${underReplicated})`;
  return [
    {
      operation: operation(last.ordinal ?? null, step),
      isAside: true,
      requeueAfterMs: PROGRESS_MS,
      isLast: false,
    },
  ];
}

/** The replacement in progress, else the highest ordinal. The metadata leader comes last. */
export function nextOf(
  { observed, leader }: Situation,
  outdated: readonly ClaimView[],
): ClaimView | undefined {
  const noted = replacedVolumeOf(observed.cluster)?.volumeName;
  const inOrder = [...outdated].sort((a, b) => b.ordinal - a.ordinal);
  return (
    inOrder.find(({ volumeName }) => volumeName === noted) ??
    inOrder.find(({ ordinal }) => ordinal !== leader) ??
    inOrder[0]
  );
}

/** Says why no node may give up its volume now; null if one may. */
export function whyNotNow(situation: Situation): string | null {
  const { observed, places, leader } = situation;
  const { cluster } = observed.admin;
  if (cluster === null || leader === null) return 'the metadata has no leader';
  if (observed.admin.isLeavingUnknown === true) return 'it is not known whether a node is leaving';
  const unwell = places.find(({ isWhole }) => !isWhole);
  if (unwell !== undefined) return `node ${unwell.ordinal} does not serve or has not caught up`;
  if (isPaused(situation)) return 'spec.upgrade.strategy is Paused';
  const { unavailable } = cluster.segments;
  return unavailable > 0
    ? `open segments without a quorum: ${unavailable}`
    : whyIncomplete(situation);
}

/** Says why some replica may be missing; null if none is. */
export function whyIncomplete(situation: Situation): string | null {
  const [status, reason] = fullyReplicated(situation);
  return status === 'True' ? null : `see FullyReplicated (${reason})`;
}

function operation(
  ordinal: number | null,
  step: string,
  blockedBy: string | null = null,
): Operation {
  return { kind: 'ReplaceVolumes', ordinal, step, blockedBy };
}

function waiting(ordinal: number | null, why: string): Step {
  return {
    operation: operation(ordinal, `replacing the volume of node ${ordinal}`, why),
    requeueAfterMs: PROGRESS_MS,
    isLast: false,
  };
}

/** Decommissions a node that is to return on a new volume, and reports the progress. */
export function emptying({ observed }: Situation, ordinal: number): Step {
  const leaving = observed.admin.leaving.get(ordinal);
  const step = `replacing the volume of node ${ordinal}: moving its replicas to other nodes`;
  if (leaving === undefined) {
    return {
      departure: { ordinal, isLeaving: true, isReturning: true },
      operation: operation(ordinal, step),
      requeueAfterMs: POLL_MS,
      isLast: false,
    };
  }
  const { problem } = leaving;
  return {
    operation: operation(ordinal, step + progressOf(leaving), problem === '' ? null : problem),
    isAside: true,
    requeueAfterMs: PROGRESS_MS,
    isLast: false,
  };
}

function soleNode({ ordinal }: ClaimView): Step {
  const message =
    `Node ${ordinal} has the only replica of its records. Set spec.replicas to 3, so that they can ` +
    'move. Scale back once the volume is replaced';
  const finding: Finding = { type: 'ConfigurationValid', reason: 'ReplacementRefused', message };
  return { findings: [finding], isLast: false };
}

/** Drops the node's volume. An annotation records the intent in case the operator restarts. */
function renewing(situation: Situation, { ordinal, name, uid, volumeName }: ClaimView): Step {
  const { cluster } = situation.observed;
  const place = situation.places[ordinal - FIRST_ORDINAL];
  const diskId = place?.member?.diskId;
  if (diskId === undefined || volumeName === null) return waiting(ordinal, 'its disk is unknown');
  const noted = replacedVolumeOf(cluster);
  if (noted?.diskId === diskId && noted.volumeName === volumeName) {
    return stopping(situation, place, { claim: name, uid, diskId });
  }
  const annotations = noteOf({ diskId, volumeName });
  const { resourceVersion } = cluster.metadata;
  return {
    writes: [{ type: 'Annotate', annotations, resourceVersion }],
    operation: operation(ordinal, `replacing the volume of node ${ordinal}`),
    requeueAfterMs: POLL_MS,
    isLast: false,
  };
}

type Restart = Extract<RiskyAction, { type: 'RestartPod' }>;

function stopping(
  situation: Situation,
  place: Place | undefined,
  volume: Restart['volume'] & object,
): Step {
  const { ordinal = null, canRestart = null } = place ?? {};
  if (canRestart?.isAllowed === false) return waiting(ordinal, canRestart.message);
  const stop = restart(situation, place, 'it gets a new volume');
  const { risky, operation: stopped } = stop;
  const giveUp = risky?.type === 'RestartPod' ? { risky: { ...risky, volume } } : {};
  const step = stopped?.step ?? '';
  return {
    ...stop,
    ...giveUp,
    operation: operation(ordinal, step, stopped?.blockedBy),
    isLast: false,
  };
}

/**
 * Marks the old disk lost once the node has a new volume. Until then, the old volume could still be
 * restored manually.
 */
export function forgetDisk({ observed, leader }: Situation): Step | null {
  const noted = replacedVolumeOf(observed.cluster);
  const { nodes = [] } = observed.admin.cluster ?? {};
  const former = nodes.find(({ diskId }) => diskId === noted?.diskId);
  // The metadata leader has removed it from the members already.
  if (noted === null || former === undefined || leader === null || former.role === 'None') {
    return null;
  }
  const { nodeId: ordinal, isAlive, diskId } = former;
  const claim = observed.claims.find((each) => each.ordinal === ordinal && !each.isDeleting);
  const volumeName = claim?.volumeName ?? null;
  if (isAlive || volumeName === null || volumeName === noted.volumeName) return null;
  return {
    risky: { type: 'ForgetDisk', ordinal, diskId },
    operation: operation(ordinal, `replacing the volume of node ${ordinal}: it has a new one`),
    requeueAfterMs: POLL_MS,
    isLast: true,
  };
}
