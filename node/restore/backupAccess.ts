/** A restore must not open what the backup's cluster had secured. */
import type { WalrusError } from '../../base/errors.ts';
import { restrictsClients, whyTooWeak } from '../config/accessMode.ts';
import type { OwnAccess } from '../config/accessMode.ts';
import { PROTECTIONS, recordsAccessMode } from '../state/accessMode.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';

/** @throws {WalrusError} INVALID_CONFIG */
export function checkBackupAccess(own: OwnAccess, backup: IndexedMetadata): void {
  const refusal = recordsAccessMode(backup)
    ? whyTooWeak(own, backup.accessMode, "The backup's cluster")
    : whyProbablyTooWeak(own, backup);
  if (refusal !== null) throw refusal;
}

/** For a backup from before modes were recorded. */
function whyProbablyTooWeak(own: OwnAccess, { acls, users }: IndexedMetadata): WalrusError | null {
  if (acls.size > 0)
    return whyTooWeak(own, PROTECTIONS.acls, 'The backup has ACLs, so its cluster probably');
  // Its users may also have been super users, so enforced ACLs do as well.
  if (users.size === 0 || restrictsClients(own.mode)) return null;
  const subject = 'The backup has users, so its cluster probably';
  return whyTooWeak(own, PROTECTIONS.authentication, subject);
}
