/**
 * Gives up the disk of a node: the cluster marks it as lost, its PersistentVolume is kept, its
 * claim and its pod are deleted, and Kubernetes creates both again. After a crash at any point, the
 * same steps can be repeated.
 */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { assertDefined } from '../../base/assert.ts';
import type { ClusterStatus } from '../../protocol/admin/types.ts';
import { isManagedByHost } from '../api/placement.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { namesOf } from '../desired/names.ts';
import { BUDGET_KIND } from '../desired/policies.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import { volumeView } from '../observe/volumes.ts';
import { isInForce } from '../plan/replication/budget.ts';
import { isCoveredByOthers, ofReplicatedTopics, whyNeeded } from '../plan/replication/report.ts';
import type { RiskyAction } from '../plan/types.ts';
import { claimDeleted, diskGivenUp } from './irreversible.ts';
import type { RecordStep } from './irreversible.ts';
import { freeVolume } from './keptVolumes.ts';
import { retainVolume } from './retainedVolumes.ts';
import type { Retention } from './retainedVolumes.ts';

/** Of a deletion. */
export interface Preconditions {
  readonly uid: string;
  readonly resourceVersion?: string;
}

type Replacement = RiskyAction & { readonly type: 'ReplaceDisk' };
type Loss = Replacement & { readonly diskId: string };

export interface ReplacementTools {
  readonly api: Pick<KubeApi, 'request'>;
  readonly admin: AdminClient;
  /** The address of the metadata leader. */
  readonly leader: string;
  /** Deletes an object if it still is as it was seen. */
  readonly remove: (path: string, seen: Preconditions) => Promise<void>;
  readonly record: RecordStep;
}

/**
 * Reads the budget from the API server: the watch may not show yet that the last pass opened it.
 * @throws {AdminRefusal}, {KubeError}
 */
export async function checkBudgetClosed(
  api: ReplacementTools['api'],
  { cluster }: Observed,
): Promise<void> {
  const name = namesOf(cluster).disruptionBudget;
  const path = objectPath(kindOf(BUDGET_KIND), cluster.metadata.namespace, name);
  if (isInForce(await api.request({ method: 'GET', path }), 'Closed')) return;
  throw new AdminRefusal('BudgetOpen', `the ${BUDGET_KIND} ${name} still allows evictions`);
}

/** @throws {AdminRefusal}, {KubeError} */
export async function replaceDisk(
  tools: ReplacementTools,
  observed: Observed,
  action: Replacement,
): Promise<void> {
  const { cluster } = observed;
  const { name, uid, resourceVersion, diskId, claim } = action;
  const { namespace } = cluster.metadata;
  if (diskId !== null) await giveUp(tools, cluster, { ...action, diskId });
  if (claim !== null) await deleteClaim(tools, observed, claim);
  await tools.remove(objectPath(kindOf('Pod'), namespace, name), { uid, resourceVersion });
}

/**
 * The volume follows its own reclaim policy, unless `retainVolume` has set it aside.
 * @throws {KubeError}, {Deposed}
 */
export async function deleteClaim(
  { api, remove, record }: Pick<ReplacementTools, 'api' | 'remove' | 'record'>,
  { cluster, claims }: Observed,
  { name, uid }: { readonly name: string; readonly uid: string },
): Promise<void> {
  const { namespace } = cluster.metadata;
  const { volumeName = null } = claims.find((claim) => claim.uid === uid) ?? {};
  if (volumeName !== null) await freeVolume(api, volumeName);
  await remove(objectPath(kindOf('PersistentVolumeClaim'), namespace, name), { uid });
  await record(claimDeleted({ name, uid }));
}

/**
 * Takes a running node off its volume. Its disk stays registered until the node has another one.
 * @throws {AdminRefusal}, {KubeError}
 */
export async function abandonVolume(
  { api, admin, leader, remove, record }: ReplacementTools,
  observed: Observed,
  { name, uid, diskId, claim }: RiskyAction & { readonly type: 'AbandonVolume' },
): Promise<void> {
  const { cluster } = observed;
  const { namespace } = cluster.metadata;
  const need = whyNeeded(await admin.cluster(leader), diskId);
  if (need !== null) throw new AdminRefusal('CopiesMissing', `the volume is kept while ${need}`);
  const volume = assertDefined(claim.volumeName ?? undefined, 'a running node has a volume');
  await retainVolume(api, cluster, { volume, diskId, isRedundant: true });
  await deleteClaim({ api, remove, record }, observed, claim);
  await remove(objectPath(kindOf('Pod'), namespace, name), { uid });
}

async function giveUp(
  tools: ReplacementTools,
  cluster: WalrusCluster,
  action: Loss,
): Promise<void> {
  const { api, admin, leader } = tools;
  const { isByWord, diskId } = action;
  if (!isByWord && action.isHostGone && !(await isHostStillGone(api, cluster, action))) {
    throw new AdminRefusal('HostIsBack', `the host of node ${action.ordinal} is back`);
  }
  const { isLost, blocked } = await admin.markDiskLost(leader, diskId, false);
  // After a crash in the midst of this, the copies on this very disk are missing.
  if (!isByWord && !isLost) checkSpare(await admin.cluster(leader), action, { blocked, cluster });
  await retain(api, cluster, action, isLost ? null : blocked === 0);
  await admin.markDiskLost(leader, diskId, true);
  await tools.record(diskGivenUp(action, 'Warning'));
}

/** Without a person's word, the proofs are looked at once more. @throws {AdminRefusal} */
function checkSpare(
  status: ClusterStatus | null,
  action: Loss,
  { blocked, cluster }: { readonly blocked: number; readonly cluster: WalrusCluster },
): void {
  const { diskId, isOverdue = false } = action;
  const isCovered = isCoveredByOthers(status, diskId);
  if (blocked > 0 && !isCovered)
    throw new AdminRefusal('LastCopies', lastCopies(action, diskId, blocked));
  if (isOverdue && isCovered) return;
  const need = whyNeeded(ofReplicatedTopics(status), diskId, isManagedByHost(cluster));
  if (need !== null) throw new AdminRefusal('CopiesMissing', `the disk is kept while ${need}`);
}

async function isHostStillGone(
  api: ReplacementTools['api'],
  { spec }: WalrusCluster,
  { claim }: Replacement,
): Promise<boolean> {
  const volume = claim?.volumeName ?? null;
  return (
    volume !== null && (await volumeView(api, volume, spec.storage.locality)).state === 'HostGone'
  );
}

function lastCopies({ ordinal }: Replacement, diskId: string, count: number): string {
  return (
    `the disk of node ${ordinal} has replicas of ${count} segments that the other disks cannot replace. ` +
    `\`${walrusCommand('cluster mark-disk-lost', [diskId])}\` says what would be lost`
  );
}

async function retain(
  api: ReplacementTools['api'],
  cluster: WalrusCluster,
  { claim, diskId, isByWord, isUnwritable }: Loss,
  isRedundant: Retention['isRedundant'],
): Promise<void> {
  const volume = claim?.volumeName ?? null;
  const hasNeverHeldDisk = isUnwritable === true && isRedundant === null;
  if (volume === null || hasNeverHeldDisk) return;
  try {
    await retainVolume(api, cluster, { volume, diskId, isRedundant });
  } catch (error) {
    // An operator of a single namespace may not change volumes. The person has decided.
    if (!isKubeError(error, 404) && !(isByWord && isKubeError(error, 403))) throw error;
  }
}
