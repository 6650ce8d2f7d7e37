/** Whether the cluster could be restored, and whether it is alone in its store. */
import { flagWith, walrusCommand } from '../../base/text/printedCommand.ts';
import { ageText } from '../../base/text/ageText.ts';
import { counted } from '../../base/text/counted.ts';
import { timeLeftText } from '../../base/text/progressText.ts';
import { sizeText } from '../../base/units.ts';
import { isOverdue } from '../../protocol/admin/tiering.ts';
import type { BackupStatus } from '../../protocol/admin/tiering.ts';
import type { Facts } from '../facts.ts';
import { listed } from '../finding.ts';
import type { Finding } from '../finding.ts';

const CLAIM = 'walrus cluster claim-store   # only on the cluster that is to keep the store';
/** The daily check is reported as slow if it needs longer for all objects. */
const PASS_MS_MAX = 30 * 86_400_000;

/** The most important first. */
export function backupFindings({ tiering }: Pick<Facts, 'tiering'>): Finding[] {
  if (tiering?.backup === undefined) return [];
  const { backup, isEnabled, expiringAtMs } = tiering;
  const checks = isEnabled
    ? [
        secondWriter,
        superseded,
        predecessor,
        overdue,
        failedCheck,
        slowCheck,
        incomplete,
        inherited,
        adoption,
        held,
      ]
    : [held];
  return [...checks.flatMap((check) => check(backup) ?? []), ...expiringCredentials(expiringAtMs)];
}

function expiringCredentials(atMs: number | undefined): Finding[] {
  if (atMs === undefined) return [];
  return [
    {
      severity: 'warning',
      what: `The object store's credentials expire at ${new Date(atMs).toISOString()}`,
      why: 'Uploads and reads of evicted records fail from then on. Replace AZURE_STORAGE_SAS_TOKEN on every node',
      command: 'walrus cluster status',
    },
  ];
}

function secondWriter({ standing }: BackupStatus): Finding | null {
  if (standing === 'Owner') return null;
  return standing === 'Shared'
    ? {
        severity: 'warning',
        what: 'Another cluster with this id has used the object store, such as a copy of these disks',
        why: 'Backups continue, but neither cluster deletes objects until one of them claims the store',
        command: CLAIM,
      }
    : {
        severity: 'warning',
        what: 'This cluster is not backed up: the object store has newer backups of another cluster with its id',
        why: 'This one runs on copied, outdated or force-recovered disks, or such a cluster has run meanwhile. It uploads, evicts and deletes nothing. `walrus cluster restore` shows what the newer backup has',
        command: CLAIM,
      };
}

function superseded({ successors: [successor] }: BackupStatus): Finding | null {
  if (successor === undefined) return null;
  return {
    severity: 'warning',
    what: `Cluster ${successor} was restored from this one, and has adopted its objects`,
    why: `This cluster deletes nothing from the object store, and may lack objects that the other has deleted. Stop it if it was replaced. If the other is permanently gone, delete successors/${successor} from this cluster's folder in the store`,
    command: 'walrus cluster status',
  };
}

function predecessor({ predecessors }: BackupStatus): Finding | null {
  const [last] = predecessors;
  if (last === undefined) return null;
  const ids = predecessors.map(({ clusterId }) => clusterId).join();
  return {
    severity: 'warning',
    what: `This cluster began empty, and its object store has cluster ${last.clusterId}, which was last backed up at ${new Date(last.lastBackupAtMs).toISOString()}`,
    why: `If it was meant to continue that one, stop the producers and restore that backup on other disks. Otherwise, add ${ids} to ignoreBackupsOf. If the other cluster still runs, this ends after its next backup`,
    command: walrusCommand(
      'cluster restore',
      [],
      '--restore-from LOCATION',
      flagWith('--restore-cluster', last.clusterId),
    ),
  };
}

