/** One screen about a cluster: what runs, what is under way, and what waits for what. Pure. */
import { sizeText } from '../../base/units.ts';
import type { Condition } from '../api/conditions.ts';
import { operatorOf } from '../api/walrusCluster.ts';
import type { WalrusCluster, WalrusClusterStatus } from '../api/walrusCluster.ts';
import { bootstrapAddressOf } from '../desired/names.ts';
import type { PodView } from '../observe/types.ts';
import type { Findings, ToldEvent } from './findings.ts';

const EVENTS_SHOWN = 8;
/** An operator renews its lease every few seconds. */
const OPERATOR_SILENT_MS = 60_000;
/** Those that the first lines do not tell already, and what each is when all is well. */
const OTHERS: Readonly<Record<string, Condition['status']>> = {
  PortsClosed: 'True',
  Degraded: 'False',
  DrainBlocked: 'False',
  UpgradeBlocked: 'False',
  ConfigurationValid: 'True',
  Paused: 'False',
};

export function statusText(findings: Findings): readonly string[] {
  const { cluster, leftOut } = findings;
  const { status } = cluster;
  const remarks = leftOut.map((why) => `not read: ${why}`);
  if (status === undefined) return [...head(findings), ...remarks];
  return [
    ...head(findings),
    '',
    ...table(facts(findings, status)),
    '',
    ...table(nodes(findings, status)),
    ...events(findings),
    ...(remarks.length === 0 ? [] : ['', ...remarks]),
  ];
}

function conditionOf(
  { status }: WalrusCluster,
  type: string,
): WalrusClusterStatus['conditions'][number] | null {
  return status?.conditions.find((condition) => condition.type === type) ?? null;
}

function head(findings: Findings): readonly string[] {
  const { cluster } = findings;
  const { namespace, name } = cluster.metadata;
  const ready = conditionOf(cluster, 'Ready');
  const silence = silenceOf(findings);
  const was = silence === null ? 'ready' : 'unknown: it was ready when its operator last reported';
  const state =
    ready === null ? 'no status yet' : ready.status === 'True' ? was : `not ready: ${ready.reason}`;
  const lines = [`${namespace}/${name}  ${state}`];
  if (ready !== null && ready.message !== '') lines.push(ready.message);
  return silence === null ? lines : [...lines, silence];
}

/** Nobody keeps the status up to date; null: somebody does, as far as is known. */
function silenceOf({ cluster, operatorSeenMs, isOperatorGone, nowMs }: Findings): string | null {
  const operator = operatorOf(cluster);
  if (operator === null) return 'No operator manages this cluster. Is one running?';
  const silentMs = operatorSeenMs === null ? 0 : nowMs - operatorSeenMs;
  if (!isOperatorGone && silentMs <= OPERATOR_SILENT_MS) return null;
  const [namespace = ''] = operator.split('/');
  const since = operatorSeenMs === null ? 'runs' : `has been heard from for ${ageOf(silentMs)}`;
  return `No operator ${since}, so this may be outdated; see kubectl get pods -n ${namespace}`;
}

function facts(findings: Findings, status: WalrusClusterStatus): readonly (readonly string[])[] {
  const { cluster } = findings;
  const { replicas: count, readyReplicas, version, targetVersion, leader } = status;
  const isTarget = targetVersion === undefined || targetVersion === version;
  const target = isTarget ? '' : ` (desired: ${targetVersion})`;
  const { replicas } = cluster.spec;
  const ready =
    count > replicas
      ? `${readyReplicas} ready, ${replicas} desired`
      : `${readyReplicas} of ${replicas} ready`;
  // Writes may continue while older records are lost or offline.
  const isOfReads = conditionOf(cluster, 'Available')?.reason.startsWith('Records') === true;
  return [
    [isOfReads ? 'serves all records' : 'accepts writes', verdict(cluster, 'Available')],
    ['fully replicated', verdict(cluster, 'FullyReplicated')],
    ...(conditionOf(cluster, 'SurvivesZoneLoss') === null
      ? []
      : [['survives zone loss', verdict(cluster, 'SurvivesZoneLoss')]]),
    ['survives host loss', verdict(cluster, 'SurvivesHostLoss')],
    ['nodes', `${ready}, metadata leader: ${leader ?? 'none'}`],
    ['version', `${version ?? 'several, or unknown'}${target}`],
    ['bootstrap servers', bootstrapAddressOf(cluster)],
    ...store(findings, status),
    ...moving(status, replicas),
    ...underWay(findings, status),
    ...others(cluster),
  ];
}

function moving({ move }: WalrusClusterStatus, replicas: number): readonly (readonly string[])[] {
  if (move === undefined) return [];
  const { name, movedNodes, remainingMinutes } = move;
  const time = remainingMinutes === undefined ? '' : `, about ${remainingMinutes} min left`;
  return [['move', `${name}: ${movedNodes} of ${replicas} nodes moved${time}`]];
}

