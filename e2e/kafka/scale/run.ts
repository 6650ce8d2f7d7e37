/**
 * Applications with default settings produce, consume, transact and work off a queue, while the
 * cluster grows from three nodes to six and shrinks again.
 */
import path from 'node:path';
import { connect } from '../../../client/index.ts';
import { PRODUCER_WAIT_MS_MAX } from '../../../node/controller/placement/producerWaits.ts';
import { pause, waitFor } from '../../../scripts/tools/wait.ts';
import type { Cluster } from '../../launcher/cluster.ts';
import { untilLeft } from '../../chaos/longFaults.ts';
import {
  type Application,
  type Mode,
  applicationsOf,
  program,
} from '../acceptance/applications.ts';
import { Workload } from '../acceptance/workload.ts';
import { outputOf } from '../clientProcess.ts';
import { PROGRAMS } from '../groupClients.ts';
import { installOne } from '../install.ts';
import type { Outcome, Run } from '../outcome.ts';
import { QueueTrial, workerKindsOf } from '../queues.ts';
import { startWalrus } from '../servers.ts';
import { type Flow, findStrayFlows, readLeaders } from './traffic.ts';

const NODES = 3;
const ADDED_NODES = 3;
const SEGMENT_RECORDS = 1_000_000;
const SHAPE = { partitions: 6, keys: 60 };
const PACE = { tickMs: 500, recordsPerTick: 10, restartsNodes: false };
/** Of all leaders. An even share would be a half. */
const MOVED_SHARE_MIN = 0.35;
/** Together less than five minutes, after which clients would refresh their metadata anyway. */
const MOVE_MS_MAX = 180_000;
const FOLLOW_MS_MAX = 45_000;
const POLL_MS = 1000;

interface Library {
  readonly name: string;
  readonly modes: readonly Mode[];
  /** What nodes redirect: `in` stands for the producers, and `out` for the consumers. */
  readonly redirected: readonly Flow['direction'][];
}

const SEQUENCED = ['idempotent', 'transactional'] as const;
const ALL = ['default', ...SEQUENCED] as const;

export const LIBRARIES: readonly Library[] = [
  { name: 'java', modes: SEQUENCED, redirected: ['in', 'out'] },
  { name: 'franz', modes: SEQUENCED, redirected: ['out'] },
  { name: 'confluent', modes: ALL, redirected: ['in', 'out'] },
  { name: 'kafkajs', modes: ['default', 'transactional'], redirected: [] },
];

export async function runScale(run: Run, libraries: readonly Library[]): Promise<void> {
  const { directory } = run;
  const franz = await buildFranz(run);
  const cluster = await startWalrus(directory, SEGMENT_RECORDS, {
    count: NODES,
    spareCount: ADDED_NODES,
    // By load, the partitions of the lighter applications would stay where they are.
    settings: ['--balancing', 'count'],
  });
  run.onEnd(() => cluster.end());
  const client = await connect({ addresses: cluster.addresses });
  run.onEnd(() => client.abort());
  const workloads = selectApplications(
    [...applicationsOf(run.installed), program('franz', [franz])],
    libraries,
  ).map((each) => new Workload(each, cluster, path.join(directory, 'logs'), SHAPE));
  const queues = [...workerKindsOf(run.installed), { name: 'franz', command: [franz, 'work'] }]
    .filter(({ name }) => libraries.some((each) => each.name === name))
    .map(
      ({ name, command }) =>
        new QueueTrial({ name: `${name}-queue`, command }, { cluster, client, directory }),
    );
  const progress = (): Promise<unknown> =>
    Promise.all([...workloads, ...queues].map((each) => each.progress()));

  // Each phase starts its own producers, so in the second all of them use the nodes that leave.
  const runPhase = async (name: string, change: () => Promise<Outcome>): Promise<void> => {
    let isOver = false;
    const changed = progress()
      .then(change)
      .then((outcome) => run.report(outcome))
      .then(progress);
    const phase = { ...PACE, name, isOver: () => isOver };
    const [outcomes] = await Promise.all([
      Promise.all(workloads.map((each) => each.run(phase))),
      changed.finally(() => (isOver = true)),
    ]);
    for (const outcome of outcomes.flat()) run.report(outcome);
  };
  const scale = async (): Promise<void> => {
    await Promise.all(workloads.map((each) => each.start()));
    await runPhase('scale-out', () => scaleOut(cluster, libraries));
    await runPhase('scale-in', () => scaleIn(cluster));
  };
  try {
    let hasScaled = false;
    const [worked] = await Promise.all([
      Promise.all(queues.map((each) => each.runSteadily(() => hasScaled))),
      scale().finally(() => (hasScaled = true)),
    ]);
    const stopped = await Promise.all(workloads.map((each) => each.stop()));
    for (const outcome of [...worked, ...stopped]) run.report(outcome);
  } finally {
    run.report({ name: 'nodes', problems: cluster.failures });
  }
}

