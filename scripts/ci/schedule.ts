/** Decides which steps run at the same time. */
import type { Lane, Step } from './step.ts';

/** Static checks and most searches keep only one core busy. */
const CPU_BOUND_AT_ONCE = 2;

/** Runs every step once: the quickest verdicts first, and searches in the time that others wait. */
export async function schedule(
  steps: readonly Step[],
  run: (step: Step) => Promise<void>,
): Promise<void> {
  const drain = async (lane: Lane, atOnce = 1): Promise<void> => {
    const queue = steps.filter((step) => step.lane === lane).values();
    const workers = Array.from({ length: atOnce }, async () => {
      for (const step of queue) await run(step);
    });
    await Promise.all(workers);
  };
  await drain('install');
  await drain('static', CPU_BOUND_AT_ONCE);
  await Promise.all([drain('foreground'), drain('background', CPU_BOUND_AT_ONCE)]);
  await drain('alone');
}
