/** Assembles the parts that transactions add to a node (ADR 0221). */
import { StepQueue } from '../../metadata/stepQueue.ts';
import { MarkerWriter } from './markerWriter.ts';
import type { MarkerWriterOptions } from './markerWriter.ts';
import { Outcomes } from './outcomes.ts';
import type { OutcomesOptions } from './outcomes.ts';

export interface TransactionParts {
  readonly steps: StepQueue;
  readonly markers: MarkerWriter;
  readonly outcomes: Outcomes;
}

export function transactionParts(
  options: Omit<MarkerWriterOptions, 'steps'> & OutcomesOptions,
): TransactionParts {
  const steps = new StepQueue(options.metadata, options.clock);
  return {
    steps,
    markers: new MarkerWriter({ ...options, steps }),
    outcomes: new Outcomes(options),
  };
}
