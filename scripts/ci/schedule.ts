/** Decides which steps run at the same time. */
import type { Lane, Step } from './step.ts';

/** Clusters that a full run keeps busy at once. The suites mostly wait. */
const FULL_RUN_CLUSTERS = 2;

/**
 * Runs every step once. A full run overlaps as much as it can. The default run gates each commit,
 * so it keeps the machine quieter: one cluster, and nothing beside the local steps.
 * @param run - Gets a slot number, from 1, that no other running step of the lane has.
 */
export async function schedule(
  steps: readonly Step[],
  isFull: boolean,
  run: (step: Step, slot: number) => Promise<void>,
): Promise<void> {
  const drain = async (lane: Lane, slots = 1): Promise<void> => {
    const queue = steps.filter((step) => step.lane === lane).values();
    const workers = Array.from({ length: slots }, async (_, index) => {
      for (const step of queue) await run(step, index + 1);
    });
    await Promise.all(workers);
  };
  const drainClusters = async (): Promise<void> => {
    await drain('cluster', isFull ? FULL_RUN_CLUSTERS : 1);
    await drain('quietCluster');
  };
  await drain('install');
  const local = drain('local');
  if (!isFull) await local;
  await Promise.all([local.then(drainClusters), drain('background')]);
}
