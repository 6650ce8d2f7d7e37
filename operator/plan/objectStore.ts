/** What the status says about the object store and a restore. Neither delays any step. */
import { isLasting, isOverdue } from '../../protocol/admin/tiering.ts';
import type { TieringStatus } from '../../protocol/admin/tiering.ts';
import type { Judgement } from '../api/conditions.ts';
import { nodesOf } from '../api/text.ts';
import type { WalrusClusterStatus } from '../api/walrusCluster.ts';
import type { Observed } from '../observe/types.ts';
import type { Situation } from './situation.ts';
import { inSpecTerms } from './specTerms.ts';

/** Under load, the figures differ in every pass, and each write reaches every watcher. */
const FIGURES_KEPT_MS = 60_000;
/** How the last words of a node begin whose restore has failed (node/restore/backupSource.ts). */
const CANNOT_RESTORE = 'Cannot restore from';

type StoreStatus = Pick<WalrusClusterStatus, 'objectStore' | 'restoredFrom'>;
type Figures = NonNullable<StoreStatus['objectStore']>;

/** What is not reported at the moment stays as it was: after a disaster, it names the backup. */
export function storeStatusOf(observed: Observed): StoreStatus {
  const { cluster, admin, nowMs } = observed;
  const tiering = admin.cluster?.tiering;
  const last = cluster.status?.objectStore;
  const objectStore = tiering === undefined ? last : figuresOf(tiering, last, nowMs);
  const restoredFrom = originOf(observed);
  return {
    ...(cluster.spec.objectStore && objectStore && { objectStore }),
    ...(restoredFrom && { restoredFrom }),
  };
}

function figuresOf(
  tiering: TieringStatus,
  last: Figures | undefined,
  nowMs: number,
): Figures | undefined {
  const { localBytes, remoteBytes, pendingBytes, oldestPendingMs, lastBackupAtMs } = tiering;
  // Until the cluster uses the store, nothing counts as pending, as if all were uploaded.
  if (!tiering.isEnabled && remoteBytes === 0) return undefined;
  const figures = {
    localBytes,
    remoteBytes,
    pendingBytes,
    oldestPendingSeconds: Math.ceil(oldestPendingMs / 1000),
    ...(lastBackupAtMs !== null && { lastBackupTime: new Date(lastBackupAtMs).toISOString() }),
  };
  const next = { ...figures, updateTime: new Date(nowMs).toISOString() };
  // Whoever has just made a backup looks for it in the status.
  if (last === undefined || last.lastBackupTime !== figures.lastBackupTime) return next;
  const isSame = Object.entries(figures).every(([key, value]) => Reflect.get(last, key) === value);
  // Another operator's clock may have been ahead.
  return isSame || Math.abs(nowMs - Date.parse(last.updateTime)) < FIGURES_KEPT_MS ? last : next;
}

function originOf({ cluster, admin }: Observed): StoreStatus['restoredFrom'] {
  const origin = admin.cluster?.tiering?.restoredFrom ?? null;
  if (origin === null) return cluster.status?.restoredFrom;
  const { clusterId, backupAtMs, missingRecords } = origin;
  return { clusterId, backupTime: new Date(backupAtMs).toISOString(), missingRecords };
}

/** Problems also count without `spec.objectStore`: it may have been removed too early. */
export function objectStoreReady({ observed }: Situation): Judgement<'ObjectStoreReady'> | null {
  const { cluster, admin, storeSecretProblem } = observed;
  const { objectStore } = cluster.spec;
  const tiering = admin.cluster?.tiering;
  if (storeSecretProblem !== undefined) return ['False', 'SecretUnusable', storeSecretProblem];
  const problem = tiering && problemOf(tiering);
  if (problem !== undefined) return problem;
  if (objectStore === undefined) return null;
  if (tiering === undefined) return ['Unknown', 'Pending', whyUnreported(observed)];
  if (objectStore.location === undefined)
    return ['True', 'ReadOnly', 'Nothing is uploaded or backed up'];
  if (tiering.isEnabled) return backupJudgement(tiering);
  return ['Unknown', 'Pending', 'The cluster has not begun to use the store'];
}

