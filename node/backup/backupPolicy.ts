/** The settings of backups as they apply to the whole cluster (C9). */
import { declareOwnPolicies } from '../metadata/policyDeclaration.ts';
import { appliedPolicy } from '../state/policies.ts';
import type { TieringContext, TieringSettings } from '../tiering/settings.ts';

type BackupPolicy = Pick<
  TieringSettings,
  'backupRetentionMs' | 'backupIntervalMs' | 'cutIntervalMs' | 'adoptsObjects'
>;

/** Returns the values that keep most. The retention is infinite until every node has declared. */
export function backupPolicyOf({
  metadata: { state: metadata },
  settings,
}: TieringContext): BackupPolicy {
  return {
    backupRetentionMs: appliedPolicy(metadata, 'backupRetention', settings.backupRetentionMs),
    backupIntervalMs: appliedPolicy(metadata, 'backupInterval', settings.backupIntervalMs),
    cutIntervalMs: appliedPolicy(metadata, 'backupCutInterval', settings.cutIntervalMs),
    adoptsObjects:
      appliedPolicy(metadata, 'adoptRestoredObjects', Number(settings.adoptsObjects)) === 1,
  };
}

/** Declares this node's values. @throws {WalrusError} The failure of a proposal. */
export function declareBackupPolicy({ metadata, self, settings }: TieringContext): Promise<void> {
  return declareOwnPolicies(metadata, self.nodeId, {
    backupRetention: settings.backupRetentionMs,
    backupInterval: settings.backupIntervalMs,
    backupCutInterval: settings.cutIntervalMs,
    adoptRestoredObjects: Number(settings.adoptsObjects),
  });
}
