/** Ordinary applications produce and consume in groups, through rollovers and a rolling restart. */
import path from 'node:path';
import type { Cluster } from '../../launcher/cluster.ts';
import type { Run } from '../outcome.ts';
import { startWalrus } from '../servers.ts';
import type { Application } from './applications.ts';
import { Workload } from './workload.ts';
import type { Phase } from './workload.ts';

const SEGMENT_RECORDS = 200;

export interface Extent {
  /** For each producer. */
  readonly rollovers: number;
  readonly rollingRestarts: number;
  /** One application at a time goes through its rollovers, which spares a slow host. */
  readonly takesTurns: boolean;
}

export async function runAcceptance(
  run: Run,
  applications: readonly Application[],
  extent: Extent,
): Promise<void> {
  // The harder case for order. The other suites have the default.
  const settings = ['--always-rotate-leaders'];
  const cluster = await startWalrus(run.directory, SEGMENT_RECORDS, { settings });
  run.onEnd(() => cluster.end());
  const logDir = path.join(run.directory, 'logs');
  const workloads = applications.map((each) => new Workload(each, cluster, logDir));
  const runPhase = async (phase: Phase, active = workloads): Promise<void> => {
    const outcomes = await Promise.all(active.map((each) => each.run(phase)));
    for (const outcome of outcomes.flat()) run.report(outcome);
  };
  try {
    await Promise.all(workloads.map((each) => each.start()));
    const isOver = (count: number): boolean => count >= extent.rollovers;
    const phase = {
      name: 'rollovers',
      tickMs: 20,
      recordsPerTick: 50,
      restartsNodes: false,
      isOver,
    };
    for (const turn of extent.takesTurns ? workloads.map((each) => [each]) : [workloads]) {
      await runPhase(phase, turn);
    }
    for (let round = 0; round < extent.rollingRestarts; round += 1) {
      let hasRolled = false;
      await Promise.all([
        roll(cluster, workloads).finally(() => (hasRolled = true)),
        runPhase({
          name: 'restart',
          tickMs: 200,
          recordsPerTick: 15,
          restartsNodes: true,
          isOver: () => hasRolled,
        }),
      ]);
    }
    for (const outcome of await Promise.all(workloads.map((each) => each.stop())))
      run.report(outcome);
  } finally {
    run.report({ name: 'nodes', problems: cluster.failures });
  }
}

/** Restarts each node with SIGTERM, while every application is making progress. */
async function roll(cluster: Cluster, workloads: readonly Workload[]): Promise<void> {
  const progress = (): Promise<unknown> => Promise.all(workloads.map((each) => each.progress()));
  for (const node of cluster.nodes) {
    await progress();
    const { code } = await node.stop();
    if (code !== 0) throw new Error(`node ${node.nodeId} did not stop cleanly: ${node.logFile}`);
    cluster.startNode(node);
    await cluster.waitUntilReady();
  }
  await progress();
}
