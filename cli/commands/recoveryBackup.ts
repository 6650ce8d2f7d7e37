/** Compares the plan of a forced recovery with the cluster's newest backup. */
import process from 'node:process';
import { flagWith, walrusCommand } from '../../base/text/printedCommand.ts';
import { counted } from '../../base/text/counted.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { PartitionPlan, RecoveryPlan } from '../../node/io/disk/stoppedNode.ts';
import { reportRestore } from '../../node/io/store/backups.ts';
import type { RestoreReport } from '../../node/io/store/backups.ts';
import { listed } from '../../doctor/finding.ts';
import { isGiven, textOf } from '../command.ts';
import type { CommandContext, FlagSpec } from '../command.ts';
import { readNodeConfig } from '../input/nodeConfig.ts';

export const BACKUP_FLAGS: Readonly<Record<string, FlagSpec>> = {
  'object-store': {
    kind: 'text',
    value: 'LOCATION',
    description: "The cluster's object store, whose backup is compared with the disk.",
    default: '$WALRUS_OBJECT_STORE',
  },
  config: {
    kind: 'text',
    value: 'FILE',
    description:
      "The node's configuration file, for the store's settings. Its variables apply too.",
  },
  'ignore-backup': {
    kind: 'switch',
    description: 'Recovers although the backup has records that this disk lacks.',
  },
};

const CLAIM =
  'If the backup is newer than this disk, the recovered cluster leaves it alone, and takes no backups until you run `walrus cluster claim-store`.';

/** @throws {WalrusError} CONFLICT if the recovery would give up records of the backup unasked. */
export async function checkBackup(context: CommandContext, plan: RecoveryPlan): Promise<void> {
  const { output } = context;
  const found = await newestBackup(context, plan);
  if (typeof found === 'string') {
    if (plan.isBackedUp)
      output.warn(
        `The cluster has a backup, which may have more records than this disk. It was not compared: ${found}. ${CLAIM}`,
      );
    return;
  }
  const { report, location } = found;
  const what = `backup from ${new Date(report.backupAtMs).toISOString()}`;
  const richer = partitionsWithMore(report.partitions, plan.partitions);
  if (richer.length === 0) {
    output.note(`The ${what} has no records that this disk lacks. ${CLAIM}`);
    return;
  }
  const restore = walrusCommand(
    'cluster restore',
    [],
    flagWith('--restore-from', location),
    flagWith('--restore-cluster', plan.clusterId),
  );
  const problem =
    `the ${what} has records that this disk lacks, in ${counted(richer.length, 'partition')} (${listed(richer)}). ` +
    `Unless other disks have survived, restore it instead: \`${restore}\``;
  if (isGiven(context, 'ignore-backup'))
    output.warn(`As requested, this ignores that ${problem}. ${CLAIM}`);
  else if (!isGiven(context, 'yes')) output.warn(`This needs --ignore-backup, because ${problem}`);
  else throw new WalrusError('CONFLICT', `Cannot recover without --ignore-backup: ${problem}`);
}

/** @returns why there is none. A store that fails must not prevent a recovery. */
async function newestBackup(
  context: CommandContext,
  { clusterId: restoreCluster }: RecoveryPlan,
): Promise<{ readonly report: RestoreReport; readonly location: string } | string> {
  const args = ['object-store', 'config'].flatMap((flag) => {
    const value = textOf(context, flag);
    return value === undefined ? [] : [`--${flag}`, value];
  });
  const { settings, errors } = await readNodeConfig(args, process.env, { purpose: 'inspect' });
  const location = settings.objectStore;
  if (location === '') return errors[0]?.message ?? 'give --object-store or --config';
  try {
    const source = { restoreFrom: location, restoreCluster, restoreTime: '', restoreBackup: '' };
    return { report: await reportRestore({ ...settings, ...source }), location };
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return error.message;
  }
}

function partitionsWithMore(
  backup: readonly PartitionPlan[],
  disk: readonly PartitionPlan[],
): string[] {
  const nameOf = ({ topic, partition }: PartitionPlan): string => `${topic}/${partition}`;
  const onDisk = new Map(disk.map((each) => [nameOf(each), each]));
  const hasMore = (each: PartitionPlan): boolean => {
    const { unknownFrom = 0, lost = [] } = onDisk.get(nameOf(each)) ?? {};
    const end = each.lost[0]?.from ?? each.unknownFrom;
    return each.keptRecords > 0 && end > (lost[0]?.from ?? unknownFrom);
  };
  return backup.filter(hasMore).map(nameOf);
}