/** The first node waits for a store that it cannot read before it creates the cluster. */
function whyUnreported({ admin }: Observed): string {
  const [why] = [...admin.nodes.values()].flatMap(({ waitReason }) => waitReason ?? []);
  return inSpecTerms(why ?? 'No metadata leader reports on the store');
}

/** The messages have no figures, which would change the condition in every pass. */
function backupJudgement({ backup, expiringAtMs }: TieringStatus): Judgement<'ObjectStoreReady'> {
  if (backup.standing !== 'Owner') {
    const effect = backup.standing === 'Copy' ? 'is not backed up' : 'deletes no objects';
    return [
      'False',
      'SecondWriter',
      `This cluster ${effect}. Run \`walrus cluster claim-store\` in the one that is to keep the store`,
    ];
  }
  if (isOverdue(backup)) return ['False', 'BackupOverdue', 'See `walrus doctor`'];
  if (expiringAtMs !== undefined) {
    const message = `The store's credentials expire at ${new Date(expiringAtMs).toISOString()}. Replace them in the Secret`;
    return ['True', 'CredentialsExpiring', message];
  }
  if (backup.inheritedBytes === 0) return ['True', 'Uploading', ''];
  return [
    'True',
    'Copying',
    `Keep ${backup.inheritedFrom.join(', ')} until its records are copied`,
  ];
}

function problemOf({
  failures,
  damaged: [damage],
  damagedCount,
}: TieringStatus): Judgement<'ObjectStoreReady'> | undefined {
  const lasting = failures.filter(isLasting).sort((a, b) => a.nodeId - b.nodeId);
  const [first] = lasting;
  if (first !== undefined) {
    const ids = lasting
      .filter(({ problem }) => problem === first.problem)
      .map(({ nodeId }) => nodeId);
    return [
      'False',
      first.problem,
      `On ${nodesOf([...new Set(ids)])}: ${inSpecTerms(first.message)}`,
    ];
  }
  if (damage === undefined) return undefined;
  const { topic, partition, from, to, key } = damage;
  const example = `${topic}/${partition}, offsets ${from}-${to - 1}, in ${key}`;
  return [
    'False',
    'ObjectsDamaged',
    `Ranges with missing or corrupt objects: ${damagedCount}, such as ${example}`,
  ];
}

/** Says whether the cluster has begun with the backup that the spec asks for. */
export function restored(situation: Situation): Judgement<'Restored'> | null {
  const { observed } = situation;
  const { restore } = observed.cluster.spec;
  const origin = originOf(observed);
  if (origin === undefined) return restore === undefined ? null : unrestored(situation);
  const { clusterId, backupTime, missingRecords } = origin;
  const { clusterId: wanted = clusterId, time = backupTime } = restore ?? {};
  if (wanted !== clusterId || Date.parse(time) < Date.parse(backupTime)) return IGNORED;
  const message = `From the backup of cluster ${clusterId} at ${backupTime}. Records known to be missing: ${missingRecords}`;
  return ['True', 'FromBackup', message];
}

const IGNORED: Judgement<'Restored'> = [
  'False',
  'RestoreIgnored',
  'The volumes already hold a cluster, so spec.restore has no effect. Restore into a WalrusCluster with new volumes',
];

function unrestored({ observed, places }: Situation): Judgement<'Restored'> {
  const { cluster } = observed.admin;
  if (cluster?.tiering !== undefined) return IGNORED;
  const { words = '' } = places[0]?.pod?.lastEnd ?? {};
  if (cluster === null && words.includes(CANNOT_RESTORE))
    return ['False', 'RestoreFailed', observed.storeSecretProblem ?? inSpecTerms(words)];
  return ['Unknown', 'Pending', 'No metadata leader reports on the restore yet'];
}
