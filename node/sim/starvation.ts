/** Clusters whose nodes have a small CPU quota. */
import { between } from '../../base/system/random.ts';
import { staleLeader } from './clientScenarios.ts';
import type { Stage } from './stage.ts';

/** A node runs for this long, and is then paused until its quota is refilled. */
const RUN_MS = 10;
const PAUSE_MS = [250, 550] as const;
/** Long enough for the grace to be requested, and for the lease extension to be recorded. */
const STARVED_MS = 8000;
/** An extended lease ends within this time, and so does the wait for it. */
const FAILOVER_MS = 7000;

/** Pauses every machine again and again, each in its own rhythm, until the result is called. */
export function throttleAll(stage: Pick<Stage, 'cluster' | 'random' | 'later'>): () => void {
  let isThrottled = true;
  for (const machine of stage.cluster.machines) {
    const pause = (): void => {
      const { process } = machine;
      if (!isThrottled || process === null) return;
      process.pause();
      stage.later(between(stage.random, ...PAUSE_MS), () => {
        process.resume();
        stage.later(RUN_MS, pause);
      });
    };
    pause();
  }
  return () => void (isThrottled = false);
}

/** All nodes are starved until their leases are extended. Then a leader with one is cut off. */
export function starvedCluster(stage: Stage): number {
  const stop = throttleAll(stage);
  stage.later(STARVED_MS, stop);
  stage.later(STARVED_MS + PAUSE_MS[1] + between(stage.random, 50, 500), () => staleLeader(stage));
  return STARVED_MS + FAILOVER_MS;
}
