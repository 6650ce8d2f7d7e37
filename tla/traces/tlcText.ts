/** Writes traces as TLA+, and reads TLC's verdicts on them. Pure. */
import { parseTlcOutput } from '../tlcOutput.ts';
import type { Step, Trace, Value } from './types.ts';

export interface Rejection {
  readonly trace: Trace;
  /** The step that the specification does not allow; undefined if TLC gave no verdict. */
  readonly step: Step | undefined;
  readonly text: string;
}

/** How many earlier steps a rejection shows. */
const CONTEXT_STEPS = 8;

export function toTla(value: Value): string {
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (typeof value !== 'object') return JSON.stringify(value);
  if (Array.isArray(value)) return `<<${value.map(toTla).join(', ')}>>`;
  const fields = Object.entries(value).map(([name, field]) => `${name} |-> ${toTla(field)}`);
  return `[${fields.join(', ')}]`;
}

/** The module that Traces.tla extends. */
export function recordedModule(traces: readonly Trace[]): string {
  const each = traces.map(
    ({ steps }, at) => `Trace${at + 1} == <<\n${steps.map(toTla).join(',\n')}>>`,
  );
  const all = `Recorded == <<${traces.map((_, at) => `Trace${at + 1}`).join(', ')}>>`;
  return ['---- MODULE Recording ----', ...each, all, '====', ''].join('\n');
}

/** The actions that a trace module can take. */
export function actionsOf(moduleText: string): string[] {
  const names = [...moduleText.matchAll(/\.action = "(\w+)"/g)].map(([, name = '']) => name);
  return [...new Set(names)];
}

/**
 * A trace passes only if TLC has finished without an error, and says that it consumed every step.
 */
export function rejectionsOf(traces: readonly Trace[], output: string): Rejection[] {
  const { outcome, trace: behaviour } = parseTlcOutput(output);
  const lines = new Set(output.split(/\r?\n/));
  const stuck = [...output.matchAll(/^"stuck (\d+) (\d+)"\r?\n([^]*?)^"end"/gm)];
  return traces.flatMap((trace, at): Rejection[] => {
    const where = `seed ${trace.seed}, ${trace.name}`;
    const isComplete = outcome.kind === 'completed';
    if (isComplete && lines.has(`"accepted ${at + 1} ${trace.steps.length}"`)) return [];
    // The search is breadth-first, so the last branch has come furthest.
    const [, , taken, state = ''] = stuck.findLast(([, number]) => Number(number) === at + 1) ?? [];
    if (!isComplete || taken === undefined) {
      const why = outcome.kind === 'error' ? outcome.message : JSON.stringify(outcome);
      const lastState = behaviour.slice(behaviour.lastIndexOf('State '));
      return [
        { trace, step: undefined, text: `${where}: TLC gave no verdict: ${why}\n${lastState}` },
      ];
    }
    const index = Number(taken);
    const numbered = trace.steps.map((step, number) => `  ${number + 1}  ${toTla(step)}`);
    const text = [
      `${where}: step ${index + 1} is not allowed`,
      ...numbered.slice(Math.max(0, index - CONTEXT_STEPS), index + 1),
      'The state before that step, and the actions that the specification allows there:',
      state,
    ];
    return [{ trace, step: trace.steps[index], text: text.join('\n') }];
  });
}
