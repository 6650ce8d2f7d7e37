/** RaiseFeatureLevel: from now on the commands and formats of a higher level are used. */
import { ANY } from '../../../base/access/access.ts';
import { ANONYMOUS } from '../../../base/access/principals.ts';
import { FEATURE_LEVEL_MAX, supports } from '../../../base/cluster/features.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf, DiskBoot } from '../commands.ts';
import { type EarlierFeature, hadFeature } from '../earlierLevels.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import { adoptBackupConfig } from '../tiering/configs.ts';
import { upgradeQueues } from './queueUpgrade.ts';

/**
 * Refused when a node has registered since the proposer asked: it may run an earlier version.
 * Harmless when the level is reached already.
 */
export function raiseFeatureLevel(
  state: MutableMetadata,
  { level, boots }: CommandOf<'RaiseFeatureLevel'>,
): ApplyResult {
  if (level <= state.featureLevel) return done();
  if (level > FEATURE_LEVEL_MAX) {
    return refuse('UNSUPPORTED_VERSION', `Cannot use feature level ${level}: it is not known`);
  }
  const asked = new Map(boots.map(({ diskId, bootEpoch }) => [diskId, bootEpoch]));
  const isAsked = ({ diskId, bootEpoch }: DiskBoot): boolean => asked.get(diskId) === bootEpoch;
  const disks = [...state.disks.values()].filter((disk) => disk.state === 'REGISTERED');
  if (!disks.every(isAsked)) {
    return refuse(
      'CONFLICT',
      'Cannot raise the feature level: a node has started since it was asked',
    );
  }
  const before = { featureLevel: state.featureLevel };
  const gains = (feature: EarlierFeature): boolean =>
    hadFeature(state, feature) && !hadFeature(before, feature);
  state.raiseFeatureLevel(level);
  if (gains('backupConfig')) adoptBackupConfig(state);
  if (gains('explicitAnonymousAcls')) keepAnonymousAccess(state);
  if (supports(state, 'queueHolds') && !supports(before, 'queueHolds'))
    upgradeQueues(state, state.shares.all());
  return done();
}

/** Gives `anonymous` what `*` has allowed it so far, even beyond the limit of ACLs. */
function keepAnonymousAccess(state: MutableMetadata): void {
  for (const acl of [...state.acls]) {
    if (acl.principal === ANY && acl.effect === 'allow')
      state.addAcl({ ...acl, principal: ANONYMOUS });
  }
}
