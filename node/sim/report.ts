/** What the simulator prints about a run. */
import type { RunResult } from './runResult.ts';

/** What it takes, besides the seed, to repeat a run. */
interface Replay {
  readonly bug?: string | undefined;
  readonly focus?: string | undefined;
}

/** Returns one line, or for a failure several. CI records the command that ends the last one. */
export function describeRun(result: RunResult, { bug, focus }: Replay): string {
  const { seed, failure, step, virtualMs, digest, acknowledged, reads } = result;
  const faults = Object.entries(result.faults).map(([kind, count]) => `${kind} ${count}`);
  const summary = [
    focus === undefined ? `seed ${seed}` : `seed ${seed} of ${focus}`,
    failure === null ? 'ok' : `FAILED ${failure.property}`,
    `${acknowledged} acknowledged`,
    `${reads} read`,
    `step ${step}`,
    `${(virtualMs / 1000).toFixed(1)} s`,
    `digest ${digest.toString(16).padStart(8, '0')}`,
    faults.join(', ') || 'no faults',
  ].join('  ');
  if (failure === null) return summary;
  const args = [
    `--seed ${seed}`,
    ...(bug === undefined ? [] : [`--bug ${bug}`]),
    ...(focus === undefined ? [] : [`--focus ${focus}`]),
  ];
  return [
    summary,
    `  ${failure.message}`,
    `  found at step ${step}; replay with: npm run sim -- ${args.join(' ')} --trace`,
  ].join('\n');
}
