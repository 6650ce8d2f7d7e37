/**
 * Events for people: what has changed between the last written status and this one. Each change is
 * recorded once.
 */
import type { WalrusClusterStatus } from '../api/walrusCluster.ts';
import { FIRST_ORDINAL } from '../desired/names.ts';
import { caEvents } from './security/certificateStatus.ts';
import type { Event } from './types.ts';

type Status = Pick<
  WalrusClusterStatus,
  | 'nodes'
  | 'operation'
  | 'conditions'
  | 'targetVersion'
  | 'move'
  | 'completedMove'
  | 'featureLevel'
  | 'certificates'
>;
type Condition = WalrusClusterStatus['conditions'][number];

/** @param last - undefined: no status has been written yet. */
export function transitions(last: Status | undefined, next: Status): readonly Event[] {
  return [
    ...joined(last, next),
    ...rolls(last, next),
    ...moves(last, next),
    ...finalization(last, next),
    ...losses(last, next),
    ...lostRecords(last, next),
    ...caEvents(last, next),
    ...refusals(last, next),
  ];
}

/**
 * Recorded if the last status knew the members. Otherwise, it is based on the nodes that were
 * waiting to join: while the members cannot be asked, no node leaves or joins.
 */
function joined(last: Status | undefined, next: Status): readonly Event[] {
  const before = last?.nodes ?? [];
  const areKnown = before.some(({ role }) => role !== undefined);
  const isNew = ({ nodeId }: Status['nodes'][number]): boolean => {
    const then = before.find((node) => node.nodeId === nodeId);
    if (areKnown) return then?.role === undefined;
    return then?.phase === 'Joining' && nodeId !== FIRST_ORDINAL; // which started the cluster
  };
  return next.nodes
    .filter((node) => node.role !== undefined && isNew(node))
    .map(({ pod }) => normal('NodeJoined', `${pod} has joined the cluster`));
}

function rolls(last: Status | undefined, next: Status): readonly Event[] {
  const isRolling = next.operation?.kind === 'Roll';
  const wasRolling = last?.operation?.kind === 'Roll';
  const isPaused = find(next, 'UpgradeBlocked')?.reason === 'StrategyPaused';
  if (isRolling && !wasRolling && !isPaused) {
    const { targetVersion } = next;
    const to = targetVersion === undefined ? '' : ` (version ${targetVersion})`;
    return [normal('RollStarted', `Rolling out a change to the pods${to}`)];
  }
  // Without an operation, the cluster may also have been paused or delayed by something else.
  const isOver = wasRolling && find(next, 'Ready', 'True') !== undefined;
  return isOver ? [normal('RollFinished', 'All pods match the spec')] : [];
}

function moves(last: Status | undefined, next: Status): readonly Event[] {
  const before = last?.move?.name;
  const now = next.move?.name;
  if (now === before) return [];
  if (now !== undefined) return [normal('MoveStarted', `Moving all nodes to new volumes (${now})`)];
  return next.completedMove === before
    ? [normal('MoveFinished', `All nodes have moved (${before})`)]
    : [normal('MoveCancelled', `The move is no longer requested (${before})`)];
}

/** The nodes take this step themselves. A new cluster takes it as it starts. */
function finalization(last: Status | undefined, { featureLevel = 0 }: Status): readonly Event[] {
  if (featureLevel <= (last?.featureLevel ?? Infinity) || last?.operation?.kind === 'Bootstrap')
    return [];
  const message = `The upgrade to feature level ${featureLevel} is final: no earlier version can open the data`;
  return [normal('UpgradeFinalized', message)];
}

const RECOVERED = normal('Recovered', 'All nodes are serving again');

/** During these operations, a node that does not serve was not lost: it is starting or stopping. */
const EXPECTED: ReadonlySet<string> = new Set([
  'Roll',
  'Bootstrap',
  'ScaleOut',
  'ReplaceVolumes',
  'Delete',
]);

/** Nodes that are down, without the one that a rolling restart has stopped and new ones. */
function losses(last: Status | undefined, next: Status): readonly Event[] {
  const before = last === undefined ? undefined : lossOf(last);
  const now = lossOf(next);
  if (now !== undefined && before === undefined) {
    return [{ type: 'Warning', reason: now.reason, message: now.message }];
  }
  return before !== undefined && isNobodyDown(next) ? [RECOVERED] : [];
}

/**
 * Missing replicas and disks that accept no writes do not count here. The state of nodes that
 * cannot be asked is unknown.
 */
function isNobodyDown(status: Status): boolean {
  const condition = find(status, 'Degraded');
  if (condition === undefined || condition.status === 'Unknown') return false;
  return condition.reason !== 'NodesDown';
}

function lossOf(status: Status): Condition | undefined {
  const condition = find(status, 'Degraded', 'True');
  const isLoss = condition?.reason === 'NodesDown' && !EXPECTED.has(status.operation?.kind ?? '');
  return isLoss ? condition : undefined;
}

function lostRecords(last: Status | undefined, next: Status): readonly Event[] {
  const { reason, message = '' } = find(next, 'FullyReplicated') ?? {};
  const isKnown = last !== undefined && find(last, 'FullyReplicated')?.reason === reason;
  return reason === 'RecordsLost' && !isKnown ? [{ type: 'Warning', reason, message }] : [];
}

/** Reasons that need attention, although their conditions have the usual status. */
const ANNOUNCED: ReadonlySet<string> = new Set(['CredentialsExpiring', 'UnmatchedNames']);

/** What is not being done, and why. */
function refusals(last: Status | undefined, next: Status): readonly Event[] {
  const bad = [
    find(next, 'UpgradeBlocked', 'True'),
    ...next.conditions.filter(({ reason }) => ANNOUNCED.has(reason)),
    ...['ConfigurationValid', 'CertificatesValid', 'ObjectStoreReady', 'Restored'].map((type) =>
      find(next, type, 'False'),
    ),
  ];
  return bad.flatMap((condition) => {
    if (condition === undefined) return [];
    const { type, reason, message } = condition;
    const isKnown = last !== undefined && find(last, type)?.reason === reason;
    return isKnown ? [] : [{ type: 'Warning' as const, reason, message }];
  });
}

function find(
  { conditions }: Status,
  type: string,
  status?: Condition['status'],
): Condition | undefined {
  return conditions.find(
    (condition) => condition.type === type && (status ?? condition.status) === condition.status,
  );
}

function normal(reason: string, message: string): Event {
  return { type: 'Normal', reason, message };
}
