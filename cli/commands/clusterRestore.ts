/**
 * `walrus cluster restore`. It takes the settings of a node, and with `--yes` becomes that node.
 * With `--json`, it prints the report, or the list of backups.
 */
import { counted } from '../../base/text/counted.ts';
import { offsetGapTradeOff } from '../../base/cluster/offsetGap.ts';
import { listSchemaGapAdvice } from '../../base/cluster/schemaRegistry.ts';
import { sizeText } from '../../base/units.ts';
import type { NodeSettings } from '../../node/config/settings.ts';
import { backupsIn, holdsCluster, reportRestore } from '../../node/io/store/backups.ts';
import type { RestoreReport } from '../../node/io/store/backups.ts';
import { listed } from '../../doctor/finding.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { EXIT } from '../output/output.ts';
import type { Output } from '../output/output.ts';
import { UsageError } from '../parsing/usageError.ts';
import { printVerdict, verified } from '../verify/backupVerification.ts';
import { partitionTable } from './clusterRecover.ts';
import { node, nodeConfigOf } from './node.ts';

const NO_BACKUPS =
  "found no backup: --restore-from must be the original's objectStore, which contains clusters/";
const OWN_FLAGS = ['--yes', '--list', '--verify', '--deep', '--json'];
/** What people type for the `--restore-` flags, as `topic restore` has no such prefix. */
const UNPREFIXED_FLAG = /^--(from|cluster|time|backup|hold-retention)(?:=|$)/;

const HELP = [
  'Usage: walrus cluster restore --restore-from LOCATION [--list | --verify [--deep] [--checkpoint FILE] | --yes] [flags of `walrus node`]',
  'Reports what the newest backup has and lacks. `--restore-cluster ID`, `--restore-time TIME` and `--restore-backup NAME` choose another one, and `--list` lists all. `--restore-hold-retention` keeps records that have expired since. `--offset-gap N` makes each partition skip N offsets instead of 10^13. The flags that begin with `--object-store-` say how a bucket is reached.',
  '`--verify` exits with 0 only if the metadata is intact and every object exists. `--deep` also downloads them, and compares every checksum. Read-only keys are enough. With `--checkpoint FILE`, it saves its progress there, and the same command continues after an interruption.',
  'With `--yes`, it then runs a node of the new cluster on an empty `--data-dir`. With `--seeds`, run it on every seed. Otherwise, start the others with `walrus node --join`. The original is never written to. See docs/backup.md.',
];

export const clusterRestore: CommandBody = {
  endsBySignal: true,
  args: [],
  flags: {},
  isRaw: true,
  hints: { REPLICA_UNKNOWN: 'see the --object-store- flags in `walrus node --help`' },
  notes: HELP,
  async run(context) {
    const { output } = context;
    const { checkpoint, others } = takeCheckpoint(context.args);
    const args = others.filter((word) => !OWN_FLAGS.includes(word));
    if (args.some((word) => word === '--help' || word === '-h')) {
      output.result(HELP, HELP);
      return undefined;
    }
    checkPrefixes(args);
    const purpose = context.args.includes('--yes') ? 'run' : 'inspect';
    const { settings } = (await nodeConfigOf(args, output, purpose)) ?? {};
    if (settings === undefined) return EXIT.usage;
    if (settings.restoreFrom === '')
      throw new UsageError('cluster restore needs --restore-from LOCATION');
    checkMode(context.args, checkpoint);
    if (context.args.includes('--list')) {
      const backups = await backupsIn(settings);
      const rows = backups.map(({ clusterId, atMs, name }) => [
        clusterId,
        new Date(atMs).toISOString(),
        name,
      ]);
      output.table(backups, [['CLUSTER', 'TIME', 'NAME'], ...rows]);
      if (backups.length === 0) output.warn(NO_BACKUPS);
      return undefined;
    }
    if (purpose === 'inspect') return await examine(context, settings, checkpoint);
    checkFounder(settings);
    const report = await reportRestore(settings);
    print(output, report, settings);
    output.note(
      'These counts come from the metadata. The objects were not verified: run `walrus verify --only store` once the cluster is up.',
    );
    output.note(nextSteps(report, settings));
    return await node.run({ ...context, args });
  },
};

/** Separates `--checkpoint FILE` from the flags that the node's parser reads. */
function takeCheckpoint(args: readonly string[]): {
  checkpoint?: string;
  others: readonly string[];
} {
  const at = args.findIndex((word) => /^--checkpoint(?:=|$)/.test(word));
  if (at < 0) return { others: args };
  const isJoined = args[at] !== '--checkpoint';
  const checkpoint = (isJoined ? args[at]?.slice('--checkpoint='.length) : args[at + 1]) ?? '';
  if (checkpoint === '' || checkpoint.startsWith('--'))
    throw new UsageError('--checkpoint needs a file');
  return { checkpoint, others: args.toSpliced(at, isJoined ? 1 : 2) };
}

function checkPrefixes(args: readonly string[]): void {
  for (const word of args) {
    const [, name] = UNPREFIXED_FLAG.exec(word) ?? [];
    if (name !== undefined) throw new UsageError(`Unknown flag --${name}: use --restore-${name}`);
  }
}

