/** The faults as they are done. Whom one hits follows from who leads at that moment. */
import fs from 'node:fs';
import { SeededRandom } from '../../base/system/random.ts';
import type { Cluster } from '../launcher/cluster.ts';
import { TOPIC_NAMES } from './load.ts';
import { decommission, fillDisk, shortenRetention } from './longFaults.ts';
import type { FaultRun, LongFault } from './longFaults.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import type { FaultKind, PlannedFault } from './plan.ts';
import { rotArenas } from './rot.ts';
import { finishUpgrade, upgradeNode } from './upgrade.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';

const LONG_FAULTS: { readonly [Kind in FaultKind]?: LongFault } = {
  decommission,
  retention: shortenRetention,
  fullDisk: fillDisk,
  upgradeNode,
  finishUpgrade,
};

/** Frames that rot at once. */
const ROTTEN_FRAMES = 5;
/** How long a leader may be looked for before a fault hits anybody. */
const LEADER_MS_MAX = 10_000;

/** A fault that was done. Times in ms of the monotonic clock. */
export interface DoneFault {
  readonly kind: FaultKind;
  readonly nodeIds: readonly number[];
  readonly startMs: number;
  /** When the last process was back. */
  readonly healedMs: number;
}

/**
 * Does a planned fault and undoes it again, but for the waiting for the cluster to be whole.
 * @param meanwhile - Does the faults that come during a long one.
 */
export async function doFault(
  run: FaultRun,
  planned: PlannedFault,
  meanwhile: () => Promise<void>,
): Promise<DoneFault> {
  const startMs = performance.now();
  const long = LONG_FAULTS[planned.kind];
  const victims =
    long === undefined
      ? await doShort(run.cluster, planned, TOPIC_NAMES)
      : await long(run, planned, meanwhile);
  const nodeIds = victims.map(({ nodeId }) => nodeId);
  return { kind: planned.kind, nodeIds, startMs, healedMs: performance.now() };
}

/** Does a fault of a moment. @param topics - Those whose leaders it may aim at. */
export async function doShort(
  cluster: Cluster,
  planned: PlannedFault,
  topics: readonly string[],
): Promise<NodeProcess[]> {
  const victims = await victimsOf(cluster, topics, planned);
  switch (planned.kind) {
    case 'wipeDisk':
    case 'rot':
      await hurtDisks(cluster, victims, planned);
      break;
    case 'pauseLeader':
    case 'pauseFollower':
    case 'pauseMetadataLeader':
      for (const node of victims) node.freeze();
      await pause(planned.holdMs);
      for (const node of victims) node.thaw();
      break;
    case 'restartLeader':
      for (const node of victims) await node.stop();
      for (const node of victims) cluster.startNode(node);
      break;
    default:
      await Promise.all(victims.map((node) => node.kill()));
      await pause(planned.holdMs);
      for (const node of victims) cluster.startNode(node);
  }
  return victims;
}

async function victimsOf(
  cluster: Cluster,
  topics: readonly string[],
  { kind, choice }: PlannedFault,
): Promise<NodeProcess[]> {
  const { nodes } = cluster;
  if (kind === 'killAll') return [...nodes];
  const topic = topics[choice % topics.length] ?? '';
  let leader: NodeProcess | null = null;
  const find = kind.endsWith('MetadataLeader')
    ? (): Promise<NodeProcess | null> => cluster.metadataLeader()
    : (): Promise<NodeProcess | null> => cluster.leaderOf(topic);
  await waitFor(`a leader to be known for ${kind}`, LEADER_MS_MAX, async () => {
    leader = await find();
    return leader !== null;
  });
  const others = nodes.filter((node) => node !== leader);
  const other = others[choice % others.length];
  const isDisk = kind === 'wipeDisk' || kind === 'rot';
  const isOther = kind.endsWith('Follower') || (isDisk && choice % 2 === 0);
  const chosen = kind === 'killTwo' ? [leader, other] : [isOther ? other : leader];
  return chosen.filter((node) => node !== null && node !== undefined);
}

async function hurtDisks(
  cluster: Cluster,
  victims: readonly NodeProcess[],
  planned: PlannedFault,
): Promise<void> {
  for (const node of victims) {
    if (planned.kind === 'rot') await rot(cluster, node, planned);
    else await wipe(cluster, node, planned.holdMs);
  }
}

/**
 * Flips bits on a node's disk while it is down; it must find them and copy those segments again.
 */
async function rot(
  cluster: Cluster,
  node: NodeProcess,
  { holdMs, choice }: PlannedFault,
): Promise<void> {
  await node.kill();
  rotArenas(node.dataDir, new SeededRandom(choice), ROTTEN_FRAMES);
  await pause(holdMs);
  cluster.startNode(node);
}

/**
 * Takes a node's disk away. Under its old identity the node must be refused, with its empty disk
 * and permanently; with the operator's word it must be let in.
 */
async function wipe(cluster: Cluster, node: NodeProcess, holdMs: number): Promise<void> {
  await node.kill();
  fs.rmSync(node.dataDir, { recursive: true });
  await pause(holdMs);
  cluster.startNode(node, { mayEnd: true });
  const ending = await node.ended();
  if (ending.code === 0 || !node.readLog().includes('DISK_REFUSED')) {
    cluster.failures.push(
      `node ${node.nodeId} with an emptied disk was not refused (exit code ${ending.code ?? '?'}), ` +
        `see ${node.logFile}`,
    );
  }
  cluster.startNode(node, { extra: ['--replace-disk'] });
}
