/** Records one of Raft's random runs. */
import { randomRun } from '../../../node/raft/testing/randomRun.ts';
import type { Recording } from '../types.ts';
import { Recorder } from './recorder.ts';

const STEPS = 1500;
/** As in TraceMetadata.cfg. Membership changes lead to other sizes. */
const VOTER_COUNT = 3;
/** The seed draws the other faults. Logs stay short, because long ones slow TLC down. */
const FAULTS = { membership: 0.02, snapshot: 0.02, diskLoss: 0.0002, idle: 0.7 };

export function recordRun(seed: number): Recording {
  const recorder = new Recorder();
  const { violation } = randomRun({
    seed,
    steps: STEPS,
    voterCount: VOTER_COUNT,
    faults: FAULTS,
    observers: [recorder],
    requireProgress: false,
  });
  const trace = { seed, name: 'the Raft group', constants: {}, steps: recorder.steps };
  return { seed, traces: [trace], failure: violation };
}