function store(
  { cluster, nowMs }: Findings,
  { objectStore }: WalrusClusterStatus,
): readonly (readonly string[])[] {
  const rows = Object.entries({ 'object store': 'ObjectStoreReady', restored: 'Restored' }).flatMap(
    ([label, type]) => {
      const { reason, message = '' } = conditionOf(cluster, type) ?? {};
      return reason === undefined
        ? []
        : [[label, message === '' ? reason : `${reason}: ${message}`]];
    },
  );
  if (objectStore === undefined) return rows;
  const { localBytes, remoteBytes, oldestPendingSeconds: pendingS, lastBackupTime } = objectStore;
  return [
    ...rows,
    ['sealed segments', `${sizeText(localBytes)} local, ${sizeText(remoteBytes)} remote`],
    ['not uploaded', pendingS === 0 ? 'nothing' : `records up to ${ageOf(pendingS * 1000)} old`],
    [
      'last backup',
      lastBackupTime === undefined ? 'none' : `${ageOf(nowMs - Date.parse(lastBackupTime))} ago`,
    ],
  ];
}

function verdict(cluster: WalrusCluster, type: string): string {
  const condition = conditionOf(cluster, type);
  if (condition === null) return 'unknown';
  const { status, reason, message } = condition;
  if (status === 'True') return message === '' ? 'yes' : `yes. ${message}`;
  const why = [reason, unreported(cluster, message)].filter((text) => text !== '');
  return `${status === 'False' ? 'no' : 'unknown'}: ${why.join('. ')}`;
}

function underWay(
  { cluster, nowMs }: Findings,
  { operation }: WalrusClusterStatus,
): readonly (readonly string[])[] {
  if (operation === undefined) return [['in progress', 'nothing']];
  const { step, startedAt, blockedBy } = operation;
  const row = ['in progress', `${step} (for ${ageOf(nowMs - Date.parse(startedAt))})`];
  const isUnreported = blockedBy !== undefined && unreported(cluster, blockedBy) !== '';
  return isUnreported ? [row, ['blocked by', blockedBy]] : [row];
}

function others(cluster: WalrusCluster): readonly (readonly string[])[] {
  return Object.entries(OTHERS).flatMap(([type, usual]) => {
    const condition = conditionOf(cluster, type);
    if (condition === null || condition.status === usual) return [];
    const message = unreported(cluster, condition.message);
    return [[type, message === '' ? condition.reason : `${condition.reason}: ${message}`]];
  });
}

/** What the top of the screen does not say yet: several conditions may name the same cause. */
function unreported(cluster: WalrusCluster, text: string): string {
  const told = conditionOf(cluster, 'Ready')?.message ?? '';
  if (told.includes(text)) return '';
  const cause = cluster.status?.operation?.blockedBy ?? '';
  return cause !== '' && told.includes(cause) ? text.replace(cause, '').trim() : text;
}

function nodes({ pods }: Findings, status: WalrusClusterStatus): readonly (readonly string[])[] {
  const rows = status.nodes.map((node) => {
    const pod = pods.find(({ ordinal }) => ordinal === node.nodeId);
    return [
      node.pod,
      node.phase ?? 'unreachable',
      node.caughtUp === undefined ? 'unknown' : node.caughtUp ? 'yes' : 'no',
      node.role ?? 'not a member',
      ...(pod === undefined ? ['no pod', '', ''] : podColumns(pod)),
    ];
  });
  return [['NODE', 'STATE', 'CAUGHT UP', 'METADATA', 'POD', 'RESTARTS', 'HOST'], ...rows];
}

function podColumns({
  isReady,
  isDeleting,
  trouble,
  phase,
  restarts,
  nodeName,
}: PodView): string[] {
  const state = isDeleting ? 'Terminating' : (trouble ?? (isReady ? 'ready' : phase));
  return [state, String(restarts), nodeName ?? 'none'];
}

function events({ events: all, nowMs }: Findings): readonly string[] {
  const last = all.slice(-EVENTS_SHOWN);
  if (last.length === 0) return [];
  return [
    '',
    ...table([['LAST EVENTS', '', '', ''], ...last.map((event) => eventRow(event, nowMs))]),
  ];
}

function eventRow({ atMs, reason, about, message }: ToldEvent, nowMs: number): readonly string[] {
  return [`${ageOf(nowMs - atMs)} ago`, reason, about, message];
}

/** `90 s`, `12 min`, `5 h`, `3 d`. */
function ageOf(ms: number): string {
  const s = Math.max(0, Math.round(ms / 1000));
  if (s < 120) return `${s} s`;
  if (s < 7200) return `${Math.round(s / 60)} min`;
  return s < 172_800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86_400)} d`;
}

function table(rows: readonly (readonly string[])[]): readonly string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => (row[column] ?? '').length)),
  );
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
