/**
 * Gives nodes new volumes in place of those that Kubernetes cannot change, one node after the
 * other, and only while nothing else is under way.
 *
 * - If the other nodes are enough for all copies, the node is decommissioned: it leaves when it is
 *   empty, and comes back on a new volume (lostDisk.ts). No copy is missing at any time.
 * - If every topic needs every node (three nodes, three replicas), the node stops, loses its
 *   volume, and gets its copies again from the others. Until then, each of its segments has one
 *   copy fewer. So this begins only while all copies are whole and it has none of them alone.
 */
import { noteOf, replacedVolumeOf } from '../../api/replacedVolume.ts';
import { FIRST_ORDINAL } from '../../desired/names.ts';
import type { ClaimView } from '../../observe/types.ts';
import { isToBeReplaced } from './outdatedVolumes.ts';
import { progressOf } from '../scale/progress.ts';
import { restart } from '../rollout/rolling.ts';
import { isPaused } from '../situation.ts';
import type { Place, Situation } from '../situation.ts';
import { POLL_MS } from '../step.ts';
import type { Finding, Step } from '../step.ts';
import type { Operation, RiskyAction } from '../types.ts';

/** The progress is shown this often. Moving the copies may take hours. */
const PROGRESS_MS = 5000;

/**
 * The node that leaves the cluster for a new volume; undefined: none does. If several nodes leave,
 * the others have to stay.
 */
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

/** All nodes have the wanted volumes, and the last one does not have all its copies yet. */
export function awaitCopies({ observed }: Situation): readonly Step[] {
  const { operation: last } = observed.cluster.status ?? {};
  const { underReplicated = 0 } = observed.admin.cluster?.segments ?? {};
  if (last?.kind !== 'ReplaceVolumes' || underReplicated === 0) return [];
  const step = `waiting until the new volumes have all copies (segments that lack one: ${underReplicated})`;
  return [
    {
      operation: operation(last.ordinal ?? null, step),
      isAside: true,
      requeueAfterMs: PROGRESS_MS,
      isLast: false,
    },
  ];
}

/** The one that was begun, else the last one. The metadata leader comes last. */
function nextOf(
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

function whyNotNow(situation: Situation): string | null {
  const { observed, places, leader } = situation;
  const { cluster } = observed.admin;
  if (cluster === null || leader === null) return 'the metadata has no leader';
  const unwell = places.find(({ isWhole }) => !isWhole);
  if (unwell !== undefined) return `node ${unwell.ordinal} does not serve or has not caught up`;
  if (isPaused(situation)) return 'spec.upgrade.strategy is Paused';
  const { underReplicated, unavailable } = cluster.segments;
  const missing = Math.max(underReplicated, unavailable);
  return missing === 0 ? null : `other copies come first (segments that lack one: ${missing})`;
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

function emptying({ observed }: Situation, ordinal: number): Step {
  const leaving = observed.admin.leaving.get(ordinal);
  const step = `replacing the volume of node ${ordinal}: the others take over what it has`;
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
    `Node ${ordinal} has the only copy of its records. Add a node (spec.replicas: 2), which then ` +
    'takes them over. Once the volume is replaced, remove the second node again';
  const finding: Finding = { type: 'ConfigurationValid', reason: 'ReplacementRefused', message };
  return { findings: [finding], isLast: false };
}

/**
 * The node gives up its volume while the others serve, and gets its copies again from them. An
 * operator that dies meanwhile finds the note that this is on purpose.
 */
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
 * The former disk of a node that has got a new volume. The claim of the old one is gone, so nothing
 * waits for this disk any more. While the node has no new volume, the old one could still be
 * brought back by hand.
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