function overdue(backup: BackupStatus): Finding | null {
  if (!isOverdue(backup) || backup.standing === 'Copy') return null;
  const age = ageText(backup.restorableAgeMs);
  return {
    severity: 'warning',
    what:
      backup.restorableAtMs === null
        ? `The cluster has had no consistent backup for ${age}`
        : `The newest restorable point is ${age} old`,
    why: 'Losing the disks would cost everything since. Uploads fail, or have not caught up with the producers',
    command: 'walrus cluster backup',
  };
}

function failedCheck({ check }: BackupStatus): Finding | null {
  if (typeof check?.problem !== 'string') return null;
  return {
    severity: 'warning',
    what: `The backup failed its check ${ageText(check.ageMs)} ago`,
    why: `${check.problem}. What the disks still have is uploaded again, and the check repeats every five minutes until it passes. Look for a lifecycle rule or another program that changes objects`,
    command: 'walrus verify --only store',
  };
}

function slowCheck({ check }: BackupStatus): Finding | null {
  const { passMs = 0 } = check?.coverage ?? {};
  if (passMs <= PASS_MS_MAX) return null;
  return {
    severity: 'notice',
    what: `The check of the backup needs about ${ageText(passMs)} for all objects`,
    why: `It keeps to the node setting backupCheckRequestsPerDay, so a lost object can go unnoticed for that long. With ${Math.ceil(passMs / PASS_MS_MAX)} times as many requests, it takes at most a month`,
    command: 'walrus cluster status',
  };
}

function incomplete({ incompletePartitions: count }: BackupStatus): Finding | null {
  if (count === 0) return null;
  return {
    severity: 'warning',
    what: `The backup may lack the last records of ${counted(count, 'offline partition')}`,
    why: 'All other partitions are backed up. A restore could tear transactions that involve these. Start their nodes',
    command: 'walrus cluster status',
  };
}

function inherited(backup: BackupStatus): Finding | null {
  const { inheritedBytes, inheritedFrom, inheritedRemainingMs } = backup;
  if (inheritedBytes === 0) return null;
  return {
    severity: 'notice',
    what: `The cluster and its backups still need ${listed(inheritedFrom)}: ${sizeText(inheritedBytes)} left to copy${timeLeftText(inheritedRemainingMs)}`,
    why: 'It was restored from there. Keep that store until the copy is complete',
    command: 'walrus cluster backup',
  };
}

function adoption({ adoptionObstacle: why }: BackupStatus): Finding | null {
  if (why === null) return null;
  return {
    severity: 'notice',
    what: "The original's expired objects are not deleted",
    why,
    command: 'walrus cluster status',
  };
}

function held({ heldTopicCount }: BackupStatus): Finding | null {
  if (heldTopicCount === 0) return null;
  return {
    severity: 'notice',
    what: `Retention is held for ${counted(heldTopicCount, 'restored topic')}`,
    why: 'Nothing expires there. Raise the retention where old records are to stay, and then release it',
    command: 'walrus topic release-retention --all',
  };
}

/** Names all that the status has, because the upgrade to feature level 10 may have chosen them. */
export function topicsNotBackedUp({ tiering }: Pick<Facts, 'tiering'>): Finding[] {
  if (tiering?.isEnabled !== true) return [];
  const { excludedTopicCount: count, excludedTopics: names = [] } = tiering;
  if (count === 0) return [];
  const rest = count > names.length ? ` and ${count - names.length} more` : '';
  const which = names.length === 0 ? '' : `: ${names.join(', ')}${rest}`;
  return [
    {
      severity: 'notice',
      what: `${counted(count, 'topic is', 'topics are')} not backed up${which}`,
      why: 'Losing the disks would cost their records. They have backup.enable=false or remote.log.copy.disable=true. Below feature level 10, remote.storage.enable=false has that effect, and the upgrade turns it into backup.enable=false',
      command: `${walrusCommand('topic alter', [names[0] ?? 'TOPIC'], '--config backup.enable=true', '--config remote.log.copy.disable=default')}   # unless its records must stay out of the object store`,
    },
  ];
}