function checkMode(args: readonly string[], checkpoint: string | undefined): void {
  if (checkpoint !== undefined && !args.includes('--verify'))
    throw new UsageError('--checkpoint needs --verify');
  const modes = ['--list', '--yes'].filter((flag) => args.includes(flag));
  if (args.includes('--verify') && modes.length > 0)
    throw new UsageError(`--verify cannot be combined with ${modes.join(' or ')}`);
  if (args.includes('--deep') && !args.includes('--verify'))
    throw new UsageError('--deep needs --verify');
}

async function examine(
  context: CommandContext,
  settings: NodeSettings,
  checkpoint: string | undefined,
): Promise<number> {
  const report = await verified(context, settings, checkpoint);
  print(context.output, report, settings);
  const code = printVerdict(context, report);
  if (context.signal.aborted) return EXIT.interrupted;
  if (context.args.includes('--verify')) return code;
  const anyway = code === EXIT.ok ? '' : ' anyway';
  const nodes = settings.seeds.length > 0 ? ', or start all its nodes with these settings' : '';
  context.output.note(`Nothing was changed. Add --yes to start the new cluster${anyway}${nodes}.`);
  return code;
}

function checkFounder({ join, dataDir }: NodeSettings): void {
  if (join.length > 0)
    throw new UsageError(
      'The first node of a restored cluster joins nobody: leave out --join, or use --seeds instead',
    );
  if (!holdsCluster(dataDir)) return;
  const advice = 'start it with `walrus node`, or choose an empty --data-dir';
  throw new UsageError(`${dataDir} already belongs to a cluster: ${advice}`);
}

function print(output: Output, report: RestoreReport, settings: NodeSettings): void {
  const { clusterId, backupAtMs, groupCount, userCount, excludedTopics, damaged, partitions } =
    report;
  const what = `${counted(partitions.length, 'partition')}, ${counted(groupCount, 'consumer group')}, ${counted(userCount, 'user')}`;
  output.note(
    `Backup of cluster ${clusterId} from ${new Date(backupAtMs).toISOString()}: ${what}. Later changes are missing. Its name is ${report.name}. The first node downloads ${sizeText(report.tailBytes)}.`,
  );
  output.table(report, partitionTable(partitions));
  output.note(offsetGapTradeOff(report.offsetGap));
  if (excludedTopics.length > 0)
    output.warn(`these topics had opted out of uploads: ${listed(excludedTopics)}`);
  for (const { topic, partition, from, to, key } of damaged) {
    output.warn(`offsets ${from}-${to - 1} of ${topic}/${partition} are damaged: ${key}`);
  }
  if (Date.parse(settings.restoreTime) > Date.now())
    output.warn('--restore-time is in the future, so this is the newest backup: check the zone');
  for (const warning of warningsOf(report, settings)) output.warn(warning);
}

function* warningsOf(
  report: RestoreReport,
  { restoreHoldRetention }: NodeSettings,
): Generator<string> {
  const { isCut, incomplete, newer, partitions, otherStores } = report;
  if (!isCut)
    yield 'this backup has no cut: each partition ends with its last upload, which can tear transactions';
  if (incomplete.length > 0) {
    const names = listed(incomplete.map(({ topic, partition }) => `${topic}/${partition}`));
    yield `these partitions were offline or behind, or lack an object, and may have holes or end before the others: ${names}`;
  }
  if (newer !== null)
    yield `a later backup, from ${new Date(newer.atMs).toISOString()}, has more records but is not one point in time: --restore-backup ${newer.name}`;
  for (const { key, atMs } of report.missingSnapshots)
    yield `a later backup, from ${new Date(atMs).toISOString()}, cannot be restored: ${key} is missing. It was deleted, or its upload has not finished`;
  yield* listSchemaGapAdvice(partitions);
  if (otherStores.length > 0) yield `some of its records are only in ${listed(otherStores)}`;
  const expired = partitions.filter(({ expiredRecords }) => expiredRecords > 0);
  if (expired.length === 0) return;
  const count = expired.reduce((sum, { expiredRecords }) => sum + expiredRecords, 0);
  const topics = listed([...new Set(expired.map(({ topic }) => topic))]);
  const fate = restoreHoldRetention
    ? 'they stay until `walrus topic release-retention`'
    : 'retention deletes them at once, unless you add --restore-hold-retention';
  yield `about ${count} of these records have expired, in ${topics}: ${fate}`;
}

function nextSteps({ nodesNeeded }: RestoreReport, { objectStore, seeds }: NodeSettings): string {
  const store =
    objectStore === '' ? ' Without --object-store, the new cluster is not backed up.' : '';
  const [which, flags] =
    seeds.length > 0
      ? ['a node; the restore begins once all seeds run', 'the same --seeds, restore flags and']
      : ['the first node', '--join and the same'];
  return `Starting ${which}. All topics take writes once the cluster has ${counted(nodesNeeded, 'node')}: start the others with ${flags} store settings.${store}`;
}
