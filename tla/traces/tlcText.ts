/** Writes traces as TLA+, and reads TLC's verdicts on them. Pure. */
import { parseTlcOutput, type TlcResult } from '../tlcOutput.ts';
import type { Step, Trace, Value } from './types.ts';

export interface Rejection {
  readonly trace: Trace;
  /** The step that the specification does not allow; undefined if TLC gave no verdict. */
  readonly step: Step | undefined;
  readonly text: string;
}

/** How many earlier steps a rejection shows. */
const CONTEXT_STEPS = 8;
const OUTPUT_TAIL_LINES = 3;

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
  const result = parseTlcOutput(output);
  if (result.outcome.kind !== 'completed') return afterStop(traces, result, output);
  const lines = new Set(output.split(/\r?\n/));
  const stuck = [...output.matchAll(/^"stuck (\d+) (\d+)"\r?\n([^]*?)^"end"/gm)];
  return traces.flatMap((trace, at): Rejection[] => {
    if (lines.has(`"accepted ${at + 1} ${trace.steps.length}"`)) return [];
    // The search is breadth-first, so the last branch has come furthest.
    const [, , taken, state = ''] = stuck.findLast(([, number]) => Number(number) === at + 1) ?? [];
    if (taken === undefined) return [undecided(trace, 'it ended before the trace did')];
    const title =
      'The state before that step, and the actions that the specification allows there:';
    return [rejected(trace, Number(taken), 'is not allowed', `${title}\n${state}`)];
  });
}

/** TLC stops at the first violation, whose last state names the trace and the step. */
function afterStop(traces: readonly Trace[], result: TlcResult, output: string): Rejection[] {
  const { outcome, trace: behaviour } = result;
  if (!('name' in outcome)) {
    const why = outcome.kind === 'error' ? outcome.message : outcome.kind;
    const tail = output.trimEnd().split('\n').slice(-OUTPUT_TAIL_LINES).join('\n');
    return traces.map((trace) => undecided(trace, `${why}\nIts output ends with:\n${tail}`));
  }
  const state = behaviour.split(/^State \d+: .*\n/m).at(-1) ?? '';
  const number = Number(/^\/\\ trace = (\d+)$/m.exec(state)?.[1]);
  const taken = Number(/^\/\\ taken = (\d+)$/m.exec(state)?.[1]);
  return traces.map((trace, at) =>
    at + 1 === number
      ? rejected(trace, taken - 1, `violates ${outcome.name}`, `The state after it:\n${state}`)
      : undecided(trace, `it stopped at a violation of ${outcome.name} in the same batch`),
  );
}

function undecided(trace: Trace, why: string): Rejection {
  const text = `seed ${trace.seed}, ${trace.name}: TLC gave no verdict: ${why}`;
  return { trace, step: undefined, text };
}

function rejected(trace: Trace, index: number, verdict: string, details: string): Rejection {
  const numbered = trace.steps.map((step, number) => `  ${number + 1}  ${toTla(step)}`);
  const text = [
    `seed ${trace.seed}, ${trace.name}: step ${index + 1} ${verdict}`,
    ...numbered.slice(Math.max(0, index - CONTEXT_STEPS), index + 1),
    details,
  ];
  return { trace, step: trace.steps[index], text: text.join('\n') };
}
