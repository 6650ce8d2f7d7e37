/**
 * Brings the configs and the whole state of a topic's queues to the destination (ADR 0741). Only a
 * Walrus source can supply them. Otherwise, a queue has just its start offsets.
 */
import { isWalrusCluster } from '../../base/cluster/mirrors.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { counted } from '../../base/text/counted.ts';
import { quoted } from '../../base/text/quoting.ts';
import type { AdminRequests } from '../../client/admin/adminRequests.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { MirroredTopic } from '../../protocol/client/mirrors.ts';
import { type QueueDescription, totalBacklogOf } from '../../protocol/client/queues.ts';
import { expected, refOf } from '../destination.ts';
import type { GroupOffsets } from '../groups/reading.ts';
import type { Ends, Sides } from '../worker/sides.ts';

const MODE = 'share.delivery.mode';

interface Move {
  readonly listed: MirroredTopic;
  readonly ends: Ends;
  readonly queue: GroupOffsets;
}

/**
 * @returns what the queue's jobs would suffer, as sentences; none if everything has arrived.
 * @throws {WalrusError} if another attempt may succeed.
 */
export async function moveQueue(sides: Sides, move: Move): Promise<string[]> {
  const { walrusSource: source, destination } = sides;
  const { group } = move.queue;
  if (source === undefined || !isWalrusCluster(move.listed.mirror.source.clusterId))
    return lossesOf(move, null, 'the source supplies only its start offsets');
  const found = await source.callNew(APIS.DescribeQueue, { group }).catch(lasting);
  if (found instanceof WalrusError)
    return [configsLoss(group, found), ...lossesOf(move, null, found.message)];
  const unset = await copyConfigs(destination.requests, group, found).catch(lasting);
  const failure = unset ?? (await copyState(source, destination.requests, move).catch(lasting));
  if (failure === undefined) return [];
  return [
    ...(unset === undefined ? [] : [configsLoss(group, unset)]),
    ...lossesOf(move, found, failure.message),
  ];
}

/** For `catch`: returns a failure that waiting does not end. */
function lasting(error: unknown): WalrusError {
  const failure = expected(error);
  if (failure.code !== 'FEATURE_UNAVAILABLE' && (failure.retriable || failure.code === 'CONFLICT'))
    throw failure;
  return failure;
}

/** As in a topic restore, what is set here already stays. */
async function copyConfigs(
  destination: AdminRequests,
  group: string,
  { configs }: QueueDescription,
): Promise<undefined> {
  if (configs.length === 0)
    throw new WalrusError('NOT_AUTHORIZED', 'it needs DescribeConfigs on its group at the source');
  const here = await destination.callNew(APIS.DescribeQueue, { group });
  const own = new Map(here.configs.flatMap((each) => (each.isDefault ? [] : [[each.name, each]])));
  const mode = configs.find(({ name }) => name === MODE)?.value;
  const ownMode = own.get(MODE)?.value ?? mode;
  if (ownMode !== mode)
    throw new WalrusError('INVALID_CONFIG', `it is ${mode} at the source, and ${ownMode} here`);
  const changes = configs.filter(({ name, isDefault }) => !isDefault && !own.has(name));
  if (changes.length > 0) await destination.callNew(APIS.AlterGroupConfigs, { group, changes });
}

async function copyState(
  source: AdminRequests,
  destination: AdminRequests,
  { listed, queue: { group } }: Move,
): Promise<undefined> {
  const name = { group, topic: listed.topic };
  const { changedAt, total, parts } = await source
    .callNew(APIS.ExportQueue, { ...name, skip: 0 })
    .catch(blameSource);
  const all = [...parts];
  while (all.length < total) {
    const page = await source.callNew(APIS.ExportQueue, { ...name, skip: all.length });
    if (page.changedAt !== changedAt || page.parts.length === 0) {
      const message = `queue ${quoted(group)} still changes at the source: stop its workers`;
      throw new WalrusError('CONFLICT', message);
    }
    all.push(...page.parts);
  }
  for (const part of all)
    await destination.callNew(APIS.ImportQueue, { group, ...refOf(listed), part });
}

/** The usual advice to upgrade does not say which of the two clusters is meant. */
function blameSource(error: unknown): never {
  if (!isWalrusError(error, 'FEATURE_UNAVAILABLE')) throw error;
  const message = 'the source supplies only its start offsets until it runs Walrus 0.11';
  throw new WalrusError('FEATURE_UNAVAILABLE', message, { cause: error });
}

function configsLoss(group: string, { message }: WalrusError): string {
  return `queue ${quoted(group)} would lose its configs (${message})`;
}

function lossesOf(
  { listed, ends, queue }: Move,
  found: QueueDescription | null,
  why: string,
): string[] {
  const { backlog, redrivable } = totalBacklogOf(
    found?.partitions.filter(({ topic }) => topic === listed.topic) ?? [],
  );
  const beyondCount = queue.offsets.reduce(
    (sum, { partition, offset }) => sum + Math.max(0, (ends[partition] ?? 0) - offset),
    0,
  );
  const repeatedCount = beyondCount - (backlog ?? 0);
  const effects = [
    repeatedCount > 0 && `run up to ${counted(repeatedCount, 'finished job')} again`,
    redrivable > 0 && `forget ${counted(redrivable, 'failed job')}`,
  ].filter((each) => each !== false);
  return effects.length === 0
    ? []
    : [`queue ${quoted(queue.group)} would ${effects.join(', and ')} (${why})`];
}