async function buildFranz({ cache, directory }: Run): Promise<string> {
  const binary = path.join(directory, 'franz');
  const go = ['go', 'build', '-C', installOne(cache, 'goReaders'), '-o', binary];
  await outputOf([...go, path.join(PROGRAMS, 'defaults/franz.go')], `${binary}.log`);
  return binary;
}

function selectApplications(
  all: readonly Application[],
  libraries: readonly Library[],
): Application[] {
  return libraries.flatMap(({ name, modes }) =>
    all.filter((each) => each.name === name).map((each) => ({ ...each, modes })),
  );
}

/** Adds the nodes, waits until they lead their share, and checks that the clients follow. */
async function scaleOut(cluster: Cluster, libraries: readonly Library[]): Promise<Outcome> {
  await Promise.all(Array.from({ length: ADDED_NODES }, () => cluster.admitSpare()));
  const startMs = performance.now();
  await waitFor('the new nodes lead partitions of every library', MOVE_MS_MAX, async () => {
    await pause(POLL_MS);
    const leaders = await readLeaders(cluster);
    const all = [...leaders.values()].flat();
    const hasMoved = ({ name, modes }: Library): boolean =>
      modes.some((mode) => leaders.get(`${name}-${mode}`)?.some(isAdded) === true);
    return all.filter(isAdded).length >= MOVED_SHARE_MIN * all.length && libraries.every(hasMoved);
  });
  const movedMs = performance.now();
  let stray = libraries.flatMap(listRedirectedFlows);
  while (stray.length > 0 && performance.now() - movedMs < FOLLOW_MS_MAX)
    stray = await findStrayFlows(cluster, stray);
  return {
    name: 'clients follow',
    note: `leaders moved in ${formatSeconds(movedMs - startMs)}, and clients were seen there ${formatSeconds(performance.now() - movedMs)} later`,
    problems: stray.map(({ topic, direction }) => `${topic} (${direction}) uses a former leader`),
  };
}

function listRedirectedFlows({ name, modes, redirected }: Library): Flow[] {
  return modes.flatMap((mode) =>
    redirected
      // Without idempotence, librdkafka follows only to nodes that it knows.
      .filter((direction) => mode !== 'default' || direction === 'out')
      .map((direction) => ({ topic: `${name}-${mode}`, direction })),
  );
}

/** Decommissions the added nodes together, to wait only once for the clients' refresh. */
async function scaleIn(cluster: Cluster): Promise<Outcome> {
  const startMs = performance.now();
  const added = cluster.nodes.filter(({ nodeId }) => isAdded(nodeId));
  for (const { nodeId } of added)
    await cluster.insist('decommission a node', (admin) => admin.decommissionNode(nodeId));
  for (const node of added) {
    await untilLeft(cluster, node.nodeId, PRODUCER_WAIT_MS_MAX);
    await node.stop();
    cluster.retire(node);
  }
  const left = [...(await readLeaders(cluster))].filter(([, leaders]) => leaders.some(isAdded));
  return {
    name: 'nodes leave',
    note: formatSeconds(performance.now() - startMs),
    problems: left.map(([topic]) => `a removed node leads ${topic}`),
  };
}

function isAdded(nodeId: number): boolean {
  return nodeId > NODES;
}

function formatSeconds(durationMs: number): string {
  return `${Math.round(durationMs / 1000)} s`;
}
