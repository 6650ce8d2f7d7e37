/** `walrus cluster upgrade`. */
import { WalrusError } from '../../base/errors.ts';
import type { UpgradeStatus } from '../../protocol/admin/types.ts';
import { askAdmin } from '../adminPort.ts';
import { askAnyNode } from '../anyNode.ts';
import type { CommandBody } from '../command.ts';
import { isGiven } from '../command.ts';
import { findEarlierRelease } from '../earlierRelease.ts';

export const clusterUpgrade: CommandBody = {
  args: [],
  flags: {
    finalize: {
      alias: 'finish',
      kind: 'switch',
      description: 'Finalizes the upgrade now, which rules out a rollback.',
    },
  },
  notes: [
    'New features are enabled once all nodes have run the new version for `upgradeHold`. Until then you can roll back node by node.',
  ],
  async run(context) {
    const { admin } = await context.client();
    const isToFinish = isGiven(context, 'finalize');
    const earlier = await findEarlierRelease((await admin.describeCluster()).nodes);
    if (earlier !== null && isToFinish) {
      const message = `Cannot finalize the upgrade yet: it ${waitText(earlier.status)}`;
      throw new WalrusError('FEATURE_UNAVAILABLE', message, { details: { reason: 'NodesBehind' } });
    }
    const status =
      earlier?.status ??
      ((await askAnyNode(admin, (address) =>
        askAdmin(address, isToFinish ? 'POST' : 'GET', '/upgrade'),
      )) as UpgradeStatus);
    context.output.result(status, describe(status));
    return undefined;
  },
};

function describe(status: UpgradeStatus): string {
  const { featureLevel, featureLevelMax, nodesBehind, finalInMs } = status;
  if (featureLevel >= featureLevelMax) return `feature level ${featureLevel}: the upgrade is final`;
  const level = `feature level ${featureLevel}, ${featureLevelMax} is possible`;
  if (nodesBehind.length > 0) return `${level}: the upgrade ${waitText(status)}`;
  const when = finalInMs === null ? 'soon' : `in ${Math.ceil(finalInMs / 1000)} s`;
  return `${level}: the upgrade becomes final ${when}, or now with --finalize`;
}

function waitText({ nodesBehind }: UpgradeStatus): string {
  const nodes = `${nodesBehind.length === 1 ? 'node' : 'nodes'} ${nodesBehind.join(', ')}`;
  return `waits for ${nodes} to run the new version and to respond`;
}
