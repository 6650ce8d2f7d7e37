import { expect, test } from '@jest/globals';
import { PROTECTIONS } from '../state/accessMode.ts';
import { MutableMetadata } from '../state/mutableMetadata.ts';
import { ANN } from '../testing/securedNode.ts';
import { checkBackupAccess } from './backupAccess.ts';

function restoreWithUser(featureLevel: number, mode: number, mayWeaken = false): () => void {
  const backup = new MutableMetadata();
  backup.featureLevel = featureLevel;
  backup.putUser(ANN);
  return () => checkBackupAccess({ mode, mayWeaken }, backup);
}

test.each([0, PROTECTIONS.tls])('an old backup with users does not restore in mode %d', (mode) => {
  expect(restoreWithUser(9, mode)).toThrow('The backup has users, so its cluster probably');
});

test.each([
  ['enforced ACLs', restoreWithUser(9, PROTECTIONS.acls)],
  ['required authentication', restoreWithUser(9, PROTECTIONS.authentication)],
  ['permission to open it', restoreWithUser(9, 0, true)],
  ['a record that it was open', restoreWithUser(10, 0)],
])('a backup with users restores with %s', (_, restore) => {
  expect(restore).not.toThrow();
});
