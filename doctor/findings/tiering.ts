/** Whether the object store works, and has what it should. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { ageText } from '../../base/text/ageText.ts';
import { assertDefined } from '../../base/assert.ts';
import { resemblesBucket } from '../../base/system/objectStore.ts';
import type { StoreProblem } from '../../base/system/objectStore.ts';
import { sizeText } from '../../base/units.ts';
import { damageAdvice } from '../../protocol/admin/damageAdvice.ts';
import { isLasting } from '../../protocol/admin/tiering.ts';
import type { FailureScope } from '../../protocol/admin/tiering.ts';
import type { Facts } from '../facts.ts';
import { nodesText } from '../finding.ts';
import type { Finding } from '../finding.ts';

/** A segment is open for 15 minutes, and a transaction may hold it back as long again. */
const PENDING_MS_MAX = 45 * 60_000;

const REMEDIES: Readonly<Record<StoreProblem, string>> = {
  AccessDenied: 'Correct the credentials or their permissions',
  NoSuchBucket: 'Create the bucket, or correct the setting objectStore',
  Unreachable: 'Check the endpoint, the network and the CA',
  Throttled: 'Requests are retried',
  Full: 'Raise its quota or capacity, or delete records and shorten backupRetention, as in docs/backup.md',
  NotConfigured: 'Set objectStore on every node',
  WrongStore:
    'Correct the setting objectStore. If it is right, create that object with any content, and run `walrus verify --only store` to see what is left',
  Failed: 'Requests are retried',
};

const EFFECTS: Readonly<Record<FailureScope, string>> = {
  Own: 'Evicted records cannot be read there, and backups stop unless another node can upload',
  Writes: 'Unless another node can upload, backups stop, and segments stay on the disks',
  Uploads: 'Backups fall behind, and segments stay on the disks',
  Downloads: 'Evicted records cannot be read',
  Listings: 'Backups cannot be listed',
  Deletions: 'Expired objects are not deleted',
  Restored: 'Restored records cannot be read',
};

type TieringFacts = Pick<Facts, 'tiering'>;

/** One finding for each kind of failure. */
export function storeFailing({ tiering }: TieringFacts): Finding[] {
  const lasting = tiering?.failures.filter(isLasting) ?? [];
  const kinds = Map.groupBy(lasting, (each) => `${each.problem} ${each.scope}`);
  return [...kinds.values()].map((failures) => {
    const first = assertDefined(failures[0], 'No group is empty');
    return {
      severity: 'warning',
      what: `${nodesText(failures)} cannot use the object store (${first.problem})`,
      why: `${first.message}. ${EFFECTS[first.scope]}. ${REMEDIES[first.problem]}`,
      command: 'walrus cluster status',
    };
  });
}

/** Warns of a location whose `s3://` may have been forgotten. */
export function storeWithoutScheme({ tiering }: TieringFacts): Finding[] {
  if (tiering?.isEnabled !== true || !resemblesBucket(tiering.location)) return [];
  const { location } = tiering;
  return [
    {
      severity: 'warning',
      what: `The object store ${location} is in the node's working directory`,
      why: `Its backups are lost with that host. For a bucket, move it to s3://${location} as in docs/tiered-storage.md. To keep the directory, set objectStore to ./${location}`,
      command: 'walrus cluster status',
    },
  ];
}

/** The marker is the oldest object, so a lifecycle rule deletes it first. */
export function markerLost({ tiering }: TieringFacts): Finding[] {
  if (tiering?.hasLostMarker !== true) return [];
  return [
    {
      severity: 'warning',
      what: "Something has deleted the cluster's marker from the object store within the last day",
      why: 'The nodes write it again, but records may be deleted too. Remove any lifecycle rule that expires current objects',
      command: 'walrus verify --only store',
    },
  ];
}

/** Names the first damaged range. */
export function objectsDamaged({ tiering }: TieringFacts): Finding[] {
  return (tiering?.damaged ?? []).slice(0, 1).map(({ topic, partition, from, to, key }) => ({
    severity: 'critical',
    what: `The object store has missing or corrupt objects, such as that of ${topic}/${partition}, offsets ${from}-${to - 1}`,
    why: `Unless the disks still have them, consumers stop there. ${damageAdvice({ topic, partition, to, key })}`,
    command: walrusCommand('verify', [topic]),
  }));
}

/** Warns when a disaster would cost much more than usual. */
export function uploadsBehind({ tiering }: TieringFacts): Finding[] {
  if (tiering === undefined || tiering.oldestPendingMs < PENDING_MS_MAX) return [];
  return [
    {
      severity: 'warning',
      what: `The object store lacks segments with records that are ${ageText(tiering.oldestPendingMs)} old, and ${sizeText(tiering.pendingBytes)} in all`,
      why: 'They cannot leave the disks. Uploads fail, or are slower than the producers',
      command: 'walrus cluster backup',
    },
  ];
}
